// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: keeps a write from rounding the JSON numbers of other clients, such as
// 64-bit IDs. Only the text of a value shows whether JSON.parse has rounded one.
/* global isObject, isSame, readValue, seqOf */
/* exported entryOfReply, isUnchanged, checkRounding, exactSum */

/** @typedef {{seq: number, value: unknown, rounded: string[]}} LoadedEntry */

/** Matches each string and each number of a JSON text. */
const JSON_LITERALS = /"[^"\\]*(?:\\.[^"\\]*)*"|[-\d][-+.\deE]*/g

/** @param {string} literal Returns its significant digits. */
const digitsOf = literal => /[1-9](\d*[1-9])?/.exec(literal.replace(/e.*|\D/gi, ''))?.[0] ?? ''

/**
 * Whether JavaScript would write the number back as another one. A fraction of up to 17 digits is
 * taken for a double, which keeps its value however it is printed.
 * @param {string} literal
 */
function isRounded(literal) {
  if (literal.startsWith('"')) return false
  const [before, after] = [literal, String(Number(literal))].map(digitsOf)
  return before !== after && (!after || before.length > 17 || /^-?\d+$/.test(literal))
}

/**
 * The result's `rounded` has the numbers that its `value` does not hold exactly, as they are
 * stored. An app with its own `decode` handles numbers itself.
 * @param {Response} reply to a GET of a key
 * @param {{decode: (reply: Response) => unknown}} store
 * @returns {Promise<LoadedEntry>}
 */
async function entryOfReply(reply, store) {
  const isJson = reply.ok && /^application\/json\b/i.test(reply.headers.get('Content-Type') ?? '')
  const json = isJson && store.decode === readValue ? await reply.clone().text() : ''
  const value = reply.ok ? await store.decode(reply) : undefined
  const mayBeRounded = typeof value !== 'string' && /[\d.]{16}|\de[-+]?\d{3}/i.test(json)
  const rounded = (mayBeRounded && json.match(JSON_LITERALS)?.filter(isRounded)) || []
  return {seq: seqOf(reply), value, rounded}
}

/**
 * Whether VALUE is that of an ENTRY with rounded numbers. It must then not pass through JSON, which
 * would turn an overflowed number into null, and so into a change.
 * @param {unknown} value
 * @param {Partial<LoadedEntry>} entry
 */
const isUnchanged = (value, entry) => !!entry.rounded?.length && isSame(value, entry.value)

/**
 * @param {unknown} value that JSON can hold
 * @returns {number[]} its fractions and its unsafe integers, at any depth
 */
function unsafeNumbersOf(value) {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? [] : [value]
  if (!Array.isArray(value) && !isObject(value)) return []
  return Object.values(/** @type {object} */ (value)).flatMap(unsafeNumbersOf)
}

/**
 * Refuses WRITE if it would replace a long number of revision `seq` by the rounded one.
 * @param {{value: unknown, seq?: number}} write
 * @param {() => Promise<LoadedEntry>} load gives the key's current value
 */
async function checkRounding({value, seq}, load) {
  const numbers = new Set(unsafeNumbersOf(value))
  if (!seq || !numbers.size) return
  const stored = await load()
  const literal = stored.seq === seq && stored.rounded.find(text => numbers.has(Number(text)))
  if (!literal) return
  const message = `JavaScript would round the stored number ${literal}. Store it as a string.`
  throw Object.assign(new RangeError(message), {status: 400})
}

/** @param {string} sum of an increment. Throws unless it is a safe integer. */
function exactSum(sum) {
  if (Number.isSafeInteger(Number(sum))) return Number(sum)
  const message = `The counter is now ${sum}, not a safe integer. Use this error's \`sum\`.`
  throw Object.assign(new RangeError(message), {sum: BigInt(sum)})
}
