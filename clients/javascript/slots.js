// SPDX-License-Identifier: MIT
// A semaphore for requests. Without it, one Promise.all takes all of a server's connections.
import {now, sleep} from './clock.js'
import {isWorkerd} from './runtime.js'

const SLOTS = 64

export class Slots {
  #count
  #free
  /** @type {Set<() => void>} */
  #waiting = new Set()
  // The iterator of a Set sees later members, and skips deleted ones.
  #queue = this.#waiting.values()

  constructor(count = SLOTS) {
    // workerd lets no request wake another, and cancels a request without its `finally`.
    this.#count = this.#free = isWorkerd ? Infinity : count
  }

  get isUnused() {
    return this.#free === this.#count
  }

  /**
   * Returns whether the caller has got a slot in time. It must then call `release`.
   * @param {number} seconds
   * @param {AbortSignal} [signal]
   */
  async acquire(seconds, signal) {
    signal?.throwIfAborted()
    if (this.#free > 0) {
      this.#free--
      return true
    }
    const end = now() + seconds
    const woken = new AbortController()
    const wake = () => woken.abort('woken')
    this.#waiting.add(wake)
    signal?.addEventListener('abort', wake)
    await sleep(seconds, woken.signal).catch(() => {})
    signal?.removeEventListener('abort', wake)
    const isGranted = !this.#waiting.delete(wake)
    if (isGranted && now() < end) return true
    if (isGranted) this.release()
    signal?.throwIfAborted()
    return false
  }

  release() {
    if (this.#waiting.size === 0) {
      this.#free++
      return
    }
    const wake = /** @type {() => void} */ (this.#queue.next().value)
    this.#waiting.delete(wake)
    wake()
  }
}
