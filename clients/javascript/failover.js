// SPDX-License-Identifier: MIT
// Client-side failover: chooses the node for a request, and decides whether to send it again.
import {Attempt, SILENCE, now} from './attempt.js'
import {LockLost, Locked, OutcomeUnknown, Unavailable, errorOf, problemOf} from './errors.js'

/** @typedef {import('./attempt.js').Limits} Limits */
/** @typedef {import('./attempt.js').Reply} Reply */
/** @typedef {import('./attempt.js').Request} Request */
/** @typedef {import('./errors.js').AryavarthError} AryavarthError */
/** @typedef {{url: string, headers: Record<string, string>}} Address */
/**
 * @typedef {object} Failure
 * @property {AryavarthError} error
 * @property {boolean} mayHaveActed
 * @property {boolean} isLasting another try at this node would not help
 */

const PING_MS = 2000
const OTHERS_PING_MS = 1000
const TIMER_MAX_MS = 2 ** 31 - 1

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
      const timer = setTimeout(wake, Math.min(left * 1000, TIMER_MAX_MS))
      signal?.addEventListener('abort', wake)
    })
  }
  signal?.throwIfAborted()
}

/** @param {number} round counts from 0. Returns the seconds to pause after it, with jitter. */
export const backoff = round => Math.min(0.05 * 2 ** round, 1) * (1 - Math.random() / 2)

export class Node {
  heardAt = -Infinity
  failedAt = 0
  /** @type {Node[]} */
  others = []
  /** @type {Promise<boolean> | undefined} shared by all requests that wait for this node */
  #probe
  #headers
  #fetch

  /**
   * @param {Address} address
   * @param {import('./client.js').Fetch} [fetch]
   */
  constructor({url, headers}, fetch) {
    this.url = url
    this.#headers = headers
    this.#fetch = fetch
  }

