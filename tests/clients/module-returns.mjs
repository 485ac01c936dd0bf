#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Promise: a page that returns after many foreign changes gets a resync, and loses neither a delete
// nor a queued write. Other clients resume.
//   tests/clients/module-returns.mjs PROGRAM FOLDER      FOLDER is for stores
// The last line is "N passed, N failed".
import assert from 'node:assert/strict'
import {jwtOf, startServer} from './browse/issuer.mjs'
import {check, pause, report, until} from './browse/servers.mjs'
import {importModule, storedBytes} from './module-lib.mjs'

const server = await startServer()
const {open} = await importModule(server)
const remove = key => server.ask('keys/' + key, {method: 'DELETE'})
const writeForeign = () => server.put('foreign', 'x'.repeat(900000))

// The network between the module and the server. `text` is what the last stream has brought.
const network = {cut: () => network.stream.error(new TypeError())}
const realFetch = fetch
globalThis.fetch = async (url, options = {}) => {
  if (options.headers?.Authorization === 'Bearer for-root') return realFetch(url, options)
  if (network.isDown) throw new TypeError('fetch failed')
  await network.delay
  const reply = await realFetch(url, options)
  if (!url.includes('changes?follow')) return reply
  const tap = new TransformStream({
    start: stream => Object.assign(network, {text: '', stream}),
    async transform(bytes, stream) {
      network.text += Buffer.from(bytes)
      stream.enqueue((await network.alter?.(bytes)) ?? bytes)
    }
  })
  return new Response(reply.body.pipeThrough(tap), reply)
}

async function openPage(user, names, area = 'users') {
  for (const name of names) await server.put(`${area}/${user}/${name}`, 'old')
  const store = await open({url: server.url, prefix: area + '/{sub}/', token: () => jwtOf(user)})
  await until('the page is live', () => store.isOnline)
  return store
}

async function beAway(store, meanwhile) {
  network.isDown = true
  network.cut()
  await until('the page is offline', () => !store.isOnline)
  await meanwhile(store.prefix)
  network.isDown = false
  await until('the page is back', () => store.isOnline)
}

async function ends(store, wanted) {
  const byName = pairs => pairs.map(([key, value]) => [key.slice(store.prefix.length), `${value}`])
  await store.flush()
  const shown = store.list().map(({key, value}) => [key, value])
  store.close()
  for (const pairs of [shown, [...(await storedBytes(server, store.prefix))]])
    assert.deepEqual(Object.fromEntries(byName(pairs)), wanted)
}

for (const isFar of [true, false])
  await check(`a ${isFar ? 'resync' : 'resume'} keeps deletes and queued writes`, async () => {
    const store = await openPage(`far-${isFar}`, ['a', 'changed', 'gone', 'mine', 'removed'])
    const [unchanged] = store.list()
    await beAway(store, async prefix => {
      await store.set(prefix + 'mine', 'queued')
      await store.set(prefix + 'new', 'queued')
      await store.remove(prefix + 'removed')
      await server.put(prefix + 'changed', 'theirs')
      await remove(prefix + 'gone')
      if (isFar) await writeForeign()
    })
    assert.equal(network.text.includes('"Reset"'), isFar)
    assert.equal(store.list()[0], unchanged)
    await ends(store, {a: 'old', changed: 'theirs', mine: 'queued', new: 'queued'})
  })

await check('a resync that breaks off leaves the cache whole', async () => {
  const store = await openPage('cut', ['a', 'gone'])
  const sizes = new Set()
  store.live(() => sizes.add(store.list().length))
  network.alter = bytes => {
    const at = Buffer.from(bytes).indexOf('"Set"')
    if (at < 0) return bytes
    network.alter = () => new Uint8Array()
    setTimeout(() => delete network.alter && network.cut(), 100)
    return bytes.slice(0, at)
  }
  await beAway(store, prefix => remove(prefix + 'gone').then(writeForeign))
  assert(!network.alter && !sizes.has(0))
  await ends(store, {a: 'old'})
})

await check('a delete in a resync makes room for a write that a quota has refused', async () => {
  const store = await openPage('full', ['a', 'gone'], 'small')
  await store.set('small/full/new', 'queued')
  await until('the write is refused', () => store.list().some(({refused}) => refused))
  await pause(1100) // A page stays online if such an old stream ends, as when its JWT expires.
  network.stream.terminate()
  network.delay = remove('small/full/gone').then(writeForeign)
  await until('the write is stored', async () => (await server.ask('keys/small/full/new')).ok)
  assert.match(network.text, /"Reset"/)
  await ends(store, {a: 'old', new: 'queued'})
})

await check('an event stream that allows no resync gets the delete', async () => {
  await server.put('other/gone', 'old')
  const {seq} = await (await server.ask('changes?after=now')).json()
  await remove('other/gone').then(writeForeign)
  const headers = {Authorization: 'Bearer for-root', Accept: 'text/event-stream'}
  const reply = await server.ask(`changes?prefix=other/&after=${seq}`, {headers})
  let text = ''
  for await (const bytes of reply.body) if ((text += Buffer.from(bytes)).includes('"Mark"')) break
  assert.deepEqual(text.match(/(?<="cmd":")\w+/g), ['Rm', 'Mark'])
})

report()
