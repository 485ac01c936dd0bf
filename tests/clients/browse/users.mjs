// SPDX-License-Identifier: MIT
// Promise: in a browser, /aryavarth.js keeps the users of the option `token` apart, over tabs and
// reloads and offline. It serves React, and opens what earlier releases have left in the browser.
// tests/clients/browse/run runs this with the program and a folder for stores.
// ../module-node.mjs has the cases that need no browser.
/* global store, openStore */
import assert from 'node:assert/strict'
import {
  add, checkPage, has, network, newTab, open, openSession, proxyUrl, server, setJwt, setNetwork,
  shows, stores, valuesOf
} from './app.mjs'
import {expiredJwtOf, jwtOf} from './issuer.mjs'
import {finish, keptCopy, until} from './lib.mjs'

await checkPage('opens offline with an expired token, or with none to be had', async page => {
  await server.put('users/off~7Cline/0', 'cached')
  const jwt = jwtOf('off|line')
  await setJwt(page, jwt)
  await open(page)
  const kept = await page.evaluate(() => JSON.stringify({...localStorage, jwt: undefined}))
  assert(!kept.includes(jwt.split('.')[2]), kept)
  setNetwork('down')
  for (const [text, jwt] of [['expired', expiredJwtOf('off|line')], ['rejected', 'reject']]) {
    await setJwt(page, jwt)
    await page.reload()
    await open(page)
    await add(page, text)
  }
  assert.deepEqual(await valuesOf(page), ['cached', 'expired', 'rejected'])
  await setJwt(page, expiredJwtOf('off|line'))
  setNetwork('up')
  await has(page, 'Signed out, 2 not saved yet')
  await setJwt(page, jwtOf('off|line'))
  await stores('users/off', 'root: cached', 'app.off~7Cline: expired', 'app.off~7Cline: rejected')
})

await checkPage('keeps the writes of a user whom the server has never seen', async page => {
  setNetwork('down')
  await setJwt(page, jwtOf('new'))
  await open(page)
  await add(page, 'first')
  await page.reload()
  setNetwork('up')
  await open(page)
  await stores('users/new/', 'app.new: first')
  await page.waitForFunction(() => store.user === 'app.new')
})

for (const hasLocks of [true, false]) {
  await checkPage(`two tabs follow a change of user (locks: ${hasLocks})`, async first => {
    const prefix = `shared/${hasLocks}/`
    const tabs = [first, await newTab(first.context())]
    await setJwt(first, jwtOf('ann'))
    for (const tab of tabs) {
      if (!hasLocks) await tab.evaluate(() => void Object.defineProperty(navigator, 'locks', {}))
      if (!hasLocks) assert.equal(await tab.evaluate(() => navigator.locks), undefined)
      await open(tab, prefix)
    }
    setNetwork('down')
    for (const [i, tab] of tabs.entries()) await add(tab, `hers ${i}`)
    // In one task, because each retry of the store would notice the new user.
    const switchAndAdd = jwt => {
      localStorage.jwt = jwt
      return store.add(store.prefix, 'too early')
    }
    await assert.rejects(first.evaluate(switchAndAdd, jwtOf('bob')), /user has changed/)
    await setJwt(first, jwtOf('bob'))
    await add(first, 'his')
    setNetwork('up')
    for (const tab of tabs) await shows(tab, 'his')
    for (const tab of tabs) await has(tab, 'Live')
    assert.deepEqual(await server.written(prefix), ['app.bob: his'])
    await setJwt(first, jwtOf('ann'))
    await first.evaluate(() => store.renewToken())
    await stores(prefix, 'app.ann: hers 0', 'app.ann: hers 1', 'app.bob: his')
    for (const tab of tabs) await shows(tab, 'hers 0', 'hers 1', 'his')
  })
}

await checkPage('a sign-out empties all tabs, and leaves no last user', async first => {
  await server.put('users/leaver/0', 'private')
  const tabs = [first, await newTab(first.context())]
  await setJwt(first, jwtOf('leaver'))
  for (const tab of tabs) await open(tab)
  await first.evaluate(() => store.signOut())
  for (const tab of tabs) await has(tab, 'Signed out')
  for (const tab of tabs) assert.deepEqual(await valuesOf(tab), [])
  assert.deepEqual(await first.evaluate(() => indexedDB.databases()), [])
  await setJwt(first, 'reject')
  await first.reload()
  await assert.rejects(open(first), /no provider/)
})

