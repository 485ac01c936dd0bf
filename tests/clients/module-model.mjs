#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Promise: for one client, /aryavarth.js behaves as a map, with any options. After flush(), the
// server has the keys of that map, and no others. A model-based test:
//   tests/clients/module-model.mjs PROGRAM FOLDER      FOLDER is for stores
// ARYAVARTH_SEED chooses the calls, and ARYAVARTH_CASE=REGEX the options. A failure prints the
// calls that led to it. The last line is "N passed, N failed".
import assert from 'node:assert/strict'
import {createHash, randomInt} from 'node:crypto'
import {inspect} from 'node:util'
import {deserialize, serialize} from 'node:v8'
import {jwtOf, startServer} from './browse/issuer.mjs'
import {check, pause, report} from './browse/servers.mjs'
import {importModule, pathOf, storedBytes} from './module-lib.mjs'

const STEPS = 50
const VALUE_BYTES_MAX = 100000
const seed = process.env.ARYAVARTH_SEED ?? randomInt(2 ** 31)
console.log(`ARYAVARTH_SEED=${seed}`)

const server = await startServer('--max-value-bytes', `${VALUE_BYTES_MAX}`, '--user-writes', '0')
const {open} = await importModule(server)

// ---- Options and values ----

const binaryCodec = {
  encode: value => ({body: serialize(value)}),
  decode: async reply => deserialize(Buffer.from(await reply.arrayBuffer()))
}

// Each dimension has its choices by name. A choice gives options for the run with a NUMBER.
const dimensions = [
  {
    anonymous: number => ({prefix: `shared/open/${number}/`}),
    'signIn at the first write': number => ({prefix: `shared/${number}/`, signIn: () => 'for-ben'}),
    token: number => ({prefix: `${number}/`, token: 'for-anna'}),
    // A slow token() lets an earlier write end before the next one is queued.
    JWT: number => ({prefix: 'users/{sub}/', token: () => pause(1).then(() => jwtOf('u' + number))})
  },
  {
    cache: () => ({}),
    'no cache': () => ({copy: false}),
    'no cache, encode and decode': () => ({copy: false, ...binaryCodec})
  },
  {'': () => ({}), encodeKey: () => ({encodeKey: encodeURIComponent})},
  {'': () => ({}), conflict: () => ({conflict: () => 'one client has no conflicts'})}
]

const NAMES = ['a', 'b', 'a/..//ü %+?']
const VALUES = [
  ...['', 'blue', 'green', '7', '{"a":1}', '\ufeffmarked', 'long'.repeat(20000)],
  ...[0, 7, false, null, [], [1, [2]], {}, {a: 1}, {b: 2}, {a: 1, b: {c: 'ü'}}]
]
const BYTES = [Uint8Array.of(255, 0).buffer, Uint8Array.of(1).buffer, Uint8Array.of(104, 105)]
const FILES = ['', 'text/plain', 'application/xml'].map(type => new Blob(['<a/>'], {type}))

const isBinary = value =>
  value instanceof Blob || value instanceof ArrayBuffer || ArrayBuffer.isView(value)

async function bytesOf(value) {
  const body = isBinary(value) || typeof value === 'string' ? value : JSON.stringify(value)
  return Buffer.from(await new Blob([body]).arrayBuffer())
}

// ---- The model ----

class Run {
  model = new Map()
  items = new Map() // by key: an item that has seen the last write
  calls = []
  #draws = 0

  constructor(name, store, options) {
    Object.assign(this, {name, store, options})
    this.hasCache = options.copy ?? true
    this.hasCodec = !!options.encode
  }

  pick(list) {
    const digest = createHash('sha256').update(`${seed} ${this.name} ${this.#draws++}`).digest()
    return list[digest.readUInt32BE() % list.length]
  }

  pickKey() {
    const named = NAMES.map(name => this.store.prefix + name)
    return this.pick([...named, ...named, ...this.model.keys()])
  }

  pickValue = () => this.pick(this.hasCodec ? [...VALUES, ...BYTES] : VALUES)

  call(name, ...parameters) {
    const shown = parameters.map(value => inspect(value, {maxStringLength: 60, breakLength: 999}))
    this.calls.push(`${name}(${shown.join(', ')})`)
    return this.store[name](...parameters)
  }

  // Undefined removes the key. ITEM is the target of the write, if that was no key.
  note(key, value, item) {
    value === undefined ? this.model.delete(key) : this.model.set(key, value)
    this.items.set(key, item)
  }

