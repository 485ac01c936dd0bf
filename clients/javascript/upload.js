// SPDX-License-Identifier: MIT
// The body of `setStream`. fetch reports no progress, so the pace of its reads stands for that.
import {now} from './clock.js'
import {checkText} from './values.js'

const CHUNK_BYTES = 16384

/** @param {AsyncIterable<unknown> | Iterable<unknown>} source */
async function* smallChunksOf(source) {
  let half = '' // of a surrogate pair that is split over two chunks
  for await (let view of source) {
    if (typeof view === 'string') {
      const text = half + view
      half = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : ''
      view = new TextEncoder().encode(checkText(half ? text.slice(0, -1) : text))
    } else {
      checkText(half)
    }
    if (!ArrayBuffer.isView(view)) throw new TypeError('a stream must yield bytes or text')
    const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
    // These are copies, because the source may fill its buffer again.
    for (let i = 0; i < bytes.length; i += CHUNK_BYTES) yield bytes.slice(i, i + CHUNK_BYTES)
  }
  checkText(half)
}

export class Upload {
  wasRead = false
  hasFailed = false
  /** @type {(error: unknown) => void} gets an error of the source */
  onError = () => {}
  #readAt = 0
  #chunks
  #next

  /** @param {any} source a Blob, or something iterable such as a stream */
  constructor(source) {
    if (typeof source === 'string') throw new TypeError('the source must be a stream or a Blob')
    this.#chunks = smallChunksOf(typeof source?.stream === 'function' ? source.stream() : source)
    // A stream of Node that fails without a reader ends the process, so reading begins at once.
    this.#next = this.#chunks.next()
    this.#next.catch(() => {})
  }

  /** The time that the source takes is not a lack of progress. */
  get progressAt() {
    return Math.min(this.#readAt, now())
  }

  stream() {
    return new ReadableStream({pull: controller => this.#pull(controller)}, {highWaterMark: 0})
  }

  /** Closes the source. */
  close() {
    this.hasFailed = true
    this.#chunks.return().catch(() => {})
  }

  /** @param {ReadableStreamDefaultController} controller */
  async #pull(controller) {
    if (this.wasRead) this.#next = this.#chunks.next()
    this.wasRead = true
    this.#readAt = Infinity
    const chunk = await this.#next.catch(error => {
      this.hasFailed = true
      this.onError(error)
    })
    this.#readAt = now()
    // After a failure the stream never ends, because some versions of fetch would then complete
    // the request. The server would store a part of the value.
    if (!chunk || this.hasFailed) return
    if (chunk.done) controller.close()
    else controller.enqueue(chunk.value)
  }
}
