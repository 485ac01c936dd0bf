// SPDX-License-Identifier: MIT
// What differs between Node, Bun, Deno and Cloudflare's workerd, above all in their `fetch`.

/** @typedef {import('./client.js').Fetch} Fetch */
/**
 * @typedef {object} Init
 * @property {string} [method]
 * @property {Record<string, string>} [headers]
 * @property {string | Uint8Array | ReadableStream} [body]
 * @property {AbortSignal} signal
 */
/**
 * What an error of fetch proves.
 * - refused: nothing was sent, because the address took no connection.
 * - rejected: no server has got the request, and another try would end alike.
 * - undecodable: the response has a wrong Content-Encoding.
 * - opaque: the connection was refused or has broken. workerd has one error for both.
 * - broken: the request may have arrived.
 * @typedef {'refused' | 'rejected' | 'undecodable' | 'opaque' | 'broken'} Verdict
 */

const isBun = 'Bun' in globalThis
const isDeno = 'Deno' in globalThis
/** There, the requests that a Worker serves share a client, but may share no promise or timer. */
export const isWorkerd = 'WebSocketPair' in globalThis
/** Node reads the stream of a body only when it has a connection. */
export const readsBodyEarly = isBun || isDeno || isWorkerd
/** Only Node has it. An `import` would fail in other runtimes, and in their bundlers. */
export const nodeZlib =
  isBun || isDeno || isWorkerd ? undefined : globalThis.process?.getBuiltinModule?.('node:zlib')

/** @type {['code' | 'syscall' | 'message', RegExp, Verdict][]} The first match counts. */
const VERDICTS = [
  ['syscall', /^(connect|getaddrinfo)$/, 'refused'],
  ['code', /ECONNREFUSED|ENOTFOUND|CONNECT_TIMEOUT|^ConnectionRefused$/, 'refused'],
  ['code', /CERT|^UNABLE_TO_|WRONG_VERSION|^UnexpectedRedirect$/, 'rejected'],
  ['code', /^Z_|^ZlibError$/, 'undecodable'],
  ['message', /before secure TLS/, 'refused'],
  ['message', /^bad port|^unexpected redirect|redirect .*mode .*set to/, 'rejected'],
  ['message', /(\(Connect\)|TLS handshake failed): (tcp |dns |tls handshake eof|Conn)/, 'refused'],
  ['message', /client error \(Connect\)|TLS handshake failed/, 'rejected'],
  ['message', /^(Invalid gzip header|corrupt \w+ stream|Gzip decompression failed)/, 'undecodable'],
  ['message', /^Network connection lost|^internal error; reference/, 'opaque']
]

/**
 * @param {any} error of fetch, or its cause
 * @returns {Verdict}
 */
export function verdictOf(error) {
  if (error?.errors?.length)
    return error.errors.map(verdictOf).find((/** @type {Verdict} */ one) => one !== 'refused') ??
      'refused'
  return VERDICTS.find(([member, pattern]) => pattern.test(error?.[member]))?.[2] ?? 'broken'
}

/** @param {string | Uint8Array} body */
const streamOf = body => new ReadableStream({
  start(controller) {
    if (body.length > 0)
      controller.enqueue(typeof body === 'string' ? new TextEncoder().encode(body) : body)
    controller.close()
  }
})

/**
 * Returns the options with which fetch sends a write at most once. If a reused connection breaks,
 * Deno sends any request again, Bun a PUT or DELETE, and workerd those two if they have no body.
 * None repeats a stream, except Bun an empty one.
 * @param {Init} init
 * @returns {Init & {keepalive?: boolean}}
 */
export function atMostOnce(init) {
  const {method, headers, body = ''} = init
  if (body instanceof ReadableStream) return init
  // If the server closes first, the ports of the client do not run out in TIME_WAIT.
  if (isBun) return {...init, keepalive: false, headers: {...headers, connection: 'close'}}
  const isRepeated =
    isDeno || (isWorkerd && body.length === 0 && (method === 'PUT' || method === 'DELETE'))
  return isRepeated ? {...init, body: streamOf(body)} : init
}

/** @type {[RegExp, string, string | undefined][]} fetch's complaint, the option, its other value */
const FALLBACKS = [
  [/^Invalid redirect value/, 'redirect', 'manual'],
  [/^Unsupported cache mode|^The 'cache' field/, 'cache', undefined]
]
const REDIRECTS = [301, 302, 303, 307, 308]

/** @type {WeakMap<Fetch, Transport>} */
const transports = new WeakMap()

/** One `fetch`. All clients that use it share its pool of connections. */
export class Transport {
  /** @type {Map<string, import('./clock.js').Instant>} by address: the last answered request */
  usedAt = new Map()
  // With any other `redirect` or `window`, Node keeps a copy of the whole body.
  // Without `cache`, the fetch of a framework may answer from its own cache.
  /** @type {Record<string, unknown>} */
  #options = {redirect: 'error', window: null, duplex: 'half', cache: 'no-cache'}
  #fetch

  /** @param {Fetch} fetch */
  static of(fetch) {
    const transport = transports.get(fetch) ?? new Transport(fetch)
    transports.set(fetch, transport)
    return transport
  }

  /** @param {Fetch} fetch */
  constructor(fetch) {
    this.#fetch = fetch
  }

  /**
   * Follows no redirect. Replaces an option that fetch refuses, which it does before it sends.
   * @param {string} url
   * @param {Init} init
   * @returns {Promise<Response>}
   */
  async send(url, init) {
    const options = this.#options
    const fetch = this.#fetch // workerd and browsers refuse a call with another `this`
    let response
    try {
      response = await fetch(url, /** @type {any} */ ({...init, ...options}))
    } catch (/** @type {any} */ error) {
      const [, name, value] = FALLBACKS.find(([pattern]) => pattern.test(error?.message)) ?? []
      if (!name || options[name] === value) throw error
      this.#options = {...this.#options, [name]: value}
      return this.send(url, init)
    }
    if (options.redirect === 'error' || !REDIRECTS.includes(response.status)) return response
    response.body?.cancel().catch(() => {})
    throw new TypeError('unexpected redirect')
  }
}
