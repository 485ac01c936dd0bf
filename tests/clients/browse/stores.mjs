// SPDX-License-Identifier: MIT
// Promise: a browser may have any number of stores of /aryavarth.js open. A store loses no write
// when its page unloads, and does nothing after close().
// tests/clients/browse/run runs this with the program and a folder for stores.
/* global store, openStore */
import assert from 'node:assert/strict'
import {
  checkPage, network, newTab, open, server, setJwt, setNetwork, stores, valuesOf
} from './app.mjs'
import {jwtOf} from './issuer.mjs'
import {finish, until} from './lib.mjs'

// In a page: opens a store for each pair of prefix and token, as `all`.
async function openAll(options) {
  window.all = []
  for (const [prefix, token] of options) {
    await openStore({prefix, token})
    window.all.push(store)
  }
}

const allShow = (page, text) =>
  page.waitForFunction(
    text => window.all.every(one => one.status === 'Live' && one.list()[0]?.value === text),
    text
  )

for (const hasLocks of [true, false]) {
  await checkPage(`twelve stores in three tabs read and write (locks: ${hasLocks})`, async page => {
    const tabs = [page, await newTab(page.context()), await newTab(page.context())]
    // The first user has more stores than the server allows streams.
    const subs = ['many', 'many', 'many', 'few'].map(name => `${name}-${hasLocks}`)
    const prefixes = []
    for (const [i, tab] of tabs.entries()) {
      if (!hasLocks) await tab.evaluate(() => void Object.defineProperty(navigator, 'locks', {}))
      const options = subs.map((sub, n) => [`users/${sub}/${i}-${n}/`, jwtOf(sub)])
      prefixes.push(...options.map(([prefix]) => prefix))
      await tab.evaluate(openAll, options)
      await tab.evaluate(() => window.all.forEach(one => one.set(one.prefix + 'n', 'written')))
    }
    for (const tab of tabs) await allShow(tab, 'written')
    for (const prefix of prefixes) await server.put(prefix + 'n', 'changed')
    for (const tab of tabs) await allShow(tab, 'changed')
  })
}

await checkPage('a store polls quietly, and streams once a slot is free', async page => {
  await page.evaluate(openAll, [0, 1, 2].map(n => [`shared/slot/${n}/`, 'for-anna']))
  const polls = []
  page.on('request', request => request.url().includes('follow&prefix=&') && polls.push(request))
  await page.evaluate(() => openStore({copy: false, token: 'for-ben'}))
  await until('the second poll', () => polls.length > 1)
  await page.evaluate(() => {
    window.draws = -1
    store.live(() => window.draws++)
  })
  await until('the fourth poll', () => polls.length > 3)
  assert.equal(await page.evaluate(() => window.draws), 0)
  await until('the end of every poll', () => network.open === 3)
  await server.put('elsewhere', 'news')
  await page.waitForFunction(() => window.draws > 0)
  await page.evaluate(() => window.all.forEach(one => one.close()))
  await until('its stream', async () => {
    const {held} = await page.evaluate(() => navigator.locks.query())
    return held.length === 2 && held.some(({name}) => name.includes(' stream '))
  })
})

await checkPage('a closed store does nothing more', async page => {
  await page.clock.install()
  const presentAndClose = async jwt => {
    window.asked = 0
    await openStore({prefix: 'shared/room/', token: () => (window.asked++, jwt)})
    await store.present('shared/room/me', 'first')
    await store.present('shared/room/me', 'second')
    store.close()
    window.asked = 0
    const calls = [store.present('shared/room/me'), store.incr('shared/room/n')]
    return Promise.all(calls.map(call => call.catch(({message}) => message)))
  }
  const errors = await page.evaluate(presentAndClose, jwtOf('roomer'))
  await page.evaluate(async () => {
    document.dispatchEvent(new Event('visibilitychange'))
    dispatchEvent(new Event('pagehide'))
    await store.signOut()
  })
  await page.clock.fastForward(31000)
  const hasLocks = async () => (await navigator.locks.query()).held.length > 0
  await until('the end of the locks', async () => !(await page.evaluate(hasLocks)))
  assert.equal(await page.evaluate(() => window.asked), 0)
  assert.deepEqual(errors, ['The store is closed', 'The store is closed'])
})

await checkPage('a write that is made just before close() stays queued', async page => {
  await setJwt(page, jwtOf('hasty'))
  await open(page)
  await page.evaluate(() => Promise.all([store.add(store.prefix, 'last'), store.close()]))
  await assert.rejects(page.evaluate(() => store.signOut()), /1 not saved yet/)
  await open(page)
  await stores('users/hasty/', 'app.hasty: last')
})

// In a page: sets KEY and reloads. No transaction begins any more, as if the disk were slow.
function setAndReload([key, value, event]) {
  const {transaction} = IDBDatabase.prototype
  IDBDatabase.prototype.transaction = function (...parameters) {
    const blocker = transaction.call(this, 'outbox', 'readwrite').objectStore('outbox')
    const spin = () => (blocker.count().onsuccess = spin)
    spin()
    return transaction.apply(this, parameters)
  }
  event ? addEventListener(event, () => store.set(key, value)) : store.set(key, value)
  location.reload()
}

async function reloadWith(page, prefix, ...parameters) {
  await Promise.all([page.waitForEvent('load'), page.evaluate(setAndReload, parameters)])
  await open(page, prefix)
}

for (const prefix of ['shared/reload/', 'users/{sub}/']) {
  await checkPage(`a set() survives a reload in the same tick (${prefix})`, async page => {
    const folder = prefix.replace('{sub}', 'reloader')
    await setJwt(page, jwtOf('reloader'))
    await open(page, prefix)
    setNetwork('down')
    await page.evaluate(key => store.set(key, {n: 1}), folder + 1)
    await reloadWith(page, prefix, folder + 1, {n: 2})
    await reloadWith(page, prefix, folder + 2, 'at pagehide', 'pagehide')
    assert.deepEqual(await valuesOf(page), [{n: 2}, 'at pagehide'])
    assert.doesNotMatch(await page.evaluate(() => JSON.stringify({...localStorage})), /pagehide/)
    setNetwork('up')
    // Without {sub}, a write is refused unless token() has named its author in time.
    await page.evaluate(() => store.flush().catch(() => {}))
    const wanted = ['{"n":2}', ...(folder === prefix ? [] : ['at pagehide'])]
    await stores(folder, ...wanted.map(text => 'app.reloader: ' + text))
  })
}

await server.kill()
await finish()
