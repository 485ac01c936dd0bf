// SPDX-License-Identifier: MIT
// Keys in URLs and in JSON. A key is a string. A byte that is not UTF-8 appears in it as one of
// U+DC80 to U+DCFF, as with Python's surrogateescape.

export const SURROGATE = /\p{Surrogate}/u

/** @param {string} binary has a character for each byte */
const percentEncode = binary =>
  binary.replace(/[^]/g, byte => '%' + byte.charCodeAt(0).toString(16).padStart(2, '0'))

/** @param {string} encoded Returns a character for each byte. */
const percentDecode = encoded =>
  encoded.replace(/%(..)/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)))

/** @param {string} binary */
function keyOfBytes(binary) {
  const sequences = /[\xf0-\xf4][\x80-\xbf]{3}|[\xe0-\xef][\x80-\xbf]{2}|[\x80-\xff][\x80-\xbf]?/g
  return binary.replace(sequences, bytes => {
    try {
      return decodeURIComponent(percentEncode(bytes))
    } catch {
      return bytes.replace(/[^]/g, byte => String.fromCharCode(0xdc00 + byte.charCodeAt(0)))
    }
  })
}

/** @param {string} text a key, a prefix or another parameter. Returns it percent-encoded. */
function encode(text) {
  if (!SURROGATE.test(text)) return encodeURIComponent(text)
  const encoded = text.replace(/[^]/gu, char => SURROGATE.test(char)
    ? percentEncode(String.fromCharCode(char.charCodeAt(0) & 0xff))
    : encodeURIComponent(char))
  if (keyOfBytes(percentDecode(encoded)) === text) return encoded
  throw new TypeError('a key must not have an unpaired surrogate')
}

/** @param {unknown} prefix */
export function checkPrefix(prefix) {
  if (typeof prefix !== 'string') throw new TypeError('a prefix must be a string')
  return prefix
}

/** @param {unknown} key */
export function checkKey(key) {
  if (typeof key !== 'string' || !key) throw new TypeError('a key must be a non-empty string')
  return key
}

/** @param {string} text */
export const base64OfText = text => btoa(percentDecode(encode(text)))

/**
 * Leaves out the parameters that are undefined. An array repeats its parameter.
 * @param {Record<string, unknown>} parameters
 */
export function queryOf(parameters) {
  let query = ''
  for (const name in parameters) {
    if (parameters[name] === undefined) continue
    for (const value of [parameters[name]].flat())
      query += `${query ? '&' : '?'}${name}=${encode(String(value))}`
  }
  return query
}

/**
 * fetch and proxies change or refuse a path with empty segments, dots or control characters.
 * @param {string} key
 * @param {Record<string, unknown>} [parameters]
 */
export function pathOf(key, parameters = {}) {
  const path = /(^|\/)\.{0,2}(\/|$)|[\\\p{Cc}\p{Surrogate}]/u.test(checkKey(key))
    ? '/keys-b64/' + base64OfText(key).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
    : '/keys/' + encode(key).replaceAll('%2F', '/')
  return path + queryOf(parameters)
}

/** @param {string} key Returns the member of a change that names it. */
export const keyField = key =>
  /[\p{Cc}\p{Surrogate}]/u.test(checkKey(key)) ? {key_b64: base64OfText(key)} : {key}

/**
 * @param {Record<string, any>} item of a list or of the change feed
 * @param {'key' | 'prefix' | 'by'} [member]
 * @returns {string}
 */
export const keyOf = (item, member = 'key') =>
  item[member] ?? keyOfBytes(atob(item[`${member}_b64`] ?? ''))
