// SPDX-License-Identifier: MIT
// Reads a value that a list has omitted for its size. fetch inflates the response to a GET without
// a limit, and loses the stored bytes. So a value with an encoding comes from the change feed.
import {backoff, now, sleep} from './clock.js'
import {AryavarthError, PreconditionFailed, Unavailable} from './errors.js'
import {keyOf, pathOf, queryOf} from './keys.js'
import {entryOfItem, entryOfReply} from './messages.js'
import {bytesOf, concat} from './values.js'
import {linesOf} from './watch.js'

/** @typedef {import('./failover.js').Failover} Failover */
/** @typedef {Record<string, any>} Item */
/** @typedef {{item: Item, bytes: Uint8Array}} Stored */

/**
 * @param {import('./attempt.js').Reply} reply of the change feed
 * @param {Item} listed
 * @returns {Promise<Stored | undefined>} that version or a later one; undefined if the key is gone
 */
async function findStored(reply, listed) {
  /** @type {Uint8Array[]} */
  let parts = []
  for await (const line of linesOf(reply)) {
    if (line.cmd === 'Mark') return undefined
    if (line.cmd === 'Part') {
      if (line.part === 0) parts = []
      parts.push(/** @type {Uint8Array} */ (bytesOf(line)))
    } else if (line.cmd === 'Set' && line.seq >= listed.seq && keyOf(line) === keyOf(listed)) {
      return {item: line, bytes: bytesOf(line) ?? concat(parts)}
    }
  }
  throw new Unavailable('the change feed has ended early')
}

/**
 * @param {Failover} failover
 * @param {Item} listed
 * @param {import('./client.js').CallOptions} options
 * @returns {Promise<Stored | undefined | 'refused'>}
 */
async function readFeed(failover, listed, options) {
  const path = '/changes' + queryOf({prefix: keyOf(listed), after: listed.seq - 1})
  let deadline
  for (let round = 0; ; round++) {
    let reply
    try {
      reply = await failover.send({path, isStreamed: true, isLong: true}, options)
      return await findStored(reply, listed)
    } catch (error) {
      if (error instanceof AryavarthError && error.status) return 'refused'
      deadline ??= now() + (options.timeout ?? failover.timeout)
      if (!reply || !(error instanceof Unavailable) || now() >= deadline) throw error
    }
    await sleep(backoff(round), options.signal)
  }
}

/**
 * @param {Failover} failover
 * @param {Item} listed
 * @param {import('./client.js').ReadOptions} options
 * @returns {Promise<import('./client.js').Entry | undefined>} undefined if the key is gone
 */
export async function readOmitted(failover, listed, options) {
  const key = keyOf(listed)
  /** @param {Record<string, string>} [headers] */
  const get = async headers => {
    const request = {path: pathOf(key), headers, mayBeMissing: true, isLong: true}
    const reply = await failover.send(request, options)
    return reply.status === 404 ? undefined : entryOfReply(key, reply, options.as, true)
  }
  if (!listed.encoding) {
    try {
      // A later version may have an encoding.
      return await get({'if-match': `"${listed.seq}"`})
    } catch (error) {
      if (!(error instanceof PreconditionFailed)) throw error
    }
  }
  const stored = await readFeed(failover, listed, options)
  // A gateway, or the limit on watchers, may refuse the feed.
  if (stored === 'refused') return get()
  return stored && entryOfItem(stored.item, stored.bytes, options.as)
}
