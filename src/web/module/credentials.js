// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: where a token comes from, and whose it is.
/* global JSON_LITERALS, within, backoffMs, Sleeper, errorOfReply, newName */
/* exported SessionCredentials, AppCredentials */

/**
 * @typedef {object} Owner The user to whom a cache and a queue of writes belong.
 * @property {string} label is in the name of the database, and never changes. Anonymous: empty.
 * @property {string | null} name from /whoami
 * @property {string} [sub] of a JWT, as it is written in keys
 * @property {string} [id] under which localStorage has this record
 */
/** @typedef {{token?: string, owner: Owner}} Identity */

/** @type {Owner} */
const ANONYMOUS = {label: '', name: null}

/** How long open() waits for an answer before it shows what the browser has. */
const PATIENCE_MS = 2000

/** The server takes no longer JWT. */
const TOKEN_LENGTH_MAX = 16384

/** JSON values in the localStorage of a page, or else in memory. */
class LocalSettings {
  /** @type {Map<string, string> | undefined} */
  #memory = globalThis.document ? undefined : new Map()

  /** @param {string} name */
  get(name) {
    const text = this.#memory ? this.#memory.get(name) : localStorage.getItem(name)
    return JSON.parse(text ?? 'null')
  }

  /**
   * @param {string} name
   * @param {unknown} value null removes it
   */
  set(name, value) {
    const text = JSON.stringify(value)
    if (this.#memory) this.#memory.set(name, text)
    else value === null ? localStorage.removeItem(name) : localStorage.setItem(name, text)
  }
}

/**
 * @param {string} url of the server
 * @param {string} path
 * @param {string | undefined} token
 * @param {RequestInit} options
 */
function fetchWithToken(url, path, token, options = {}) {
  const headers = new Headers(options.headers)
  // No header can hold every text. Such a token is wrong: the server says so, and the page asks.
  const text = String(token).trim()
  const sendable = text.length > TOKEN_LENGTH_MAX ? '?' : text.replace(/[^ -~\xa0-\xff]/g, '?')
  if (token) headers.set('Authorization', 'Bearer ' + sendable)
  // Chromium bypasses its cache of CORS preflights in the mode `no-store`, which If-Match turns
  // `default` into. No cache answers a write, and the server has each cached value revalidated.
  const isRead = /^(GET|HEAD)$/i.test(options.method ?? 'GET')
  const isForeign = globalThis.location && new URL(url).origin !== location.origin
  const hasPreflight = isForeign && (token || !isRead)
  const cache = options.cache ?? (!hasPreflight ? 'no-store' : isRead ? 'default' : 'force-cache')
  return fetch(url + path, {credentials: 'omit', ...options, cache, headers})
}

/**
 * Resolves to the name of TOKEN. Only a 401 keeps its status: no other error refuses a write.
 * @param {string} url
 * @param {string | undefined} token
 * @param {number} [ms]
 * @returns {Promise<string | null>}
 */
async function nameOfToken(url, token, ms) {
  const stop = new AbortController()
  const ask = async () => {
    const reply = await fetchWithToken(url, 'whoami', token, {signal: stop.signal})
    if (reply.ok) return (await reply.json()).name
    const error = await errorOfReply(reply)
    throw reply.status === 401 ? error : new Error(error.message)
  }
  return within(ask(), ms).finally(() => stop.abort())
}

/** The option `signIn`. All pages of an origin share the session: the token and its name. */
class SessionCredentials {
  #settings = new LocalSettings()
  #url
  /** @type {Promise<void> | undefined} */
  #asking
  #asked = {times: 0, atMs: 0}
  #sleeper = new Sleeper()

  /** @param {string} url */
  constructor(url) {
    this.#url = url
  }

  /** @type {{token?: string, name?: string | null} | null} */
  get session() {
    return this.#settings.get('aryavarth ' + this.#url)
  }

  set session(session) {
    this.#settings.set('aryavarth ' + this.#url, session)
  }

  /** @returns {Owner} as far as the session knows */
  get owner() {
    const name = this.session?.name ?? null
    return {label: name ?? '', name}
  }

