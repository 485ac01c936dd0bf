// SPDX-License-Identifier: MIT
// Makes the calls of a test with the JavaScript client. wire.py describes the protocol.
import {Buffer} from 'node:buffer'
import {inspect} from 'node:util'
import * as library from '../../../clients/javascript/client.js'

class CallbackFailed extends Error {}

const parsers = {
  bytes: text => Buffer.from(text, 'base64'), int: BigInt, float: Number,
  set: text => new Set(text), time: text => new Date(text)
}
const handles = new Map()
const callbacks = new Map()

/** @this {Record<string, unknown>} @param {string} name */
function tag(name) {
  const value = this[name]
  if (value instanceof Uint8Array) return {$: 'bytes', text: Buffer.from(value).toString('base64')}
  if (value instanceof Date) return {$: 'time', text: value.toISOString()}
  if (typeof value === 'bigint') {
    return Number.isSafeInteger(Number(value)) ? 'a needless BigInt' : {$: 'int', text: `${value}`}
  }
  if (typeof value === 'number' && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER)) {
    return {$: 'float', text: `${value}`}
  }
  return value ?? null
}

/** @param {string} name */
const camelCase = name => name.replace(/_(.?)/g, (_, letter) => letter.toUpperCase())

/** @param {object} options */
const renamed = options =>
  Object.fromEntries(Object.entries(options).map(([name, value]) => [camelCase(name), value]))

/** All that a log could show of `value`. @param {unknown} value */
const show = value => `${value} ${inspect(value, {depth: null, showHidden: true})}`

/** A number stands for so many bytes. @param {() => Promise<Uint8Array | number | null>} next */
async function* chunksOf(next) {
  for (let chunk; (chunk = await next()) !== null;) {
    yield typeof chunk === 'number' ? Buffer.alloc(chunk, 'x') : chunk
  }
}

/**
 * @param {{id: number, target: number, name: string, args: any[], options: object}} message
 * @param {(message: object) => void} send
 */
async function call({id, target, name, args, options: given}, send) {
  const object = handles.get(target)
  const {default: fallback, ...options} = renamed(given)
  const orDefault = value => value === undefined ? fallback : value
  const keep = value => (handles.set(id, value), id)
  const callBack = (...callback) => new Promise((resolve, reject) => {
    callbacks.set(id, {resolve, reject})
    send({id, callback})
  })
  switch (name) {
    case 'connect': return keep(library.connect(options))
    case 'show': return show(object)
    case 'close': return handles.delete(target) && object.return?.()
    case 'get': return orDefault(await object.get(...args, options))
    case 'incr': return object.incr(args[0], args[1], options)
    case 'transaction': return object.transaction(args[0].map(renamed), options)
    case 'update':
      return object.update(...args, async old => await callBack(orDefault(old)) ?? undefined,
        options)
    case 'log': return keep(object.log(...args, options))
    case 'gaps': {
      const gaps = []
      const changes = object.log(...args, {...options, onPartial: gap => gaps.push(gap)})
      while (!(await changes.next()).done);
      return gaps
    }
    case 'list': case 'history': case 'watch':
      return keep(object[name](...args, options)[Symbol.asyncIterator]())
    case 'take': {
      const items = []
      for (let item; items.length !== args[0] && !(item = await object.next()).done;) {
        items.push(item.value)
      }
      return items
    }
    case 'set_stream': return object.setStream(...args, chunksOf(callBack), options)
    case 'get_stream': {
      const stream = await object.getStream(...args, options)
      for await (const chunk of stream ?? []) await callBack(chunk)
      return stream !== undefined
    }
    case 'lock': return object.lock(...args, options, lock => callBack(keep(lock)))
    case 'held': case 'fencing_token': return object[camelCase(name)]
    case 'lost': return object.signal.aborted
    default: return object[camelCase(name)](...args, options)
  }
}

/** @param {any} error */
function describe(error) {
  const {status, problem, details, retryAfter, expires} = error
  const {name} = error.constructor
  const isOurs = error instanceof library.AryavarthError && name in library
  const isMisuse = error instanceof TypeError && !error.cause
  const kind = isOurs || error instanceof CallbackFailed ? name : isMisuse ? 'misuse' : 'foreign'
  return {kind, status, problem, details, retry_after: retryAfter, expires, shown: show(error)}
}

/** @param {AsyncIterable<string>} lines @param {(line: string) => void} write */
export async function drive(lines, write) {
  const send = message => write(JSON.stringify(message, tag) + '\n')
  for await (const line of lines) {
    const message = JSON.parse(line, (_, value) => value?.$ ? parsers[value.$](value.text) : value)
    const {id} = message
    if (message.name) {
      call(message, send)
        .then(result => send({id, result}), error => send({id, error: describe(error)}))
    } else if (message.error) callbacks.get(id).reject(new CallbackFailed())
    else callbacks.get(id).resolve(message.result)
  }
}
