// SPDX-License-Identifier: MIT
// A session store for express-session. There the last writer of a session wins, so every write may
// be repeated after a lost response.
import session from 'express-session'
import {folderOf, MAX_TTL, refuseOptions} from './adapter.js'
import {connect, OutcomeUnknown, PreconditionFailed, TooLarge} from './client.js'

/** @typedef {import('express-session').SessionData} SessionData */
/** @template T @typedef {(error: unknown, result?: T) => void} Callback */

const WRITE = {type: 'application/json', idempotent: true}
const CAS_TRIES = 3
// An empty value is a placeholder, which reads as no session.
const PLACEHOLDER = {ttl: 60, ifAbsent: true}

/**
 * Calls back outside the promise, so that an exception of the callback is not a failure of the
 * store. @template T @param {Callback<T> | undefined} callback @param {() => Promise<T>} work
 */
function answer(callback, work) {
  work().then(result => queueMicrotask(() => callback?.(null, result)), error => {
    // Apps log their errors, and the key has the session ID.
    delete error?.details?.key
    queueMicrotask(() => callback?.(error))
  })
}

/**
 * touch() renews only the TTL. With its stored expiry, a renewed session would end at save().
 * @param {{value: string, expires?: Date}} entry
 * @returns {SessionData}
 */
function sessionOf({value, expires}) {
  const data = JSON.parse(value)
  if (data.cookie?.expires && expires) data.cookie.expires = expires.toISOString()
  return data
}

export class AryavarthStore extends session.Store {
  #client
  #prefix
  #ttl
  /**
   * The IDs of the session objects that were loaded or saved. Such a session has ended if its key
   * is missing.
   * @type {WeakMap<object, string>}
   */
  #stored = new WeakMap()

  /** @param {import('./express-session.js').AryavarthStoreOptions} [options] */
  constructor({client = connect(), prefix = 'sessions/', ttl = 86400, ...unknown} = {}) {
    super()
    refuseOptions(unknown)
    if (!Number.isFinite(ttl) || ttl <= 0) throw new TypeError('ttl must be seconds above 0')
    this.#client = client
    this.#prefix = folderOf(prefix)
    this.#ttl = ttl
  }

  /** @param {SessionData} data */
  #secondsLeft({cookie}) {
    if (!cookie?.expires) return this.#ttl
    return Math.min((new Date(cookie.expires).getTime() - Date.now()) / 1000, MAX_TTL)
  }

  /** @param {string} id @param {{value: string, expires?: Date}} entry */
  #loaded(id, entry) {
    const data = sessionOf(entry)
    this.#stored.set(data, id)
    return data
  }

  /**
   * express-session copies loaded data into a Session, and saves that.
   * @type {import('express-session').Store['createSession']}
   */
  createSession(request, data) {
    const created = super.createSession(request, data)
    const id = this.#stored.get(data)
    if (id !== undefined) this.#stored.set(created, id)
    return created
  }

  /** @param {string} id @param {Callback<SessionData | null>} callback */
  get(id, callback) {
    answer(callback, async () => {
      const entry = await this.#client.entry(this.#prefix + id, {as: 'text'})
      return entry?.value ? this.#loaded(id, entry) : null
    })
  }

  /** @param {string} id @param {SessionData} data @param {Callback<void>} [callback] */
  set(id, data, callback) {
    const ttl = this.#secondsLeft(data)
    if (ttl <= 0) return this.destroy(id, callback)
    answer(callback, async () => {
      await this.#save(this.#prefix + id, JSON.stringify(data), ttl, this.#stored.get(data) === id)
      // A request can save its new Session again. A plain object may be a template for many.
      if (typeof Reflect.get(data, 'save') === 'function') this.#stored.set(data, id)
    })
  }

  /**
   * Fencing: a frozen node can apply a write much later, even after a logout. So the write names
   * the revision that it replaces. A key is absent after a logout too, hence the placeholder.
   * @param {string} key @param {string} json @param {number} ttl
   * @param {boolean} wasStored
   */
  async #save(key, json, ttl, wasStored) {
    let ifSeq = 0
    for (let tries = 0; tries < CAS_TRIES; tries++) {
      try {
        const entry = await this.#client.entry(key, {as: 'bytes'})
        // A logout has come since the session was loaded, or since the last try.
        if (wasStored ? !entry?.value.length : ifSeq && !entry) return
        ifSeq = entry?.seq ?? await this.#client.set(key, '', PLACEHOLDER)
        return await this.#client.set(key, json, {type: WRITE.type, ttl, ifSeq})
      } catch (error) {
        if (!(error instanceof PreconditionFailed || error instanceof OutcomeUnknown)) throw error
      }
    }
    // The other requests of a busy session must not starve this one.
    return this.#client.set(key, json, {...WRITE, ttl, ifExists: true}).catch(error => {
      if (!(ifSeq && error instanceof PreconditionFailed)) throw error
    })
  }

  /** @param {string} id @param {SessionData} data @param {Callback<void>} [callback] */
  touch(id, data, callback) {
    const ttl = this.#secondsLeft(data)
    if (ttl <= 0) return this.destroy(id, callback)
    answer(callback, async () => {
      try {
        await this.#client.expire(this.#prefix + id, ttl, {idempotent: true})
      } catch (error) {
        if (!(error instanceof TooLarge)) throw error
        await this.#rewrite(this.#prefix + id, ttl)
      }
    })
  }

  /**
   * The server renews no value over 1 MiB. Compare-and-swap: a concurrent save or logout wins.
   * @param {string} key @param {number} ttl
   */
  async #rewrite(key, ttl) {
    const entry = await this.#client.entry(key, {as: 'bytes'})
    try {
      if (entry) await this.#client.set(key, entry.value, {...WRITE, ttl, ifSeq: entry.seq})
    } catch (error) {
      if (!(error instanceof PreconditionFailed)) throw error
    }
  }

  /** @param {string} id @param {Callback<void>} [callback] */
  destroy(id, callback) {
    answer(callback, async () => {
      await this.#client.delete(this.#prefix + id, {idempotent: true})
    })
  }

  /** @param {Callback<Record<string, SessionData>>} callback */
  all(callback) {
    answer(callback, async () => {
      const sessions = Object.create(null)
      for await (const entry of this.#client.list(this.#prefix, {as: 'text'})) {
        const id = entry.key.slice(this.#prefix.length)
        if (entry.value) sessions[id] = this.#loaded(id, entry)
      }
      return sessions
    })
  }

  /** @param {Callback<number>} callback */
  length(callback) {
    answer(callback, () => this.#client.count(this.#prefix))
  }

  /** @param {Callback<void>} [callback] */
  clear(callback) {
    answer(callback, async () => {
      await this.#client.deletePrefix(this.#prefix, {idempotent: true})
    })
  }
}
