// SPDX-License-Identifier: MIT
// A watch: reads the change feed, and resumes it at the last Mark.
import {backoff, sleep} from './clock.js'
import {LivesElsewhere, NotAllowed, isTransient} from './errors.js'
import {keyOf, queryOf} from './keys.js'
import {EVENTS, entryOfItem, foreignResponse} from './messages.js'
import {bytesOf, concat} from './values.js'

/** @typedef {Record<string, any>} Line */
/** @typedef {import('./client.js').Change} Change */

/** Two heartbeats of the server, in seconds. */
const IDLE = 30

/**
 * @param {import('./attempt.js').Reply} reply of the change feed
 * @returns {AsyncGenerator<Line>}
 */
export async function* linesOf({attempt, headers}) {
  const utf8 = new TextDecoder()
  let rest = ''
  try {
    if (!headers.get('content-type')?.includes('json')) throw foreignResponse()
    for (let chunk; (chunk = await attempt.read());) {
      const texts = utf8.decode(chunk, {stream: true}).split('\n')
      texts[0] = rest + texts[0]
      rest = texts.pop() ?? ''
      for (const text of texts.filter(Boolean)) yield JSON.parse(text)
    }
  } finally {
    attempt.close()
  }
}

/**
 * Yields the lines before each Mark. Lines without a Mark are dropped, and come again.
 * @param {import('./attempt.js').Reply} reply
 * @returns {AsyncGenerator<{batch: Line[], mark: Line}>}
 */
async function* batchesOf(reply) {
  const batch = []
  for await (const line of linesOf(reply)) {
    if (line.cmd === 'Mark') yield {batch: batch.splice(0), mark: line}
    else batch.push(line)
  }
}

/**
 * @param {Line[]} batch
 * @param {string} prefix
 * @param {import('./client.js').Format} [as]
 * @returns {AsyncGenerator<Change>}
 */
async function* changesOf(batch, prefix, as) {
  /** @type {Uint8Array[]} A value over 1 MiB comes in parts, before its Set. */
  let parts = []
  for (const line of batch) {
    const event = EVENTS[line.cmd]
    if (line.cmd === 'Part') {
      if (line.part === 0) parts = []
      parts.push(/** @type {Uint8Array} */ (bytesOf(line)))
    } else if (line.cmd === 'Reset') {
      yield {event: 'reset', key: keyOf(line, 'prefix') || prefix, seq: line.seq}
    } else if (event === 'set') {
      yield {event, ...await entryOfItem(line, bytesOf(line) ?? concat(parts.splice(0)), as)}
    } else if (event) {
      yield {event, key: keyOf(line), seq: line.seq}
    }
  }
}

/** @param {Line} mark Throws if the feed lacks keys. Moved keys would even look deleted. */
function checkComplete(mark) {
  if (mark.elsewhere) {
    const message = 'another shard owns a part of this prefix; watch each part by itself'
    throw new LivesElsewhere(message, {problem: 'lives-elsewhere'})
  }
  if (mark.partial) {
    const message = 'the token may read only a part of this prefix; watch that part'
    throw new NotAllowed(message, {problem: 'not-allowed'})
  }
}

/**
 * @param {import('./failover.js').Failover} failover
 * @param {string} prefix
 * @param {import('./client.js').WatchOptions} options
 * @returns {AsyncGenerator<Change>}
 */
export async function* watch(failover, prefix, options) {
  /** @type {{after?: number | 'now', timeline?: number}} */
  let position = options.existing === false ? {after: 'now'} : {}
  let hasConnected = false
  for (let round = 0; ; round++) {
    let retryAfter
    try {
      const path = '/changes' + queryOf({prefix, follow: true, ...position})
      const reply = await failover.send({path, isStreamed: true, isLong: true, idle: IDLE}, options)
      hasConnected = true
      for await (const {batch, mark} of batchesOf(reply)) {
        checkComplete(mark)
        for await (const change of changesOf(batch, prefix, options.as)) {
          options.signal?.throwIfAborted()
          yield change
        }
        position = {after: mark.seq, timeline: mark.timeline}
        round = 0
      }
    } catch (error) {
      if (!hasConnected || !isTransient(error)) throw error
      retryAfter = error.retryAfter
    }
    await sleep(retryAfter || backoff(round), options.signal)
  }
}