  /**
   * @param {string} path
   * @param {{method?: string, headers?: object, body?: unknown, signal: AbortSignal}} request
   * @returns {Promise<Response>}
   */
  async fetch(path, {method, headers, body, signal}) {
    // With any other `redirect` or `window`, fetch keeps a copy of the whole body.
    /** @type {any} */
    const init = {method, headers: {...this.#headers, ...headers}, body, signal,
      redirect: 'error', window: null, duplex: 'half', cache: 'no-store'}
    return (this.#fetch ?? fetch)(this.url + path, init)
  }

  /** @param {string} cause Puts this node last, and returns the error. */
  fail(cause) {
    this.failedAt = now()
    this.heardAt = -Infinity
    const secret = this.#headers.authorization?.split(' ')[1]
    return new Unavailable(`${this.url}: ${secret ? cause.replaceAll(secret, '***') : cause}`)
  }

  /** Whether this node misses a ping while another replies. If none does, the link is slow. */
  isFrozen() {
    return (this.#probe ??= this.#findFrozen().finally(() => (this.#probe = undefined)))
  }

  async #findFrozen() {
    if (this.others.length === 0) return false
    const start = now()
    const timeout = AbortSignal.timeout(PING_MS)
    // A node that refuses the connection may be finishing its requests before a stop.
    if (await this.#ping(timeout).then(() => true, () => !timeout.aborted)) return false
    const pings = this.others.map(node => node.#ping(AbortSignal.timeout(OTHERS_PING_MS)))
    return Promise.any(pings).then(() => this.heardAt < start, () => false)
  }

  /** @param {AbortSignal} signal */
  async #ping(signal) {
    const response = await this.fetch('/livez', {signal})
    this.heardAt = now()
    response.arrayBuffer().catch(() => {})
  }
}

/**
 * @param {Node} node
 * @param {Request} request
 * @param {Limits} limits
 * @returns {Promise<Reply | Failure>}
 */
async function sendOnce(node, request, limits) {
  const attempt = new Attempt(node, request, limits)
  try {
    return await attempt.send()
  } catch (error) {
    if (!(error instanceof Unavailable) || request.upload?.hasFailed) throw error
    return {error, mayHaveActed: attempt.mayHaveArrived, isLasting: !attempt.mayHaveArrived}
  }
}

/**
 * Returns a success, or a failure of NODE. Throws if the request itself is refused.
 * @param {Node} node
 * @param {Request} request
 * @param {Limits} limits
 * @returns {Promise<Reply | Failure>}
 */
async function tryNode(node, request, limits) {
  // A write to a node that is frozen already would have an unknown outcome.
  const isSilent = request.method && now() - node.heardAt >= SILENCE
  if (node.others.length > 0 && (isSilent || request.upload)) {
    const ping = await sendOnce(node, {path: '/livez'}, limits)
    if ('error' in ping) return {...ping, mayHaveActed: false}
  }
  const reply = await sendOnce(node, request, limits)
  if ('error' in reply || reply.status < 300) return reply
  if (request.mayBeMissing && problemOf(reply).problem === 'key-not-found') return reply
  const {status} = reply
  const error = errorOf(node.url, reply)
  if (status === 429) return {error, mayHaveActed: false, isLasting: false}
  if (status < 500) throw error
  node.failedAt = now()
  // A gateway also sends 503 if it has lost the server's response.
  const isRefusal = [503, 507].includes(status) && error.details && !('deleted' in error.details)
  const isLasting = !(error instanceof Unavailable) && error.problem !== 'outcome-unknown'
  return {error, mayHaveActed: !isRefusal, isLasting}
}

/** @param {Failure[]} failures Returns the most telling error, with the messages of all. */
function sumUp(failures) {
  const errors = failures.map(failure => failure.error)
  const best = errors.find(error => error.status) ?? errors[0]
  const message = errors.map(error => error.message).join('; ')
  return new /** @type {typeof Unavailable} */ (best.constructor)(message, best)
}

export class Failover {
  #nodes

  /**
   * @param {Address[]} addresses
   * @param {number} timeout
   * @param {import('./client.js').Fetch} [fetch]
   */
  constructor(addresses, timeout, fetch) {
    this.timeout = timeout
    this.#nodes = addresses.map(address => new Node(address, fetch))
    for (const node of this.#nodes) node.others = this.#nodes.filter(other => other !== node)
  }

  /**
   * Tries the nodes in rounds until the deadline, the one that has failed last at the end.
   * @param {Request} request
   * @param {{timeout?: number, signal?: AbortSignal, idempotent?: boolean}} options
   * @returns {Promise<Reply>}
   */
  async send(request, {timeout = this.timeout, signal, idempotent}) {
    const limits = {deadline: now() + timeout, timeout, signal}
    /** @type {OutcomeUnknown | undefined} */
    let unknown
    for (let round = 0; ; round++) {
      const failures = []
      for (const node of [...this.#nodes].sort((a, b) => a.failedAt - b.failedAt)) {
        const result = await tryNode(node, request, limits).catch(error => {
          // A refusal says nothing about an earlier attempt, which may even be its cause.
          const isAboutLock = error instanceof Locked || error instanceof LockLost
          throw unknown && !isAboutLock && !signal?.aborted ? unknown : error
        })
        if (!('error' in result)) return result
        const {error} = result
        if (request.method && result.mayHaveActed)
          unknown = new OutcomeUnknown(`the write may have been done: ${error.message}`, error)
        if ((unknown && !idempotent) || request.upload?.wasRead) throw unknown ?? error
        failures.push(result)
        if (error.status === 429 || now() >= limits.deadline) break
      }
      const pauses = failures.filter(failure => !failure.isLasting)
        .map(failure => failure.error.retryAfter || backoff(round))
      const pause = Math.max(...pauses)
      if (pauses.length === 0 || now() + pause >= limits.deadline) throw unknown ?? sumUp(failures)
      await sleep(pause, signal)
    }
  }
}
