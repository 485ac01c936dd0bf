// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: where a cache and its queue of writes are kept. The pages of a browser
// share them in IndexedDB. Node has them in memory.
/* global isSame, newName */
/* exported SharedTables, MemoryTables */

/** @typedef {{id: string, page: string, refused?: string}} QueuedWrite */
/** @typedef {(latest: QueuedWrite | undefined) => QueuedWrite | undefined} WriteDecision */

/**
 * @param {IDBRequest | IDBTransaction} request
 * @returns {Promise<any>}
 */
const resultOf = request =>
  new Promise((resolve, reject) => {
    const succeed = () => resolve('result' in request ? request.result : undefined)
    const fail = () => reject(request.error)
    Object.assign(request, {onsuccess: succeed, oncomplete: succeed, onerror: fail, onabort: fail})
  })

/** Begins the name of a draft in the table of the queue. */
const DRAFT = '\0draft '

/** Pages with earlier releases of the module use the same databases, channels and locks. */
class SharedTables {
  isShared = true
  /** Only pages of https:// and localhost have locks. */
  hasLocks = !!navigator.locks
  #name
  #opening
  /** @type {IDBDatabase | undefined} */
  #database
  #channel
  #isErased = false

  /**
   * @param {string} name
   * @param {() => void} onErased is called when another page erases the tables
   */
  constructor(name, onErased) {
    const request = indexedDB.open(name)
    request.onupgradeneeded = () =>
      ['outbox', 'copy'].forEach(table => request.result.createObjectStore(table))
    this.#name = name
    this.#channel = new BroadcastChannel(name + ' changes')
    this.#opening = resultOf(request).then(database => {
      // The browser closes a database when the user clears the site's data.
      database.onclose = () => (this.#isErased = true)
      database.onversionchange = () => {
        this.#isErased = true
        database.close()
        onErased()
      }
      return (this.#database = database)
    })
  }

  /**
   * Recovers drafts. Resolves to the cache as it was saved, and to the queue, oldest write first.
   * @param {(key: string, write: QueuedWrite) => void} onQueued
   */
  async load(onQueued) {
    const tables = await this.#read()
    if (!tables.hasDrafts) return tables
    await this.recoverDrafts(onQueued)
    return this.#read()
  }

  async #read() {
    const transaction = (await this.#opening).transaction(['copy', 'outbox'])
    /** @type {[object | undefined, [string, QueuedWrite][]]} */
    const [saved, writes] = await Promise.all([
      resultOf(transaction.objectStore('copy').get('all')),
      resultOf(transaction.objectStore('outbox').getAll())
    ])
    const queued = writes.filter(([key]) => !key.startsWith(DRAFT))
    queued.sort(([, a], [, b]) => (a.id < b.id ? -1 : 1))
    return {saved, writes: queued, hasDrafts: queued.length < writes.length}
  }

  /** @returns {Promise<string[]>} the names of the queued writes and drafts of all pages */
  async #names() {
    const database = await this.#opening
    if (this.#isErased) return []
    return resultOf(database.transaction('outbox').objectStore('outbox').getAllKeys())
  }

