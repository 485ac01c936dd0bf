// SPDX-License-Identifier: MIT
// Encodes and decodes values: text as text, bytes as bytes, the rest as JSON.
import {DecodeError} from './errors.js'
import {SURROGATE} from './keys.js'
import {nodeZlib} from './runtime.js'

/** @typedef {import('./client.js').Format} Format */

export const BYTES_TYPE = 'application/octet-stream'
const utf8 = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true})

// Lists and watches read the values of all users, so their decoding is bounded. Beyond these
// limits, one value would take gigabytes or minutes.
const INFLATED_BYTES_MAX = 64 * 2 ** 20
const JSON_BRACKETS_MAX = 2 ** 22
const JSON_DIGITS_MAX = 100_000

/** Some runtimes inflate each chunk whole, to a thousand times its size. */
const COMPRESSED_CHUNK_BYTES = 8192

/** @param {unknown} value Returns a name such as Map, also for a value of another realm. */
const classOf = value => Object.prototype.toString.call(value).slice(8, -1)

/** @param {unknown} value As JSON.stringify, but with BigInt. Throws where content gets lost. */
export function stringify(value) {
  const text = JSON.stringify(value, function (name, plain) {
    const original = this[name]
    if (typeof original === 'bigint') return JSON.rawJSON(String(original))
    const isLost = typeof plain === 'number' ? !Number.isFinite(plain)
      : typeof plain === 'object' && !['Object', 'Array', 'Null'].includes(classOf(plain))
    if (isLost || ArrayBuffer.isView(original)) {
      const what = typeof plain === 'number' ? plain : `the ${classOf(original)}`
      throw new TypeError(`JSON cannot hold ${what}${name && ` in "${name}"`}; convert it first`)
    }
    // Without an exponent, a large float would be read as an integer.
    const isLarge = Number.isInteger(plain) && !Number.isSafeInteger(plain)
    return isLarge ? JSON.rawJSON(plain.toExponential()) : plain
  })
  if (text === undefined) throw new TypeError(`a value cannot be of the type ${typeof value}`)
  return text
}

/**
 * As JSON.parse, but an integer beyond 2^53 becomes a BigInt. It passes through JSON.parse as a
 * string with a random tag.
 * @param {string} text
 * @param {number} digitsMax of such an integer
 */
