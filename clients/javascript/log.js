// SPDX-License-Identifier: MIT
// Reads the log of a prefix, GET /history. client.d.ts describes the call.
import {AryavarthError, LivesElsewhere, NotAllowed} from './errors.js'
import {keyOf, queryOf} from './keys.js'
import {EVENTS, entryOfItem, jsonOf} from './messages.js'
import {bytesOf} from './values.js'

/** @typedef {import('./failover.js').Failover} Failover */
/** @typedef {import('./client.js').Gap} Gap */
/** @typedef {Record<string, any>} Item */

const PAGE_CHANGES = 1000

/** @param {import('./client.js').When} [when] */
export const whenOf = when => typeof when === 'object' ? when?.toISOString() : when

/**
 * @param {Item} item a version of a key, or a change of the log
 * @returns {import('./client.js').Version}
 */
export function versionOf(item) {
  const by = keyOf(item, 'by') || undefined
  return {event: EVENTS[item.cmd], seq: item.seq, time: new Date(item.modified), by}
}

/**
 * @param {Item} item an element of `partial`
 * @returns {Gap}
 */
const gapOf = item => ({
  reason: item.reason,
  prefix: keyOf(item, 'prefix') || undefined,
  since: item.since ? new Date(item.since) : undefined
})

/** @param {Gap} gap */
function errorOf({reason, since}) {
  const hint = '; to accept a partial log, pass onPartial'
  if (reason === 'elsewhere') {
    const message = 'another shard owns a part of this prefix' + hint
    return new LivesElsewhere(message, {problem: 'lives-elsewhere'})
  }
  if (reason === 'permission') {
    const message = 'the token may write only a part of this prefix' + hint
    return new NotAllowed(message, {problem: 'not-allowed'})
  }
  const range = since ? ` up to ${since.toISOString()}` : ''
  return new AryavarthError(`the log lacks changes${range} (${reason})${hint}`,
    {problem: 'past-not-kept'})
}

/**
 * @param {Failover} failover
 * @param {string} path
 * @param {import('./client.js').CallOptions} options
 */
async function readPage(failover, path, options) {
  try {
    return jsonOf(await failover.send({path, isLong: true}, options), 'changes')
  } catch (error) {
    if (!(error instanceof AryavarthError) || error.status !== 404 || !error.problem) throw error
    throw new AryavarthError('the server lacks the log of a prefix; upgrade the server', error)
  }
}

/**
 * @param {Failover} failover
 * @param {string} prefix
 * @param {import('./client.js').LogOptions} options
 * @returns {AsyncGenerator<import('./client.js').LogEntry, void>}
 */
export async function* log(failover, prefix, options) {
  const {since, until, by, limit = Infinity, values, onPartial, ...reading} = options
  const include = values ? 'value' : undefined
  const parameters = {prefix, since: whenOf(since), until: whenOf(until), by, include}
  const known = new Set()
  let left = limit
  let tooOld
  for (let next; left > 0 && next !== null;) {
    const path = '/history' + queryOf({...parameters, limit: Math.min(left, PAGE_CHANGES), next})
    const page = await readPage(failover, path, reading)
    for (const gap of page.partial.map(gapOf)) {
      if (known.has(JSON.stringify(gap))) continue
      known.add(JSON.stringify(gap))
      if (onPartial) await onPartial(gap)
      else if (!gap.since) throw errorOf(gap)
      else if (since !== undefined) tooOld ??= gap
    }
    for (const item of page.changes) {
      const {key, value} = await entryOfItem(item, bytesOf(item), reading.as)
      yield {...versionOf(item), key, size: item.size, value}
      left--
    }
    next = page.next
  }
  if (tooOld && left > 0) throw errorOf(tooOld)
}