await checkPage('a sign-out keeps a queue that it cannot read, unless told', async page => {
  await setJwt(page, jwtOf('unread'))
  await open(page)
  await page.evaluate(() => {
    window.IDBObjectStore.prototype.getAllKeys = () => {
      throw new DOMException('the disk fails', 'UnknownError')
    }
  })
  const countTables = () => page.evaluate(async () => (await indexedDB.databases()).length)
  await assert.rejects(page.evaluate(() => store.signOut()), /Cannot check for unsaved writes/)
  assert.equal(await countTables(), 1)
  await page.evaluate(() => store.signOut({loseWrites: true}))
  assert.equal(await countTables(), 0)
})

await checkPage('a sign-out holds when another store opens', async page => {
  await setJwt(page, jwtOf('parting'))
  await open(page)
  const leaveAndOpen = async () => {
    const left = store
    await left.signOut()
    await openStore({prefix: 'shared/news/'})
    await left.fetch('whoami')
    return [left.status, left.user]
  }
  assert.deepEqual(await page.evaluate(leaveAndOpen), ['Signed out', null])
})

await checkPage('a sign-out leaves no file, and no copy of an earlier user', async page => {
  const key = 'users/owner/file'
  await server.put(key, 'private')
  await setJwt(page, jwtOf('earlier'))
  await open(page)
  await setJwt(page, jwtOf('owner'))
  const leave = async ([url, key]) => {
    await store.renewToken()
    await store.get(key)
    const link = await store.link(key)
    await store.signOut()
    const read = url => fetch(url, {cache: 'force-cache'}).then(({ok}) => ok, () => false)
    return [await read(link), await read(`${url}/keys/${key}`), await indexedDB.databases()]
  }
  assert.deepEqual(await page.evaluate(leave, [proxyUrl, key]), [false, false, []])
})

await checkPage('with signIn, a file outlives a reload but not the sign-out', async page => {
  const key = 'album/photo'
  await server.put(key, 'private')
  const enter = () =>
    page.evaluate(() => openStore({prefix: 'album/', signIn: () => 'for-anna'}, false))
  const load = () => page.evaluate(async key => (await fetch(await store.link(key))).text(), key)
  await enter()
  assert.equal(await load(), 'private')
  setNetwork('down')
  await page.reload()
  await enter()
  assert.equal(await load(), 'private')
  await Promise.all([page.waitForEvent('load'), page.evaluate(() => void store.signOut())])
  const isCached = url => fetch(url, {cache: 'force-cache'}).then(({ok}) => ok, () => false)
  assert.equal(await page.evaluate(isCached, `${proxyUrl}/keys/${key}`), false)
  assert.deepEqual(await page.evaluate(() => indexedDB.databases()), [])
})

await checkPage('the browser drops a cached file with its key', async page => {
  const key = 'users/tidy/photo'
  await server.put(key, 'private')
  await setJwt(page, jwtOf('tidy'))
  await open(page)
  await page.evaluate(key => store.link(key), key)
  const hasFile = async () => (await page.evaluate(keptCopy)).includes('"etag"')
  assert(await hasFile())
  await server.ask('keys/' + key, {method: 'DELETE'})
  await until('the end of the file', async () => !(await hasFile()))
})

await checkPage('a write by an unknown author is not sent after another user', async page => {
  const prefix = 'shared/unknown/'
  const enter = async jwt => {
    await setJwt(page, jwt)
    await page.reload()
    await open(page, prefix)
  }
  await enter(jwtOf('resident'))
  await setJwt(page, 'reject') // The visitor has signed in, and the provider is gone.
  await add(page, 'by the visitor')
  await enter(jwtOf('visitor'))
  await enter(jwtOf('resident'))
  await assert.rejects(page.evaluate(() => store.flush()), /another user may have/)
  assert.deepEqual(await server.written(prefix), [])
})

await checkPage('a lost reply leaves no value in the HTTP cache', async page => {
  await setJwt(page, jwtOf('unlucky'))
  await open(page)
  const writeAndLeave = async () => {
    const {fetch} = window
    const urls = []
    window.fetch = async (url, options) => {
      urls.push(url)
      const reply = await fetch(url, options)
      return options.method === 'PUT' ? Promise.reject(new TypeError('lost')) : reply
    }
    await store.add(store.prefix, 'private')
    await store.flush()
    await store.signOut()
    const read = url => fetch(url, {cache: 'force-cache'}).then(({status}) => status)
    return [urls, await Promise.all(urls.map(read))]
  }
  const [urls, statuses] = await page.evaluate(writeAndLeave)
  assert(urls.some(url => url.includes('?at=')))
  assert.deepEqual(statuses, urls.map(() => 401))
})

