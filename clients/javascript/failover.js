// SPDX-License-Identifier: MIT
// Client-side failover: chooses the node for a request, and decides whether to send it again.
import {Attempt, SILENCE, isWrite} from './attempt.js'
import {backoff, now, secondsSince, sleep} from './clock.js'
import {LockLost, Locked, OutcomeUnknown, Unavailable, errorOf, problemOf} from './errors.js'
import {Outage, isRestarting} from './outage.js'
import {Transport, atMostOnce, isWorkerd, readsBodyEarly} from './runtime.js'
import {Slots} from './slots.js'

/** @typedef {import('./attempt.js').Limits} Limits */
/** @typedef {import('./attempt.js').Reply} Reply */
/** @typedef {import('./attempt.js').Request} Request */
/** @typedef {import('./errors.js').AryavarthError} AryavarthError */
/** @typedef {{url: string, headers: Record<string, string>}} Address */
/**
 * @typedef {object} Failure
 * @property {AryavarthError} error
 * @property {boolean} mayHaveActed
 * @property {boolean} isLasting another try at this node would not help, unless it restarts
 * @property {import('./runtime.js').Verdict} [verdict] if there was no response
 */

const PING = {path: '/livez'}
const PING_MS = 2000
const OTHERS_PING_MS = 1000
/** A call may wait for a slot for this share of its time. The rest is for the response. */
const QUEUE_SHARE = 0.8

/**
 * Each node has its own history, so another one may answer the read.
 * @param {AryavarthError} error
 */
const lacksHistory = error => error.problem === 'past-not-kept'

export class Node {
  heardAt = -Infinity
  failedAt = 0
  /** Its last connection has failed, or it stops. So its other connections may be dead too. */
  isSuspect = false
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

  get #transport() {
    return Transport.of(this.#fetch ?? fetch)
  }

