// SPDX-License-Identifier: MIT
// Promise: /aryavarth.js runs no stored script in the origin of a page. No odd value, key or token
// blocks it, and a write changes only what the user has changed. tests/clients/browse/run runs this
// with the program and a folder for stores.
/* global store */
import assert from 'node:assert/strict'
import {createHash} from 'node:crypto'
import {once} from 'node:events'
import {writeFileSync} from 'node:fs'
import http from 'node:http'
import {browser, check, finish, folder, freePort, Server, until} from './lib.mjs'

const site = http.createServer((_, reply) =>
  reply.writeHead(200, {'Content-Type': 'text/html'}).end('<link rel="icon" href="data:,">')
)
await once(site.listen(0, '127.0.0.1'), 'listening')
const origin = `http://127.0.0.1:${site.address().port}`
const server = await new Server(await freePort(), '--cors-origin', origin).start()

const ask = (path, options) => fetch(`${server.url}/keys/${path}`, options)
async function put(path, body, type = 'application/json', more = {}) {
  const reply = await ask(path, {method: 'PUT', body, headers: {'Content-Type': type, ...more}})
  assert(reply.ok, await reply.text())
}

async function valuesBelow(prefix) {
  const reply = await fetch(`${server.url}/keys?prefix=${prefix}&include=value`)
  return (await reply.json()).keys.map(({value}) => value)
}
const isSaved = page => page.waitForFunction(() => store.status === 'Live')

// The empty page of a new user.
async function visit() {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60000)
  await page.goto(origin)
  return page
}

async function openStore(page, options) {
  const open = async ([url, options]) => {
    window.store = await (await import(`${url}/aryavarth.js`)).open(options)
  }
  await page.evaluate(open, [server.url, options])
}

// Checks WORK on a page that has opened the keys below PREFIX. PREPARE stores them before.
const checkPage = (name, {prefix, prepare, ...options}, work) =>
  check(name, async () => {
    await prepare?.()
    const page = await visit()
    try {
      await openStore(page, {prefix, ...options})
      await work(page)
    } finally {
      await page.context().close()
    }
  })

const script = '<script xmlns="http://www.w3.org/1999/xhtml">localStorage.ran = "yes"</script>'
const drawing = `<svg xmlns="http://www.w3.org/2000/svg" width="70" height="50">${script}</svg>`

await checkPage('no link gives a stored script the origin of the page', {}, async page => {
  // A frame that has loaded has run its scripts.
  const runs = (key, drawing) =>
    page.evaluate(
      async ([key, drawing]) => {
        key ??= await store.add('new/', new File([drawing], 'a.svg', {type: 'image/svg+xml'}))
        const src = await store.link(key)
        const {type} = await (await fetch(src)).blob()
        if (type === 'application/octet-stream') return false // Browsers download it.
        const frame = Object.assign(document.createElement('iframe'), {src})
        await new Promise(resolve => (document.body.appendChild(frame).onload = resolve))
        return localStorage.ran === 'yes'
      },
      [key, drawing]
    )
  const documents = ['text/html', 'application/xhtml+xml', 'text/xml', 'image/png, text/html']
  for (const [i, type] of ['image/svg+xml', 'IMAGE/SVG+XML; a=b', ...documents].entries()) {
    await put(`active/${i}`, drawing, type)
    assert.equal(await runs(`active/${i}`), false, type)
  }
  const image = await page.evaluateHandle(() => new Image())
  await image.evaluate(async image => (image.src = await store.link('active/0')))
  await until('the image', () => image.evaluate(image => image.naturalWidth === 70))
  await page.context().setOffline(true)
  assert.equal(await runs(null, drawing), false, 'a file that waits')
})

// The page makes EDIT offline, and somebody else stores THEIRS meanwhile.
function checkMerge(name, prefix, edit, theirs, wanted) {
  const prepare = () => put(prefix + 1, '{"tags":["a"],"n":1}')
  return checkPage(name, {prefix, prepare}, async page => {
    await page.context().setOffline(true)
    await page.evaluate(edit)
    await put(prefix + 1, theirs)
    await page.context().setOffline(false)
    await isSaved(page)
    assert.deepEqual(await valuesBelow(prefix), [wanted])
  })
}

