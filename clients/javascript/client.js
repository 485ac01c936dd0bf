// SPDX-License-Identifier: MIT
// The client for programs, `aryavarth/client`. client.d.ts describes each call.
import {parseAddresses} from './addresses.js'
import {backoff, now, sleep} from './clock.js'
import {PreconditionFailed, TooLarge, Unavailable} from './errors.js'
import {Failover} from './failover.js'
import {checkPrefix, keyOf, pathOf, queryOf} from './keys.js'
import {Lock} from './lock.js'
import {log, versionOf, whenOf} from './log.js'
import {
  changeOf, checkOptions, entryOfItem, entryOfReply, hasExisted, headersOf, jsonOf, seqOf, ttlOf
} from './messages.js'
import {multiGet} from './multiget.js'
import {readOmitted} from './omitted.js'
import {Upload} from './upload.js'
import {BYTES_TYPE, bytesOf, decode, encode, formatOf, stringify} from './values.js'
import {watch} from './watch.js'

export {
  AryavarthError, DecodeError, LivesElsewhere, LockLost, Locked, NotAllowed, OutcomeUnknown,
  PreconditionFailed, RateLimited, StorageFull, TooLarge, Unavailable
} from './errors.js'

/** @typedef {import('./client.js').Client} Calls */
/** @typedef {import('./client.js').CallOptions} CallOptions */

const CALL = ['timeout', 'signal']
const READ = ['as', ...CALL]
const GET = ['at', ...READ]
const WRITE = ['ttl', 'meta', 'type', ...CALL]
const PAGE_KEYS = 1000
/** The server takes a TTL of up to 100 years. */
const TTL_MAX = 100 * 365.25 * 24 * 3600

/**
 * @param {import('./client.js').ConnectOptions} [options]
 * @returns {Calls}
 */
export function connect(options = {}) {
  checkOptions(options, ['servers', 'token', 'timeout', 'fetch', 'counters'])
  const env = /** @type {any} */ (globalThis).process?.env ?? {}
  const {servers = env.ARYAVARTH_SERVER || '8080', token = env.ARYAVARTH_TOKEN} = options
  const addresses = parseAddresses(servers, token)
  return new Client(new Failover(addresses, options.timeout, options.fetch), options.counters)
}

/** @param {unknown} amount A number beyond 2^53 may have been rounded already. */
function checkInteger(amount) {
  if (amount !== undefined && typeof amount !== 'bigint' && !Number.isSafeInteger(amount))
    throw new TypeError('an amount must be an integer below 2^53, or a BigInt')
}

class Client {
  #failover
  #counters

  /**
   * @param {Failover} failover
   * @param {'text' | 'json'} [counters]
   */
  constructor(failover, counters) {
    this.#failover = failover
    this.#counters = counters
  }

  /** @type {Calls['get']} */
  async get(key, options = {}) {
    const reply = await this.#read(key, options)
    return reply && decode(reply.bytes, reply.headers.get('content-type') ?? BYTES_TYPE, options.as)
  }

  /** @type {Calls['entry']} */
  async entry(key, options = {}) {
    const reply = await this.#read(key, options)
    return reply && entryOfReply(key, reply, options.as)
  }

