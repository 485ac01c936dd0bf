// SPDX-License-Identifier: MIT
// The keys of an Aryavarth server in a web page: a live copy, and writes that wait for the server.
// Undefined is the value of a key that is not there. The build appends values.js and module/*.js.
export async function open({url = import.meta.url.replace(/[^/]*$/, ''), ...options} = {}) {
  PAGE ??= newName()
  return new Store({url, ...options}).enter()
}

let PAGE // the name of this page, from the first open() on

const encodeValue = value => ({body: bodyOf(value)})

const pause = ms => new Promise(resolve => setTimeout(resolve, ms))

// Names rise with time, also within a millisecond, and nobody can guess them.
let lastName = {ms: 0, count: 0}
function newName() {
  const ms = Math.max(Date.now(), lastName.ms)
  lastName = {ms, count: ms === lastName.ms ? lastName.count + 1 : 0}
  const random = [...crypto.getRandomValues(new Uint32Array(4))].map(n => n.toString(36))
  return [ms.toString(36), lastName.count.toString(36).padStart(4, '0'), ...random].join('')
}

// The user has changed to VALUE what the server had as change SEQ, or another write after that.
// KEPT are the headers with which the key is created again if it is gone by then.
// A write has a TERM while its author is unconfirmed: see AppCredentials.termOf().
// A blind write has seen no revision. It replaces whatever the server has, and has no conflicts.
// A new write follows a queued remove, so it keeps no metadata and no TTL.
const newWrite = (value, {seq, value: before, earlier = [], kept, isBlind, isNew}, term) => ({
  value, seq, earlier: [...earlier, before], kept, isBlind, isNew, term, id: newName(), page: PAGE})

// The write that replaces the queued one, OLD, when the user changes SEEN to VALUE.
function nextWrite(old, seen, value, term) {
  const base = old ? {...old, isNew: old.isNew || old.value === undefined} : seen
  if (seen.isBlind) return newWrite(value, {...base, isBlind: true}, term)
  const merged = old ? merge([seen.value], value, old.value) : value
  return newWrite(merged === CLASH ? value : merged, base, term)
}

// A write that an earlier release has stored has only the text of its refusal.
const isOverQuota = ({refused, problem}) =>
  refused && (problem?.endsWith('/quota-exceeded') ?? refused.startsWith('Quota exceeded'))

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

// The cache and the queued writes of one user. module/replica.d.ts describes HOST.
class Replica {
  isOnline = false // the page hears of each change at once
  #store // has the options
  #tables
  #copy = new KeyCache() // what the server has
  #outbox = new Map() // the writes that the server does not have yet
  #unkept = new Map() // this page's writes on their way into the outbox
  #turn // resolves when the writes so far know their authors
  #conflictCopies = new Map() // for a key: the KEY~... that this page has last written, as an item
  #quotaChances = 0 // how often a quota may have got room
  #writable // the percent-encoded prefixes that the app's token could last write, if known
  #looks = new Map() // without a copy: the prefix that each page of this browser shows
  #links = new FileLinks()
  #items = new WeakMap() // for each entry of the copy and each write
  #lists = new StableLists()
  #presence = new Presence()
  #sleeper = new Sleeper()
  #stop = null // ends the stream of changes
  #is = {} // loaded, stopped, closed, sending, declined, reading (the signal of the stream), saving

  constructor(store, host) {
    const name = `aryavarth ${store.url}${host.prefix} ${host.owner.label}`
    this.#store = store
    this.host = host
    this.#tables =
      globalThis.indexedDB && host.hasPrefix
        ? new SharedTables(store.copy ? name : name + ' without a copy', host.onErased)
        : new MemoryTables()
    this.ready = this.#loadTables()
  }

  #path = key => pathOf(this.#store.encodeKey(key))

