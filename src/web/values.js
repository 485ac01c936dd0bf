// SPDX-License-Identifier: MIT
// The second part of /aryavarth.js: how values are read, merged, cloned, linked and rewritten.
/* exported isSame, unwrap, itemOfEntry, baseOf, setBase, urlOf, isLater, keptOf */
/* exported merge, parseValue, readValue, seqOf, pathOf, bodyOf, keptOfReply, snapshotOf */
/* exported isOfOtherType, withoutOtherFiles, mergeWithoutReading, recreates */

const BASE = Symbol('the value that an item had before the page could change it')

/** @param {unknown} value */
const isFile = value => value instanceof Blob

/** @param {unknown} value Returns a name such as Map, also for a value of another realm. */
const classOf = value => Object.prototype.toString.call(value).slice(8, -1)

/**
 * @param {unknown} value
 * @returns {value is ArrayBufferLike | ArrayBufferView}
 */
const isBytes = value => ArrayBuffer.isView(value) || /^(Shared)?ArrayBuffer$/.test(classOf(value))

/** @param {ArrayBufferLike | ArrayBufferView} bytes Returns a copy, which no thread shares. */
function copyBytes(bytes) {
  if (!ArrayBuffer.isView(bytes)) return new Uint8Array(bytes).slice()
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength).slice()
}

/**
 * Bytes as a file, and any other value as it is.
 * @param {unknown} value
 */
const fileOfBytes = value =>
  isBytes(value) ? new Blob([copyBytes(value)], {type: 'application/octet-stream'}) : value

/**
 * Whether VALUE is bytes that JSON would drop. JSON keeps each element of a typed array or Buffer.
 * @param {any} value
 */
const isOpaqueBytes = value =>
  isBytes(value) && !('BYTES_PER_ELEMENT' in value) && !('toJSON' in value)

/**
 * Whether JSON would drop the content of an object, as that of a Map or a Promise.
 * @param {any} value
 */
function isLost(value) {
  const kind = classOf(value)
  if (kind === 'Object' || kind === 'Array') return false
  if (isBytes(value)) return isOpaqueBytes(value)
  if ((kind === 'Map' || kind === 'Set') && value.size > 0) return true
  /** @param {string} name */
  const isDropped = name => !!value[name] && !Object.keys(value).includes(name)
  if (kind === 'Error' && ['message', 'cause', 'errors'].some(isDropped)) return true
  return JSON.stringify(value) === '{}'
}

/**
 * A replacer for JSON.stringify. It throws for an object whose content JSON would drop.
 * @param {string} name
 * @param {unknown} value
 */
function rejectLoss(name, value) {
  if (typeof value !== 'object' || !isLost(value)) return value
  const kind = classOf(value)
  const message = `JSON cannot hold the ${kind}${name && ` in "${name}"`}. Convert it first.`
  throw Object.assign(new TypeError(message), {status: 400})
}

/**
 * VALUE as the server will have it. Later changes of the page's object do not reach the result.
 * @param {unknown} value
 * @param {boolean} [isEncodedByApp] the store has the option `encode`
 * @returns {unknown}
 */
function snapshotOf(value, isEncodedByApp) {
  if (value === undefined || isFile(value)) return value
  if (isEncodedByApp || value instanceof Date) return structuredClone(value)
  if (isOpaqueBytes(value)) return fileOfBytes(value)
  const plain = JSON.parse(JSON.stringify(value, rejectLoss))
  // UTF-8 has no unpaired surrogates.
  return typeof plain === 'string' ? plain.replace(/\p{Surrogate}/gu, '\ufffd') : plain
}

/**
 * A replacer for JSON.stringify that tells apart the values which the option `encode` may get.
 * @param {string} name
 * @param {unknown} value
 */
function revealContent(name, value) {
  const kind = classOf(value)
  if (isBytes(value)) return {bytes: copyBytes(value).join()}
  if (kind === 'Map' || kind === 'Set') return {[kind]: [.../** @type {Set<unknown>} */ (value)]}
  const isOddNumber = kind === 'BigInt' || (kind === 'Number' && !Number.isFinite(value))
  return isOddNumber ? {[kind]: String(value)} : rejectLoss(name, value)
}

/**
 * Two files of one key count as the same, because the module gives each version a new key.
 * @param {unknown} a
 * @param {unknown} b
 */
function isSame(a, b) {
  if (isFile(a) || isFile(b)) return isFile(a) && isFile(b)
  try {
    return a === b || JSON.stringify(a, revealContent) === JSON.stringify(b, revealContent)
  } catch {
    return false // A value that cannot be compared counts as changed.
  }
}

const CLASH = Symbol('both have changed it')

/**
 * Whether VALUE is a plain object of any realm. In Jest, structuredClone has a realm of its own.
 * @param {unknown} value
 */
function isObject(value) {
  const prototype = value && Object.getPrototypeOf(value)
  return !!prototype && Object.getPrototypeOf(prototype) === null
}

