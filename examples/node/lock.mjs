// SPDX-License-Identifier: MIT
// A lock that renews its lease. It waits for the lock of a key, and holds it until Ctrl-C:
//
//     node lock.mjs KEY [TTL [INTERVAL]]
//
// TTL and the INTERVAL of renewals are seconds. If the lock is lost, the exit status is 3.
// ARYAVARTH_SERVER is the URL of the server, and ARYAVARTH_TOKEN a token.
import {randomUUID} from 'node:crypto'
import {realpathSync} from 'node:fs'
import {setTimeout as sleep} from 'node:timers/promises'
import {fileURLToPath} from 'node:url'

const TIMEOUT_MS = 10000
const RETRY_MS = 500

/** For one use: acquire(), work while isHeld(), and release() in a `finally`. */
export class Lock {
  /** A revision, higher than that of every earlier holder. */
  fencingToken = 0
  #url
  #headers
  #ttl
  #intervalMs
  #id = randomUUID() // With an ID, a request can be repeated safely.
  #holder = JSON.stringify({ID: this.#id})
  #deadlineMs = 0
  #ended = new AbortController()

  /**
   * @param {string} server
   * @param {string} key
   * @param {{token?: string, ttl?: number, interval?: number}} options with times in seconds
   */
  constructor(server, key, {token, ttl = 30, interval = ttl / 3} = {}) {
    this.#url = `${server}/keys/${encodeURIComponent(key)}`
    this.#headers = token ? {Authorization: `Bearer ${token}`} : undefined
    this.#ttl = ttl
    this.#intervalMs = interval * 1000
  }

  /**
   * Waits for the lock, and then renews it in the background. Rejects if a retry would not help.
   * @param {AbortSignal} [signal] ends the wait
   */
  async acquire(signal) {
    while (!(await this.#tryAcquire())) await sleep(RETRY_MS, undefined, {signal})
    this.#keepRenewing()
  }

  /** Ask before each step of the work. It goes by the clock, even while a renewal hangs. */
  isHeld() {
    if (performance.now() >= this.#deadlineMs) this.#ended.abort()
    return !this.#ended.signal.aborted
  }

  /**
   * A fenced write of the key: the server refuses it unless the lock is still ours.
   * Resolves to whether the server has confirmed it.
   * @param {string} value
   */
  async write(value) {
    const {status} = await this.#request('PUT', `ID=${this.#id}&fence`, value)
    return status === 201 || status === 204
  }

  async release() {
    this.#ended.abort()
    // With a body, this releases only our own lock. If it fails, the lock expires.
    await this.#request('DELETE', 'lock', this.#holder)
  }

  /**
   * Resolves to status and text. The status is 0 if no response came.
   * @param {string} method
   * @param {string} query
   * @param {string} body
   */
  async #request(method, query, body) {
    const options = {method, body, headers: this.#headers, signal: AbortSignal.timeout(TIMEOUT_MS)}
    try {
      const response = await fetch(`${this.#url}?${query}`, options)
      return {status: response.status, text: await response.text()}
    } catch (error) {
      console.error(`no response: ${error}`)
      return {status: 0, text: ''}
    }
  }

  async #tryAcquire() {
    const {status, text} = await this.#request('PUT', `lock&ttl=${this.#ttl}`, this.#holder)
    if (status >= 400 && status < 500 && ![408, 423, 429].includes(status)) {
      throw new Error(`${status} ${text}`)
    }
    if (status !== 200) return false
    this.fencingToken = JSON.parse(text).seq
    // An earlier try may have got the lock, so only a renewal tells when the lease ends.
    return (await this.#renew()) === 200
  }

  async #renew() {
    const sentMs = performance.now()
    const {status, text} = await this.#request('PUT', `lock&renew&ttl=${this.#ttl}`, this.#holder)
    if (status >= 400) console.error(`not renewed: ${status} ${text}`)
    // Count from the request, and give up before the server lets the next holder in.
    if (status === 200) this.#deadlineMs = sentMs + 0.9 * this.#ttl * 1000
    return status
  }

  async #keepRenewing() {
    let pauseMs = this.#intervalMs
    while (true) {
      await sleep(pauseMs, undefined, {signal: this.#ended.signal}).catch(() => {})
      if (!this.isHeld()) return
      const status = await this.#renew()
      // The lock is gone, or another client has it.
      if (status === 409 || status === 423) this.#ended.abort()
      pauseMs = status === 200 ? this.#intervalMs : RETRY_MS
    }
  }
}

/** @param {string[]} args */
async function main(args) {
  if (args.length < 1 || args.length > 3) {
    throw new Error('usage: node lock.mjs KEY [TTL [INTERVAL]]')
  }
  const server = (process.env.ARYAVARTH_SERVER ?? 'http://127.0.0.1:8080').replace(/\/$/, '')
  const [ttl, interval] = args.slice(1).map(Number)
  const lock = new Lock(server, args[0], {token: process.env.ARYAVARTH_TOKEN, ttl, interval})
  const stop = new AbortController()
  for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stop.abort())

  try {
    await lock.acquire(stop.signal)
    console.log(`acquired, fencing token ${lock.fencingToken}`)
    if (await lock.write(`written with fencing token ${lock.fencingToken}`)) console.log('written')
    while (lock.isHeld()) {
      await sleep(100, undefined, {signal: stop.signal}) // A step of your work goes here.
    }
    console.log('lost')
    process.exitCode = 3
  } catch (error) {
    if (!stop.signal.aborted) throw error
  } finally {
    await lock.release()
  }
}

if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  main(process.argv.slice(2)).catch(error => {
    console.error(error.message)
    process.exitCode = 1
  })
}
