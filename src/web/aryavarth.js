// SPDX-License-Identifier: MIT
// The keys of an Aryavarth server in a web page: a live copy, and writes that wait for the server.
// Undefined is the value of a key that is not there. The build appends values.js to this file.
export const open = options => new Store(options).enter()

const CLASH = Symbol('both have changed it')
const isObject = value => !!value && Object.getPrototypeOf(value) === Object.prototype

// What MINE and THEIRS are together. Objects are merged field by field. EARLIER begins with what
// both were, and goes on with what MINE was since. THEIRS may come from one of these.
function merge(earlier, mine, theirs) {
  if ([mine, ...earlier].some(value => isSame(value, theirs))) return mine
  if (isSame(earlier[0], mine)) return theirs
  if (!isObject(mine) || !isObject(theirs)) return CLASH
  const fields = Object.keys({...theirs, ...mine}).map(name => {
    const before = earlier.map(value => (isObject(value) ? value[name] : undefined))
    return [name, merge(before, mine[name], theirs[name])]
  })
  return fields.some(([, value]) => value === CLASH) ? CLASH : Object.fromEntries(fields)
}

// Text stays as it is, so that curl shows it. Files keep their bytes. Everything else is JSON.
function bodyOf(value) {
  if (isFile(value)) return value
  if (typeof value === 'string') return new Blob([value], {type: 'text/plain; charset=utf-8'})
  return new Blob([JSON.stringify(value)], {type: 'application/json'})
}

const encodeValue = value => ({body: bodyOf(value)})

function valueOf(type, text) {
  try {
    return /^application\/json\b/i.test(type) ? JSON.parse(text) : text
  } catch {
    return text
  }
}

async function readValue(reply) {
  const type = reply.headers.get('Content-Type')
  const isText = /^(text\/|application\/json\b)/i.test(type)
  return isText ? valueOf(type, await reply.text()) : reply.blob()
}

// An event of the stream, without the bytes of short files.
const changeOf = ({value_b64, ...event}) => ({...event, value: valueOf(event.type, event.value)})

// The number in the ETag, or 0. Proxies that compress replies add something to it.
const seqOf = reply => Number(/\d+/.exec(reply.headers.get('ETag')))