for (const signsOut of [false, true]) {
  await checkPage(`a tab does not open as another tab's user (out: ${signsOut})`, async first => {
    await setJwt(first, jwtOf('left'))
    await open(first)
    if (signsOut) await first.evaluate(() => store.signOut())
    await first.reload()
    const second = await newTab(first.context())
    await setJwt(second, jwtOf('right'))
    await open(second)
    await setJwt(first, 'reject')
    await assert.rejects(open(first), /no provider/)
  })
}

await checkPage('a slow token() does not open the store as the last user', async page => {
  await setJwt(page, jwtOf('previous'))
  await open(page)
  await setJwt(page, 'hang')
  await page.clock.install()
  await page.reload()
  for (const isOffline of [true, false]) {
    await page.context().setOffline(isOffline)
    await page.evaluate(() => void (window.opening = openStore({prefix: 'users/{sub}/'})))
    await page.clock.fastForward(41000)
    await assert.rejects(page.evaluate(() => window.opening), /No answer within 40 seconds/)
  }
})

// Sets each key while token() hangs, and resolves when the browser has the draft of the last one.
async function leaveDrafts(page, values) {
  await setJwt(page, 'hang')
  await page.evaluate(values => {
    for (const [key, value] of Object.entries(values)) store.set(key, value)
  }, values)
  await isSaved(page, Object.values(values).at(-1))
}

const isSaved = (page, value) =>
  until(value, async () => (await page.evaluate(keptCopy, 'outbox')).includes(`"value":"${value}"`))

// A closed page gives up its locks a moment later.
const hasNoDraftLock = page =>
  until('the end of the locks', async () => {
    const {held} = await page.evaluate(() => navigator.locks.query())
    return !held.some(({name}) => name.includes('\0draft'))
  })

await checkPage("a write without an author leaves no other user's key behind", async page => {
  await setJwt(page, jwtOf('host'))
  await open(page, 'users/')
  await leaveDrafts(page, {'users/guest/1': 'private', 'users/host/1': 'own'})
  await page.reload()
  await hasNoDraftLock(page)
  await setJwt(page, jwtOf('host'))
  await open(page, 'users/')
  assert.deepEqual(await valuesOf(page), ['own'])
})

await checkPage('a write without an author survives a reload, and is not sent', async page => {
  await setJwt(page, jwtOf('drafter'))
  await open(page, 'shared/draft/')
  setNetwork('down')
  await page.evaluate(() => store.set('shared/draft/1', 'queued'))
  await leaveDrafts(page, {'shared/draft/1': 'draft 1', 'shared/draft/2': 'draft 2'})
  await page.reload()
  await hasNoDraftLock(page)
  await setJwt(page, jwtOf('drafter'))
  setNetwork('up')
  await open(page, 'shared/draft/')
  await assert.rejects(page.evaluate(() => store.flush()), /page was closed/)
  assert.deepEqual(await valuesOf(page), ['queued', 'draft 1', 'draft 2'])
  assert.deepEqual(await server.written('shared/draft/'), ['app.drafter: queued'])
  await page.evaluate(() => store.set('shared/draft/2', 'again'))
  await stores('shared/draft/', 'app.drafter: queued', 'app.drafter: again')
})

await checkPage('the draft of an open page stays with that page', async first => {
  const [prefix, jwt] = ['shared/live/', jwtOf('typist')]
  await setJwt(first, jwt)
  await open(first, prefix)
  setNetwork('down')
  await first.evaluate(key => store.set(key, 'hel'), prefix + 1)
  await leaveDrafts(first, {[prefix + 1]: 'hello'})
  const second = await newTab(first.context())
  await second.evaluate(([prefix, token]) => openStore({prefix, token}), [prefix, jwt])
  assert.deepEqual(await valuesOf(second), ['hel'])
  await setJwt(first, jwt)
  await first.evaluate(() => window.endHang())
  await shows(second, 'hello')
  setNetwork('up')
  await stores(prefix, 'app.typist: hello')
  await has(second, 'Live')
})

