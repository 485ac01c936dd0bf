// SPDX-License-Identifier: MIT
// Promise: Keyv's calls with many keys take few requests, and end as single requests would.
// Tier: real servers, from adapters.py. They have a default TTL, small transactions, and a second
// shard.
import assert from 'node:assert/strict'
import {test} from 'node:test'
import {connect, NotAllowed, OutcomeUnknown, RateLimited, TooLarge} from 'aryavarth/client'
import {KeyvAryavarth} from 'aryavarth/keyv'

const kv = connect({timeout: 120})
const HOUR = 3_600_000
const keysOf = count => Array.from({length: count}, (_, i) => `key ${i}`)
const entriesOf = (keys, size = 0) => keys.map(key => ({key, value: key.padEnd(size, '"')}))
const valuesOf = entries => entries.map(({value}) => value)

/** An empty store, with its requests. A response of GATEWAY replaces that of the server. */
async function open(gateway = () => {}, options = {}) {
  await kv.deletePrefix('keyv/many:', {idempotent: true})
  const requests = []
  const client = connect({timeout: 120, ...options, fetch: async (url, request) => {
    const {pathname} = new URL(url)
    if (pathname !== '/livez') requests.push(pathname)
    return await gateway(pathname, request, url) ?? fetch(url, request)
  }})
  return [Object.assign(new KeyvAryavarth({client}), {namespace: 'many'}), requests]
}

const refusal = (status, problem, retryAfter = 0) => new Response(
  JSON.stringify({type: `/problems/${problem}`}),
  {status, headers: {'content-type': 'application/problem+json', 'retry-after': retryAfter}})

test('50 keys take one request, and 2,500 a few', async () => {
  for (const [count, writes, reads] of [[0, 0, 0], [50, 1, 1], [2500, 4, 3]]) {
    const [store, requests] = await open()
    const keys = keysOf(count)
    assert.deepEqual(await store.setMany(entriesOf(keys)), keys.map(() => true))
    assert.equal(requests.splice(0).length, writes)
    assert.deepEqual(await store.getMany(keys), keys)
    assert.equal(requests.splice(0).length, reads)
    assert.equal(await store.deleteMany(keys), true)
    assert.equal(requests.length, writes)
    assert.equal(await kv.count('keyv/many:'), 0)
  }
})

test('the last value of a repeated key wins, and each entry has its TTL', async () => {
  const [store] = await open()
  const ttls = {a: HOUR, none: undefined, zero: 0, ever: Infinity, gone: -1}
  const entries = Object.entries(ttls).map(([key, ttl]) => ({key, value: key, ttl}))
  await store.setMany([{key: 'a', value: 'old'}, {key: 'gone', value: 'old'}])
  assert.equal((await store.setMany([{key: 'a', ttl: -1}, ...entries])).length, 6)
  const found = await kv.getMany(entries.map(({key}) => `keyv/many:${key}`))
  assert.deepEqual(found.map(entry => entry?.value), ['a', 'none', 'zero', 'ever', undefined])
  assert.deepEqual(found.map(entry => Boolean(entry?.expires)), [true, false, false, false, false])
  assert.ok(Math.abs(found[0].meta.expires - Date.now() - HOUR) < HOUR / 2)
  assert.deepEqual(await store.deleteMany(['a', 'gone', 'a']), [true, false, false])
  assert.equal(await store.deleteMany(['a', 'gone']), false)
})

test('pieces shrink to the limits of the server and of a gateway, and to one shard', async () => {
  const limited = (status, problem) => (path, {body}) =>
    path === '/changes' && body.length > 100_000 ? refusal(status, problem, 1000) : undefined
  for (const gateway of [undefined, limited(413), limited(503, 'out-of-memory')]) {
    const [store, requests] = await open(gateway)
    const keys = ['a', 'far', ...keysOf(100), 'far2']
    const entries = entriesOf(keys, 2000)
    await store.setMany(entries)
    assert.ok(requests.length < 40, `${requests.length} requests`)
    assert.deepEqual(await store.getMany(keys), valuesOf(entries))
    assert.equal(await store.deleteMany(keys), true)
  }
})

test('a server without POST /multiget gets URLs that fit, in few requests', async () => {
  const [store, requests] = await open(
    path => path === '/multiget' ? refusal(404, 'not-found') : undefined)
  const keys = keysOf(2000)
  await store.setMany(entriesOf(keys))
  requests.length = 0
  assert.deepEqual(await store.getMany(keys), keys)
  assert.ok(requests.filter(path => path === '/keys').length <= 10, `${requests}`)
})

test('a transaction is repeated after a lost response', async () => {
  for (const isApplied of [false, true]) {
    let losses
    const [store, requests] = await open(async (path, request, url) => {
      if (path !== '/changes' || losses-- <= 0) return
      if (isApplied) await (await fetch(url, request)).arrayBuffer()
      throw new TypeError('fetch failed')
    })
    const keys = keysOf(50)
    losses = 1
    await store.setMany(entriesOf(keys))
    assert.equal(requests.length, 4)
    assert.deepEqual(await store.getMany(keys), keys)
    losses = 1
    await store.deleteMany(keys)
    assert.equal(await kv.count('keyv/many:'), 0)
  }
})

test('errors are those of single writes, and a lost response stays unknown', async () => {
  const entries = entriesOf(keysOf(50))
  const [store] = await open()
  await assert.rejects(store.setMany([...entries, {key: 'x'.repeat(2000), value: 1}]), TooLarge)
  const [limited, requests] = await open(undefined, {token: 'limited'})
  await assert.rejects(limited.setMany(entries), NotAllowed)
  assert.equal(requests.length, 2)
  const [dying] = await open(
    path => path === '/changes' ? refusal(500, 'outcome-unknown') : refusal(503, 'no-leader', 1000))
  await assert.rejects(dying.setMany(entries), OutcomeUnknown)
})

test('a call waits only for a rate that its own transaction has overdrawn', async () => {
  const limited = () => Promise.reject(new RateLimited('limited', {retryAfter: 0.001}))
  const client = {transaction: writes => kv.transaction(writes), set: () => {
    client.set = (...rest) => kv.set(...rest)
    return limited()
  }}
  const store = new KeyvAryavarth({client, prefix: 'rate'})
  await store.setMany(entriesOf(keysOf(101)))
  assert.equal(await kv.count('rate/'), 101)
  client.transaction = limited
  await assert.rejects(store.setMany(entriesOf(keysOf(101))), RateLimited)
})