  /**
   * @param {string} path
   * @param {import('./runtime.js').Init} request
   * @param {boolean} [writes]
   */
  fetch(path, request, writes) {
    const init = {...request, headers: {...this.#headers, ...request.headers}}
    return this.#transport.send(this.url + path, writes ? atMostOnce(init) : init)
  }

  /** @param {import('./clock.js').Instant} sentAt of the request */
  noteReply(sentAt) {
    this.heardAt = now()
    this.isSuspect = false
    // The time of the reply proves less: a blocked event loop sees a reply late.
    const {usedAt} = this.#transport
    if (sentAt.monotonic >= (usedAt.get(this.url)?.monotonic ?? 0)) usedAt.set(this.url, sentAt)
  }

  /**
   * A write has an unknown outcome if it goes to a frozen node, or into a closed connection. fetch
   * learns of a close only while the event loop runs.
   * @param {Request} request
   */
  needsPing(request) {
    if (!isWrite(request)) return false
    const hasOthers = this.others.length > 0
    if (this.isSuspect || (request.upload && (hasOthers || readsBodyEarly))) return true
    if (hasOthers && now() - this.heardAt >= SILENCE) return true
    const usedAt = this.#transport.usedAt.get(this.url)
    return usedAt ? secondsSince(usedAt) >= SILENCE : isWorkerd
  }

  /** @param {string} cause Puts this node last, and returns the error. */
  fail(cause) {
    this.failedAt = now()
    this.heardAt = -Infinity
    this.isSuspect = true
    const secret = this.#headers.authorization?.split(' ')[1]
    return new Unavailable(`${this.url}: ${secret ? cause.replaceAll(secret, '***') : cause}`)
  }

  /** Whether this node misses a ping while another replies. If none does, the link is slow. */
  isFrozen() {
    if (isWorkerd) return this.#findFrozen()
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
    const response = await this.fetch(PING.path, {signal})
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
    // A ping changes nothing, so one that workerd loses may as well count as refused.
    const verdict = request === PING && attempt.verdict === 'opaque' ? 'refused' : attempt.verdict
    const isUnsent = verdict === 'refused' || verdict === 'rejected'
    return {error, mayHaveActed: !isUnsent, isLasting: isUnsent, verdict}
  }
}

/**
 * Returns a success, or a failure of NODE. Throws if the request itself is refused.
 * @param {Node} node
 * @param {Request} request
 * @param {Limits} limits
 * @param {Outage} outage
 * @returns {Promise<Reply | Failure>}
 */
async function tryNode(node, request, limits, outage) {
  if (node.needsPing(request)) {
    const {isSuspect} = node
    const ping = await sendOnce(node, PING, limits)
    if ('error' in ping) return {...ping, mayHaveActed: false}
    // Node frees the ping's connection only in the next turn of its event loop. Until then, it
    // would take another one, which may be dead too.
    if (isSuspect) await sleep(0.001, limits.signal)
  }
  const reply = await sendOnce(node, request, limits)
  if ('error' in reply) {
    // Without the ping, a call would try a closed port until its deadline.
    const ping = reply.verdict === 'opaque' && await sendOnce(node, PING, limits)
    return ping && 'error' in ping ? {...ping, mayHaveActed: true} : reply
  }
  if (reply.status !== 503 || !isRestarting(problemOf(reply))) outage.end()
  if (reply.status < 300) return reply
  if (request.mayBeMissing && problemOf(reply).problem === 'key-not-found') return reply
  const {status} = reply
  const error = errorOf(node.url, reply)
  if (status === 429) return {error, mayHaveActed: false, isLasting: false}
  if (lacksHistory(error)) return {error, mayHaveActed: false, isLasting: true}
  if (status < 500) throw error
  node.failedAt = now()
  node.isSuspect = error.problem === 'shutting-down'
  // A gateway also sends 503 if it has lost the server's response.
  const isRefusal = [503, 507].includes(status) && error.details && !('deleted' in error.details)
  const isLasting = !(error instanceof Unavailable) && error.problem !== 'outcome-unknown'
  return {error, mayHaveActed: !isRefusal, isLasting}
}

/** The attempts of one request, and their failures. */
class Retries {
  /** @type {Failure[]} of the last round */
  #failures = []
  /** @type {OutcomeUnknown | undefined} */
  #unknown
  /** No attempt begins after this time. */
  #end
  #backoffs = 0
  #request
  #limits
  #outage

  /**
   * @param {Request} request
   * @param {Limits & {idempotent?: boolean}} limits
   * @param {Outage} outage
   */
  constructor(request, limits, outage) {
    this.#outage = outage
    this.#request = request
    this.#limits = limits
    this.#end = limits.deadline
  }

  /** @param {Node[]} nodes Tries each once. Returns undefined if another round may follow. */
  async tryEach(nodes) {
    const {upload} = this.#request
    const writes = isWrite(this.#request)
    const {deadline, signal, idempotent} = this.#limits
    this.#failures = []
    for (const node of nodes) {
      const start = now()
      const result = await tryNode(node, this.#request, this.#limits, this.#outage).catch(error => {
        // A refusal says nothing about an earlier attempt, which may even be its cause.
        const isAboutLock = error instanceof Locked || error instanceof LockLost
        throw this.#unknown && !isAboutLock && !signal?.aborted ? this.#unknown : error
      })
      if (!('error' in result)) return result
      const {error} = result
      this.#failures.push(result)
      if (writes && result.mayHaveActed)
        this.#unknown = new OutcomeUnknown(`the write may have been done: ${error.message}`, error)
      if ((this.#unknown && !idempotent) || upload?.wasRead) throw this.error()
      // If the deadline cut off the next refusal, the outcome would be unknown.
      if (writes && !idempotent && error.status)
        this.#end = Math.min(this.#end, deadline - 1.25 * (now() - start))
      if (error.status === 429 || now() >= this.#end) break
    }
    const forgotten = this.#failures.find(failure => lacksHistory(failure.error))
    if (forgotten) throw this.#unknown ?? forgotten.error
  }

  /** Waits for the next round, or throws if there is none. */
  async pause() {
    const {signal} = this.#limits
    const outage = this.#outage
    const passing = this.#failures.filter(failure => !failure.isLasting)
    if (passing.length === 0) {
      const isDown = this.#failures.some(failure => failure.verdict === 'refused') &&
        !this.#failures.some(failure => failure.error.status)
      if (isDown && await outage.wait(this.#end, signal)) return
      throw this.error()
    }
    const usual = backoff(this.#backoffs++)
    // Most restarts take much less time than their Retry-After. But an early try may meet a
    // gateway's 502, so it is only for a call that cannot wait that long.
    const pause = Math.max(...passing.map(({error}) => {
      const asked = error.retryAfter || usual
      return outage.hasHadAnswer && isRestarting(error) && now() + asked >= this.#end
        ? usual : asked
    }))
    if (now() + pause >= this.#end) throw this.error()
    await sleep(pause, signal)
  }

  /** The most telling error, with the messages of all. */
  error() {
    const errors = this.#failures.map(failure => failure.error)
    if (errors.length === 0) return new Unavailable('too many calls wait; make fewer at once')
    const best = errors.find(error => error.status) ?? errors[0]
    const message = errors.map(error => error.message).join('; ')
    return this.#unknown ?? new /** @type {typeof Unavailable} */ (best.constructor)(message, best)
  }
}

export class Failover {
  /** @type {Map<string, Slots>} the one slot for a long poll of each awaited lock, by path */
  lockSlots = new Map()
  #nodes
  #slots = new Slots()
  #outage = new Outage()

  /**
   * @param {Address[]} addresses
   * @param {number} [timeout]
   * @param {import('./client.js').Fetch} [fetch]
   */
  constructor(addresses, timeout, fetch) {
    this.timeout = timeout ?? 10
    // fetch cannot tell that the socket's buffer drains, which takes long on a slow link.
    this.uploadTimeout = timeout ?? 120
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
    const deadline = now() + timeout
    const retries = new Retries(request, {deadline, timeout, signal, idempotent}, this.#outage)
    const slots = request.isUrgent || request.idle || request.upload ? undefined : this.#slots
    for (;;) {
      if (slots && !await slots.acquire(QUEUE_SHARE * (deadline - now()), signal))
        throw retries.error()
      try {
        const nodes = [...this.#nodes].sort((a, b) => a.failedAt - b.failedAt)
        const reply = await retries.tryEach(nodes)
        if (reply) return reply
      } finally {
        slots?.release()
      }
      await retries.pause()
    }
  }
}
