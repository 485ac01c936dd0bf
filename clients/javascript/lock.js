// SPDX-License-Identifier: MIT
// A lock with a lease. Its text has a random ID, so each of its requests may be repeated.
import {backoff, now, secondsSince, sleep} from './clock.js'
import {AryavarthError, LockLost, Locked, OutcomeUnknown, isTransient} from './errors.js'
import {pathOf} from './keys.js'
import {checkOptions, headersOf, jsonOf, seqOf, ttlOf} from './messages.js'
import {Slots} from './slots.js'
import {encode} from './values.js'

/** @typedef {import('./client.js').CallOptions} CallOptions */

/** The holder gives up after this share of the TTL, before the server lets the next one in. */
const SAFE_SHARE = 0.9
const POLL_SECONDS = 20

/** A page on `http://` has no `randomUUID`. The ID must be unique, but is not a secret. */
const newId = () => crypto.randomUUID?.() ??
  [Date.now(), Math.random(), Math.random()].map(number => number.toString(36)).join('')

export class Lock {
  fencingToken = 0
  #id = newId()
  #ended = new AbortController()
  signal = this.#ended.signal
  /** When the last confirmed acquisition or renewal was sent. The lease began no earlier. */
  #confirmedAt = {monotonic: -Infinity, wallMs: 0}
  #mayBeOurs = false
  #failover
  #key
  #ttl
  #interval

  /**
   * @param {import('./failover.js').Failover} failover
   * @param {string} key
   * @param {import('./client.js').LockOptions} options
   */
  constructor(failover, key, {ttl = 30, interval}) {
    if (typeof ttl !== 'number') throw new TypeError("a lock's ttl must be a number of seconds")
    this.#failover = failover
    this.#key = key
    this.#ttl = Number(ttlOf(ttl))
    this.#interval = interval ?? this.#ttl / 3
  }