/**
 * What MINE and THEIRS are together. Objects are merged field by field. EARLIER begins with what
 * both were, and goes on with what MINE was since. THEIRS may come from one of these.
 * @param {any[]} earlier
 * @param {any} mine
 * @param {any} theirs
 * @returns {unknown}
 */
function merge(earlier, mine, theirs) {
  if ([mine, ...earlier].some(value => isSame(value, theirs))) return mine
  if (isSame(earlier[0], mine)) return theirs
  if (!isObject(mine) || !isObject(theirs)) return CLASH
  const fields = Object.keys({...theirs, ...mine}).map(name => {
    const before = earlier.map(value => (isObject(value) ? value[name] : undefined))
    return [name, merge(before, mine[name], theirs[name])]
  })
  return fields.some(([, value]) => value === CLASH) ? CLASH : Object.fromEntries(fields)
}

/**
 * @param {string} type
 * @param {string} text
 */
function parseValue(type, text) {
  try {
    return /^application\/json\b/i.test(type) ? JSON.parse(text) : text
  } catch {
    return text
  }
}

/**
 * Text stays as it is, so that curl shows it. Files keep their bytes. Everything else is JSON.
 * @param {unknown} value
 */
function bodyOf(value) {
  if (isFile(value)) return value
  if (typeof value === 'string') return new Blob([value], {type: 'text/plain; charset=utf-8'})
  return new Blob([JSON.stringify(value)], {type: 'application/json'})
}

/**
 * As text(), but keeps a byte order mark, as the feed does.
 * @param {Response | Blob} body
 */
const utf8Of = async body =>
  new TextDecoder('utf-8', {ignoreBOM: true}).decode(await body.arrayBuffer())

/** @param {Response} reply */
async function readValue(reply) {
  const type = reply.headers.get('Content-Type') ?? ''
  if (/^application\/json\b/i.test(type)) return parseValue(type, await reply.text())
  return /^text\//i.test(type) ? utf8Of(reply) : reply.blob()
}

/**
 * VALUES, with undefined for each file whose bytes differ from THEIRS. Another client may replace a
 * file under its key, which isSame() cannot see.
 * @param {unknown[]} values
 * @param {unknown} theirs
 */
async function withoutOtherFiles(values, theirs) {
  /** @param {unknown} value */
  const isOtherFile = async value => {
    if (!isFile(value) || !isFile(theirs) || value === theirs) return false
    if (value.size !== theirs.size) return true
    const [a, b] = [await value.arrayBuffer(), await theirs.arrayBuffer()].map(copyBytes)
    return a.some((byte, i) => byte !== b[i])
  }
  return Promise.all(values.map(async value => ((await isOtherFile(value)) ? undefined : value)))
}

/**
 * As merge(), with a value of the server. If that has rounded numbers, any change clashes: the
 * result would round them, and a change of their last digits cannot be seen.
 * @param {unknown[]} earlier
 * @param {unknown} mine
 * @param {{value: unknown, rounded?: string[]}} theirs
 */
function mergeWithStored(earlier, mine, {value, rounded}) {
  const merged = merge(earlier, mine, value)
  return rounded?.length && !isSame(merged, value) ? CLASH : merged
}

/**
 * As mergeWithStored(), for a caller that cannot wait for withoutOtherFiles(). A file clashes
 * unless that very object is in EARLIER, because only its bytes could show a change.
 * @param {unknown[]} earlier
 * @param {unknown} mine
 * @param {{value: unknown, rounded?: string[]}} theirs
 */
const mergeWithoutReading = (earlier, mine, theirs) =>
  isFile(theirs.value) && !earlier.includes(theirs.value)
    ? CLASH
    : mergeWithStored(earlier, mine, theirs)

/**
 * Whether THEIRS is one of VALUES, read back as another type. A text file comes back as a text, and
 * a text with the type of XML as a file.
 * @param {unknown[]} values
 * @param {unknown} theirs
 */
async function isOfOtherType(values, theirs) {
  /** @param {unknown} value */
  const read = async value => (isFile(value) ? parseValue(value.type, await utf8Of(value)) : value)
  for (const value of values)
    if (isFile(value) !== isFile(theirs) && isSame(await read(value), await read(theirs)))
      return true
  return false
}

/**
 * The number in the ETag, or 0. Proxies that compress replies add something to it.
 * @param {Response} reply
 */
const seqOf = reply => Number(/\d+/.exec(reply.headers.get('ETag') ?? ''))

/**
 * NAME is a percent-encoded key. Browsers and proxies change a path with empty segments or dots, or
 * refuse one with control characters, but none in base64.
 * @param {string} name
 */
