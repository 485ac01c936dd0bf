// SPDX-License-Identifier: MIT
// The clock, and pauses.

const TIMER_MAX_MS = 2 ** 31 - 1

/** The monotonic clock. All times of the client are seconds. */
export const now = () => performance.now() / 1000

/** @typedef {{monotonic: number, wallMs: number}} Instant */

/** @returns {Instant} */
export const instant = () => ({monotonic: now(), wallMs: Date.now()})

/** @param {Instant} then The monotonic clock stands still while the machine is suspended. */
export const secondsSince = then =>
  Math.max(now() - then.monotonic, (Date.now() - then.wallMs) / 1000)

/**
 * @param {number} seconds
 * @param {AbortSignal} [signal] ends the sleep with its reason
 */
export async function sleep(seconds, signal) {
  const end = now() + seconds
  for (let left = seconds; left > 0 && !signal?.aborted; left = end - now()) {
    await new Promise(resolve => {
      const wake = () => {
        clearTimeout(timer)
        signal?.removeEventListener('abort', wake)
        resolve(undefined)
      }
      // The clock of workerd moves in whole milliseconds, and a shorter timer does not move it.
      const timer = setTimeout(wake, Math.min(Math.ceil(left * 1000), TIMER_MAX_MS))
      signal?.addEventListener('abort', wake)
    })
  }
  signal?.throwIfAborted()
}

/** @param {number} round counts from 0. Returns the seconds to pause after it, with jitter. */
export const backoff = round => Math.min(0.05 * 2 ** round, 1) * (1 - Math.random() / 2)