const editsInPlace = {
  'of an item': async () => {
    const [item] = store.list()
    item.value.tags.push('b')
    await store.set(item, item.value)
    item.value.tags.push('never saved')
  },
  'of what get() gave': async () => {
    const [{key}] = store.list()
    const value = await store.get(key)
    value.tags.push('b')
    await store.set(key, value)
  },
  'through a Proxy': () => {
    const wrap = value =>
      value?.constructor === Object ? new Proxy(value, {get: (it, name) => wrap(it[name])}) : value
    const item = wrap(store.list()[0])
    item.value.tags.push('b')
    return store.set(item, item.value)
  }
}
for (const [i, [how, edit]] of Object.entries(editsInPlace).entries()) {
  const [theirs, wanted] = ['{"tags":["a"],"n":2}', '{"tags":["a","b"],"n":2}']
  await checkMerge(`an edit in place ${how} is merged`, `place/${i}/`, edit, theirs, wanted)
}

await checkMerge(
  'conflict() may edit its arguments in place',
  'chosen/',
  () => {
    store.conflict = ({mine, theirs}) => Object.assign(theirs, {n: mine.n + theirs.n})
    return store.set('chosen/1', {tags: ['a'], n: 10})
  },
  '{"tags":["a"],"n":2}',
  '{"tags":["a"],"n":12}'
)

await checkPage(
  'undo() takes back an edit in place',
  {prefix: 'undone/', prepare: () => put('undone/1', '{"n":1}')},
  async page => {
    await page.context().setOffline(true)
    const found = await page.evaluate(async () => {
      const [item] = store.list()
      const isStable = item.value === store.list()[0].value
      item.value.n = 2
      await store.set(item, item.value)
      await store.undo(item)
      return [isStable, store.list()[0].value]
    })
    assert.deepEqual(found, [true, {n: 1}])
  }
)

await checkPage(
  'a write shows at once, so a controlled input keeps its text and its caret',
  {prefix: 'typed/', prepare: () => put('typed/1', 'end', 'text/plain')},
  async page => {
    await page.evaluate(() => {
      const field = document.body.appendChild(document.createElement('input'))
      const draw = () => {
        const [{value}] = store.list()
        if (field.value !== value) field.value = value
      }
      field.oninput = () => {
        store.set(store.list()[0], field.value)
        draw()
      }
      store.live(draw)
    })
    await page.locator('input').press('Home')
    await page.keyboard.type('from start to ')
    await isSaved(page)
    assert.deepEqual(await valuesBelow('typed/'), ['from start to end'])
    const found = await page.evaluate(() => {
      store.remove('typed/1')
      store.add('typed/', 'added')
      return [store.list().map(({value}) => value), store.status]
    })
    assert.deepEqual(found, [['added'], 'Live, 2 not saved yet'])
  }
)

await checkPage('a write that the browser cannot keep goes again', {prefix: 'q/'}, async page => {
  const found = await page.evaluate(async () => {
    IDBObjectStore.prototype.put = () => {
      throw new DOMException('full', 'QuotaExceededError')
    }
    return [await store.set('q/1', 'x').catch(({name}) => name), store.list(), store.status]
  })
  assert.deepEqual(found, ['QuotaExceededError', [], 'Live'])
})

await checkPage('what cannot be encoded is rejected', {}, async page => {
  const results = await page.evaluate(() => {
    const ring = {}
    ring.next = ring
    const writes = [['odd/a', [2n]], ['odd/b', ring], ['odd/\udc00', 1], ['', 1], ['odd/c', 'x']]
    return Promise.all(writes.map(write => store.set(...write).catch(({name}) => name)))
  })
  assert.deepEqual(results, ['TypeError', 'TypeError', 'URIError', 'RangeError', undefined])
  await isSaved(page)
  assert.deepEqual(await valuesBelow('odd/'), ['x'])
})

await checkPage('the outbox of an older module is sent', {prefix: 'old/'}, async page => {
  await page.evaluate(async () => {
    store.close()
    const opening = indexedDB.open(`aryavarth ${store.url}old/ `)
    await new Promise(resolve => (opening.onsuccess = resolve))
    const transaction = opening.result.transaction('outbox', 'readwrite')
    for (const [key, value] of [['old/1', {n: 1n}], ['old/2\ud800', 'x'], ['old/3', 'sent']]) {
      const write = {value, seq: undefined, earlier: [undefined], id: key, page: 'gone'}
      transaction.objectStore('outbox').put([key, write], key)
    }
    await new Promise(resolve => (transaction.oncomplete = resolve))
  })
  await page.reload()
  await openStore(page, {prefix: 'old/'})
  await until('the last write', async () => (await valuesBelow('old/')).length > 0)
  assert.match(await page.evaluate(() => store.status), /^Not saved: .*BigInt/)
  await page.evaluate(() => Promise.all([store.set('old/1', {n: 1}), store.undo('old/2\ud800')]))
  await isSaved(page)
  assert.deepEqual(await valuesBelow('old/'), ['{"n":1}', 'sent'])
})

