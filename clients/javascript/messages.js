// SPDX-License-Identifier: MIT
// Turns the options of a call into headers or a change, and a response into an entry.
import {AryavarthError, dateOf} from './errors.js'
import {keyField, keyOf} from './keys.js'
import {BYTES_TYPE, decode, decodeStored, encode, valueField} from './values.js'

/** @typedef {import('./attempt.js').Reply} Reply */
/** @typedef {import('./client.js').Entry} Entry */
/** @typedef {import('./client.js').Format} Format */

const META = 'aryavarth-meta-'

/** @type {[(value: any) => boolean, string]} a test of an option, and what it expects */
const DURATION = [value => typeof value === 'number' && value > 0, 'a number of seconds above 0']

/** @type {Record<string, typeof DURATION>} */
const RULES = {
  as: [value => ['text', 'json', 'bytes'].includes(value), "'text', 'json' or 'bytes'"],
  counters: [value => ['text', 'json'].includes(value), "'text' or 'json'"],
  ifSeq: [value => Number.isSafeInteger(value) && value >= 0, 'a revision, or 0 for a missing key'],
  interval: DURATION,
  limit: [value => Math.floor(value) === value && value >= 0, 'a whole number'],
  timeout: DURATION,
  wait: [value => typeof value === 'number' && value >= 0, 'a number of seconds']
}

/**
 * Refuses unknown options: a misspelt condition or TTL would silently have no effect.
 * @param {Record<string, any>} options
 * @param {string[]} names
 */
export function checkOptions(options, names) {
  if (typeof options !== 'object') throw new TypeError('the options must be an object')
  for (const name in options) {
    if (!names.includes(name))
      throw new TypeError(`unknown option ${name}; the options are ${names.join(', ')}`)
    // `ifSeq: entry?.seq` would silently have no condition for a missing key.
    const isGiven = options[name] !== undefined || name === 'ifSeq'
    if (isGiven && RULES[name]?.[0](options[name]) === false)
      throw new TypeError(`the option ${name} must be ${RULES[name][1]}`)
  }
}

/** @param {unknown} ttl */
export function ttlOf(ttl) {
  if (ttl === undefined || typeof ttl === 'string') return ttl
  if (typeof ttl === 'number' && ttl > 0 && ttl < Infinity) return Math.ceil(ttl)
  throw new TypeError("a ttl must be a number of seconds above 0, or a text such as '15m'")
}

/**
 * @param {import('./client.js').SetOptions} options
 * @param {string} [defaultType]
 */
export function headersOf({type, meta = {}, ifSeq, ifAbsent, ifExists}, defaultType) {
  const headers = new Headers()
  type ??= defaultType
  if (type) headers.set('content-type', type)
  if (ifSeq || ifExists) headers.set('if-match', ifSeq ? `"${ifSeq}"` : '*')
  if (ifSeq === 0 || ifAbsent) headers.set('if-none-match', '*')
  if (headers.has('if-match') && headers.has('if-none-match'))
    throw new TypeError('the conditions contradict each other')
  for (const [name, text] of Object.entries(meta)) {
    if (typeof text !== 'string' || /[^ -~]|^ | $/.test(text))
      throw new TypeError(`the metadata ${name} must be printable ASCII without spaces at its ends`)
    headers.set(META + name, text)
  }
  return Object.fromEntries(headers)
}

/** @param {import('./client.js').Operation} operation Returns it as a change of a transaction. */
export function changeOf(operation) {
  const if_seq = operation.ifSeq
  if ('set' in operation) {
    checkOptions(operation, ['set', 'value', 'ttl', 'meta', 'type', 'ifSeq'])
    const {body, type} = encode(operation.value)
    const ttl = operation.ttl === 'none' ? undefined : ttlOf(operation.ttl)
    const fields = {if_seq, ttl, type: operation.type ?? type, meta: operation.meta}
    return {cmd: 'Set', ...keyField(operation.set), ...fields, ...valueField(body)}
  }
  if ('delete' in operation) {
    checkOptions(operation, ['delete', 'ifSeq'])
    return {cmd: 'Rm', ...keyField(operation.delete), if_seq}
  }
  if (!('check' in operation)) throw new TypeError('an operation needs set, delete or check')
  checkOptions(operation, ['check', 'ifSeq'])
  return {cmd: 'Check', ...keyField(operation.check), if_seq}
}

export const foreignResponse = () =>
  new AryavarthError("the response is not from Aryavarth; check the server's address")

/** @param {Reply} reply to a write of a key that may be missing */
export function hasExisted({status}) {
  if (status !== 204 && status !== 404) throw foreignResponse()
  return status === 204
}

/** @param {Reply} reply Returns the revision in the ETag. Compressing proxies add to that tag. */
export function seqOf(reply) {
  const seq = /^(?:W\/)?"(\d+)(?:-[a-z]+)?"$/.exec(reply.headers.get('etag') ?? '')
  if (!seq) throw foreignResponse()
  return Number(seq[1])
}

/**
 * @param {Reply} reply
 * @param {string} member one that the response must have
 * @returns {Record<string, any>}
 */
export function jsonOf(reply, member) {
  const json = decode(reply.bytes, 'application/json')
  if (json === null || !Object.hasOwn(json, member)) throw foreignResponse()
  return json
}

/**
 * @param {string} key
 * @param {Reply} reply to a GET of KEY
 * @param {Format} [as]
 * @param {boolean} [isBounded] for a list
 * @returns {Entry}
 */
export function entryOfReply(key, reply, as, isBounded) {
  const type = reply.headers.get('content-type') ?? BYTES_TYPE
  const expires = dateOf(reply.headers.get('aryavarth-expires'))
  const meta = Object.fromEntries([...reply.headers]
    .filter(([name]) => name.startsWith(META))
    .map(([name, text]) => [name.slice(META.length), text]))
  const seq = seqOf(reply)
  const value = decode(reply.bytes, type, as, isBounded)
  return {key, value, seq, type, expires, meta}
}

/**
 * @param {Record<string, any>} item of a list or of the change feed
 * @param {Uint8Array} [bytes] its value
 * @param {Format} [as]
 * @param {boolean} [isBounded] false for a multi-get, whose caller has chosen each key
 * @returns {Promise<Entry>}
 */
export async function entryOfItem(item, bytes, as, isBounded = true) {
  const {seq, type = BYTES_TYPE, encoding, expires, meta = {}} = item
  const value = bytes && await decodeStored(bytes, {type, encoding}, as, isBounded)
  return {key: keyOf(item), value, seq, type, expires: dateOf(expires), meta}
}

/** @type {Record<string, 'set' | 'delete' | 'expire'>} by the `cmd` of a change */
export const EVENTS = {Set: 'set', Rm: 'delete', Expire: 'expire'}
