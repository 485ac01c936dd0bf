// SPDX-License-Identifier: MIT
// Reads and writes any number of keys for the Keyv adapter, in pieces that fit into a request.
//
// The limits of the server, a gateway and the token are unknown. So a piece that fails is split,
// down to single requests, whose errors count. _pieces.py does the same for Django.
import {
  AryavarthError, LivesElsewhere, OutcomeUnknown, RateLimited, TooLarge, Unavailable
} from './client.js'
import {sleep} from './clock.js'
import {encode} from './values.js'

/** @typedef {import('./client.js').Client} Client */
/** @typedef {import('./client.js').Entry} Entry */
/**
 * @typedef {object} Write
 * @property {string} key
 * @property {{value: unknown, ttl: number | string, meta?: Record<string, string>}} [set]
 *   without it, the key is deleted
 */

const PIECE_KEYS = 1000
const PIECE_BYTES = 512 * 1024 // with JSON's escapes, it mostly fits nginx's default of 1 MiB
const BURST_WRITES = 100 // of a token with a rate
const NO_ROOM = ['out-of-memory', 'too-many-bytes', 'overloaded']
const LONG_URL = [400, 414, 431] // how servers and gateways refuse one

/** @param {unknown} error */
const isMisfit = error => error instanceof TooLarge || error instanceof LivesElsewhere

/**
 * Returns the entries that exist. Sorting puts the keys of a shard side by side.
 * @param {Client} client @param {string[]} keys
 */
export async function readAll(client, keys) {
  /** @type {Map<string, Entry>} */
  const found = new Map()
  const stack = [[...new Set(keys)].sort()]
  let keysMax = PIECE_KEYS
  for (let piece; (piece = stack.pop());) {
    let size = keysMax
    if (piece.length <= size) {
      try {
        for (const entry of await read(client, piece)) if (entry) found.set(entry.key, entry)
        continue
      } catch (error) {
        const isLong = error instanceof AryavarthError && LONG_URL.includes(error.status ?? 0)
        if (piece.length === 1 || !(isMisfit(error) || isLong)) throw error
        size = Math.ceil(piece.length / 2)
        if (isLong) keysMax = size // An old server needs the keys of each piece in the URL.
      }
    }
    stack.push(piece.slice(size), piece.slice(0, size))
  }
  return found
}

/** @param {Client} client @param {string[]} keys */
async function read(client, keys) {
  return keys.length === 1 ? [await client.entry(keys[0])] : client.getMany(keys)
}

/** @param {Write[]} writes */
function cut(writes) {
  /** @type {Write[][]} */
  const pieces = []
  /** @type {Write[]} */
  let piece = []
  let room = -1
  for (const write of writes) {
    const size = write.key.length + (write.set ? encode(write.set.value).body.length : 0)
    if (size > room || piece.length === PIECE_KEYS) {
      pieces.push(piece = [])
      room = PIECE_BYTES
    }
    piece.push(write)
    room -= size
  }
  // A transaction can overdraw a token's rate. This write waits for that, not the app's next.
  if (piece.length > BURST_WRITES) pieces.push(piece.splice(-1))
  return pieces
}

/**
 * Returns the pieces to send in place of one that has failed, or none to give up.
 * @param {Write[]} piece @param {unknown} error
 */
function split(piece, error) {
  const isDown = error instanceof Unavailable && !NO_ROOM.includes(error.problem ?? '')
  if (piece.length === 1 || isDown || error instanceof RateLimited) return []
  if (error instanceof LivesElsewhere) piece = [...piece].sort((a, b) => a.key < b.key ? -1 : 1)
  // After any other error, a single write shows at once whether the store takes writes at all.
  const first = isMisfit(error) ? 0 : 1
  const half = (first + piece.length) >> 1
  return [piece.slice(0, first), piece.slice(first, half), piece.slice(half)]
    .filter(part => part.length > 0)
}

/**
 * Returns for each write whether it has changed its key.
 * @param {Client} client @param {Write[]} piece
 */
async function send(client, piece) {
  if (piece.length > 1) {
    const seqs = await client.transaction(
      piece.map(({key, set}) => set ? {set: key, ...set} : {delete: key}))
    return seqs.map(Boolean)
  }
  const [{key, set}] = piece
  if (!set) return [await client.delete(key, {idempotent: true})]
  const {value, ...expiry} = set
  await client.set(key, value, {...expiry, idempotent: true})
  return [true]
}

/**
 * Returns the keys that have changed. No key may occur twice. A write is repeated after a lost
 * response.
 * @param {Client} client @param {Write[]} writes
 */
export async function writeAll(client, writes) {
  const stack = cut(writes).reverse()
  /** @type {Set<string>} */
  const changed = new Set()
  let unknown
  let mayBeOverdrawn = false
  for (let piece; (piece = stack.pop());) {
    try {
      const results = await send(client, piece)
      for (const [i, {key}] of piece.entries()) if (results[i]) changed.add(key)
    } catch (error) {
      if (error instanceof RateLimited && mayBeOverdrawn && error.retryAfter) {
        await sleep(error.retryAfter)
        stack.push(piece)
        mayBeOverdrawn = false
        continue
      }
      const parts = split(piece, error)
      if (parts.length === 0) throw error instanceof Unavailable && unknown || error
      stack.push(...parts.reverse())
      if (error instanceof OutcomeUnknown) unknown = error
    }
    mayBeOverdrawn = piece.length > 1
  }
  return changed
}