function pathOf(name) {
  if (!/(^|\/|%2F)\.{0,2}(\/|%2F|$)|%[01]/i.test(name)) return 'keys/' + name
  const bytes = name.replace(/%(..)/g, (_, code) => String.fromCharCode(parseInt(code, 16)))
  return 'keys-b64/' + btoa(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

/**
 * A clone of VALUE, also if a framework has wrapped it in a Proxy.
 * @param {unknown} value
 * @returns {unknown}
 */
function unwrap(value) {
  try {
    return structuredClone(value)
  } catch {
    return JSON.parse(JSON.stringify(value))
  }
}

/** @type {WeakMap<object, unknown>} */
const clones = new WeakMap()

/**
 * The page gets a clone of each object, the same one each time, and may change it in place.
 * @param {{value?: unknown}} entry
 */
function itemOfEntry(entry) {
  const {value} = entry
  const isMutable = typeof value === 'object' && value !== null && !isFile(value)
  if (isMutable && !clones.has(value)) clones.set(value, structuredClone(value))
  return {...entry, value: isMutable ? clones.get(value) : value, [BASE]: value}
}

/** @type {WeakMap<object, unknown>} stands in for BASE in the items that the page has frozen */
const frozenBases = new WeakMap()

/** @param {{value?: unknown, [BASE]?: unknown}} item */
function baseOf(item) {
  if (frozenBases.has(item)) return frozenBases.get(item)
  return BASE in item ? item[BASE] : item.value
}

/**
 * @param {object} item
 * @param {unknown} value
 */
function setBase(item, value) {
  if (!Reflect.set(item, BASE, value)) frozenBases.set(item, value)
}

// Types that a browser never opens as a document with scripts.
const PASSIVE = [
  /^(image|audio|video|font)\/[\w.-]+$/,
  /^text\/(plain|css|csv|javascript|markdown|vtt)$/,
  /^application\/(javascript|json|pdf|wasm)$/
]

/**
 * A URL of BLOB that runs no script in the origin of this page, where the token is. A blob: URL has
 * that origin, so other types become plain bytes. SVG needs its type in <img>: it gets a data: URL.
 * @param {Blob} blob
 * @returns {Promise<string>}
 */
async function urlOf(blob) {
  const [, type, charset = ''] = /^\s*([^\s;,]*)(;\s*charset=[\w-]+)?/.exec(blob.type) ?? []
  /** @param {string} name */
  const typed = name => blob.slice(0, blob.size, name)
  if (PASSIVE.some(form => form.test(type))) return URL.createObjectURL(typed(type + charset))
  if (type !== 'image/svg+xml') return URL.createObjectURL(typed('application/octet-stream'))
  const bytes = Array.from(new Uint8Array(await blob.arrayBuffer()), n => String.fromCharCode(n))
  return `data:${type};base64,${btoa(bytes.join(''))}`
}

/**
 * Whether a request may succeed later. The store never answers a PUT or an If-Match with 404, but a
 * proxy that cannot find it does.
 * @param {{status?: number}} error without a status if there was no reply
 */
const isLater = ({status}) =>
  status === undefined || [401, 404, 408, 429].includes(status) || status >= 500

/**
 * Whether WRITE sets VALUE after a queued remove. It must be sent even if the key has that value,
 * because it drops the key's TTL and metadata.
 * @param {{value: unknown, isNew?: boolean}} write
 * @param {unknown} value
 */
const recreates = (write, value) => write.isNew && value !== undefined && isSame(write.value, value)

/** The header that keeps --default-ttl away from a key that has no TTL. */
const NO_TTL = ['Aryavarth-TTL', 'none']

/**
 * The headers that give a new value the metadata of ENTRY, and the TTL that it had left at `time`.
 * @param {{meta?: Record<string, string>, expires?: number | string, time?: number}} entry
 * @returns {string[][]}
 */
function keptOf({meta = {}, expires, time = Date.now()}) {
  const headers = Object.entries(meta).map(([name, text]) => ['Aryavarth-Meta-' + name, text])
  if (!expires) return headers
  const seconds = Math.round((new Date(expires).getTime() - time) / 1000)
  return [...headers, ['Aryavarth-TTL', String(Math.max(1, seconds))]]
}

/**
 * The headers that give VALUE the metadata and the TTL in REPLY, and the type of a text.
 * @param {Response} reply to a HEAD of the key
 * @param {unknown} value
 */
function keptOfReply(reply, value) {
  const fields = Object.fromEntries(reply.headers)
  const {date, 'content-type': type, 'aryavarth-expires': expires} = fields
  const time = Date.parse(date) + 500 || Date.now() // The server's clock, in whole seconds.
  const isText = typeof value === 'string' && /^text\/|^[^;]*(xml|yaml)\b/i.test(type)
  return [
    ...Object.entries(fields).filter(([name]) => name.startsWith('aryavarth-meta-')),
    ...(expires ? keptOf({expires, time}) : [NO_TTL]),
    ...(isText ? [['Content-Type', type.replace(/charset=[^;]*/i, 'charset=utf-8')]] : [])
  ]
}