await checkPage('the drafts of other tabs are all kept, and stop a sign-out', async first => {
  const [prefix, jwt] = ['shared/tabs/', jwtOf('juggler')]
  const others = [await newTab(first.context()), await newTab(first.context())]
  const watcher = await newTab(first.context())
  await setJwt(first, jwt)
  for (const tab of others) await open(tab, prefix)
  for (const tab of [first, watcher])
    await tab.evaluate(([prefix, token]) => openStore({prefix, token}), [prefix, jwt])
  for (const [i, tab] of others.entries()) await leaveDrafts(tab, {[prefix + 1]: `tab ${i}`})
  const signOut = () => first.evaluate(() => store.signOut())
  await assert.rejects(signOut(), /Another page has an unsaved write/)
  for (const tab of others) await tab.close()
  await hasNoDraftLock(first)
  await assert.rejects(signOut(), /page was closed/)
  // Either draft may get the key, and the other one a copy.
  const values = await valuesOf(first)
  assert.deepEqual([...values].sort(), ['tab 0', 'tab 1'])
  await shows(watcher, ...values)
})

await checkPage('two offline tabs that set one item keep both values', async first => {
  await server.put('users/twice/n', 'base')
  const tabs = [first, await newTab(first.context())]
  await setJwt(first, jwtOf('twice'))
  for (const tab of tabs) await open(tab)
  for (const tab of tabs) await tab.evaluate(() => (window.item = store.list()[0]))
  setNetwork('down')
  for (const [i, tab] of tabs.entries()) await tab.evaluate(i => store.set(window.item, `${i}`), i)
  setNetwork('up')
  await stores('users/twice/', 'app.twice: 0', 'app.twice: 1')
})

await checkPage('typing on after a conflict changes one copy', async first => {
  await server.put('users/typing/n', 'base')
  const second = await newTab(first.context())
  await setJwt(first, jwtOf('typing'))
  for (const tab of [first, second]) await open(tab)
  await second.evaluate(() => (window.item = store.list()[0]))
  const type = text => second.evaluate(text => store.set(window.item, text), text)
  setNetwork('down')
  await first.evaluate(() => store.set(store.list()[0], 'first'))
  for (const text of ['s', 'se', 'sec']) await type(text)
  assert.deepEqual(await valuesOf(second), ['first', 'sec'])
  setNetwork('up')
  await stores('users/typing/', 'app.typing: first', 'app.typing: sec')
  await type('second')
  await stores('users/typing/', 'app.typing: first', 'app.typing: second')
})

await checkPage('a value survives a reload while conflict() decides', async first => {
  await server.put('users/torn/n', 'base')
  const second = await newTab(first.context())
  await setJwt(first, jwtOf('torn'))
  for (const tab of [first, second]) await open(tab)
  await second.evaluate(() => (window.item = store.list()[0]))
  setNetwork('down')
  await first.evaluate(() => store.set(store.list()[0], 'first'))
  await second.evaluate(() => {
    store.conflict = () => new Promise(() => {})
    store.set(window.item, 'second')
  })
  await isSaved(second, 'second')
  await second.reload()
  await hasNoDraftLock(second)
  await open(second)
  assert.deepEqual(await valuesOf(second), ['first', 'second'])
})

await checkPage('React renders each change, and keeps the caret of a field', async page => {
  const complaints = []
  page.on('console', message => message.type() === 'error' && complaints.push(message.text()))
  page.on('pageerror', error => complaints.push(error.message))
  await server.put('users/react/1', 'end')
  await setJwt(page, jwtOf('react'))
  await open(page)
  await page.addScriptTag({url: '/react.js'})
  await page.evaluate(() => {
    const {createElement, StrictMode, useSyncExternalStore} = require('react')
    function Notes() {
      const items = useSyncExternalStore(store.live, store.list)
      const status = useSyncExternalStore(store.live, () => store.status)
      const fields = items.map(item => {
        const onChange = event => store.set(item, event.target.value)
        return createElement('input', {key: item.key, value: item.value, onChange})
      })
      return createElement('p', null, fields, `${items.length} notes, ${status}`)
    }
    const root = require('react-dom/client').createRoot(document.body)
    root.render(createElement(StrictMode, null, createElement(Notes)))
  })
  await page.locator('input').press('Home')
  await page.keyboard.type('from start to ')
  await stores('users/react/', 'app.react: from start to end')
  await server.put('users/react/2', 'other')
  await page.getByText('2 notes, Live').waitFor()
  await setJwt(page, '')
  await page.evaluate(() => store.renewToken())
  await page.getByText('0 notes, Signed out').waitFor()
  assert.deepEqual(complaints, [])
})

