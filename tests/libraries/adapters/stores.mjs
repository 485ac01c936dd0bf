// SPDX-License-Identifier: MIT
// Promise: the adapters for express-session and Keyv keep their frameworks' contracts.
// Tier: real servers, from adapters.py. They have a default TTL, and a second shard.
import assert from 'node:assert/strict'
import {test} from 'node:test'
import {setTimeout as sleep} from 'node:timers/promises'
import {inspect, promisify} from 'node:util'
import {connect, NotAllowed, Unavailable} from 'aryavarth/client'
import {AryavarthStore} from 'aryavarth/express-session'
import {KeyvAryavarth} from 'aryavarth/keyv'
import Keyv5 from 'keyv'
import Keyv6 from 'keyv6'

const kv = connect({timeout: 120})
const LARGE = 'x'.repeat(1_100_000)
const HOUR = 3_600_000

/** A session store whose methods return promises. */
function sessions(options) {
  const store = new AryavarthStore({client: kv, ...options})
  return new Proxy({}, {get: (_, name) => promisify(store[name]).bind(store)})
}

const lasting = (hours, user) => ({cookie: {expires: new Date(Date.now() + hours * HOUR)}, user})
const hoursUntil = time => time && Math.round((new Date(time) - Date.now()) / HOUR)
const hoursLeft = async key => hoursUntil((await kv.entry(key)).expires)

/** A client that loses the response to every other write. */
function lossyClient() {
  let writes = 0
  return connect({fetch: async (url, request) => {
    const response = await fetch(url, request)
    if (!request.method || writes++ % 2) return response
    await response.arrayBuffer()
    throw new TypeError('fetch failed')
  }})
}

test('an empty prefix and wrong options are refused', () => {
  for (const options of [{prefix: ''}, {prefix: null}, {ttl: 0}, {servers: '8080'}]) {
    assert.throws(() => new AryavarthStore(options), TypeError)
    assert.throws(() => new KeyvAryavarth(options), TypeError)
  }
})

test('a session lasts as long as its cookie, or else the ttl', async () => {
  await sessions().set('c#', lasting(2))
  assert.equal(await hoursLeft('sessions/c#'), 2)
  await sessions().set('c#', lasting(1e7))
  assert.equal(await hoursLeft('sessions/c#'), 876_600)
  await sessions().set('c#', {cookie: {expires: null}})
  assert.equal(await hoursLeft('sessions/c#'), 24)
  await sessions({ttl: 3600}).touch('c#', {cookie: {expires: null}})
  assert.equal(await hoursLeft('sessions/c#'), 1)
  assert.deepEqual(await sessions().get('c#'), {cookie: {expires: null}})
})

test('an expired cookie ends its session', async () => {
  for (const call of ['set', 'touch']) {
    await sessions().set('old', lasting(1))
    await sessions()[call]('old', lasting(-1))
    assert.equal(await sessions().get('old'), null)
  }
})

test('touch renews a session of any size, keeps its data, and revives nothing', async () => {
  for (const user of [1e20, LARGE]) {
    await sessions().set('t', lasting(1, user))
    await sessions().touch('t', lasting(3, 'stale'))
    const found = await sessions().get('t')
    assert.ok(found.user === user)
    assert.deepEqual([hoursUntil(found.cookie.expires), await hoursLeft('sessions/t')], [3, 3])
    await sessions().destroy('t')
    await sessions().touch('t', lasting(3, user))
    assert.equal(await sessions().get('t'), null)
  }
})

test('a logout during the touch of a large session stands', async () => {
  await sessions().set('race', lasting(1, LARGE))
  const client = connect({fetch: async (url, request) => {
    if (request.method === 'PUT') await sessions().destroy('race')
    return fetch(url, request)
  }})
  await sessions({client}).touch('race', lasting(2))
  assert.ok(await sessions().get('race') === null)
})

test('saves that a frozen node applies late undo no later save and no logout', async () => {
  const writes = []
  const client = connect({fetch: (url, request) => {
    if (request.method) writes.push(() => fetch(url, {...request, signal: null}))
    return fetch(url, request)
  }})
  const store = sessions({prefix: 'late'})
  for (const user of [1, 2]) await sessions({client, prefix: 'late'}).set('a', {user})
  for (const wanted of [{user: 3}, null]) {
    await (wanted ? store.set('a', wanted) : store.destroy('a'))
    for (const write of writes) await (await write()).arrayBuffer()
    assert.deepEqual(await store.get('a'), wanted)
  }
  assert.deepEqual(Object.keys(await store.all()), [])
})

test('a logout during a save with a lost response is not undone by its retry', async () => {
  await sessions().set('left', {user: 1})
  let isLost = false
  const client = connect({fetch: async (url, request) => {
    if (!request.method || isLost) return fetch(url, request)
    isLost = true
    await sessions().destroy('left')
    throw new Error('lost')
  }})
  await sessions({client}).set('left', {user: 2})
  assert.equal(await sessions().get('left'), null)
})

test('a save that begins after the logout stores nothing', async () => {
  const store = sessions({prefix: 'slow'})
  for (const load of [() => store.get('a'), async () => (await store.all()).a,
    () => store.load('a')]) {
    await store.set('a', lasting(1, 1))
    const loaded = await load()
    loaded.user = 2
    await store.set('a', loaded)
    assert.deepEqual(Object.keys(await kv.get('slow/a')), ['cookie', 'user'])
    assert.equal((await store.get('a')).user, 2)
    await sessions({prefix: 'slow'}).destroy('a')
    await store.set('a', loaded)
    assert.equal(await kv.count('slow/'), 0)
    // A frozen node applies the first write of the session's creation.
    await kv.set('slow/a', '')
    await store.set('a', loaded)
    assert.equal(await store.get('a'), null)
  }
})