  /** Goes by the clock, so it is right even if the event loop was blocked. */
  get held() {
    if (this.#timeLeft() <= 0) this.#lose('no renewal was confirmed in time')
    return !this.signal.aborted
  }

  /** @type {import('./client.js').Lock['set']} */
  async set(value, options = {}) {
    checkOptions(options, ['ttl', 'meta', 'type', 'timeout', 'signal'])
    if (this.#key.endsWith('.lock')) throw new TypeError('a key that ends in .lock is the lock')
    const {body, type} = encode(value)
    const path = pathOf(this.#key, {ID: this.#id, fence: true, ttl: ttlOf(options.ttl)})
    const headers = headersOf(options, type)
    if (!this.held) throw this.signal.reason
    try {
      return seqOf(await this.#failover.send({method: 'PUT', path, headers, body}, options))
    } catch (error) {
      if (error instanceof LockLost) this.#ended.abort(error)
      throw error
    }
  }

  /**
   * Acquires the lock, runs WORK, and releases the lock.
   * @template T
   * @param {import('./client.js').LockOptions} options
   * @param {(lock: Lock) => T | Promise<T>} work
   */
  async run({wait = Infinity, timeout = this.#failover.timeout, signal}, work) {
    let result, wasOurs
    try {
      await this.#acquire(now() + wait, {timeout, signal})
      if (!this.held) throw this.signal.reason
      // Both end by an exception, when the lock is lost or released.
      Promise.allSettled([this.#keepRenewing(), this.#awaitExpiry()])
      result = await work(this)
      if (!this.held) throw this.signal.reason
    } finally {
      this.#lose('it was released')
      wasOurs = this.#mayBeOurs && await this.#release(Math.min(timeout, this.#ttl))
    }
    if (wasOurs) return result
    throw new LockLost('the lock is lost: another client has removed it', {problem: 'lock-lost'})
  }

  #timeLeft() {
    return SAFE_SHARE * this.#ttl - secondsSince(this.#confirmedAt)
  }

  /** @param {string} cause */
  #lose(cause) {
    this.#ended.abort(new LockLost(`the lock is lost: ${cause}`, {problem: 'lock-lost'}))
  }

  /**
   * @param {string} method
   * @param {{renew?: boolean}} parameters
   * @param {CallOptions & {idempotent: boolean}} options
   */
  #send(method, parameters, options) {
    const path = pathOf(this.#key, {lock: true, ...parameters})
    const {body, type} = encode({ID: this.#id})
    const request = {method, path, headers: headersOf({type}), body, isUrgent: parameters.renew}
    return this.#failover.send(request, options)
  }

  /**
   * @param {boolean} renew
   * @param {CallOptions} options
   */
  #put(renew, options) {
    // If a power failure lost the write, the server would give the lock to a second client.
    const parameters = {renew, ttl: this.#ttl, durability: 'always'}
    return this.#send('PUT', parameters, {...options, idempotent: true})
  }

  /**
   * @param {number} deadline
   * @param {CallOptions} options
   */
  async #acquire(deadline, options) {
    for (let round = 0; ; round++) {
      try {
        const reply = await this.#put(false, options)
        this.#mayBeOurs = true
        this.#confirmedAt = reply.attempt.sentAt
        this.fencingToken = jsonOf(reply, 'seq').seq
        return
      } catch (error) {
        this.#mayBeOurs ||= error instanceof OutcomeUnknown || !!options.signal?.aborted
        const mayWait = error instanceof Locked || (round > 0 && isTransient(error))
        if (!mayWait || now() + (error.retryAfter ?? 0) >= deadline) throw error
        if (error instanceof Locked && await this.#awaitRelease(deadline, options)) continue
        await sleep(Math.min(error.retryAfter || backoff(round), deadline - now()), options.signal)
      }
    }
  }

  /**
   * Returns whether the lock has become free. Its waiters take turns on one connection.
   * @param {number} deadline
   * @param {CallOptions} options
   */
  async #awaitRelease(deadline, options) {
    const path = pathOf(this.#key.endsWith('.lock') ? this.#key : `${this.#key}.lock`)
    const {lockSlots} = this.#failover
    const slot = lockSlots.get(path) ?? new Slots(1)
    let hasTurn = false
    lockSlots.set(path, slot)
    try {
      hasTurn = await slot.acquire(Math.min(POLL_SECONDS, deadline - now()), options.signal)
      return hasTurn && await this.#longPoll(path, deadline, options)
    } finally {
      if (hasTurn) slot.release()
      if (lockSlots.get(path)?.isUnused) lockSlots.delete(path)
    }
  }

  /**
   * @param {string} path
   * @param {number} deadline
   * @param {CallOptions} options
   */
  async #longPoll(path, deadline, options) {
    const idle = Math.floor(Math.min(POLL_SECONDS, deadline - now()))
    const headers = {'if-none-match': '*', prefer: `wait=${idle}`}
    const request = {path, headers, idle, isLong: true, mayBeMissing: true}
    return idle > 0 &&
      this.#failover.send(request, options).then(reply => reply.status === 404, () => false)
  }

  async #keepRenewing() {
    const {signal} = this
    for (let failures = 0; ;) {
      await sleep(this.#confirmedAt.monotonic + this.#interval - now(), signal)
      if (!this.held) return
      try {
        // The timeout leaves time for another try, on another connection.
        const reply = await this.#put(true, {timeout: this.#ttl / 3, signal})
        jsonOf(reply, 'seq')
        if (this.held) this.#confirmedAt = reply.attempt.sentAt
        failures = 0
      } catch (error) {
        if (error instanceof Locked || error instanceof LockLost) this.#lose(error.message)
        const retryAfter = error instanceof AryavarthError && error.retryAfter
        await sleep(retryAfter || backoff(failures++), signal)
      }
    }
  }

  async #awaitExpiry() {
    while (this.held) await sleep(this.#timeLeft(), this.signal)
  }

  /**
   * Returns false if the server says that the lock was not ours. After a failure, the lock expires.
   * @param {number} timeout
   */
  async #release(timeout) {
    try {
      const reply = await this.#send('DELETE', {}, {timeout, idempotent: false})
      return jsonOf(reply, 'deleted').deleted > 0
    } catch (error) {
      // The response to a second try does not tell who held the lock at the first.
      if (error instanceof OutcomeUnknown)
        await this.#send('DELETE', {}, {timeout, idempotent: true}).catch(() => {})
      return !(error instanceof Locked)
    }
  }
}
