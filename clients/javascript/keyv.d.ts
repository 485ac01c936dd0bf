// SPDX-License-Identifier: MIT
import type {Client} from './client.js'

export interface KeyvAryavarthOptions {
  /** Default: `connect()`. */
  client?: Client
  /** Default: `keyv/`. It must not be empty. A missing final slash is added. */
  prefix?: string
}

/**
 * A storage adapter for Keyv 5 and 6. Results on which their types disagree are `any`.
 *
 * A write is sent again after a lost response, so a delete may report that the key was missing. A
 * frozen node can apply a write when it wakes, and so bring back an old value.
 */
export class KeyvAryavarth {
  constructor(options?: KeyvAryavarthOptions)
  /** Keyv sets it, so each Keyv needs an adapter of its own. */
  namespace: string | undefined
  opts: {dialect: string}
  /** There are no events: a call that fails rejects. */
  on(event: string, listener: (...values: any[]) => void): this
  get(key: string): Promise<any>
  getMany(keys: string[]): Promise<any[]>
  has(key: string): Promise<boolean>
  hasMany(keys: string[]): Promise<boolean[]>
  /** `ttl` is in milliseconds. */
  set(key: string, value: unknown, ttl?: number): Promise<boolean>
  /** Uses transactions, but is not atomic. The last value of a repeated key wins. */
  setMany(entries: {key: string, value: unknown, ttl?: number}[]): Promise<any>
  delete(key: string): Promise<boolean>
  /** True if all keys existed, false if none did, and otherwise a boolean for each key. */
  deleteMany(keys: string[]): Promise<any>
  /** Deletes the keys of this namespace. */
  clear(): Promise<void>
  iterator(): AsyncGenerator<[string, any], void>
}
