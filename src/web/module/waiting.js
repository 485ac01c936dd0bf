// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: timeouts and backoff. No timer outlives its use, so that Node can exit.
/* exported within, backoffMs, Sleeper, errorOfReply */

/**
 * @typedef {Error & {status?: number, problem?: string, retryMs?: number, needsBackoff?: boolean}}
 *   Failure
 * A failed request. It has no `status` if there was no reply. `problem` is the reply's problem
 * type. `retryMs` is from Retry-After.
 */

class NoAnswer extends Error {}

/**
 * Rejects if WORK takes longer than MS.
 * @template T
 * @param {T | Promise<T>} work
 * @returns {Promise<T>}
 */
function within(work, ms = 40000) {
  return new Promise((resolve, reject) => {
    const fail = () => reject(new NoAnswer(`No answer within ${ms / 1000} seconds`))
    const timer = setTimeout(fail, ms)
    Promise.resolve(work).then(resolve, reject).finally(() => clearTimeout(timer))
  })
}

/**
 * Exponential backoff with jitter, up to 15 seconds.
 * @param {number} failures in a row
 */
const backoffMs = failures => Math.min(15000, 250 * 2 ** failures) * (1 - Math.random() / 4)

/** Pauses that can be cut short. */
class Sleeper {
  /** @type {Set<() => void>} */
  #wakers = new Set()

  /** @param {number} ms */
  sleep(ms) {
    return new Promise(resolve => {
      const wake = () => {
        clearTimeout(timer)
        resolve(this.#wakers.delete(wake))
      }
      const timer = setTimeout(wake, ms)
      this.#wakers.add(wake)
    })
  }

  /**
   * Sleeps for as long as ERROR asks, or else for USUAL_MS.
   * @param {Failure | undefined} error
   * @param {number} failures in a row
   * @param {number} usualMs
   */
  sleepAfter(error, failures, usualMs) {
    if (error?.retryMs) return this.sleep(error.retryMs + 250 * Math.random())
    return this.sleep(error?.needsBackoff ? Math.max(usualMs, backoffMs(failures)) : usualMs)
  }

  wake = () => this.#wakers.forEach(wake => wake())
}

/**
 * @param {Response} reply with the status of an error
 * @returns {Promise<Failure>}
 */
async function errorOfReply(reply) {
  const {status, headers} = reply
  const {title = `status ${status}`, detail, type} = (await reply.json().catch(() => null)) ?? {}
  const seconds = status === 429 ? Math.min(3600, Number(headers.get('Retry-After'))) : 0
  const more = {status, retryMs: 1000 * seconds, needsBackoff: [401, 403, 429].includes(status)}
  return Object.assign(new Error(detail ? `${title}: ${detail}` : title), more, {problem: type})
}
