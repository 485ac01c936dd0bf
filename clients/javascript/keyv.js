// SPDX-License-Identifier: MIT
// A storage adapter for Keyv. It has the interface of Keyv 5, which Keyv 6 accepts too. Keyv has no
// conditional writes, so every write may be repeated after a lost response.
import {folderOf, MAX_TTL, refuseOptions} from './adapter.js'
import {connect} from './client.js'
import {readAll, writeAll} from './pieces.js'

/** @typedef {import('./client.js').Entry} Entry */

/**
 * The server rounds a TTL up to seconds, so the metadata has the expiry in milliseconds.
 * @param {Entry | undefined} entry
 */
const liveValue = entry => Number(entry?.meta.expires) <= Date.now() ? undefined : entry?.value

/** @param {number} [ms] */
const expiryOf = ms => ms && ms / 1000 <= MAX_TTL
  ? {ttl: ms / 1000, meta: {expires: `${Date.now() + ms}`}}
  : {ttl: 'none'}

export class KeyvAryavarth {
  /** @type {string | undefined} */
  namespace
  // Keyv 5 offers iterator() only for the dialects on its list, and makes no other use of the name.
  opts = {dialect: 'etcd'}
  #client
  #prefix

  /** @param {import('./keyv.js').KeyvAryavarthOptions} [options] */
  constructor({client = connect(), prefix = 'keyv/', ...unknown} = {}) {
    refuseOptions(unknown)
    this.#client = client
    this.#prefix = folderOf(prefix)
  }

  // The encoded namespace has no colon, so no scope begins with another.
  get #scope() {
    return `${this.#prefix}${encodeURIComponent(this.namespace ?? '')}:`
  }

  on() {
    return this
  }

  /** @param {string} key */
  async get(key) {
    return liveValue(await this.#client.entry(this.#scope + key))
  }

  /** @param {string[]} keys @returns {Promise<unknown[]>} */
  async getMany(keys) {
    const scoped = keys.map(key => this.#scope + key)
    const found = await readAll(this.#client, scoped)
    return scoped.map(key => liveValue(found.get(key)))
  }

  /** @param {string} key */
  async has(key) {
    return await this.get(key) !== undefined
  }

  /** @param {string[]} keys */
  async hasMany(keys) {
    return (await this.getMany(keys)).map(value => value !== undefined)
  }

  /** @param {string} key @param {unknown} value @param {number} [ms] */
  async set(key, value, ms) {
    if (ms && ms < 0) await this.delete(key)
    else await this.#client.set(this.#scope + key, value, {...expiryOf(ms), idempotent: true})
    return true
  }

  /** @param {{key: string, value: unknown, ttl?: number}[]} entries */
  async setMany(entries) {
    const writes = new Map()
    for (const {key, value, ttl: ms} of entries) {
      const scoped = this.#scope + key
      writes.set(scoped, {key: scoped, set: ms && ms < 0 ? undefined : {value, ...expiryOf(ms)}})
    }
    await writeAll(this.#client, [...writes.values()])
    return entries.map(() => true)
  }

  /** @param {string} key */
  async delete(key) {
    return this.#client.delete(this.#scope + key, {idempotent: true})
  }

  /**
   * Keyv 5 hands the result on as a truth value. Keyv 6 takes one for all keys, or one for each.
   * @param {string[]} keys
   */
  async deleteMany(keys) {
    const scoped = keys.map(key => this.#scope + key)
    const deleted = await writeAll(this.#client, [...new Set(scoped)].map(key => ({key})))
    // Only the first delete of a repeated key finds it.
    const existed = scoped.map(key => deleted.delete(key))
    return existed.every(Boolean) || (existed.some(Boolean) && existed)
  }

  async clear() {
    await this.#client.deletePrefix(this.#scope, {idempotent: true})
  }

  async *iterator() {
    const scope = this.#scope
    for await (const entry of this.#client.list(scope)) {
      const value = liveValue(entry)
      if (value !== undefined) yield [entry.key.slice(scope.length), value]
    }
  }
}
