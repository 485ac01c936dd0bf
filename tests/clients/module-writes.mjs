#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Promise: a write of /aryavarth.js stores its value, or rejects. Only the change of another client
// is a conflict.
//   tests/clients/module-writes.mjs PROGRAM FOLDER      FOLDER is for stores
// The cases run at once, each below a prefix of its own. The last line is "N passed, N failed".
import assert from 'node:assert/strict'
import {deserialize, serialize} from 'node:v8'
import {runInNewContext} from 'node:vm'
import {startServer} from './browse/issuer.mjs'
import {check, report, until} from './browse/servers.mjs'
import {importModule, storedBytes} from './module-lib.mjs'

const EXPIRES = 'Aryavarth-Expires'
const server = await startServer()
const {open} = await importModule(server)

function putTyped(key, body, type, fields) {
  const headers = {Authorization: 'Bearer for-root', 'Content-Type': type, ...fields}
  return server.ask('keys/' + key, {method: 'PUT', body, headers})
}

// Stores JSON, and resolves to the item as a page would have read it.
async function putItem(key, json) {
  const etag = (await putTyped(key, json, 'application/json')).headers.get('ETag')
  return {key, seq: Number(etag.slice(1, -1)), value: JSON.parse(json)}
}

// The network between the module and the server.
const traps = new Set()
const realFetch = fetch
globalThis.fetch = (url, options = {}) => {
  const send = () => realFetch(url, options)
  if (options.headers?.Authorization === 'Bearer for-root') return send() // the other client
  const isMeant = ({method, path}) => method === (options.method ?? 'GET') && url.includes(path)
  const trap = [...traps].find(isMeant)
  return traps.delete(trap) ? trap.handle(send) : send()
}

// HANDLE gets a function that sends the next such request, and gives the reply.
const intercept = (method, path, handle) => traps.add({method, path, handle})

async function loseReply(send) {
  await send()
  throw new TypeError('fetch failed')
}

// Another client changes KEY before each of the next COUNT such requests.
function loseRaces(count, method, key) {
  for (let i = 0; i < count; i++)
    intercept(method, 'keys/' + key, send => server.put(key, 'theirs').then(send))
}

const openStore = (prefix, options) =>
  open({url: server.url, prefix, token: 'for-anna', ...options})

async function leaves(store, wanted) {
  await store.flush()
  const stored = [...(await storedBytes(server, store.prefix))]
  const texts = stored.map(([key, bytes]) => [key.slice(store.prefix.length), `${bytes}`])
  assert.deepEqual(Object.fromEntries(texts), wanted)
  store.close()
}

