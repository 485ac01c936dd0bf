// SPDX-License-Identifier: MIT
// A watch that resumes. It prints the keys with a prefix, and then each change:
//
//     node watch.mjs PREFIX
//
// ARYAVARTH_SERVER is the URL of the server, and ARYAVARTH_TOKEN a token.
import {realpathSync} from 'node:fs'
import {setTimeout as sleep} from 'node:timers/promises'
import {fileURLToPath} from 'node:url'

/** @typedef {Record<string, any>} Line of the change feed */
/** @typedef {{key: string, value: Buffer | null}} Change null: deleted, or expired */

const SILENCE_MS = 45000 // The server sends a heartbeat every 15 seconds.
const RETRY_MS = 1000

/** A retry would not help, as with a wrong token. */
export class WatchError extends Error {}

/**
 * Yields the lines of one connection, until it ends or fails.
 * @param {string} url
 * @param {string} [token]
 * @returns {AsyncGenerator<Line>}
 */
async function* readFeed(url, token) {
  const connection = new AbortController()
  const silence = setTimeout(() => connection.abort(), SILENCE_MS)
  try {
    const headers = token ? {Authorization: `Bearer ${token}`} : undefined
    const response = await fetch(url, {headers, signal: connection.signal})
    if (!response.ok || !response.body) {
      const message = `${response.status} ${await response.text()}`
      const isTemporary = response.status >= 500 || [408, 429].includes(response.status)
      throw isTemporary ? new Error(message) : new WatchError(message)
    }
    let rest = ''
    for await (const chunk of response.body.pipeThrough(new TextDecoderStream())) {
      silence.refresh()
      const texts = (rest + chunk).split('\n')
      rest = texts.pop() ?? ''
      for (const text of texts) {
        if (text) yield JSON.parse(text) // An empty line is a heartbeat.
      }
    }
  } catch (error) {
    if (error instanceof WatchError) throw error
    console.error(`reconnecting: ${error}`)
  } finally {
    clearTimeout(silence)
    connection.abort()
  }
}

/**
 * Yields the lines before each Mark. After a lost connection, it resumes at the last Mark.
 * @param {string} server
 * @param {string} prefix
 * @param {string} [token]
 * @returns {AsyncGenerator<Line[]>}
 */
async function* readBatches(server, prefix, token) {
  const query = new URLSearchParams({prefix, follow: 'true'})
  while (true) {
    let batch = []
    for await (const line of readFeed(`${server}/changes?${query}`, token)) {
      if (line.cmd !== 'Mark') {
        batch.push(line)
        continue
      }
      if (line.partial || line.elsewhere) {
        throw new WatchError('the token or the shard has only a part of this prefix')
      }
      query.set('after', line.seq)
      // The timeline reveals a server whose disk was replaced or rolled back.
      query.delete('timeline')
      if (line.timeline) query.set('timeline', line.timeline)
      yield batch
      batch = []
    }
    await sleep(RETRY_MS)
  }
}

/** @param {Line} line */
function bytesOf(line) {
  return 'value_b64' in line ? Buffer.from(line.value_b64, 'base64') : Buffer.from(line.value)
}

/**
 * Returns the new value of each key that the batch touches.
 * @param {Line[]} batch
 * @param {Map<string, Buffer>} values
 */
function outcomeOf(batch, values) {
  /** @type {Map<string, Buffer | null>} */
  const outcome = new Map()
  /** @type {Record<number, Buffer[]>} A value over 1 MiB comes in parts, before its Set. */
  const parts = {}
  for (const line of batch) {
    if (line.cmd === 'Reset') {
      // The server no longer knows what was deleted. All keys that still exist follow.
      outcome.clear()
      for (const key of values.keys()) outcome.set(key, null)
    } else if (line.cmd === 'Part') {
      parts[line.upload] ??= []
      parts[line.upload][line.part] = bytesOf(line)
    } else if (!('key' in line)) {
      continue // The key is not UTF-8, and is in key_b64.
    } else if (line.cmd === 'Rm' || line.cmd === 'Expire') {
      outcome.set(line.key, null)
    } else if (line.cmd === 'Set') {
      outcome.set(line.key, line.parts ? Buffer.concat(parts[line.parts.upload]) : bytesOf(line))
    }
  }
  return outcome
}

/**
 * Yields each key with the prefix and its value, and then each change, without end.
 * @param {string} server
 * @param {string} prefix
 * @param {string} [token]
 * @returns {AsyncGenerator<Change>}
 */
export async function* watch(server, prefix, token) {
  /** @type {Map<string, Buffer>} */
  const values = new Map()
  for await (const batch of readBatches(server, prefix, token)) {
    for (const [key, value] of outcomeOf(batch, values)) {
      const old = values.get(key)
      if (value ? old?.equals(value) : !old) continue
      if (value) values.set(key, value)
      else values.delete(key)
      yield {key, value}
    }
  }
}

/** @param {string[]} args */
async function main(args) {
  if (args.length !== 1) throw new Error('usage: node watch.mjs PREFIX')
  const server = (process.env.ARYAVARTH_SERVER ?? 'http://127.0.0.1:8080').replace(/\/$/, '')
  for await (const {key, value} of watch(server, args[0], process.env.ARYAVARTH_TOKEN)) {
    console.log(JSON.stringify({key, value: value && value.toString()}))
  }
}

if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  main(process.argv.slice(2)).catch(error => {
    console.error(error.message)
    process.exitCode = 1
  })
}
