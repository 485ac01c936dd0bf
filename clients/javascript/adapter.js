// SPDX-License-Identifier: MIT
// What the adapters for express-session and Keyv share.

// The server's longest TTL, 100 years. Apps write larger numbers to mean "for ever".
export const MAX_TTL = 3155760000

/**
 * Returns the prefix with a final slash, so that clearing `app` spares `apple/`.
 * @param {unknown} prefix
 */
export function folderOf(prefix) {
  if (typeof prefix !== 'string' || prefix === '') {
    throw new TypeError('prefix must be a string that is not empty')
  }
  return prefix.endsWith('/') ? prefix : `${prefix}/`
}

/** @param {object} unknown the options that the constructor has left over */
export function refuseOptions(unknown) {
  const [name] = Object.keys(unknown)
  if (name) throw new TypeError(`unknown option ${name}; for a connection, pass client: connect()`)
}