function parse(text, digitsMax) {
  if (!/(?:^|[\s,:[-])\d{16}/.test(text)) return JSON.parse(text)
  JSON.parse(text) // The tags would make some wrong texts right.
  const tag = `number${Math.random().toString(36).slice(2)}:`
  let isInString = false
  let tagged = ''
  let scanned = 0
  let copied = 0
  for (const {0: token, index = 0} of text.matchAll(/-?\d[\d.eE+-]{15}[\d.eE+-]*/g)) {
    for (; scanned < index; scanned++) {
      if (text[scanned] === '\\') scanned++
      else if (text[scanned] === '"') isInString = !isInString
    }
    if (isInString || !/^-?\d+$/.test(token) || Number.isSafeInteger(Number(token))) continue
    if (token.length > digitsMax) throw new RangeError('the integer is too long')
    tagged += `${text.slice(copied, index)}"${tag}${token}"`
    copied = index + token.length
  }
  return untag(JSON.parse(tagged + text.slice(copied)), tag)
}

/**
 * Turns the strings with TAG into BigInts. A reviver of JSON.parse takes many times as long.
 * @param {unknown} json
 * @param {string} tag
 */
function untag(json, tag) {
  const root = [json]
  for (let stack = [root], /** @type {any} */ parent; (parent = stack.pop());) {
    for (const name of Array.isArray(parent) ? parent.keys() : Object.keys(parent)) {
      const value = parent[name]
      if (value && typeof value === 'object') stack.push(value)
      else if (typeof value === 'string' && value.startsWith(tag))
        parent[name] = BigInt(value.slice(tag.length))
    }
  }
  return root[0]
}

/** @param {Uint8Array} bytes of JSON. Throws if it may have too many arrays and objects. */
function checkBrackets(bytes) {
  if (bytes.length <= JSON_BRACKETS_MAX) return
  let count = 0
  for (let i = 0; i < bytes.length; i++) if (bytes[i] === 0x5b || bytes[i] === 0x7b) count++
  if (count > JSON_BRACKETS_MAX) throw new RangeError('too many arrays and objects')
}

/** @param {string} text Returns it, if UTF-8 can encode it. */
export function checkText(text) {
  if (SURROGATE.test(text)) throw new TypeError('a text must not have an unpaired surrogate')
  return text
}

/**
 * Bytes are copied, so that a later attempt sends the same value.
 * @param {unknown} value
 * @returns {{body: string | Uint8Array, type: string}}
 */
export function encode(value) {
  if (typeof value === 'string') return {body: checkText(value), type: 'text/plain; charset=utf-8'}
  const view =
    classOf(value) === 'ArrayBuffer' ? new DataView(/** @type {ArrayBuffer} */ (value)) : value
  if (!ArrayBuffer.isView(view)) return {body: stringify(value), type: 'application/json'}
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  return {body: bytes.slice(), type: BYTES_TYPE}
}

/**
 * @param {string} type a Content-Type
 * @returns {Format}
 */
export function formatOf(type) {
  if (/^(application\/|[^;]*\+)json\s*(;|$)/i.test(type)) return 'json'
  return /^text\/(?!.*charset=(?!"?(utf-?8|us-ascii)))/i.test(type) ? 'text' : 'bytes'
}

/**
 * A value that is not what its TYPE says stays bytes, so that it stops no list and no watch.
 * @param {Uint8Array} bytes
 * @param {string} type
 * @param {Format} [as] overrides TYPE, and must fit
 * @param {boolean} [isBounded] for a list or a watch
 * @returns {any}
 */
export function decode(bytes, type, as, isBounded) {
  const format = as ?? formatOf(type)
  if (format === 'bytes') return bytes
  try {
    if (format === 'text') return utf8.decode(bytes)
    if (isBounded) checkBrackets(bytes)
    return parse(utf8.decode(bytes).replace(/^\ufeff/, ''), isBounded ? JSON_DIGITS_MAX : Infinity)
  } catch (error) {
    if (!as) return bytes
    if (error instanceof RangeError) throw tooLargeToDecode()
    const expected = as === 'json' ? 'JSON' : 'UTF-8 text'
    throw new DecodeError(`the value is not ${expected}; its type is ${type}`)
  }
}

const tooLargeToDecode = () => new DecodeError("the value is too large to decode; use as: 'bytes'")

/** @param {Uint8Array} bytes may be a Buffer */
const viewOf = bytes => new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)

/**
 * @param {Uint8Array} bytes
 * @param {'gzip' | 'deflate'} format
 * @param {number} sizeMax
 * @returns {Promise<Uint8Array | undefined>} undefined beyond SIZEMAX. Damaged data stays as it is.
 */
async function inflateWithStream(bytes, format, sizeMax) {
  const {readable, writable} = new DecompressionStream(format)
  const reader = readable.getReader()
  const writer = writable.getWriter()
  const write = async () => {
    for (let start = 0; start < bytes.length; start += COMPRESSED_CHUNK_BYTES)
      await writer.write(new Uint8Array(bytes.subarray(start, start + COMPRESSED_CHUNK_BYTES)))
    await writer.close()
  }
  write().catch(() => {}) // The reader gets the error too.
  const chunks = []
  try {
    for (let size = 0; size <= sizeMax;) {
      const {value, done} = await reader.read()
      if (done) return concat(chunks)
      chunks.push(viewOf(value))
      size += value.length
    }
  } catch {
    return bytes
  }
  reader.cancel().catch(() => {})
}

/**
 * Node's DecompressionStream refuses a second member of gzip, which Node's fetch inflates.
 * @type {typeof inflateWithStream}
 */
function inflate(bytes, format, sizeMax) {
  const run = format === 'gzip' ? nodeZlib?.gunzip : nodeZlib?.inflate
  if (!run) return inflateWithStream(bytes, format, sizeMax)
  const options = sizeMax < Infinity ? {maxOutputLength: sizeMax} : {}
  return new Promise(resolve => run(bytes, options, (/** @type {any} */ error, plain) => {
    if (error) resolve(error.code === 'ERR_BUFFER_TOO_LARGE' ? undefined : bytes)
    else resolve(concat([viewOf(plain)]))
  }))
}

/**
 * As `decode`, for stored bytes. It inflates them, as fetch does with the response to a GET.
 * @param {Uint8Array} bytes
 * @param {{type: string, encoding?: string}} attributes
 * @param {Format | undefined} as
 * @param {boolean} isBounded
 */
export async function decodeStored(bytes, {type, encoding}, as, isBounded) {
  const format = encoding?.trim().toLowerCase().replace('x-gzip', 'gzip')
  const plain = format === 'gzip' || format === 'deflate'
    ? await inflate(bytes, format, isBounded ? INFLATED_BYTES_MAX : Infinity) : bytes
  if (plain) return decode(plain, type, as, isBounded)
  if (as && as !== 'bytes') throw tooLargeToDecode()
  return bytes
}

/** @param {Uint8Array[]} chunks */
export function concat(chunks) {
  if (chunks.length === 1 && chunks[0].length === chunks[0].buffer.byteLength) return chunks[0]
  const bytes = new Uint8Array(chunks.reduce((size, chunk) => size + chunk.length, 0))
  let offset = 0
  for (const chunk of chunks) {
    bytes.set(chunk, offset)
    offset += chunk.length
  }
  return bytes
}

/** @param {string | Uint8Array} body Returns the member of a change that holds it. */
export function valueField(body) {
  if (typeof body === 'string') return {value: body}
  let binary = ''
  for (let i = 0; i < body.length; i += 4096)
    binary += String.fromCharCode(...body.subarray(i, i + 4096))
  return {value_b64: btoa(binary)}
}

/**
 * @param {Record<string, any>} item of a list or of the change feed
 * @returns {Uint8Array | undefined} undefined if the server has omitted the value
 */
export function bytesOf(item) {
  if ('value' in item) return new TextEncoder().encode(item.value)
  if (!('value_b64' in item)) return undefined
  const binary = atob(item.value_b64)
  return new Uint8Array(binary.length).map((_, i) => binary.charCodeAt(i))
}
