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

  /** @param {string} id @param {Callback<SessionData | null>} callback */
  get(id, callback) {
    answer(callback, async () => {
      const entry = await this.#client.entry(this.#prefix + id, {as: 'text'})
      return entry?.value ? sessionOf(entry) : null
    })
  }

  /** @param {string} id @param {SessionData} data @param {Callback<void>} [callback] */
  set(id, data, callback) {
    const ttl = this.#secondsLeft(data)
    if (ttl <= 0) return this.destroy(id, callback)
    answer(callback, async () => {
      await this.#save(this.#prefix + id, JSON.stringify(data), ttl)
    })
  }

  /**
   * Fencing: a frozen node can apply a write much later, even after a logout. So the write names
   * the revision that it replaces. A key is absent after a logout too, hence the placeholder.
   * @param {string} key @param {string} json @param {number} ttl
   */
  async #save(key, json, ttl) {
    let ifSeq = 0
    for (let tries = 0; tries < CAS_TRIES; tries++) {
      try {
        const entry = await this.#client.entry(key, {as: 'bytes'})
        if (ifSeq && !entry) return // A logout has come since the last try.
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
        if (entry.value) sessions[entry.key.slice(this.#prefix.length)] = sessionOf(entry)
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