test('another ID, another store or a plain object makes a new session', async () => {
  const store = sessions({prefix: 'copy'})
  const template = {user: 1}
  await store.set('a', template)
  await store.destroy('a')
  await store.set('a', template)
  const loaded = await store.get('a')
  await store.set('b', loaded)
  await sessions({prefix: 'copy/other'}).set('a', loaded)
  assert.deepEqual(Object.keys(await store.all()), ['a', 'b', 'other/a'])
})

test('touches do not starve a save, and its last try revives nothing', async () => {
  let replay
  const client = connect({fetch: async (url, request) => {
    replay = () => fetch(url, {...request, signal: null})
    await sessions().touch('busy', {})
    return fetch(url, request)
  }})
  await sessions({client}).set('busy', {user: 1})
  assert.deepEqual(await sessions().get('busy'), {user: 1})
  await sessions().destroy('busy')
  await (await replay()).arrayBuffer()
  assert.equal(await sessions().get('busy'), null)
})

test('all, length and clear span shards, and spare the neighbours', async () => {
  const store = sessions({prefix: 'split'})
  await kv.set('splitter', 1)
  for (const id of ['__proto__', 'far']) await store.set(id, lasting(1))
  assert.deepEqual(Object.keys(await store.all()), ['__proto__', 'far'])
  assert.equal(await store.length(), 2)
  await store.clear()
  assert.deepEqual([await store.length(), await kv.get('splitter')], [0, 1])
})

test('the writes of sessions survive lost responses', async () => {
  const store = sessions({client: lossyClient(), prefix: 'lossy'})
  await store.set('a', lasting(1))
  await store.touch('a', lasting(2))
  assert.equal(await hoursLeft('lossy/a'), 2)
  await store.destroy('a')
  assert.equal(await store.get('a'), null)
  await store.clear()
})

test('errors reach the callback, and show no session ID', async () => {
  const id = 'secret-id'
  for (const [options, kind] of [[{token: 'limited'}, NotAllowed],
    [{servers: process.env.STOPPED_SERVER}, Unavailable]]) {
    const store = sessions({client: connect(options)})
    for (const [call, ...rest] of [['get'], ['destroy'], ['set', {}], ['touch', {}]]) {
      await assert.rejects(store[call](id, ...rest),
        error => error instanceof kind && !inspect(error, {depth: null}).includes(id))
    }
  }
})

for (const [version, Keyv] of [[5, Keyv5], [6, Keyv6]]) {
  const open = (namespace, options) => new Keyv(new KeyvAryavarth({client: kv, ...options}),
    {namespace, throwOnErrors: true, useKeyPrefix: false, checkExpired: false})

  test(`Keyv ${version}: the server gets the TTL, and never uses its default`, async () => {
    for (const [ms, hours] of [[2 * HOUR + 0.5, 2], [undefined], [Infinity], [2 ** 53]]) {
      await open('ttl').set('k', 1, ms)
      assert.equal(await hoursLeft('keyv/ttl:k'), hours)
    }
    // A TTL of 0 means "for ever" to Keyv 5, and "expired" to Keyv 6.3.
    await open('ttl').set('k', 1, 0)
    if (version === 5) assert.equal(await hoursLeft('keyv/ttl:k'), undefined)
    else assert.equal(await kv.entry('keyv/ttl:k'), undefined)
  })

  test(`Keyv ${version}: a TTL ends to the millisecond`, async () => {
    const cache = open('short')
    await cache.set('k', 1, 20)
    await sleep(30)
    assert.deepEqual([await cache.has('k'), await cache.has(['k']), await cache.get('k')],
      [false, [false], undefined])
  })

  test(`Keyv ${version}: clear spares other namespaces and prefixes`, async () => {
    const caches = [open(undefined), open('a'), open('ab'), open('a:b'), open('a::b'), open('a/b'),
      open('b', {prefix: 'p'}), open(undefined, {prefix: 'pb'})]
    for (const cache of caches) await cache.set('k', 1)
    for (const cache of caches) {
      assert.equal(await cache.get('k'), 1)
      await cache.clear()
      assert.equal(await cache.get('k'), undefined)
    }
  })

  test(`Keyv ${version}: calls take many keys, large values and two shards`, async () => {
    const cache = open('many')
    const stored = new Map([['large', LARGE], ['far', 1]])
    for (let i = 0; i < 120; i++) stored.set(`é ${i * 10}`, i)
    await cache.setMany([...stored].map(([key, value]) => ({key, value})))
    const keys = ['large', ...Array.from({length: 1200}, (_, i) => `é ${i}`), 'far']
    assert.deepEqual(await cache.get(keys), keys.map(key => stored.get(key)))
    const listed = new Map()
    for await (const [key, value] of cache.iterator()) listed.set(key, value)
    assert.deepEqual(listed, stored)
    assert.deepEqual(await cache.delete(['far', 'missing']), [true, false])
  })

  test(`Keyv ${version}: writes survive lost responses`, async () => {
    const cache = open('lossy', {client: lossyClient()})
    assert.equal(await cache.set('k', 1), true)
    await cache.delete('k')
    assert.equal(await cache.has('k'), false)
    await cache.clear()
  })
}