  async #ask(path, options, ...expected) {
    const reply = await this.host.fetch(path, options)
    if (reply.ok || expected.includes(reply.status)) return reply
    throw await errorOfReply(reply)
  }

  async #loadTables() {
    const {saved, writes} = await this.#tables.load(this.#tellQueued)
    const outbox = writes.map(([key, write]) => [key, {...write, page: PAGE}])
    this.#take({...saved, isOnline: this.isOnline, outbox})
    if (this.#is.closed) return
    this.#tables.listen(news => {
      if (news !== 'hello') this.#take(news)
      else if (this.#leads()) this.#tables.post(this.#all())
    })
    this.#tables.post('hello')
    this.#is.loaded = true
    this.#lead()
  }

  // Watches and sends. IS_ANEW: also reconnects, and ends every backoff.
  start(isAnew) {
    if (this.#is.stopped && !this.#is.closed) this.#tables.post('hello')
    this.#is.stopped = this.#is.closed
    this.#lead(isAnew)
    if (isAnew) this.#sleeper.wake()
  }

  stop() {
    this.#is.stopped = true
    this.isOnline = false
    this.#lead()
    this.#sleeper.wake()
  }

  close() {
    this.#is.closed = true
    this.stop()
    this.#presence.stop()
    clearTimeout(this.#is.saving)
    if (this.#is.saving) this.saveCopy()
    delete this.#is.saving
    this.#tables.close()
  }

  #tellQueued = (...row) => this.#tell({outbox: [row]})
  recoverDrafts = () => this.#tables.recoverDrafts(this.#tellQueued)
  hasSavedWrites = () => this.#tables.hasWrites()
  erase = () => this.#tables.erase()
  revokeLinks = () => this.#links.revoke()

  // Gives the queued writes of an anonymous page to the user who has signed in there.
  handOver(heir) {
    const move = async ([key, {value, seq, earlier, kept, isBlind}]) => {
      await heir.write({key, seq, value: earlier[0]}, value, {kept, isBlind})
      await this.undo(key)
    }
    return Promise.allSettled([...this.#waitingKeys()].map(key => move([key, this.#waiting(key)])))
  }

  get hasCopy() {
    return this.#copy.mark.seq !== undefined
  }

  saveCopy = () => this.#tables.saveCopy(this.#all(), this.#copy).catch(() => {})

  #all() {
    const changes = [{cmd: 'Reset'}, ...this.#copy.values(), this.#copy.mark]
    return {isOnline: this.isOnline, changes, looks: [...this.#looks], writable: this.#writable}
  }

  #tell(news) {
    this.#tables.post(news)
    this.#take(news)
  }

  #take({isOnline = this.isOnline, changes = [], isResponse, outbox = [], looks = [], writable}) {
    const isBack = isOnline && !this.isOnline
    this.#writable = writable ?? this.#writable
    if (isOnline && this.failure) this.#sleeper.wake()
    if (isOnline) this.failure = undefined
    this.isOnline = isOnline
    if (outbox.length || changes.some(({cmd}) => cmd !== 'Mark')) this.#lists.invalidate()
    if (this.#store.copy && isResponse) this.#copy.applyResponse(...changes)
    else if (this.#store.copy) changes = this.#copy.applyFeed(changes)
    for (const [key, row] of outbox) row ? this.#outbox.set(key, row) : this.#outbox.delete(key)
    if (isBack || changes.some(this.#mayFreeQuota)) this.#retryOverQuota()
    for (const look of looks) this.#looks.set(...look)
    this.host.onChange()
    if (!this.#leads()) return
    if (this.#scope !== this.#is.scope) this.#lead(true)
    if (!this.#store.copy || !this.#tables.isShared) return
    const save = () => {
      delete this.#is.saving
      this.saveCopy()
    }
    this.#is.saving ??= setTimeout(save, 1000 + this.#copy.size / 10)
  }

  #mayFreeQuota = ({cmd, key = ''}) => (cmd === 'Rm' || cmd === 'Expire') && this.mayWrite(key)

  #retryOverQuota() {
    this.#quotaChances++
    const rows = [...this.#outbox].filter(([, write]) => isOverQuota(write))
    for (const [key, write] of rows) this.#outbox.set(key, {...write, refused: undefined})
    if (!rows.length) return
    this.#lists.invalidate()
    this.#send()
  }

  // REPLY says that the server has stored VALUE.
  #tellStored(key, value, reply) {
    this.#tell({isResponse: true, changes: [{cmd: 'Set', key, value, seq: seqOf(reply)}]})
  }

  #waiting = key => this.#unkept.get(key) ?? this.#outbox.get(key)
  #waitingKeys = () => new Set([...this.#outbox.keys(), ...this.#unkept.keys()])

  get queue() {
    return [...this.#waitingKeys()].map(this.#waiting)
  }

  #item(key) {
    const write = this.#waiting(key)
    const source = write ?? this.#copy.get(key)
    if (!source || (write && write.value === undefined)) return undefined
    const {value, seq, refused} = source
    const entry = write ? {key, value, seq, refused, isWaiting: true} : source
    if (!this.#items.has(source)) this.#items.set(source, itemOfEntry(entry))
    return this.#items.get(source)
  }

  // The keys that begin with PREFIX, as the user has left them. Files and long texts have no value.
  list(prefix) {
    return this.#lists.get(prefix, () => {
      const keys = new Set([...this.#copy.keys(), ...this.#waitingKeys()])
      const found = [...keys].filter(key => key.startsWith(prefix)).sort()
      return found.map(key => this.#item(key)).filter(Boolean)
    })
  }

  get status() {
    const {size} = this.#waitingKeys()
    const write = [...this.#outbox.values()].find(({refused}) => refused)
    if (write) return 'Not saved: ' + write.refused
    const isOut = !this.host.hasPrefix || (this.host.hasAppToken && this.failure?.status === 401)
    const state = this.isOnline ? 'Live' : isOut ? 'Signed out' : 'Offline'
    return state + (size ? `, ${size} not saved yet` : '')
  }

  #read = key => within(this.#ask(this.#path(key), {cache: 'no-store'}, 404))
  #load = async key => entryOfReply(await this.#read(key), this.#store)

  async get(key) {
    const value = this.#item(key)?.value
    return value === undefined && !this.#waiting(key) ? (await this.#load(key)).value : value
  }

  // An address of the file KEY for <img>, <video> and <a download>.
  link(key) {
    return this.#links.get(key, () => {
      const {value, id} = this.#waiting(key) ?? {}
      const queued = value === undefined ? undefined : {id, body: bodyOf(value)}
      return {queued, seq: this.#copy.get(key)?.seq, load: cache => this.#loadFile(key, cache)}
    })
  }

  // All users of a browser share its HTTP cache, and signOut() cannot erase it. So the files of a
  // user are cached in that user's tables.
  async #loadFile(key, cache) {
    if (!this.host.owner.label) return this.#ask(this.#path(key), {cache})
    const saved = cache === 'force-cache' && (await this.#tables.loadFile(key).catch(() => null))
    if (saved) return saved
    const reply = await this.#ask(this.#path(key), {cache: 'no-store'})
    if (this.#copy.has(key)) await this.#tables.saveFile(key, reply).catch(() => {})
    return reply
  }

  #snapshot = value => snapshotOf(value, this.#store.encode !== encodeValue)

  // TARGET is a key, or better the item that the user saw. Resolves when this browser keeps VALUE.
  // module/replica.d.ts describes the other options.
  async write(target, given, {kept, isBlind, term, confirm} = {}) {
    const key = target.key ?? target
    this.#checkKey(key)
    const value = this.#snapshot(given)
    this.#requestOf(key, value) // Throws if the write can never be sent.
    const item = target.key ? target : (this.#item(key) ?? {})
    kept ??= item.seq && keptOf(this.#copy.get(key) ?? item)
    const seen = {seq: item.seq, value: unwrap(baseOf(item)), kept, isBlind}
    clones.delete(this.#copy.get(key)?.value)
    for (const source of [this.#copy.get(key), this.#waiting(key)]) this.#items.delete(source)
    Reflect.set(item, 'value', given) // The user has seen this now. A frozen item stays as it is.
    setBase(item, value)
    const write = nextWrite(this.#waiting(key), seen, value)
    const isForeign = (this.#outbox.get(key)?.page ?? PAGE) !== PAGE
    const refused = confirm && !term ? DRAFT_REFUSAL : undefined
    const draft = {...(isForeign ? newWrite(value, seen) : write), term, refused}
    this.#unkept.set(key, write) // list() shows it at once, as a controlled input needs.
    this.#lists.invalidate()
    // React resets a controlled input, and so its caret, unless it hears of the text in the event.
    this.host.onChange(globalThis.event?.type === 'input')
    try {
      const enqueue = term => {
        Object.assign(draft, {term, refused: undefined})
        return this.#enqueue(key, seen, value, term)
      }
      const queuing = confirm ? this.#inTurn(confirm(key)).then(enqueue) : enqueue(term)
      await (refused && !this.mayWrite(key) ? queuing : this.#tables.keepDraft(key, draft, queuing))
    } catch (error) {
      setBase(item, seen.value)
      throw error
    } finally {
      if (this.#unkept.get(key) === write) this.#unkept.delete(key)
      this.#lists.invalidate()
      this.#take({})
    }
  }

  // Settles as ANSWER does, but after the answers for earlier writes.
  #inTurn(answer) {
    this.#turn = Promise.allSettled([this.#turn, answer]).then(() => {})
    return this.#turn.then(() => answer)
  }

  // A write of an unknown author is kept only if this holds: KEY may be private to another user.
  mayWrite(key) {
    const bytes = unescape(encodeURIComponent(key))
    return this.#writable?.some(prefix => bytes.startsWith(unescape(prefix))) ?? true
  }

  // A clash with the queued write of another page is a conflict, as if the server had that write.
  async #enqueue(key, seen, value, term) {
    let rival
    await this.#edit(key, old => {
      const isForeign = old && old.page !== PAGE && this.#outbox.get(key)?.page !== PAGE
      const isRival = isForeign && !seen.isBlind && merge([seen.value], value, old.value) === CLASH
      return isRival ? (rival = old) : nextWrite(old, seen, value, term)
    })
    this.#is.declined = false
    this.#send()
    if (!rival) return
    const mine = {...newWrite(value, seen, term), refused: DRAFT_REFUSAL}
    const enqueue = chosen => isSame(chosen, rival.value) || this.#enqueue(key, rival, chosen, term)
    await this.#tables.keepDraft(key, mine, this.#merge(key, mine, rival).then(enqueue))
  }

  #checkKey(key) {
    if (!key || !key.startsWith(this.host.prefix))
      throw new RangeError(`This page cannot write ${key}`)
  }

  async undo(key) {
    if (this.#turn) await this.#turn
    await this.#edit(key, () => undefined)
  }

  // An increment is not idempotent, so it is neither queued nor repeated.
  async incr(key, by) {
    this.#checkKey(key)
    if (!Number.isSafeInteger(by)) throw new RangeError(`incr() needs an integer, not ${by}`)
    if (this.#waiting(key)) throw new Error(`A write of ${key} is queued. Await flush() first.`)
    const path = `${this.#path(key)}?incr=${by}`
    const reply = await within(this.host.fetch(path, {method: 'POST'}, true))
    if (!reply.ok) throw await errorOfReply(reply)
    const sum = (await reply.text()).trim()
    this.#tellStored(key, typeof this.#copy.get(key)?.value === 'number' ? Number(sum) : sum, reply)
    return exactSum(sum)
  }

  // DECIDE gets the latest write of KEY, from whichever page, and returns what is to be sent now.
  async #edit(key, decide, news) {
    this.#tell({...news, outbox: [[key, await this.#tables.edit(key, decide)]]})
  }

  // Sends one write after the other. Pages without locks send only their own.
  async #send() {
    if (this.#is.sending) return
    this.#is.sending = true
    const isMine = ({refused, page}) => !refused && (this.#tables.hasLocks || page === PAGE)
    const next = () => !this.#is.stopped && [...this.#outbox].find(([, write]) => isMine(write))
    const sendNext = async () => next() && this.#sendOne(...next())
    for (let failures = 0; next(); ) {
      const [key] = next()
      const sending = this.#tables.alone('outbox', {}, sendNext)
      const error = await sending.then(() => null, reason => reason)
      failures = error ? failures + 1 : 0
      if (error && next()) await this.#sleeper.sleepAfter(error, failures, 2000)
      // A write that keeps failing while the server is there lets the others go first.
      const isThere = this.isOnline || error?.status === 429
      const stuck = failures >= 3 && isThere && this.#outbox.get(key)
      if (stuck && this.#outbox.delete(key)) this.#outbox.set(key, stuck)
    }
    this.#is.sending = false
  }

  // The request for a write. An error has a status, so that the write counts as refused.
  #requestOf(key, value) {
    try {
      const {body, headers} = value === undefined ? {} : this.#store.encode(value)
      const method = value === undefined ? 'DELETE' : 'PUT'
      return {path: this.#path(key), method, body, headers: new Headers(headers)}
    } catch (error) {
      throw Object.assign(error, {status: 400})
    }
  }

  #head = key => within(this.#ask(this.#path(key), {method: 'HEAD'}, 404))

  // A PUT replaces TTL, metadata and type. Returns the headers that keep those of the key.
  async #headersToKeep(key, {value, seq, kept = [], isNew}, body, head) {
    if (value === undefined || isNew || this.#store.encode !== encodeValue) return []
    const known = this.#copy.get(key)
    if (seq && known?.seq === seq && known.type === body.type && !keptOf(known).length)
      return [NO_TTL]
    const reply = seq && (head || (await this.#head(key)))
    return reply?.ok ? keptOfReply(reply, value) : kept
  }

  // Notes the revision after which WRITE is sent. A later attempt looks in the history of the key:
  // if WRITE is there, only the reply was lost.
  async #hasArrived(key, write, seq, body) {
    const ask = (path, expected = [], options) =>
      within(this.#ask(path, options, 403, 409, 410, 500, ...expected))
    const load = async at => {
      const reply = await ask(`${this.#path(key)}?at=${at}`, [404], {cache: 'no-store'})
      return reply.ok ? this.#store.decode(reply) : undefined
    }
    if (write.sentAfter !== undefined) {
      const {versions = []} = await (await ask(this.#path(key) + '?history&limit=1000')).json()
      if (await isInHistory(write, body?.size, versions, load)) return true
    }
    const now = () => ask(`changes?after=now&prefix=${this.#store.encodeKey(key)}`, [429, 503])
    const sentAfter = write.sentAfter ?? (seq || (await (await now()).json()).seq)
    const sent = {sentAfter, page: write.page, refused: undefined} // Clears a quota's refusal.
    await this.#edit(key, latest => (latest?.id === write.id ? {...latest, ...sent} : latest))
  }

  // A write from a time when token() named nobody is the owner's only if no other user came since.
  async #checkAuthor(key, {term, page}) {
    const isOwners = await this.host.confirmTerm(term)
    const verdict = {page, term: undefined}
    if (!isOwners) verdict.refused = 'another user may have made this change'
    await this.#edit(key, latest => (latest?.term === term ? {...latest, ...verdict} : latest))
  }

  async #sendOne(key, write, lostRaces = 0) {
    if (write.term) return this.#checkAuthor(key, write)
    const {value, isBlind} = write
    const isForced = lostRaces === 3 // So busy a key may refuse every compare-and-swap.
    const replace = next => this.#edit(key, latest => (latest?.id === write.id ? next : latest))
    const chances = this.#quotaChances
    let hasBeenTaken = false
    try {
      const {path, method, body, headers} = this.#requestOf(key, value)
      // A blind write is first a compare-and-swap, so that a delayed request undoes no later write.
      const head = isBlind && (await this.#head(key))
      const seq = head ? (head.ok ? seqOf(head) : 0) : write.seq
      const sent = {...write, seq}
      if (await this.#hasArrived(key, write, seq, body))
        return await this.#settle(key, sent, await this.#load(key), true)
      if (this.#store.encode === encodeValue) await checkRounding(sent, () => this.#load(key))
      for (const field of await this.#headersToKeep(key, sent, body, head)) headers.set(...field)
      if (!this.#outbox.has(key)) return // The user has given it up meanwhile.
      if (!isForced) headers.set(...(seq ? ['If-Match', `"${seq}"`] : ['If-None-Match', '*']))
      // A connection may have died silently. A living one sends 50 bytes a millisecond.
      const signal = AbortSignal.timeout(40000 + Math.ceil((body?.size ?? 0) / 50))
      const mayBeMissing = value === undefined && (!seq || isForced)
      const reply = await this.#ask(path, {method, body, signal, headers}, 412, mayBeMissing && 404)
      const isStored = reply.status !== 412
      if (isBlind && !isForced && !isStored) return this.#sendOne(key, write, lostRaces + 1)
      hasBeenTaken = true
      const entry = isStored ? {seq: seqOf(reply), value} : await this.#load(key)
      await this.#settle(key, sent, entry, isStored)
    } catch (error) {
      if (error.status === 401 && !this.host.owner.label) {
        this.#is.declined ||= !(await this.host.signInToWrite(error))
        if (!this.#is.declined) return await replace(write)
      } else if (isLater(error)) {
        // After a 429 the write has not arrived, so the next attempt need not look in the history.
        if (error.status === 429 && !hasBeenTaken) await replace(write)
        throw error
      }
      const refused = {...write, refused: error.message, problem: error.problem}
      await replace(isOverQuota(refused) && chances !== this.#quotaChances ? write : refused)
    }
  }

  // The server has ENTRY now. That is WRITE, or what somebody else has stored since.
  async #settle(key, write, entry, hasArrived) {
    const merged = hasArrived ? entry.value : await this.#merge(key, write, entry)
    const decide = latest => {
      const isLast = latest?.id === write.id
      if (!latest || (isLast && hasArrived)) return undefined // It is given up, or done.
      if (latest.isBlind) return isLast ? undefined : latest
      const earlier = [...latest.earlier, write.value] // After undo(), WRITE is not among them.
      const value = isLast ? merged : mergeWithoutReading(earlier, latest.value, entry)
      if (value === CLASH) return latest // It is sent next, and then merged.
      if (isSame(value, entry.value) && !recreates(latest, value)) return undefined
      return newWrite(value, {...entry, kept: write.kept, isNew: latest.isNew}, latest.term)
    }
    const cmd = entry.value === undefined ? 'Rm' : 'Set'
    const changes = [{cmd, key, value: entry.value, seq: entry.seq || write.seq}]
    await this.#edit(key, decide, {isResponse: true, changes})
  }

  async #merge(key, {value: mine, earlier, kept, term}, entry) {
    const theirs = entry.value
    const value = mergeWithStored(await withoutOtherFiles(earlier, theirs), mine, entry)
    if (value !== CLASH) return value
    if (await isOfOtherType([mine, ...earlier], theirs)) return mine
    if (mine === undefined) return theirs // A change wins over a removal.
    if (theirs === undefined) return mine
    const versions = structuredClone({key, mine, theirs, base: earlier[0]})
    const chosen = await this.#store.conflict?.(versions)
    if (chosen !== undefined) return isUnchanged(chosen, entry) ? theirs : this.#snapshot(chosen)
    // Both stay. A user who goes on typing changes the same copy.
    const last = this.#conflictCopies.get(key)
    const goesOn = last && earlier.some(value => isSame(value, last.value))
    const copy = goesOn ? last : {key: `${key}~${newName()}`}
    this.#conflictCopies.set(key, {key: copy.key, value: mine})
    await this.write(copy, mine, {kept, term})
    return theirs
  }

  // Without a copy: live() only tells of changes below PREFIX. Undefined: the page shows nothing.
  look = prefix => this.#tell({looks: [[PAGE, prefix]]})

  // The keys of which the stream tells all pages.
  get #scope() {
    const looks = new Set(this.#looks.values())
    looks.delete(undefined)
    return this.#store.copy ? this.host.prefix : looks.size === 1 ? [...looks][0] : ''
  }

  #leads = () => this.#is.reading?.aborted === false

  // Only one visible page reads the changes, because browsers open only six connections.
  async #lead(isAnew = false, failures = 0) {
    const isAway = globalThis.document?.hidden || this.#is.stopped || !this.#is.loaded
    if (isAway || isAnew) this.#stop?.abort()
    if (isAway || this.#stop?.signal.aborted === false) return
    const {signal} = (this.#stop = new AbortController())
    const read = () => this.#watch(signal).catch(this.host.onWatchError)
    const error = await this.#tables.alone('changes', {signal}, read).catch(reason => reason)
    if (signal.aborted) return
    // The server ends a stream when its JWT expires. The page stays online with the next one.
    const hasLasted = this.isOnline && performance.now() - this.#is.connectedMs > 1000
    if (!error && hasLasted && this.host.hasAppToken) return this.#lead(true)
    failures = this.isOnline ? 1 : failures + 1
    this.failure = error
    // After 409 the server has another store, so the page asks for all of it.
    this.#tell({isOnline: false, changes: error?.status === 409 ? [{cmd: 'Mark'}] : []})
    if (error?.status === 429) this.#send() // The user has too many streams, but may write.
    await this.#sleeper.sleepAfter(error, failures, 500 + 1500 * Math.random())
    if (!signal.aborted) this.#lead(true, failures)
  }

  // Resolves to the prefixes that the app's token may read. Each new JWT may have other groups.
  async #readable(signal) {
    const me = await within(this.#ask('whoami', {signal}).then(reply => reply.json()))
    this.host.onName(me.name)
    if (!isSame(me.write, this.#writable)) this.#tell({writable: me.write})
    return JSON.stringify(me.read)
  }

  #watch(signal) {
    const onConnect = () => {
      const scope = this.#scope
      Object.assign(this.#is, {reading: signal, scope, connectedMs: performance.now()})
      return scope
    }
    const host = {
      cache: this.#store.copy ? this.#copy : undefined,
      slots: new FeedSlots(this.#store.url, this.host.owner),
      sleeper: this.#sleeper,
      encodeKey: key => this.#store.encodeKey(key),
      ask: (...request) => this.#ask(...request),
      readable: async () => (this.host.hasAppToken ? this.#readable(signal) : undefined),
      onConnect,
      onAlive: () => this.#send(),
      onChanges: changes => this.#tell({isOnline: true, changes})
    }
    return new Watch(host, signal).run()
  }

  // Keeps KEY while this store is open and its page is visible, to show who is there.
  present(key, given) {
    const value = snapshotOf(given)
    const ask = (query, options) => this.host.fetch(this.#path(key) + query, options)
    const isCached = key.startsWith(this.host.prefix)
    const onStored = reply => isCached && this.#tellStored(key, value, reply)
    return this.#presence.start(key, bodyOf(value), ask, onStored)
  }
}
