// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: which stores may stream. A browser opens six connections to a server,
// and the server allows a user eight streams. So only a few stores stream, and the others poll.
/* global Sleeper */
/* exported FeedSlots */

/** With one poll, that leaves two connections for writes, and four streams for another device. */
const STREAMS_MAX = 3
/** Between the polls of different stores. The server notices a closed feed a moment later. */
const POLL_GAP_MS = 50

/** A semaphore for streams, and a mutex for polls. The pages of an origin share them as locks. */
class FeedSlots {
  /** @type {Set<string>} the locks that are held, where there are no Web Locks */
  static #held = new Set()
  /** @type {Map<string, Promise<unknown>>} the last in the line for each lock, likewise */
  static #lines = new Map()
  #name
  #hasLocks = !!globalThis.indexedDB && !!navigator.locks
  /** Without locks, a page cannot count the streams of other pages. */
  #count = globalThis.indexedDB && !this.#hasLocks ? 1 : STREAMS_MAX

  /**
   * @param {string} url of the server
   * @param {Owner} owner
   */
  constructor(url, owner) {
    if (globalThis.indexedDB) this.#name = `aryavarth ${new URL(url).origin}`
    else if (owner.sub) this.#name = `${url} ${owner.label}` // Outside browsers, only JWTs count.
  }

  /**
   * Calls READ as a stream if a slot is free, and else as a poll, when it is its turn.
   * @template T
   * @param {AbortSignal} signal
   * @param {(isPoll: boolean) => Promise<T>} read
   * @returns {Promise<T>}
   */
  async use(signal, read) {
    if (!this.#name) return read(false)
    for (let slot = 0; slot < this.#count; slot++) {
      const stream = async () => ({result: await read(false)})
      const done = await this.#ifFree(`${this.#name} stream ${slot}`, stream)
      if (done) return done.result
    }
    const poll = () => read(true).finally(() => new Sleeper().sleep(POLL_GAP_MS))
    return this.#inTurn(`${this.#name} poll`, signal, poll)
  }

  /**
   * @template T
   * @param {string} name
   * @param {() => Promise<T>} work
   * @returns {Promise<T | null>}
   */
  async #ifFree(name, work) {
    if (this.#hasLocks)
      return navigator.locks.request(name, {ifAvailable: true}, lock => lock && work())
    if (FeedSlots.#held.has(name)) return null
    FeedSlots.#held.add(name)
    return work().finally(() => FeedSlots.#held.delete(name))
  }

  /**
   * @template T
   * @param {string} name
   * @param {AbortSignal} signal
   * @param {() => Promise<T>} work
   * @returns {Promise<T>}
   */
  async #inTurn(name, signal, work) {
    if (this.#hasLocks) return navigator.locks.request(name, {signal}, work)
    const lines = FeedSlots.#lines
    const turn = Promise.allSettled([lines.get(name)]).then(() => {
      signal.throwIfAborted()
      return work()
    })
    lines.set(name, turn)
    return turn.finally(() => lines.get(name) === turn && lines.delete(name))
  }
}