  hasWrites = async () => (await this.#names()).length > 0

  /**
   * Saves WRITE beside the queue until QUEUING settles, unless it does so at once. Each page has
   * its own draft of a key, and holds a lock on it.
   * @param {string} key
   * @param {QueuedWrite} write
   * @param {Promise<unknown>} queuing
   */
  async keepDraft(key, write, queuing) {
    const name = `${DRAFT}${write.page} ${key}`
    const refused = 'the page was closed before the write was queued'
    const keep = async () => {
      await this.edit(name, () => ({...write, refused}))
      await queuing.catch(() => {})
      await this.edit(name, latest => (latest?.id === write.id ? undefined : latest))
    }
    /** @type {Promise<unknown> | undefined} */
    let keeping
    const timer = setTimeout(() => {
      keeping = this.alone(name, {mode: 'shared'}, keep).catch(() => {})
    })
    await queuing.finally(() => {
      clearTimeout(timer)
      return keeping
    })
  }

  /**
   * Moves the drafts of closed pages into the queue. They are refused, so only another set() sends
   * them. Without locks, every page counts as closed.
   * @param {(key: string, write: QueuedWrite) => void} onQueued
   */
  async recoverDrafts(onQueued) {
    for (const name of (await this.#names()).filter(name => name.startsWith(DRAFT))) {
      /** @param {Lock | null} [lock] */
      const recover = async lock => lock !== null && this.#recoverDraft(name, onQueued)
      await this.alone(name, {ifAvailable: true}, recover)
    }
  }

  /**
   * A draft whose key has a queued write with another value goes to KEY~...
   * @param {string} name
   * @param {(key: string, write: QueuedWrite) => void} onQueued
   */
  async #recoverDraft(name, onQueued) {
    const transaction = (await this.#opening).transaction('outbox', 'readwrite')
    const rows = transaction.objectStore('outbox')
    const read = async (/** @type {string} */ key) => (await resultOf(rows.get(key)))?.[1]
    const draft = await read(name)
    if (!draft) return
    const key = name.slice(`${DRAFT}${draft.page} `.length)
    const queued = await read(key)
    const [target, write] = queued
      ? [`${key}~${newName()}`, {...draft, seq: undefined, earlier: [undefined]}]
      : [key, draft]
    const isNeeded = !queued || (draft.value !== undefined && !isSame(draft.value, queued.value))
    rows.delete(name)
    if (isNeeded) rows.put([target, write], target)
    await resultOf(transaction)
    if (isNeeded) onQueued(target, write)
  }

  /** @param {object} copy */
  async saveCopy(copy) {
    const transaction = (await this.#opening).transaction('copy', 'readwrite')
    transaction.objectStore('copy').put(copy, 'all')
    await resultOf(transaction)
  }

  /**
   * Replaces the queued write of KEY, in one transaction. Resolves to the new one.
   * @param {string} key
   * @param {WriteDecision} decide
   */
  async edit(key, decide) {
    const transaction = (this.#database ?? (await this.#opening)).transaction('outbox', 'readwrite')
    const rows = transaction.objectStore('outbox')
    const write = decide((await resultOf(rows.get(key)))?.[1])
    write ? rows.put([key, write], key) : rows.delete(key)
    await resultOf(transaction)
    return write
  }

  async erase() {
    const database = await this.#opening
    this.#isErased = true
    database.close()
    await resultOf(indexedDB.deleteDatabase(this.#name))
  }

  /** @param {unknown} news for the other pages */
  post = news => this.#channel.postMessage(news)

  /** @param {((news: unknown) => void) | null} hear */
  listen(hear) {
    this.#channel.onmessage = hear && (({data}) => hear(data))
  }

  /**
   * Does WORK in one page at a time.
   * @param {string} job
   * @param {LockOptions} options
   * @param {() => Promise<unknown>} work
   */
  alone = async (job, options, work) =>
    this.hasLocks ? navigator.locks.request(`${this.#name} ${job}`, options, work) : work()
}

/** The same for a single owner, whose own maps are the cache. */
class MemoryTables {
  isShared = false
  hasLocks = false
  /** @type {Map<string, QueuedWrite>} */
  #outbox = new Map()

  load = async () => ({writes: []})
  saveCopy = async () => {}
  erase = async () => this.#outbox.clear()
  recoverDrafts = async () => {}
  hasWrites = async () => this.#outbox.size > 0
  post() {}
  listen() {}

  /** @type {SharedTables['keepDraft']} */
  keepDraft = async (key, write, queuing) => void (await queuing)

  /** @type {SharedTables['edit']} */
  edit = async (key, decide) => {
    const write = decide(this.#outbox.get(key))
    write ? this.#outbox.set(key, write) : this.#outbox.delete(key)
    return write
  }

  /** @type {SharedTables['alone']} */
  alone = (job, options, work) => work()
}