// NAME is a percent-encoded key. Browsers and proxies change a path with empty segments or dots, or
// refuse one with control characters, but none in base64.
function pathOf(name) {
  if (!/(^|\/)\.{0,2}(\/|$)|%[01]/.test(name)) return 'keys/' + name
  const bytes = name.replace(/%(..)/g, (_, code) => String.fromCharCode(parseInt(code, 16)))
  return 'keys-b64/' + btoa(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

const pause = ms => new Promise(resolve => setTimeout(resolve, ms))
const within = work => Promise.race([work, pause(40000).then(() => Promise.reject({}))])

// Names rise with time, and nobody can guess them.
const newName = () =>
  [Date.now(), ...crypto.getRandomValues(new Uint32Array(4))].map(n => n.toString(36)).join('')
const PAGE = newName()

// The user has changed to VALUE what the server had as change SEQ, or another write after that.
// KEPT are the headers with which the key is created again if it is gone by then.
const newWrite = (value, {seq, value: before, earlier = [], kept}) =>
  ({value, seq, earlier: [...earlier, before], kept, id: newName(), page: PAGE})

// Does WORK in one page at a time. Only pages of https:// and localhost have locks for that.
const alone = async (name, options, work) =>
  navigator.locks ? navigator.locks.request(name, options, work) : work()

const resultOf = request =>
  new Promise((resolve, reject) => {
    request.onsuccess = request.oncomplete = () => resolve(request.result)
    request.onerror = request.onabort = () => reject(request.error)
  })

// An element. Texts become text nodes, so markup in them is never read as markup.
function make(tag, properties, ...children) {
  const element = document.createElement(tag)
  for (const [name, value] of Object.entries(properties))
    name in element ? (element[name] = value) : element.setAttribute(name, value)
  element.append(...children)
  return element
}

// Asks with a form that password managers know. REASON is what the server says.
async function askToken(reason, url) {
  const token = make('input', {type: 'password', required: true, autocomplete: 'current-password'})
  const label = make('label', {}, 'Token ', token)
  const text = make('p', {}, `${new URL(url).host}: ${reason}`)
  const user = make('input', {autocomplete: 'username', hidden: true, value: 'token'})
  const button = make('button', {}, 'Sign in')
  const form = make('form', {method: 'dialog'}, text, user, label, ' ', button)
  const dialog = make('dialog', {}, form)
  document.body.append(dialog)
  dialog.showModal()
  await new Promise(resolve => (dialog.onclose = resolve))
  dialog.remove()
  return token.value.trim()
}

class Store {
  user = null // the name of the token
  isOnline = false // the page hears of each change at once
  #name // under which localStorage keeps the session
  #database
  #channel // to the other pages of this browser
  #copy = new Map() // what the server has
  #mark = {} // seq: the copy has all changes up to this one; store: the number of their store
  #outbox = new Map() // the writes that the server does not have yet
  #unkept = new Map() // this page's writes on their way into the outbox
  #looks = new Map() // without a copy: the prefix that each page of this browser shows
  #links = new Map()
  #draws = new Set()
  #stop = null // ends the stream of changes
  #is = {} // closed, asking, sending, reading (the signal of the stream), and timers

  // How a key is written in an address, and how a value is sent and read.
  encodeKey = key => key.split('/').map(encodeURIComponent).join('/')
  encode = encodeValue
  decode = readValue

  constructor({url = import.meta.url.replace(/[^/]*$/, ''), prefix = '', ...options} = {}) {
    this.url = new URL(url, location).href.replace(/\/?$/, '/')
    this.#name = 'aryavarth ' + this.url
    Object.assign(this, {prefix, copy: true, signIn: askToken, ...options})
  }

  // All pages of this origin share the session: the token and its name.
  #session = () => JSON.parse(localStorage.getItem(this.#name))
  #keepSession = session => localStorage.setItem(this.#name, JSON.stringify(session))
  #path = key => pathOf(this.encodeKey(key))

  fetch(path, options = {}) {
    const headers = new Headers(options.headers)
    const {token} = this.#session() ?? {}
    // No header can hold every text. Such a token is wrong: the server says so, and the page asks.
    const sendable = String(token).trim().replace(/[^ -~\xa0-\xff]/g, '?').slice(0, 8000)
    if (token) headers.set('Authorization', 'Bearer ' + sendable)
    return fetch(this.url + path, {cache: 'no-store', credentials: 'omit', ...options, headers})
  }

  async #ask(path, options, ...expected) {
    const reply = await this.fetch(path, options)
    if (reply.ok || expected.includes(reply.status)) return reply
    const {title = `status ${reply.status}`, detail} = await reply.json().catch(() => ({}))
    throw Object.assign(new Error(detail ? `${title}: ${detail}` : title), {status: reply.status})
  }

  // Asks for a token after ERROR, if one can help.
  async renewToken(error) {
    if (error.status !== 401 && error.status !== 403) throw error
    this.#is.asking ??= this.signIn(error.message, this.url) // Several requests may fail at once.
    const token = await Promise.resolve(this.#is.asking).finally(() => delete this.#is.asking)
    this.#keepSession({token})
  }

  // Signs in, which needs no leader in a cluster.
  async enter() {
    const path = 'changes?after=now&consistency=stale&prefix=' + this.encodeKey(this.prefix)
    try {
      while (!(await this.#ask(path).catch(error => this.renewToken(error)))) continue
      const {name} = await (await this.#ask('whoami')).json()
      this.#keepSession({...this.#session(), name})
      this.isOnline = !this.copy
    } catch (error) {
      // Browsers do not say why a request failed.
      const reason = `${this.url} cannot be reached, or needs --cors-origin ${location.origin}`
      if (!this.#session()) throw error.status ? error : new Error(reason, {cause: error})
    }
    this.user = this.#session().name ?? null
    await this.#openDatabase()
    document.addEventListener('visibilitychange', () => this.#lead())
    addEventListener('online', () => this.#lead(true))
    addEventListener('storage', () => {
      const {name = this.user} = this.#session() ?? {name: ''}
      if (name !== this.user) location.reload() // Another page has signed in or out.
    })
    this.#lead()
    if (!this.copy || this.#mark.seq !== undefined) return this
    while (this.#mark.seq === undefined) await pause(20)
    // Save the first copy at once: the page needs one to open while the server is down.
    await resultOf(this.#saveCopy().transaction).catch(() => null)
    return this
  }

  async #openDatabase() {
    const name = `aryavarth ${this.url}${this.prefix} ${this.user ?? ''}`
    const opening = indexedDB.open(this.copy ? name : name + ' without a copy')
    opening.onupgradeneeded = () =>
      ['outbox', 'copy'].forEach(table => opening.result.createObjectStore(table))
    this.#database = await resultOf(opening)
    const saved = await resultOf(this.#rows('copy').get('all'))
    const writes = await resultOf(this.#rows('outbox').getAll())
    const outbox = writes.map(([key, write]) => [key, {...write, page: PAGE}])
    this.#take({...saved, isOnline: this.isOnline, outbox})
    this.#channel = new BroadcastChannel(this.#database.name + ' changes')
    this.#channel.onmessage = ({data}) => {
      if (data !== 'hello') this.#take(data)
      else if (this.#leads()) this.#channel.postMessage(this.#all())
    }
    this.#channel.postMessage('hello')
  }

  close() {
    this.#is.closed = true
    this.#lead()
    this.#channel.onmessage = null
  }

  async signOut({loseWrites = false} = {}) {
    if (this.#waitingKeys().size && !loseWrites) throw new Error(this.status)
    localStorage.removeItem(this.#name)
    this.#database.close()
    await resultOf(indexedDB.deleteDatabase(this.#database.name))
    location.reload()
  }

  #rows = (table, mode) => this.#database.transaction(table, mode).objectStore(table)
  #saveCopy = () => this.#rows('copy', 'readwrite').put(this.#all(), 'all')

  #all() {
    const changes = [{cmd: 'Reset'}, ...this.#copy.values(), this.#mark]
    return {isOnline: this.isOnline, changes, looks: [...this.#looks]}
  }

  #tell(news) {
    this.#channel.postMessage(news)
    this.#take(news)
  }

  #take({isOnline = this.isOnline, changes = [], outbox = [], looks = []}) {
    this.isOnline = isOnline
    for (const change of this.copy ? changes : []) this.#apply(change)
    for (const [key, row] of outbox) row ? this.#outbox.set(key, row) : this.#outbox.delete(key)
    for (const look of looks) this.#looks.set(...look)
    this.#soon('draw', 0, () => this.#draws.forEach(draw => draw()))
    if (!this.#leads()) return
    if (this.#scope !== this.#is.scope) this.#lead(true)
    if (this.copy) this.#soon('save', 1000 + this.#copy.size / 10, this.#saveCopy)
  }

  // The stream and the replies to writes tell of the same changes, and either may be first.
  #apply(change) {
    const {cmd, key, seq} = change
    const isSet = cmd === 'Set' && key !== undefined // Keys that are not text have none.
    const isOld = this.#copy.get(key)?.seq > seq || (isSet && seq <= this.#mark.seq)
    if (cmd === 'Reset') this.#copy.clear()
    if (cmd === 'Reset' || cmd === 'Mark') this.#mark = change
    else if (!isOld) isSet ? this.#copy.set(key, change) : this.#copy.delete(key)
  }

  #soon(name, ms, work) {
    this.#is[name] ??= setTimeout(() => {
      delete this.#is[name]
      work()
    }, ms)
  }

  #waiting = key => this.#unkept.get(key) ?? this.#outbox.get(key)
  #waitingKeys = () => new Set([...this.#outbox.keys(), ...this.#unkept.keys()])

  #item(key) {
    const write = this.#waiting(key)
    if (!write) return this.#copy.has(key) ? itemOfEntry(this.#copy.get(key)) : undefined
    const {value, seq, refused} = write
    if (value !== undefined) return itemOfEntry({key, value, seq, refused, isWaiting: true})
  }

  // The keys that begin with PREFIX, as the user has left them. Files and long texts have no value.
  list(prefix = this.prefix) {
    const keys = new Set([...this.#copy.keys(), ...this.#waitingKeys()])
    const found = [...keys].filter(key => key.startsWith(prefix)).sort()
    return found.map(key => this.#item(key)).filter(Boolean)
  }

  // Calls DRAW now and after each change, until the function that it returns is called.
  live(draw) {
    this.#draws.add(draw)
    draw()
    return () => this.#draws.delete(draw)
  }

  get status() {
    const {size} = this.#waitingKeys()
    const write = [...this.#outbox.values()].find(({refused}) => refused)
    if (write) return 'Not saved: ' + write.refused
    return (this.isOnline ? 'Live' : 'Offline') + (size ? `, ${size} not saved yet` : '')
  }

  async #load(key) {
    const reply = await this.#ask(this.#path(key), {}, 404)
    return {seq: seqOf(reply), value: reply.ok ? await this.decode(reply) : undefined}
  }

  async get(key) {
    const value = this.#item(key)?.value
    return value === undefined && !this.#waiting(key) ? (await this.#load(key)).value : value
  }

  // An address of the file KEY for <img>, <video> and <a download>. Each revision is loaded once.
  async link(key) {
    const old = Promise.resolve(this.#links.get(key))
    const renewed = old.then(link => this.#renewLink(key, link))
    this.#links.set(key, renewed.catch(() => old))
    return (await renewed).url
  }

  async #renewLink(key, old) {
    const {value, id} = this.#waiting(key) ?? {}
    if (value !== undefined) return old?.id === id ? old : {id, url: await urlOf(bodyOf(value))}
    const {seq} = this.#copy.get(key) ?? {}
    if (seq && old?.seq === seq) return old
    const load = cache => this.#ask(this.#path(key), {cache})
    const orOld = error => (isLater(error) && error.status !== 404 ? null : Promise.reject(error))
    const cached = seq && (await load('force-cache').catch(() => null))
    const fresh = cached && seqOf(cached) === seq ? cached : await load('no-cache').catch(orOld)
    if (old && (!fresh || old.seq === seqOf(fresh))) return old
    const reply = fresh ?? (await load('force-cache')) // Offline, an old file is better than none.
    const url = await urlOf(await reply.blob())
    if (old?.seq) URL.revokeObjectURL(old.url)
    return {seq: seqOf(reply), url}
  }

  // TARGET is a key, or better the item that the user saw. Resolves when this browser keeps VALUE.
  async set(target, value) {
    if (isFile(value)) throw new TypeError('A file needs a new key. Use add().')
    await this.#write(target, value)
  }

  remove = target => this.#write(target, undefined)
  undo = target => this.#edit(target.key ?? target, () => undefined)

  async add(folder, value) {
    const key = folder + newName() + (isFile(value) ? '/' + (value.name ?? 'file') : '')
    await this.#write(key, value)
    return key
  }

  // VALUE as the server will have it. Later changes of the page's object do not reach this one.
  #snapshot(value) {
    if (value === undefined || isFile(value)) return value
    const isJson = this.encode === encodeValue && !(value instanceof Date)
    return isJson ? JSON.parse(JSON.stringify(value)) : structuredClone(value)
  }

  async #write(target, given, kept) {
    const key = target.key ?? target
    if (!key || !key.startsWith(this.prefix)) throw new RangeError(`This page cannot write ${key}`)
    const value = this.#snapshot(given)
    this.#requestOf(key, value) // Throws if the write can never be sent.
    const item = target.key ? target : (this.#item(key) ?? {})
    kept ??= item.seq && keptOf(this.#copy.get(key) ?? item)
    const seen = {seq: item.seq, value: unwrap(BASE in item ? item[BASE] : item.value), kept}
    clones.delete(this.#copy.get(key)?.value)
    Object.assign(item, {value: given, [BASE]: value}) // The user has seen this now.
    const decide = old => {
      // OLD may be from another page.
      const merged = old ? merge([seen.value], value, old.value) : value
      return newWrite(merged === CLASH ? value : merged, old ?? seen)
    }
    const write = decide(this.#waiting(key))
    this.#unkept.set(key, write) // list() shows it at once, as a controlled input needs.
    try {
      await this.#edit(key, decide)
    } catch (error) {
      item[BASE] = seen.value
      throw error
    } finally {
      if (this.#unkept.get(key) === write) this.#unkept.delete(key)
      this.#take({})
    }
    this.#send()
  }

  // DECIDE gets the latest write of KEY, from whichever page, and returns what is to be sent now.
  async #edit(key, decide, changes) {
    const rows = this.#rows('outbox', 'readwrite')
    const write = decide((await resultOf(rows.get(key)))?.[1])
    write ? rows.put([key, write], key) : rows.delete(key)
    await resultOf(rows.transaction)
    this.#tell({changes, outbox: [[key, write]]})
  }

  // Sends one write after the other. Pages without locks send only their own.
  async #send() {
    if (this.#is.sending) return
    this.#is.sending = true
    const isMine = ({refused, page}) => !refused && (navigator.locks || page === PAGE)
    const next = () => !this.#is.closed && [...this.#outbox].find(([, write]) => isMine(write))
    const sendNext = async () => next() && this.#sendOne(...next())
    for (let failures = 0; next(); ) {
      const [key] = next()
      const sending = alone(this.#database.name + ' outbox', {}, sendNext)
      failures = await sending.then(() => 0, () => pause(2000).then(() => failures + 1))
      // A write that keeps failing while the server is there lets the others go first.
      const stuck = failures >= 3 && this.isOnline && this.#outbox.get(key)
      if (stuck && this.#outbox.delete(key)) this.#outbox.set(key, stuck)
    }
    this.#is.sending = false
  }

  // The request for a write. An error has a status, so that the write counts as refused.
  #requestOf(key, value) {
    try {
      const {body, headers} = value === undefined ? {} : this.encode(value)
      const method = value === undefined ? 'DELETE' : 'PUT'
      return {path: this.#path(key), method, body, headers: new Headers(headers)}
    } catch (error) {
      throw Object.assign(error, {status: 400})
    }
  }

  // A PUT replaces TTL, metadata and type. Returns the headers that keep those of the key.
  async #headersToKeep(key, {value, seq, kept = []}, body) {
    if (value === undefined || this.encode !== encodeValue) return []
    const known = this.#copy.get(key)
    if (seq && known?.seq === seq && known.type === body.type && !keptOf(known).length) return []
    const reply = seq && (await within(this.#ask(this.#path(key), {method: 'HEAD'}, 404)))
    if (!reply?.ok) return kept
    const {date, 'content-type': type, ...fields} = Object.fromEntries(reply.headers)
    const time = Date.parse(date) + 500 || Date.now() // The server's clock, in whole seconds.
    const isText = typeof value === 'string' && /^text\/|^[^;]*(xml|yaml)\b/i.test(type)
    return [
      ...Object.entries(fields).filter(([name]) => name.startsWith('aryavarth-meta-')),
      ...keptOf({expires: fields['aryavarth-expires'], time}),
      ...(isText ? [['Content-Type', type.replace(/charset=[^;]*/i, 'charset=utf-8')]] : [])
    ]
  }

  // Notes the revision after which WRITE is first sent. A later attempt looks in the history of the
  // key: if the first change after that revision is WRITE, only the reply was lost.
  async #hasArrived(key, {id, value, seq, sentAfter}) {
    const ask = (path, ...expected) => within(this.#ask(path, {}, 403, 409, 410, 500, ...expected))
    if (sentAfter === undefined) {
      const now = () => ask(`changes?after=now&prefix=${this.encodeKey(key)}`, 503)
      sentAfter = seq || (await (await now()).json()).seq
      await this.#edit(key, latest => (latest?.id === id ? {...latest, sentAfter} : latest))
      return false
    }
    const {versions = []} = await (await ask(this.#path(key) + '?history&limit=1000')).json()
    const first = versions.filter(version => version.seq > sentAfter).pop()
    if (first?.cmd !== 'Set') return first?.cmd === 'Rm' && value === undefined
    if (isFile(value)) return true
    const reply = await ask(`${this.#path(key)}?at=${first.seq}`, 404)
    return reply.ok && isSame(value, await this.decode(reply))
  }

  async #sendOne(key, write) {
    const {value, seq} = write
    try {
      const {path, method, body, headers} = this.#requestOf(key, value)
      if (await this.#hasArrived(key, write))
        return await this.#settle(key, write, await this.#load(key), true)
      for (const field of await this.#headersToKeep(key, write, body)) headers.set(...field)
      seq ? headers.set('If-Match', `"${seq}"`) : headers.set('If-None-Match', '*')
      // A connection may have died silently. A living one sends 50 bytes a millisecond.
      const signal = AbortSignal.timeout(40000 + (body?.size ?? 0) / 50)
      const mayBeMissing = value === undefined && !seq
      const reply = await this.#ask(path, {method, body, signal, headers}, 412, mayBeMissing && 404)
      const arrived = {seq: seqOf(reply), value}
      await this.#settle(key, write, reply.status === 412 ? await this.#load(key) : arrived)
    } catch (error) {
      if (isLater(error)) throw error
      const refused = {...write, refused: error.message}
      await this.#edit(key, latest => (latest?.id === write.id ? refused : latest))
    }
  }

  // The server has ENTRY now. That is WRITE, or what somebody else has stored since.
  async #settle(key, write, entry, hasArrived) {
    const merged = hasArrived ? entry.value : await this.#merge(key, write, entry.value)
    const decide = latest => {
      if (!latest) return undefined // The user has given it up.
      const isLast = latest.id === write.id
      const value = isLast ? merged : merge(latest.earlier, latest.value, entry.value)
      if (value === CLASH) return latest // It is sent next, and then merged.
      return isSame(value, entry.value) ? undefined : newWrite(value, {...entry, kept: write.kept})
    }
    const cmd = entry.value === undefined ? 'Rm' : 'Set'
    await this.#edit(key, decide, [{cmd, key, value: entry.value, seq: entry.seq || write.seq}])
  }

  async #merge(key, {value: mine, earlier, kept}, theirs) {
    const value = merge(earlier, mine, theirs)
    if (value !== CLASH) return value
    if (mine === undefined) return theirs // A change wins over a removal.
    if (theirs === undefined) return mine
    const chosen = await this.conflict?.(structuredClone({key, mine, theirs, base: earlier[0]}))
    if (chosen !== undefined) return this.#snapshot(chosen)
    await this.#write(`${key}~${newName()}`, mine, kept) // Both stay.
    return theirs
  }

  // Without a copy: live() only tells of changes below PREFIX. Undefined: the page shows nothing.
  look = prefix => this.#tell({looks: [[PAGE, prefix]]})

  // The keys of which the stream tells all pages.
  get #scope() {
    const looks = new Set(this.#looks.values())
    looks.delete(undefined)
    return this.copy ? this.prefix : looks.size === 1 ? [...looks][0] : ''
  }

  #leads = () => this.#is.reading?.aborted === false

  // Only one visible page reads the changes, because browsers open only six connections.
  async #lead(isAnew = false) {
    const isAway = document.hidden || this.#is.closed
    if (isAway || isAnew) this.#stop?.abort()
    if (isAway || this.#stop?.signal.aborted === false) return
    const {signal} = (this.#stop = new AbortController())
    const renew = error => this.renewToken(error).then(() => location.reload())
    const read = () => this.#read(signal).catch(renew)
    const error = await alone(this.#channel.name, {signal}, read).catch(reason => reason)
    if (signal.aborted) return
    // After 409 the server has another store, so the page asks for all of it.
    this.#tell({isOnline: false, changes: error?.status === 409 ? [{cmd: 'Mark'}] : []})
    await pause(500 + 1500 * Math.random())
    if (!signal.aborted) this.#lead(true)
  }

  // Asks for events, because they leave out long values. The server sends one every 15 seconds.
  async #read(signal) {
    const {seq, store} = this.#mark
    const known = store === undefined ? '' : `&after=${seq}&store=${store}`
    const after = this.copy ? known : '&after=now'
    Object.assign(this.#is, {reading: signal, scope: this.#scope})
    const scope = 'prefix=' + this.encodeKey(this.#is.scope)
    const path = `changes?follow&${scope}${after}`
    const reply = await within(this.#ask(path, {headers: {Accept: 'text/event-stream'}, signal}))
    const text = reply.body.pipeThrough(new TextDecoderStream()).getReader()
    const changes = after ? [] : [{cmd: 'Reset'}]
    for (let rest = '', part; !(part = await within(text.read())).done; ) {
      const lines = (rest + part.value).split('\n')
      rest = lines.pop()
      for (const line of lines)
        if (line.startsWith('data: ')) changes.push(changeOf(JSON.parse(line.slice(6))))
      this.#send()
      if (changes.at(-1)?.cmd !== 'Mark') continue
      // A stream has the keys of one store. Keys that move to another one look as if removed.
      if (changes.at(-1).elsewhere) return text.cancel().then(() => this.#poll(scope, signal))
      this.#tell({isOnline: true, changes: changes.splice(0)})
    }
  }

  // Asks again and again while the keys live in several stores. Only a list goes through them all.
  async #poll(scope, signal) {
    const json = path => within(this.#ask(path, {signal}, 409).then(reply => reply.json()))
    do {
      const changes = this.copy ? await this.#differences(scope, json) : []
      // The numbers of different stores cannot be compared, so no change counts as old.
      if (changes.length || !this.copy || !this.isOnline || this.#mark.seq !== 0)
        this.#tell({isOnline: true, changes: [{cmd: 'Mark', seq: 0}, ...changes]})
      this.#send()
      await pause(1000 + this.#copy.size / 2)
    } while ((await json(`keys?count&${scope}`)).status === 409)
  }

  // The changes that make the copy equal to the list of the server.
  async #differences(scope, json) {
    const stale = new Map(this.#copy)
    const isNew = ({key, seq}) => key && !(stale.get(key)?.seq === seq && stale.delete(key))
    const load = ({key, size}) =>
      json(`keys?prefix=${this.encodeKey(key)}&limit=1&include=meta${size > 65536 ? '' : ',value'}`)
    const found = []
    for (let page = {}; page.next !== null; ) {
      page = await json(`keys?${scope}&limit=1000${page.next ? '&next=' + page.next : ''}`)
      for (const {keys} of await Promise.all(page.keys.filter(isNew).map(load))) found.push(...keys)
    }
    return [
      ...[...stale.values()].map(({key, seq}) => ({cmd: 'Rm', key, seq})),
      ...found.map(entry => changeOf({...entry, cmd: 'Set', time: Date.parse(entry.modified)}))
    ]
  }

  // Keeps KEY while this page is open and visible, to show who is there.
  present(key, value = {}) {
    let etag = '*' // Other pages of the same user may write the key, too.
    const ask = (query, options) => this.fetch(this.#path(key) + query, options).catch(() => null)
    const put = {method: 'PUT', body: bodyOf(value)}
    const write = async () => {
      const reply = document.hidden ? null : await ask('?ttl=60', put)
      etag = reply?.headers.get('ETag') ?? etag
    }
    const leave = () => ask('', {method: 'DELETE', headers: {'If-Match': etag}, keepalive: true})
    setInterval(write, 30000)
    document.addEventListener('visibilitychange', write)
    addEventListener('pagehide', leave)
    return write()
  }
}
