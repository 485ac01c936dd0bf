// SPDX-License-Identifier: MIT
// The wait for a restart. An outage begins when no address takes a connection, and ends with the
// next answer. Calls share only its times, so none depends on the progress of another.
import {now, sleep} from './clock.js'

const RESTART_SECONDS = 3
const POLL_SECONDS = 0.05

/** @param {{problem?: string}} error Whether a server says that it stops or starts. */
export const isRestarting = ({problem}) => problem === 'shutting-down' || problem === 'starting'

export class Outage {
  /** Without an answer so far, the address is more likely wrong than restarting. */
  hasHadAnswer = false
  /** @type {number | undefined} */
  #beganAt
  #nextPollAt = 0

  end() {
    this.hasHadAnswer = true
    this.#beganAt = undefined
  }

  /**
   * For a call that has got no connection. Returns whether the call should try again. The waiting
   * calls take turns, so thousands of them poll no more often than one.
   * @param {number} deadline
   * @param {AbortSignal} [signal]
   */
  async wait(deadline, signal) {
    if (!this.hasHadAnswer) return false
    const beganAt = this.#beganAt ??= now()
    // The last try needs time for its response.
    const end = Math.min(beganAt + RESTART_SECONDS, deadline - POLL_SECONDS)
    if (now() >= end) return false
    do await sleep(Math.min(POLL_SECONDS, end - now()), signal)
    while (this.#beganAt === beganAt && now() < Math.min(this.#nextPollAt, end))
    this.#nextPollAt = now() + POLL_SECONDS
    return true
  }
}