  /** @type {Calls['getMany']} */
  async getMany(keys, options = {}) {
    checkOptions(options, READ)
    if (keys.length === 0) return []
    const entries = new Map()
    for (const item of await multiGet(this.#failover, keys, options)) {
      const key = keyOf(item)
      const bytes = bytesOf(item)
      if (!bytes)
        throw new TooLarge('a multi-get omits values over 1 MiB; use get', {details: {key}})
      entries.set(key, await entryOfItem(item, bytes, options.as, false))
    }
    return keys.map(key => entries.get(key))
  }

  /** @type {Calls['getStream']} */
  async getStream(key, options = {}) {
    checkOptions(options, CALL)
    const reply = await this.#read(key, options, {isStreamed: true, isLong: true})
    return reply && new ReadableStream({
      async pull(controller) {
        const chunk = await reply.attempt.read()
        if (chunk) controller.enqueue(chunk)
        else controller.close()
      },
      cancel: () => reply.attempt.close()
    })
  }

  /** @type {Calls['set']} */
  async set(key, value, options = {}) {
    checkOptions(options, ['ifSeq', 'ifAbsent', 'ifExists', 'idempotent', ...WRITE])
    const {body, type} = encode(value)
    const path = pathOf(key, {ttl: ttlOf(options.ttl)})
    const headers = headersOf(options, type)
    return seqOf(await this.#failover.send({method: 'PUT', path, headers, body}, options))
  }

  /** @type {Calls['setStream']} */
  async setStream(key, source, options = {}) {
    const upload = new Upload(source)
    try {
      checkOptions(options, ['ifSeq', 'ifAbsent', 'ifExists', ...WRITE])
      const path = pathOf(key, {ttl: ttlOf(options.ttl)})
      const headers = headersOf(options, (source instanceof Blob && source.type) || BYTES_TYPE)
      const request = {method: 'PUT', path, headers, upload, isLong: true}
      const {timeout = this.#failover.uploadTimeout, signal} = options
      return seqOf(await this.#failover.send(request, {timeout, signal}))
    } finally {
      upload.close()
    }
  }

  /** @type {Calls['add']} */
  async add(prefix, value, options = {}) {
    checkOptions(options, WRITE)
    const {body, type} = encode(value)
    const path = '/keys' + queryOf({prefix: checkPrefix(prefix), ttl: ttlOf(options.ttl)})
    const headers = {...headersOf(options, type), prefer: 'return=representation'}
    const reply = await this.#failover.send({method: 'POST', path, headers, body}, options)
    return keyOf(jsonOf(reply, 'seq'))
  }

  /** @type {Calls['delete']} */
  async delete(key, options = {}) {
    checkOptions(options, ['ifSeq', 'idempotent', ...CALL])
    const headers = headersOf(options)
    const request = {method: 'DELETE', path: pathOf(key), headers, mayBeMissing: true}
    return hasExisted(await this.#failover.send(request, options))
  }

  /** @type {Calls['deletePrefix']} */
  async deletePrefix(prefix, options = {}) {
    checkOptions(options, ['idempotent', ...CALL])
    if (!checkPrefix(prefix)) throw new TypeError('an empty prefix would delete all keys')
    const path = '/keys' + queryOf({prefix, shards: 'all'})
    return jsonOf(await this.#failover.send({method: 'DELETE', path}, options), 'deleted').deleted
  }

  /** @type {Calls['incr']} */
  async incr(key, by = 1, options = {}) {
    checkOptions(options, ['ttl', 'min', 'max', ...CALL])
    const {min, max} = options
    for (const amount of [by, min, max]) checkInteger(amount)
    const path = pathOf(key, {incr: by, min, max, ttl: ttlOf(options.ttl)})
    const headers = this.#counters === 'json' ? {prefer: 'counter=json'} : undefined
    return this.#modify({method: 'POST', path, headers}, options)
  }

  /** @type {Calls['patch']} */
  async patch(key, patch, options = {}) {
    checkOptions(options, ['ttl', 'ifSeq', ...CALL])
    const path = pathOf(key, {ttl: ttlOf(options.ttl)})
    const headers = headersOf(options, 'application/merge-patch+json')
    return this.#modify({method: 'PATCH', path, headers, body: stringify(patch)}, options)
  }

  /** @type {Calls['expire']} */
  async expire(key, ttl, options = {}) {
    checkOptions(options, ['idempotent', ...CALL])
    const request = {method: 'PATCH', path: pathOf(key, {ttl: ttlOf(ttl ?? 0)}), mayBeMissing: true}
    return hasExisted(await this.#failover.send(request, options))
  }

  /** @type {Calls['transaction']} */
  async transaction(operations, options = {}) {
    checkOptions(options, CALL)
    return this.#commit(operations.map(changeOf), options)
  }

  /** @type {Calls['update']} */
  async update(key, change, options = {}) {
    checkOptions(options, ['ttl', ...READ])
    const {as, ttl, signal, timeout = this.#failover.timeout} = options
    const deadline = now() + timeout
    const limits = () => {
      const left = deadline - now()
      if (left > 0) return {timeout: left, signal}
      throw new Unavailable('the update was not done within the timeout')
    }
    for (let round = 0; ; round++) {
      const start = now()
      const old = await this.entry(key, {as, ...limits()})
      const value = await change(old?.value)
      if (value === undefined) throw new TypeError('the function must return the new value')
      try {
        await this.#replace(key, old, value, ttl, limits())
        return value
      } catch (error) {
        const pause = backoff(round) * Math.random()
        // A round that the deadline cuts off might end with an unknown outcome.
        const hasTime = now() + pause + 2 * (now() - start) < deadline
        if (!(error instanceof PreconditionFailed) || !hasTime) throw error
        await sleep(pause, signal)
      }
    }
  }

  /** @type {Calls['list']} */
  async *list(prefix = '', options = {}) {
    checkOptions(options, ['start', 'end', 'reverse', 'limit', 'values', ...READ])
    const {start, end, reverse, limit = Infinity, values = true, ...reading} = options
    const include = values ? 'meta,value' : 'meta'
    const parameters = {prefix: checkPrefix(prefix), start, end, reverse, include}
    for (let left = limit, next; left > 0 && next !== null;) {
      const path = '/keys' + queryOf({...parameters, limit: Math.min(left, PAGE_KEYS), next})
      const page = jsonOf(await this.#failover.send({path, isLong: true}, reading), 'next')
      for (const item of page.keys) {
        const bytes = bytesOf(item)
        const entry = bytes || !values
          ? await entryOfItem(item, bytes, reading.as)
          : await readOmitted(this.#failover, item, reading)
        if (!entry) continue
        yield entry
        left--
      }
      next = page.next
    }
  }

  /** @type {Calls['count']} */
  async count(prefix = '', options = {}) {
    checkOptions(options, CALL)
    const path = '/keys' + queryOf({count: true, prefix: checkPrefix(prefix), shards: 'all'})
    return jsonOf(await this.#failover.send({path}, options), 'count').count
  }

  /** @type {Calls['history']} */
  async *history(key, options = {}) {
    checkOptions(options, CALL)
    for (let next; next !== null;) {
      const path = pathOf(key, {history: true, next})
      const page = jsonOf(await this.#failover.send({path}, options), 'next')
      for (const item of page.versions) yield versionOf(item)
      next = page.next
    }
  }

  /** @type {Calls['log']} */
  async *log(prefix = '', options = {}) {
    checkOptions(options, ['since', 'until', 'by', 'limit', 'values', 'onPartial', ...READ])
    yield* log(this.#failover, checkPrefix(prefix), options)
  }

  /** @type {Calls['watch']} */
  async *watch(prefix = '', options = {}) {
    checkOptions(options, ['existing', ...READ])
    yield* watch(this.#failover, checkPrefix(prefix), options)
  }

  /**
   * @param {string} key
   * @param {any[]} rest the options, if any, and the work
   * @returns {Promise<any>}
   */
  async lock(key, ...rest) {
    const work = rest.pop()
    const [options = {}] = rest
    if (typeof work !== 'function') throw new TypeError("lock's last argument must be a function")
    checkOptions(options, ['ttl', 'interval', 'wait', ...CALL])
    return new Lock(this.#failover, key, options).run(options, work)
  }

  /**
   * Returns undefined if KEY is missing.
   * @param {string} key
   * @param {import('./client.js').GetOptions} options
   * @param {{isStreamed?: boolean, isLong?: boolean}} [mode]
   */
  async #read(key, options, mode) {
    checkOptions(options, GET)
    const at = whenOf(options.at)
    const request = {path: pathOf(key, {at}), mayBeMissing: true, ...mode}
    const reply = await this.#failover.send(request, options)
    if (reply.status === 404) return undefined
    try {
      seqOf(reply) // The page of another server is not a value.
    } catch (error) {
      reply.attempt.close()
      throw error
    }
    return reply
  }

  /**
   * Returns the result of an increment or a patch.
   * @param {import('./attempt.js').Request} request
   * @param {CallOptions} options
   */
  async #modify(request, options) {
    const {bytes, headers} = await this.#failover.send(request, options)
    return decode(bytes, headers.get('content-type') ?? BYTES_TYPE, 'json')
  }

  /**
   * @param {object[]} changes
   * @param {CallOptions} options
   */
  async #commit(changes, options) {
    const headers = {'content-type': 'application/json'}
    const request = {method: 'POST', path: '/changes', headers, body: JSON.stringify(changes)}
    return jsonOf(await this.#failover.send(request, options), 'seqs').seqs
  }

  /**
   * Compare-and-swap that keeps the metadata, the expiry and a fitting type of OLD.
   * @param {string} key
   * @param {import('./client.js').Entry | undefined} old
   * @param {unknown} value
   * @param {import('./client.js').Ttl | undefined} ttl
   * @param {CallOptions} options
   */
  #replace(key, old, value, ttl, options) {
    if (!old) return this.set(key, value, {ifAbsent: true, ttl, ...options})
    const fits = formatOf(old.type) === formatOf(encode(value).type)
    const kept = {ifSeq: old.seq, meta: old.meta, type: fits ? old.type : undefined}
    if (ttl !== undefined || !old.expires)
      return this.set(key, value, {...kept, ttl: ttl ?? 'none', ...options})
    // Only a transaction takes an exact expiry, but only a PUT takes a large value.
    const expires = old.expires.getTime()
    const change = {...changeOf({set: key, value, ...kept}), expires}
    return this.#commit([change], options).catch(error => {
      if (!(error instanceof TooLarge)) throw error
      const left = Math.max(1, (expires - Date.now()) / 1000)
      return this.set(key, value, {...kept, ttl: left > TTL_MAX ? 'none' : left, ...options})
    })
  }
}