const cases = {
  async 'without a cache, a write by key replaces or deletes any value'() {
    for (const key of ['a/object', 'a/gone']) await putTyped(key, '{"a":1}', 'application/json')
    const store = await openStore('a/', {copy: false})
    for (const color of ['blue', 'green'])
      await store.set('a/color', color).then(() => store.flush())
    await store.set('a/object', {b: 2})
    for (const key of ['a/gone', 'a/missing']) await store.remove(key)
    await leaves(store, {color: 'green', object: '{"b":2}'})
  },

  async 'without a cache, a write by key keeps metadata, TTL and the type of a text'() {
    await putTyped('b/1', 'old', 'text/csv', {'Aryavarth-Meta-By': 'ben', 'Aryavarth-TTL': '9000'})
    const store = await openStore('b/', {copy: false})
    await store.set('b/1', 'new')
    await leaves(store, {1: 'new'})
    const {headers} = await server.ask('keys/b/1', {method: 'HEAD'})
    const fields = [headers.get('Content-Type'), headers.get('Aryavarth-Meta-By')]
    assert.deepEqual([...fields, headers.has(EXPIRES)], ['text/csv', 'ben', true])
  },

  async 'without a cache, a write by key wins over a change on its way'() {
    const store = await openStore('c/', {copy: false})
    loseRaces(1, 'PUT', 'c/set')
    loseRaces(1, 'DELETE', 'c/gone')
    await store.set('c/set', 'mine')
    await store.remove('c/gone')
    await leaves(store, {set: 'mine'})
  },

  async 'without a cache, a repeated or delayed request undoes no later write'() {
    const store = await openStore('d/', {copy: false})
    const sendAndChange = send => send().then(() => server.put('d/repeated', 'later'))
    intercept('PUT', 'keys/d/repeated', send => loseReply(() => sendAndChange(send)))
    let sendLate
    intercept('PUT', 'keys/d/delayed', send => loseReply(() => (sendLate = send)))
    for (const key of ['d/repeated', 'd/delayed']) await store.set(key, 'first')
    await store.flush()
    await store.set('d/delayed', 'later')
    await store.flush()
    await sendLate()
    await leaves(store, {delayed: 'later', repeated: 'later'})
  },

  async 'without a cache, a write by key takes effect on a key that always changes'() {
    const store = await openStore('o/', {copy: false})
    loseRaces(20, 'PUT', 'o/set')
    loseRaces(20, 'DELETE', 'o/gone')
    await store.set('o/set', 'mine')
    await store.remove('o/gone')
    await leaves(store, {set: 'mine'})
    assert.equal([...traps].filter(({path}) => path.startsWith('keys/o/')).length, 2 * (20 - 4))
  },

  async 'without a cache, a delayed request undoes no later write after a lost race'() {
    const store = await openStore('t/', {copy: false})
    let sendLate
    loseRaces(1, 'PUT', 't/1')
    intercept('PUT', 'keys/t/1', send => loseReply(() => (sendLate = send)))
    for (const value of ['first', 'later']) await store.set('t/1', value).then(() => store.flush())
    await sendLate()
    await leaves(store, {1: 'later'})
  },

  async 'without a cache, a write on a busy key is not repeated after a lost response'() {
    const store = await openStore('u/', {copy: false})
    for (const [method, key] of [['PUT', 'u/set'], ['DELETE', 'u/gone']]) {
      loseRaces(3, method, key)
      intercept(method, 'keys/' + key, async send => {
        for (const value of ['longer', 'same']) await server.put(key, value)
        return loseReply(() => send().then(() => server.put(key, 'later')))
      })
    }
    await store.set('u/set', 'mine')
    await store.remove('u/gone')
    await leaves(store, {set: 'later', gone: 'later'})
  },

  async 'without a cache, a lost request is repeated after the changes of others'() {
    const store = await openStore('v/', {copy: false})
    for (const [method, key] of [['PUT', 'v/set'], ['DELETE', 'v/gone']])
      intercept(method, 'keys/' + key, () => loseReply(() => server.put(key, 'same')))
    await store.set('v/set', 'mine')
    await store.remove('v/gone')
    await leaves(store, {set: 'mine'})
  },

  async 'without a cache, a search of the history loads at most 16 versions, each once'() {
    const store = await openStore('z/', {copy: false})
    const putOthers = async (key, count) => {
      for (let i = 0; i < count; i++) await server.put(key, 'same')
    }
    let loads = 0
    for (let i = 0; i < 99; i++) intercept('GET', 'keys/z/lost?at=', send => (loads++, send()))
    intercept('PUT', 'keys/z/lost', () => loseReply(() => putOthers('z/lost', 20)))
    loseRaces(2, 'PUT', 'z/lost')
    // The next search begins after those 20 versions, and so finds this write.
    const storeAndChange = (key, send) => loseReply(() => send().then(() => server.put(key, 'new')))
    intercept('PUT', 'keys/z/lost', send => storeAndChange('z/lost', send))
    await store.set('z/lost', 'mine')
    for (const count of [15, 16]) {
      const key = 'z/' + count
      const sendLast = send => putOthers(key, count).then(() => storeAndChange(key, send))
      loseRaces(3, 'PUT', key)
      intercept('PUT', 'keys/' + key, sendLast)
      await store.set(key, 'mine')
    }
    await leaves(store, {lost: 'new', 15: 'new', 16: 'mine'})
    assert.equal(loads, 16 + 1)
  },

  async 'without a cache, a write of an item has conflicts'() {
    const etag = (await server.put('e/changed', 'seen')).headers.get('ETag')
    const item = {key: 'e/changed', seq: Number(etag.slice(1, -1)), value: 'seen'}
    for (const key of ['e/changed', 'e/created']) await server.put(key, 'theirs')
    const conflict = ({base, mine, theirs}) => `${base} ${mine} ${theirs}`
    const store = await openStore('e/', {copy: false, conflict})
    for (const target of [item, {key: 'e/created'}]) await store.set(target, 'mine')
    await leaves(store, {changed: 'seen mine theirs', created: 'undefined mine theirs'})
  },

  async 'before the cache has loaded, a remove deletes and a set has conflicts'() {
    for (const key of ['f/gone', 'f/settings']) await server.put(key, 'real')
    const failForEver = () => {
      intercept('GET', 'follow&prefix=f/', failForEver)
      return Promise.reject(new TypeError('fetch failed'))
    }
    intercept('GET', 'follow&prefix=f/', failForEver)
    const store = await openStore('f/', {conflict: ({mine, theirs}) => `${mine} or ${theirs}`})
    await store.remove('f/gone')
    await store.set('f/settings', 'default')
    await leaves(store, {settings: 'default or real'})
  },

  async 'add() stores the bytes of a buffer or view as they were'() {
    const store = await openStore('g/')
    const fill = buffer => (new Uint8Array(buffer).set([0, 1, 254, 255, 4, 5]), buffer)
    const [plain, shared] = [fill(new ArrayBuffer(6)), fill(new SharedArrayBuffer(6))]
    const foreign = fill(runInNewContext('new ArrayBuffer(6)'))
    const rows = [
      ...[plain, shared, foreign].map(all => [all, '0001feff0405']),
      ...[new Uint8Array(shared, 2, 2), new Int16Array(plain, 2, 1)].map(view => [view, 'feff']),
      ...[new DataView(plain, 1, 2), Buffer.from(plain, 1, 2)].map(view => [view, '01fe']),
      [new Uint8Array(), '']
    ]
    for (const bytes of [plain, shared, foreign, new DataView(plain)])
      await assert.rejects(store.set('g/set', bytes), /Use add\(\)/)
    const adding = rows.map(([bytes]) => store.add('g/', bytes))
    for (const buffer of [plain, shared]) new Uint8Array(buffer).fill(0)
    await Promise.all(adding)
    await store.flush()
    const stored = [...(await storedBytes(server, 'g/'))].map(([, bytes]) => bytes.toString('hex'))
    assert.deepEqual(stored, rows.map(([, hex]) => hex))
  },

  async 'a value whose content JSON would drop is rejected'() {
    const store = await openStore('h/')
    const lost = [new Map([[1, 2]]), new Set([1]), new Error('a'), /a/, Promise.resolve(1), 1n]
    lost.push(...[new Map([[1, 2]]), new Error('a')].map(value => Object.assign(value, {code: 5})))
    lost.push(Object.assign(new Error('', {cause: 'a'}), {code: 5}))
    const nested = [...lost, new Blob(['a']), new ArrayBuffer(1), new DataView(new ArrayBuffer(1))]
    nested.push(BigInt64Array.of(1n))
    for (const value of [...lost, ...nested.map(inner => ({list: [inner]}))])
      for (const call of ['set', 'add', 'present'])
        await assert.rejects(store[call]('h/1', value), TypeError)
    await leaves(store, {})
  },

  async 'what JSON keeps is stored as JSON, also a Buffer or a typed array'() {
    const store = await openStore('kept/')
    const rows = [
      [Buffer.of(1, 255), '{"type":"Buffer","data":[1,255]}'],
      [Float32Array.of(1.5, -2), '{"0":1.5,"1":-2}'],
      [runInNewContext('Uint8Array.of(1, 2, 3).subarray(1)'), '{"0":2,"1":3}'],
      [new Int16Array(), '{}'],
      [Object.assign(new ArrayBuffer(1), {toJSON: () => [0]}), '[0]'],
      [Object.assign(new Error(), {message: 'a', code: 5}), '{"message":"a","code":5}'],
      [Object.assign(new Map(), {a: 1}), '{"a":1}']
    ]
    const wanted = {}
    for (const [i, [value, json]] of rows.entries()) {
      await store.set(`kept/${i}`, value)
      await store.set(`kept/nested${i}`, [value])
      await store.present(`kept/present${i}`, [value])
      const added = (await store.add('kept/', [value])).slice('kept/'.length)
      wanted[i] = json
      for (const name of [`nested${i}`, `present${i}`, added]) wanted[name] = `[${json}]`
    }
    assert.deepEqual(Buffer.from(await store.get('kept/0')), rows[0][0])
    await leaves(store, wanted)
  },

  async 'a Buffer that resolves a conflict is stored as set() stores it'() {
    const store = await openStore('chosen/', {copy: false, conflict: () => Buffer.of(3)})
    const item = await putItem('chosen/1', '1')
    await putItem('chosen/1', '2')
    await store.set(item, Buffer.of(4))
    await leaves(store, {1: '{"type":"Buffer","data":[3]}'})
  },

  async 'other values follow the rules of JSON.stringify'() {
    const store = await openStore('i/')
    const instance = new (class {x = 1})()
    const value = [new Date(0), new URL('a:b'), Buffer.from('a'), instance, NaN, {a: undefined}, {}]
    await store.set('i/1', value)
    await leaves(store, {1: JSON.stringify(value)})
  },

  async 'a merge that would round a number is a conflict'() {
    const rounded = ['9007199254740993', '[-18446744073709551615]', '0.1234567890123456789']
    rounded.push('1e400')
    const exact = ['9007199254740992', '1e21', '0.10000000000000001', '"\\"9007199254740993"']
    const conflicts = new Set()
    const conflict = ({key, theirs}) => (conflicts.add(key), theirs)
    const store = await openStore('w/', {copy: false, conflict})
    const wanted = {}
    for (const [i, id] of [...rounded, ...exact].entries()) {
      for (const isTyping of [false, true]) {
        const name = `${i}-${isTyping}`
        const item = await putItem('w/' + name, '{"id":9007199254740992,"a":0}')
        const theirs = `{"id":${id},"a":0}`
        await putItem(item.key, theirs)
        const type = a => store.set(item, {...item.value, a})
        if (isTyping) intercept('PUT', 'keys/' + item.key, send => type(2).then(send))
        await type(isTyping ? 1 : 2)
        wanted[name] = rounded.includes(id) ? theirs : JSON.stringify({id: JSON.parse(id), a: 2})
      }
    }
    await leaves(store, wanted)
    assert.equal(conflicts.size, 2 * rounded.length)
  },

  async 'a write that would round a stored number is refused'() {
    const numbers = ['9007199254740993', '0.1234567890123456789', '2.500000000000000001']
    const conflict = ({mine, theirs}) => ({...theirs, ...mine})
    for (const [number, copy] of numbers.flatMap(each => [[each, true], [each, false]])) {
      const [prefix, json] = [`x/${number}/${copy}/`, `{"ids":[${number}]}`]
      const key = prefix + 1
      const {value} = await putItem(key, json)
      const store = await openStore(prefix, {copy, conflict})
      for (const [target, mine] of [[key, {...value, a: 1}], [{key}, {a: 1}]]) {
        await store.undo(key)
        await store.set(target, mine)
        await assert.rejects(store.flush(), new RegExp('round the stored number ' + number))
        assert.equal(await (await server.ask('keys/' + key)).text(), json)
      }
      await store.set(key, {ids: [1e21, 0.5]})
      await leaves(store, {1: '{"ids":[1e+21,0.5]}'})
    }
  },

  async 'incr() gives no rounded sum'() {
    const store = await openStore('y/')
    for (const sign of [1, -1]) {
      const limit = sign * Number.MAX_SAFE_INTEGER
      assert.equal(await store.incr('y/' + sign, limit), limit)
      const sum = BigInt(limit) + BigInt(2 * sign)
      await assert.rejects(store.incr('y/' + sign, 2 * sign), {name: 'RangeError', sum})
      assert.equal(await store.get('y/' + sign), String(sum))
    }
  },

  async 'get() gives the documented types, with and without a cache'() {
    const rows = [
      ['application/json', '{"a":1}', {a: 1}],
      ['application/json', '{', '{'],
      ['text/csv', '\ufeffa,b', '\ufeffa,b'],
      ['application/octet-stream', 'hello', 'hello', Blob],
      ['application/octet-stream', 'x'.repeat(65537), Blob],
      ['image/png', Buffer.from([255]), Blob]
    ]
    for (const [i, [type, body]] of rows.entries()) await putTyped('j/' + i, body, type)
    for (const copy of [true, false]) {
      const store = await openStore('j/', {copy})
      for (const [i, [, body, cached, loaded = cached]] of rows.entries()) {
        const value = await store.get('j/' + i)
        assert.deepEqual(value instanceof Blob ? Blob : value, copy ? cached : loaded)
        if (loaded !== Blob) continue
        assert.deepEqual(Buffer.from(await new Response(value).arrayBuffer()), Buffer.from(body))
      }
    }
  },

  async 'with encode, a write is not taken for the one before it'() {
    const encode = value => ({body: serialize(value)})
    const store = await openStore('k/', {copy: false, encode})
    const buffers = [1, 2].map(byte => Uint8Array.of(byte).buffer)
    const pairs = [buffers, [new Set([1]), new Set([2])], [[NaN], [Infinity]], [/a/, /b/]]
    for (const [i, [first, second]] of pairs.entries()) {
      const item = {key: 'k/' + i}
      intercept('PUT', 'keys/' + item.key, send => store.set(item, second).then(send))
      await store.set(item, first)
    }
    await store.flush()
    const stored = [...(await storedBytes(server, 'k/'))].map(([, bytes]) => deserialize(bytes))
    assert.deepEqual(stored, pairs.map(([, second]) => second))
  },

  async 'a write of the page is no conflict if it comes back as another type'() {
    await putTyped('l/xml', '<a/>', 'application/xml')
    const store = await openStore('l/')
    const [xml] = store.list()
    const adding = store.add('l/', new Blob(['text'], {type: 'text/plain'}))
    const file = store.list().find(({isWaiting}) => isWaiting)
    await Promise.all([adding, store.set(xml, '<b/>')])
    await store.flush()
    await Promise.all([store.remove(file), store.set(xml, '<c/>')])
    await leaves(store, {xml: '<c/>'})
  },

  async 'an undone write is not sent, nor a conflict for the next if it is on its way'() {
    const store = await openStore('m/')
    intercept('GET', 'after=now&prefix=m/early', send => store.undo('m/early').then(send))
    intercept('PUT', 'keys/m/late', async send => {
      await store.undo('m/late')
      await store.set('m/late', 'next')
      return send()
    })
    for (const key of ['m/early', 'm/late']) await store.set(key, 'undone')
    await until('the next write', async () => (await store.get('m/late')) === 'next')
    await leaves(store, {late: 'next'})
  },

  async 'set() gives the default TTL to a new key, but not to one without a TTL'() {
    const expiring = await startServer('--default-ttl', '1h')
    for (const copy of [true, false]) {
      const [old, fresh] = [`p/${copy}/old`, `p/${copy}/new`]
      await expiring.put(old + '?ttl=none', 'a')
      const store = await openStore(`p/${copy}/`, {url: expiring.url, copy})
      const expires = async key => (await expiring.ask('keys/' + key)).headers.has(EXPIRES)
      // The cache knows the type of the first write, and so sends the second without a HEAD.
      for (const value of ['b', 'c']) {
        await Promise.all([store.set(old, value), store.set(fresh, value)])
        await store.flush()
        assert.deepEqual([await expires(old), await expires(fresh)], [false, true])
      }
      store.close()
    }
  },

  async 'set() after remove() keeps neither the TTL nor the metadata'() {
    for (const copy of [true, false]) {
      const prefix = `q/${copy}/`
      const fields = {'Aryavarth-Meta-By': 'ben', 'Aryavarth-TTL': '9000'}
      const names = ['queued', 'sent', 'same']
      for (const name of names) await putTyped(prefix + name, 'a', 'text/csv', fields)
      const store = await openStore(prefix, {copy})
      intercept('DELETE', `keys/${prefix}sent`, send => store.set(prefix + 'sent', 'b').then(send))
      await store.remove(prefix + 'sent')
      const recreate = key => Promise.all([store.remove(key), store.set(key, 'b')])
      await recreate(prefix + 'queued')
      intercept('PUT', `keys/${prefix}same`, send => recreate(prefix + 'same').then(send))
      await store.set(prefix + 'same', 'b')
      await leaves(store, {queued: 'b', sent: 'b', same: 'b'})
      for (const name of names) {
        const {headers} = await server.ask('keys/' + prefix + name)
        assert.deepEqual([headers.get(EXPIRES), headers.get('Aryavarth-Meta-By')], [null, null])
      }
    }
  },

  async 'a remove of a file loses against a change of its bytes, also if it is repeated'() {
    const png = (key, ...bytes) => putTyped(key, Buffer.from(bytes), 'image/png')
    const store = await openStore('r/', {copy: false})
    const versions = {changed: [255, 2], longer: [255, 1, 1], same: [255, 1]}
    for (const prefix of ['r/once/', 'r/twice/']) {
      for (const [name, bytes] of Object.entries(versions)) {
        const key = prefix + name
        const seq = Number((await png(key, 255, 1)).headers.get('ETag').slice(1, -1))
        const item = {key, seq, value: await store.get(key)}
        await png(key, ...bytes)
        if (prefix === 'r/twice/')
          intercept('DELETE', 'keys/' + key, send => store.remove(item).then(send))
        await store.remove(item)
      }
      await store.flush()
      const left = [...(await storedBytes(server, prefix)).keys()]
      assert.deepEqual(left, [prefix + 'changed', prefix + 'longer'])
    }
  },

  async 'a remove during an upload deletes the file, also if the response is lost'() {
    const store = await openStore('s/')
    for (const finish of [send => send(), loseReply]) {
      intercept('PUT', 'keys/s/', send => store.remove(store.list()[0]).then(() => finish(send)))
      await store.add('s/', Uint8Array.of(255))
      await store.flush()
    }
    await leaves(store, {})
  },

  async 'flush() waits for the writes that were made before a sign-in'() {
    await server.put('shared/n/1', 'old')
    const options = {copy: false, token: undefined, signIn: () => 'for-ben'}
    const store = await openStore('shared/n/', options)
    await store.set('shared/n/1', 'new')
    await store.flush()
    assert.deepEqual([store.user, store.list()], ['ben', []])
    await leaves(store, {1: 'new'})
  }
}

await Promise.all(Object.entries(cases).map(([name, work]) => check(name, work)))
report()