  // The item of KEY as a page gets it: from its last write, from list() or from the server.
  async itemOf(key) {
    const item = this.items.get(key) ?? this.call('list', key).find(item => item.key === key)
    if (item || this.hasCache) return item ?? {key}
    await this.call('flush')
    const {ok, headers} = await server.ask(pathOf(key), {method: 'HEAD'})
    const seq = ok ? Number(headers.get('ETag').slice(1, -1)) : undefined
    return {key, seq, value: await this.call('get', key)}
  }

  async expectValue(key, found) {
    const wanted = this.model.get(key)
    if (this.hasCodec || !isBinary(wanted)) assert.deepEqual(found, wanted, key)
    else assert.deepEqual(await bytesOf(found), await bytesOf(wanted), key)
  }

  async expectServer() {
    await this.call('flush')
    const stored = await storedBytes(server, this.store.prefix)
    assert.deepEqual([...stored.keys()].sort(), [...this.model.keys()].sort())
    for (const [key, bytes] of stored) {
      if (this.hasCodec) await this.expectValue(key, deserialize(bytes))
      else assert.deepEqual(bytes, await bytesOf(this.model.get(key)), key)
    }
  }
}

// ---- Steps ----

// Makes one to three writes, and awaits them only together.
async function writeByKeys(run) {
  const writes = Array.from({length: run.pick([1, 1, 2, 3])}, () => {
    const [key, value] = [run.pickKey(), run.pick([run.pickValue(), run.pickValue(), undefined])]
    run.note(key, value)
    return value === undefined ? run.call('remove', key) : run.call('set', key, value)
  })
  await Promise.all(writes)
}

async function writeItem(run) {
  const [key, value] = [run.pickKey(), run.pick([run.pickValue(), run.pickValue(), undefined])]
  const item = await run.itemOf(key)
  await (value === undefined ? run.call('remove', item) : run.call('set', item, value))
  run.note(key, value, item)
}

async function add(run) {
  const value = run.pick([run.pickValue(), run.pick(run.hasCodec ? BYTES : [...BYTES, ...FILES])])
  run.note(await run.call('add', run.store.prefix, value), value)
}

// incr() and present() are not queued, and call neither encode nor signIn.
async function writeAtOnce(run) {
  const key = run.pickKey()
  const old = run.model.has(key) ? run.model.get(key) : '0'
  await run.call('flush')
  if (run.hasCodec || (run.options.signIn && !run.store.user)) return
  if (typeof old === 'number' || (typeof old === 'string' && /^\d+$/.test(old))) {
    const sum = Number(old) + 2
    assert.equal(await run.call('incr', key, 2), sum)
    run.note(key, typeof old === 'number' ? sum : `${sum}`)
  } else {
    const value = run.pickValue()
    await run.call('present', key, value)
    run.note(key, value)
  }
}

async function writeInVain(run) {
  const key = run.pickKey()
  const values = run.hasCodec ? FILES : [...FILES, BYTES[0], new Map(), {bytes: BYTES[0]}]
  await assert.rejects(run.call('set', key, run.pick(values)), TypeError)
}

async function undoRefusedWrite(run) {
  const key = run.pickKey()
  await run.call('flush')
  await run.call('set', key, 'x'.repeat(VALUE_BYTES_MAX + 1))
  await assert.rejects(run.call('flush'), /too large/i)
  await run.call('undo', key)
}

async function read(run) {
  const key = run.pickKey()
  await run.expectValue(key, await run.call('get', key))
  if (!run.hasCache) return
  assert.deepEqual(run.call('list').map(({key}) => key), [...run.model.keys()].sort())
}

const wait = run => pause(run.pick([0, 2, 10]))
const compare = run => run.expectServer()
const steps = [
  ...[writeByKeys, writeByKeys, writeByKeys, writeItem, writeItem, read, read, wait, wait],
  ...[add, writeAtOnce, writeInVain, undoRefusedWrite, compare]
]

async function play(name, options) {
  const store = await open({url: server.url, ...options})
  const run = new Run(name, store, options)
  try {
    for (let i = 0; i < STEPS; i++) await run.pick(steps)(run)
    await compare(run)
  } catch (error) {
    console.log(`${name}:\n  ${run.calls.join('\n  ')}`)
    throw error
  } finally {
    store.close()
  }
}

const combine = (lists, dimension) =>
  lists.flatMap(list => Object.entries(dimension).map(choice => [...list, choice]))

for (const [number, choices] of dimensions.reduce(combine, [[]]).entries()) {
  const name = choices.map(([name]) => name).filter(Boolean).join(', ')
  const options = Object.assign({}, ...choices.map(([, optionsOf]) => optionsOf(number)))
  await check(name, () => play(name, options))
}
report()