await checkPage('a write that keeps failing blocks no other', {prefix: 'stuck/'}, async page => {
  await page.route('**/keys/stuck/1*', route => route.abort())
  await page.evaluate(() => Promise.all([1, 2].map(n => store.set('stuck/' + n, n))))
  await until('the second write', async () => (await valuesBelow('stuck/')).join() === '2')
  await page.unrouteAll()
  await isSaved(page)
  assert.deepEqual(await valuesBelow('stuck/'), ['1', '2'])
})

await check('after a token that no header can hold, the page asks again', async () => {
  const file = `${folder}/edges-tokens`
  writeFileSync(file, `anna write ${createHash('sha256').update('right').digest('hex')}\n`)
  const options = ['--cors-origin', origin, '--tokens', file]
  const guarded = await new Server(await freePort(), ...options).start()
  const page = await visit()
  await page.evaluate(async url => {
    localStorage[`aryavarth ${url}/`] = JSON.stringify({token: 'kept\u200b'})
    const answers = ['密码', 'two\nlines', 'a\0', 'x'.repeat(1e5), ' right\n', 'cancel', 'right']
    const signIn = async () => {
      const answer = answers.shift()
      if (answer === 'cancel') throw new Error('cancelled')
      return answer
    }
    const {open} = await import(`${url}/aryavarth.js`)
    open({signIn}).then(store => Object.assign(window, {store}))
  }, guarded.url)
  await page.waitForFunction(() => window.store?.user === 'anna')
  const renew = () => store.renewToken({status: 401}).then(() => 'renewed', String)
  assert.equal(await page.evaluate(renew), 'Error: cancelled')
  assert.equal(await page.evaluate(renew), 'renewed')
  await page.context().close()
  await guarded.kill()
})

for (const copy of [true, false]) {
  const prefix = `photo/${copy}/`
  const key = prefix + 1
  const options = {prefix, copy, prepare: () => put(key, 'first', 'image/png')}
  await checkPage(`a link has the file of now (copy: ${copy})`, options, async page => {
    const linkOf = () => page.evaluate(key => store.link(key), key)
    const read = async () => page.evaluate(async url => (await fetch(url)).text(), await linkOf())
    const lists = text =>
      page.waitForFunction(text => !store.copy || store.list()[0]?.value === text, text)
    assert.equal(await read(), 'first')
    assert.equal(await linkOf(), await linkOf())
    await put(key, 'second', 'image/png')
    await lists('second')
    assert.equal(await read(), 'second')
    await put(key, 'third', 'image/png')
    await page.reload() // The cache of the browser has the second one.
    await openStore(page, {prefix, copy})
    await lists('third')
    assert.equal(await read(), 'third')
    await ask(key, {method: 'DELETE'})
    await lists(undefined)
    await assert.rejects(linkOf, /Key not found/)
  })
}

const putTicket = (key, text = 'old') =>
  put(`${key}?ttl=2d`, text, 'text/markdown', {'Aryavarth-Meta-By': 'Ann'})

// Each key below PREFIX has one of VALUES, the metadata of a ticket, and its TTL.
async function expectTickets(prefix, values) {
  const reply = await fetch(`${server.url}/keys?prefix=${prefix}&include=meta,value`)
  const {keys} = await reply.json()
  const daysOf = ({expires, modified}) => (Date.parse(expires) - Date.parse(modified)) / 864e5
  assert.deepEqual(
    keys.map(entry => [entry.value, entry.meta, Math.round(daysOf(entry))]),
    values.map(value => [value, {by: 'Ann'}, 2])
  )
}

