// SPDX-License-Identifier: MIT
// One request to one node. It ends at its deadline, at the caller's signal, or if the node freezes.
import {instant, now} from './clock.js'
import {DecodeError} from './errors.js'
import {verdictOf} from './runtime.js'
import {concat} from './values.js'

/**
 * @typedef {object} Request
 * @property {string} path
 * @property {string} [method] undefined for GET
 * @property {boolean} [isRead] it changes nothing, although it has a method
 * @property {Record<string, string>} [headers]
 * @property {string | Uint8Array} [body]
 * @property {import('./upload.js').Upload} [upload] a body that can be sent only once
 * @property {boolean} [isStreamed] the caller reads the body of a success from the attempt
 * @property {boolean} [isLong] the timeout counts from the last progress
 * @property {boolean} [isUrgent] it does not queue behind other calls
 * @property {number} [idle] the seconds for which the server may rightly send nothing
 * @property {boolean} [mayBeMissing] `key-not-found` is a reply with the status 404, and no error
 *
 * @typedef {{status: number, headers: Headers, bytes: Uint8Array, attempt: Attempt}} Reply
 * @typedef {{deadline: number, timeout: number, signal?: AbortSignal}} Limits
 */

/** A node gets a ping after so many seconds of silence; later if the request may be idle. */
export const SILENCE = 1
const IDLE_SILENCE = 5

/** @param {Request} request */
export const isWrite = request => !!request.method && !request.isRead

export class Attempt {
  sentAt = instant()
  /** @type {import('./runtime.js').Verdict} what is known after a failure */
  verdict = 'broken'
  #progressAt = this.sentAt.monotonic
  #controller = new AbortController()
  /** @type {ReadableStreamDefaultReader<Uint8Array> | undefined} */
  #reader
  #node
  #request
  #limits

  /**
   * @param {import('./failover.js').Node} node
   * @param {Request} request
   * @param {Limits} limits
   */
  constructor(node, request, limits) {
    this.#node = node
    this.#request = request
    this.#limits = limits
  }

  /** @returns {Promise<Reply>} a response of any status. Without one, throws Unavailable. */
  send() {
    return this.#supervise(() => this.#exchange())
  }

  /** The next chunk of a streamed response, or undefined at its end. */
  read() {
    return this.#supervise(() => this.#nextChunk())
  }

  close() {
    // Once the headers have come, Node may have collected the listener of the signal.
    if (this.#reader) this.#reader.cancel().catch(() => {})
    else this.#controller.abort()
  }

  async #exchange() {
    const {path, method, body, upload, isStreamed} = this.#request
    const response = await this.#node.fetch(path, {
      method,
      headers: this.#request.headers,
      body: upload?.stream() ?? body,
      signal: this.#controller.signal
    }, isWrite(this.#request))
    this.#node.noteReply(this.sentAt)
    this.#progressAt = now()
    this.#reader = response.body?.getReader()
    const chunks = []
    if (!isStreamed || !response.ok)
      for (let chunk; (chunk = await this.#nextChunk());) chunks.push(chunk)
    if (upload) this.#controller.abort() // A refusal may come before the end of the upload.
    const {status, headers} = response
    return {status, headers, bytes: concat(chunks), attempt: this}
  }

  async #nextChunk() {
    const chunk = await this.#reader?.read()
    this.#progressAt = now()
    return chunk?.value
  }

  /** @param {any} error of fetch. It may hold the request, so only its message is kept. */
  #explain(error) {
    const cause = error?.cause ?? error
    this.verdict = verdictOf(cause)
    if (this.verdict === 'undecodable')
      return new DecodeError('the value has a wrong Content-Encoding')
    // Bun and Deno quote the URL, whose key may be a session ID.
    const text = String(cause?.message || cause?.code || cause)
    return this.#node.fail(text.replaceAll(this.#request.path, ''))
  }

  /**
   * Waits for STEP. The time between two steps is the caller's, and does not count.
   * @template T
   * @param {() => Promise<T>} step
   * @returns {Promise<T>}
   */
  #supervise(step) {
    const {deadline, timeout, signal} = this.#limits
    const {isLong, upload, idle = 0} = this.#request
    const silence = idle ? IDLE_SILENCE : SILENCE
    const progressAt = () => Math.max(this.#progressAt, upload?.progressAt ?? 0)
    this.#progressAt = now()
    return new Promise((resolve, reject) => {
      /** @type {ReturnType<typeof setTimeout>} */
      let timer
      let isOver = false
      const end = () => {
        isOver = true
        clearTimeout(timer)
        signal?.removeEventListener('abort', abort)
      }
      /** @param {() => unknown} makeError */
      const fail = makeError => {
        if (isOver) return
        end()
        reject(makeError())
        this.close()
      }
      const abort = () => fail(() => signal?.reason)
      const check = () => {
        const last = progressAt()
        const left = (isLong ? last + timeout + idle : deadline) - now()
        if (left <= 0) return fail(() => this.#node.fail('no response within the timeout'))
        const untilPing = Math.max(last, this.#node.heardAt) + silence - now()
        const seconds = Math.min(left, untilPing > 0 ? untilPing : silence)
        timer = setTimeout(check, Math.ceil(1000 * seconds))
        if (untilPing > 0) return
        this.#node.isFrozen().then(isFrozen => {
          if (isFrozen && progressAt() === last) fail(() => this.#node.fail('the node is frozen'))
        })
      }
      if (signal?.aborted) return abort()
      signal?.addEventListener('abort', abort)
      if (upload) upload.onError = error => fail(() => error)
      step().then(result => {
        end()
        resolve(result)
      }, error => fail(() => this.#explain(error)))
      check()
    })
  }
}
