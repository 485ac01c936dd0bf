// SPDX-License-Identifier: MIT
// The app's own tests. Jest loads the package's CommonJS files, in another realm than fetch's.
/* global afterAll, beforeAll, expect, test */
const {once} = require('node:events')
const {gzipSync} = require('node:zlib')
const {open} = require('aryavarth')
const {AryavarthError, PreconditionFailed, Unavailable, connect} = require('aryavarth/client')
const app = require('./app.js')

const kv = connect()
const store = process.env.ARYAVARTH_SERVER
let server

beforeAll(() => once((server = app.listen(0, '127.0.0.1')), 'listening'))
afterAll(() => {
  server.close()
  server.closeAllConnections()
})

const ask = (method, path, cookie = '') =>
  fetch(`http://127.0.0.1:${server.address().port}${path}`, {method, headers: {cookie}})

test('a user logs in, is remembered, and logs out', async () => {
  const login = await ask('POST', '/login/ann')
  await login.json()
  const [cookie] = login.headers.get('set-cookie').split(';')
  await (await ask('POST', '/visit', cookie)).json()
  expect(await (await ask('GET', '/me', cookie)).json())
    .toEqual({user: 'ann', visits: 1, cached: 1})
  await (await ask('POST', '/logout', cookie)).json()
  expect((await ask('GET', '/me', cookie)).status).toBe(401)
})

test('each kind of value comes back with the classes of the test', async () => {
  for (const value of ['text', {list: [1, null]}, 2n ** 60n, Uint8Array.of(0, 255)]) {
    await kv.set('jest/value', value)
    expect(await kv.get('jest/value')).toStrictEqual(value)
    for await (const entry of kv.list('jest/value')) expect(entry.value).toStrictEqual(value)
  }
})

test('values from the realm of fetch are stored, also as streams', async () => {
  await kv.set('jest/json', await new Response('{"a":[1]}').json())
  expect(await kv.get('jest/json')).toStrictEqual({a: [1]})
  await kv.set('jest/bytes', await new Response('ab').arrayBuffer())
  await kv.setStream('jest/copy', await kv.getStream('jest/bytes'))
  expect(await kv.get('jest/copy', {as: 'text'})).toBe('ab')
})

test('a watch inflates a compressed value', async () => {
  const headers = {'content-encoding': 'gzip', 'content-type': 'text/plain'}
  await fetch(`${store}/keys/jest/gzip`, {method: 'PUT', headers, body: gzipSync('text')})
  const changes = kv.watch('jest/gzip')
  expect((await changes.next()).value).toMatchObject({event: 'set', value: 'text'})
  await changes.return()
})

test('errors have their classes', async () => {
  await kv.set('jest/taken', 1)
  const error = await kv.set('jest/taken', 2, {ifAbsent: true}).catch(error => error)
  for (const Class of [PreconditionFailed, AryavarthError, Error])
    expect(error).toBeInstanceOf(Class)
  // Nothing listens on this port of the job's own address.
  const nowhere = connect({servers: `${new URL(store).hostname}:8999`})
  await expect(nowhere.incr('jest/count')).rejects.toBeInstanceOf(Unavailable)
})

test('the module for pages merges changes of different fields', async () => {
  await kv.set('jest/page/note', {mine: 0, theirs: 0})
  const page = await open({url: store, prefix: 'jest/page/'})
  try {
    const [item] = page.list()
    await kv.patch('jest/page/note', {theirs: 1})
    item.value.mine = 1
    await page.set(item, item.value)
    await page.flush()
    expect(await kv.get('jest/page/note')).toEqual({mine: 1, theirs: 1})
  } finally {
    page.close()
  }
})