for (const copy of [true, false]) {
  const prefix = `ticket/${copy}/`
  const key = prefix + 1
  const options = {prefix, copy, prepare: () => putTicket(key)}
  await checkPage(`set() keeps TTL, metadata and type (copy: ${copy})`, options, async page => {
    const seq = Number((await ask(key)).headers.get('ETag').slice(1, -1))
    await page.evaluate(item => {
      const now = Date.now
      Date.now = () => now() + 864e5 // The clock of this browser is wrong.
      return store.set(item, 'new')
    }, {key, seq, value: 'old'})
    await isSaved(page)
    await expectTickets(prefix, ['new'])
    assert.equal((await ask(key)).headers.get('Content-Type'), 'text/markdown')
  })
}

for (const [name, meanwhile, values] of [
  ['removal', key => ask(key, {method: 'DELETE'}), ['mine']],
  ['conflict', key => putTicket(key, 'theirs'), ['theirs', 'mine']]
]) {
  const options = {prefix: name + '/', prepare: () => putTicket(name + '/1')}
  await checkPage(`a write keeps TTL and metadata after a ${name}`, options, async page => {
    await page.context().setOffline(true)
    await page.evaluate(() => store.set(store.list()[0], 'mine'))
    await meanwhile(name + '/1')
    await page.context().setOffline(false)
    await isSaved(page)
    await expectTickets(name + '/', values)
  })
}

// The first write of the page arrives, if IS_DELIVERED. Then MEANWHILE runs, and the request fails.
async function loseReply(page, isDelivered, meanwhile) {
  let isLost = false
  await page.route('**/keys/**', async route => {
    const request = route.request()
    if (isLost || !['PUT', 'DELETE'].includes(request.method())) return route.continue()
    isLost = true
    if (isDelivered) await route.fetch()
    await meanwhile(request.url().split('/keys/')[1])
    await route.abort()
  })
}

const remove = key => ask(key, {method: 'DELETE'})
const putText = text => key => put(key, text, 'text/plain')
const lostReplies = [
  ['an add that was deleted', p => store.add(p, 'new'), remove, ['old']],
  ['a file that was deleted', p => store.add(p, new File(['new'], 'a')), remove, ['old']],
  ['a new key that was deleted', p => store.set(p + 2, 'new'), remove, ['old']],
  ['a change that was deleted', p => store.set(p + 1, 'new'), remove, []],
  ['a change that was changed', p => store.set(p + 1, 'new'), putText('newer'), ['newer']],
  ['a removal that was undone', p => store.remove(p + 1), putText('old'), ['old']]
]
for (const [i, [name, write, meanwhile, wanted]] of lostReplies.entries()) {
  const prefix = `lost/${i}/`
  const options = {prefix, prepare: () => putText('old')(prefix + 1)}
  await checkPage(`a lost reply does not repeat ${name}`, options, async page => {
    await loseReply(page, true, meanwhile)
    await page.evaluate(write, prefix)
    await isSaved(page)
    assert.deepEqual(await valuesBelow(prefix), wanted)
  })
}

await checkPage('a lost request is sent again, whatever the key had earlier', {}, async page => {
  await page.context().setOffline(true)
  await putText('same')('again/1')
  await remove('again/1')
  await loseReply(page, false, () => {})
  await page.evaluate(() => store.set({key: 'again/1'}, 'same'))
  await page.context().setOffline(false)
  await isSaved(page)
  assert.deepEqual(await valuesBelow('again/'), ['same'])
})

for (const status of [404, 408]) {
  const prefix = `gateway/${status}/`
  const options = {prefix, prepare: () => put(prefix + 1, '1')}
  await checkPage(`a removal waits while a gateway answers ${status}`, options, async page => {
    const answer = route => route.fulfill({status, headers: {'Access-Control-Allow-Origin': '*'}})
    await page.route('**/keys/**', answer, {times: 1})
    await page.evaluate(() => store.remove(store.list()[0]))
    await isSaved(page)
    assert.deepEqual(await valuesBelow(prefix), [])
  })
}

await checkPage('a new key is sent while the change feed is full', {prefix: 'f/'}, async page => {
  const full = {status: 503, json: {}, headers: {'Access-Control-Allow-Origin': '*'}}
  await page.route(/changes\?after=now/, route => route.fulfill(full))
  await page.evaluate(() => store.set('f/1', 'sent'))
  await isSaved(page)
  assert.deepEqual(await valuesBelow('f/'), ['sent'])
})

await server.kill()
site.close()
await finish()
