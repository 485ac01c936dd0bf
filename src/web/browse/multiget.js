// SPDX-License-Identifier: MIT
// Reads the keys of many rows with few requests.
/// <reference path="page.d.ts" />
/* global Refusal, nameOfListed, read */
/* exported rereadRows */

// Well below the limits of the server and of common proxies.
const MULTI_GET_PATH_MAX = 4000

/**
 * ROWS as they are now, without deleted keys. Halves a multi-get that is too large or spans shards.
 * @param {Row[]} rows
 * @param {'meta' | 'value'} include
 * @returns {Promise<Row[]>}
 */
async function rereadRows(rows, include) {
  if (rows.length === 0) return []
  const path = `keys?include=${include}${rows.map(({name}) => `&key=${name}`).join('')}`
  try {
    if (rows.length === 1 || path.length <= MULTI_GET_PATH_MAX) {
      /** @type {{keys: Row[]}} */
      const {keys} = await read(path)
      return keys.map(entry => ({...entry, name: nameOfListed(entry)}))
    }
  } catch (error) {
    const isTooMuch = error instanceof Refusal && [409, 413, 414].includes(error.status)
    if (!isTooMuch || rows.length === 1) throw error
  }
  const half = rows.length >> 1
  const first = await rereadRows(rows.slice(0, half), include)
  return [...first, ...(await rereadRows(rows.slice(half), include))]
}