  /** @param {number} [ms] */
  async refreshName(ms) {
    const token = this.session?.token
    const name = await nameOfToken(this.#url, token, ms)
    if (this.session?.token === token) this.session = {token, name}
  }

  /** @returns {Promise<Identity>} */
  async identify() {
    while (this.session?.name === undefined) await this.refreshName()
    return {token: this.session.token, owner: this.owner}
  }

  /**
   * Keeps the token that ASK gives. Requests that fail at once share a call. Calls in a row back
   * off, because a function may give the same refused token for ever.
   * @param {() => string | Promise<string>} ask
   */
  renew(ask) {
    const askInTurn = async () => {
      const sinceMs = performance.now() - this.#asked.atMs
      const times = sinceMs > 60000 ? 0 : this.#asked.times
      if (times) await this.#sleeper.sleep(Math.max(0, backoffMs(times) - sinceMs))
      this.#asked = {times: times + 1, atMs: performance.now()}
      this.session = {token: await ask()}
    }
    return (this.#asking ??= askInTurn().finally(() => (this.#asking = undefined)))
  }

  endBackoff = () => this.#sleeper.wake()

  forget() {
    this.session = null
  }
}

/**
 * Turns the whole numbers in JSON into strings, as the server does with numbers=true. JSON.parse
 * would round a long ID to that of another user.
 * @param {string} json
 */
const quoteWholeNumbers = json =>
  json.replace(JSON_LITERALS, part => (/^-?\d+$/.test(part) ? `"${part}"` : part))

/**
 * The issuer and subject of a JWT, unverified. Undefined for other tokens.
 * @param {string} token
 * @returns {{iss: unknown, sub: string} | undefined}
 */
function claimsOfToken(token) {
  try {
    const [, payload] = /^[\w-]+\.([\w-]+)\.[\w-]*$/.exec(token) ?? []
    const bytes = atob(payload.replaceAll('-', '+').replaceAll('_', '/'))
    const json = new TextDecoder().decode(Uint8Array.from(bytes, byte => byte.charCodeAt(0)))
    const {iss, sub} = JSON.parse(quoteWholeNumbers(json))
    return sub && typeof sub === 'string' ? {iss, sub} : undefined
  } catch {
    return undefined
  }
}

/**
 * A claim as the server writes it in keys.
 * @param {string} claim
 */
function escapeClaim(claim) {
  const escape = (/** @type {number} */ byte) =>
    /[\w-]/.test(String.fromCharCode(byte))
      ? String.fromCharCode(byte)
      : '~' + byte.toString(16).toUpperCase().padStart(2, '0')
  return Array.from(new TextEncoder().encode(claim), escape).join('')
}

/**
 * FNV-1a with 64 bits, which recognizes a token without keeping it. Pages of http:// lack SHA-256.
 * @param {string} token
 */
function fingerprintOf(token) {
  let hash = 0xcbf29ce484222325n
  for (const byte of new TextEncoder().encode(token))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n)
  return hash.toString(36)
}

/** The option `token`: the app has the token. localStorage has the owners, for an offline start. */
class AppCredentials {
  #settings = new LocalSettings()
  #url
  #ask
  /** @type {string | undefined} the id of the owner whose tokens count as none since signOut() */
  #retired

  /**
   * @param {string} url
   * @param {NonNullable<import('../aryavarth.js').Options['token']>} token
   */
  constructor(url, token) {
    this.#url = url
    this.#ask = async () => {
      const answer = (await (typeof token === 'function' ? token() : token)) || ''
      if (typeof answer !== 'string') throw new TypeError('token() must give a string')
      return answer.trim()
    }
  }

  /**
   * The user of the last token that a page of this origin has seen. Null if this tab has last had
   * another user, or none: either of the two may be at the keyboard.
   * @type {Owner | null}
   */
  get lastOwner() {
    const name = `aryavarth ${this.#url} user`
    const owner = this.#settings.get(name)
    const ofTab = globalThis.document ? sessionStorage.getItem(name) : null
    return ofTab !== null && ofTab !== owner?.id ? null : owner
  }

  set lastOwner(owner) {
    const name = `aryavarth ${this.#url} user`
    this.#settings.set(name, owner?.label ? owner : null)
    if (globalThis.document) sessionStorage.setItem(name, owner?.id ?? '')
    if (!owner?.label) return
    const term = this.#terms[owner.label]
    this.#terms = term ? {[owner.label]: term} : null
  }

  /** @returns {Record<string, string>} by the label of the owner */
  get #terms() {
    return this.#settings.get(`aryavarth ${this.#url} terms`) ?? {}
  }

  /** @param {Record<string, string> | null} terms */
  set #terms(terms) {
    this.#settings.set(`aryavarth ${this.#url} terms`, terms)
  }

  /**
   * A term is a time in which no store of this origin has turned to another user than OWNER. A
   * write whose author token() has not named is sent only within its term.
   * @param {Owner} owner
   */
  termOf({label}) {
    const terms = this.#terms
    if (!Object.hasOwn(terms, label)) this.#terms = {...terms, [label]: newName()}
    return this.#terms[label]
  }

  /** @param {Owner} owner */
  remember(owner) {
    if (owner.id) this.#settings.set(owner.id, owner)
    return owner
  }

  /**
   * Asks the app. Its errors lose their status, which is not the server's, and are the `cause`.
   * @returns {Promise<Identity>}
   */
  async identify() {
    const token = await within(this.#ask()).catch(cause => {
      const error = new Error(`token() has failed: ${cause?.message ?? cause}`, {cause})
      throw Object.assign(error, {needsBackoff: true, isOfApp: true})
    })
    const owner = token ? await this.#ownerOf(token) : ANONYMOUS
    if (owner.id && owner.id === this.#retired) return {owner: ANONYMOUS}
    this.renew()
    return {token, owner}
  }

  /**
   * A new user is labelled with the name from /whoami. If that does not answer, the issuer and the
   * subject of a JWT become the label.
   * @param {string} token
   * @returns {Promise<Owner>}
   */
  async #ownerOf(token) {
    const claims = claimsOfToken(token)
    const who = claims ? JSON.stringify([claims.iss, claims.sub]) : fingerprintOf(token)
    const id = `aryavarth ${this.#url} user ${who}`
    const known = this.#settings.get(id)
    if (known) return known
    const asking = nameOfToken(this.#url, token, claims && PATIENCE_MS)
    const name = await (claims ? asking.catch(() => null) : asking)
    const sub = claims && escapeClaim(claims.sub)
    return this.#settings.get(id) ?? this.remember({id, label: name ?? who, name, sub})
  }

  /**
   * The app may still give tokens of OWNER while it signs out. They would fill the cache again.
   * @param {Owner} owner
   */
  forget(owner) {
    this.#retired = owner.id ?? this.#retired
    this.lastOwner = null
  }

  /** Accepts every token again. */
  renew() {
    this.#retired = undefined
  }
}