await checkPage('preflights are cached, and no read is stale', async page => {
  const key = 'users/quick/n'
  await setJwt(page, jwtOf('quick'))
  await open(page)
  const preflights = []
  for (const text of 'abcdefgh') {
    const writeAndRead = async ([key, text]) => {
      await store.set(key, text)
      await store.flush()
      return (await store.fetch('keys/' + key)).text()
    }
    assert.equal(await page.evaluate(writeAndRead, [key, text]), text)
    await server.put(key, 'other')
    await shows(page, 'other')
    const read = async key => (await store.fetch('keys/' + key)).text()
    assert.equal(await page.evaluate(read, key), 'other')
    preflights.push(network.requests.filter(line => line.startsWith('OPTIONS /keys/')).length)
  }
  assert(preflights.at(-1) <= 3, `${preflights}`) // One for each set of headers.
})

for (const [how, enter] of Object.entries({token: open, signIn: openSession})) {
  await checkPage(`shows its copy while the server hangs (${how})`, async page => {
    const prefix = `shared/hang/${how}/`
    await server.put(prefix + 0, 'cached')
    await setJwt(page, jwtOf('calm'))
    await enter(page, prefix)
    setNetwork('hanging')
    await page.reload()
    const start = Date.now()
    await enter(page, prefix)
    assert(Date.now() - start < 30000, 'it has waited for the timeout of a request')
    assert.deepEqual(await valuesOf(page), ['cached'])
  })
}

await checkPage('a write of an anonymous reader asks for a token, and is sent', async page => {
  await openSession(page, 'shared/ask/')
  await add(page, 'typed')
  await page.getByLabel('Token').fill('for-anna')
  await page.getByRole('button', {name: 'Sign in'}).click()
  await stores('shared/ask/', 'anna: typed')
  await has(page, 'Live')
  assert.equal(await page.evaluate(() => store.user), 'anna')
})

await checkPage('an error of signIn is not taken for one of CORS', async page => {
  const signIn = () => openStore({prefix: 'users/', signIn: () => Promise.reject('no')}, false)
  assert.equal(await page.evaluate(`(${signIn})().catch(String)`), 'no')
})

await checkPage('signIn with another name sends no write of the first', async page => {
  await page.evaluate(() => openStore({prefix: 'file/', signIn: () => 'for-anna'}, false))
  setNetwork('down')
  await add(page, 'hers')
  await page.evaluate(() => Object.assign(store, {signIn: () => 'for-ben'}).renewToken())
  setNetwork('up')
  await page.waitForFunction(() => store.user === 'ben' && store.status === 'Live')
  assert.deepEqual([await valuesOf(page), await server.written('file/')], [[], []])
})

// In a page: the session, the copy and the outbox, as earlier releases write them.
async function leaveOldData([url, prefix]) {
  localStorage[`aryavarth ${url}/`] = JSON.stringify({token: 'for-anna', name: 'anna'})
  const opening = indexedDB.open(`aryavarth ${url}/${prefix} anna`)
  opening.onupgradeneeded = () => {
    const [key, cached] = [prefix + 2, {cmd: 'Set', key: prefix + 1, value: 'cached', seq: 1}]
    const changes = [{cmd: 'Reset'}, cached, {cmd: 'Mark', seq: 1, store: 1}]
    opening.result.createObjectStore('copy').put({isOnline: true, changes, looks: []}, 'all')
    const write = {value: 'waiting', earlier: [undefined], id: 'a', page: 'gone'}
    opening.result.createObjectStore('outbox').put([key, write], key)
  }
  await new Promise(resolve => (opening.onsuccess = resolve))
}

await checkPage('opens the copy and the writes of an earlier release offline', async page => {
  await page.evaluate(leaveOldData, [proxyUrl, 'old/'])
  setNetwork('down')
  await openSession(page, 'old/')
  assert.deepEqual(await valuesOf(page), ['cached', 'waiting'])
  setNetwork('up')
  await stores('old/', 'anna: waiting')
})

await checkPage('a page that changes from signIn to token keeps its writes', async page => {
  await page.evaluate(leaveOldData, [proxyUrl, 'changed/'])
  await setJwt(page, 'for-anna')
  await open(page, 'changed/')
  await stores('changed/', 'anna: waiting')
})

await server.kill()
await finish()
