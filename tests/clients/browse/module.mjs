// SPDX-License-Identifier: MIT
// Promise: a page that imports /aryavarth.js shows what the server has, and loses no write: not if
// the server or the page ends, not if a reply gets lost, and not if two people change the same key.
// tests/clients/browse/run runs this with the program and a folder for stores.
import assert from 'node:assert/strict'
import {createHash} from 'node:crypto'
import {once} from 'node:events'
import {readFileSync, writeFileSync} from 'node:fs'
import http from 'node:http'
import {
  browser, check, finish, folder, freePort, isFirefox, keptCopy, Server, until
} from './lib.mjs'

// The pages are of another origin than the server: `/PORT` uses the server at that port, and
// `/todo` and `/plain` are the pages in the docs, with and without the module.
const site = http.createServer(({url}, reply) => {
  reply.setHeader('Content-Type', 'text/html')
  if (url === '/plain') return reply.end(recipe(server.port)[3])
  if (url.startsWith('/todo')) return reply.end(recipe(server.port)[0])
  reply.end(`<!doctype html><link rel="icon" href="data:,"><script type="module">
    import {open} from 'http://127.0.0.1:${url.slice(1)}/aryavarth.js'
    open({prefix: 'list/'}).then(
      store => Object.assign(window, {store}),
      error => Object.assign(window, {refusal: error.message}))
    </script>`)
})
site.listen(0, '127.0.0.1')
await once(site, 'listening')
const origin = `http://127.0.0.1:${site.address().port}`

// The values below list/, without the names that the module has made.
async function stored(server) {
  const reply = await fetch(`${server.url}/keys?prefix=list/&include=value&limit=1000`)
  return (await reply.json()).keys.map(({value}) => value).sort()
}

// Stands in front of SERVER. `fate` says what gets lost of a request for a key: request or reply,
// or that nobody ever answers it (silence), or that the proxy does not find the server (stranger).
async function startProxy(server) {
  const proxy = {port: await freePort(), fate: () => 'nothing'}
  proxy.http = http.createServer((request, reply) => {
    const {method, url, headers, socket} = request
    const fate = url.startsWith('/keys/') ? proxy.fate(method) : 'nothing'
    if (fate === 'silence') return undefined
    if (fate === 'stranger') return reply.writeHead(404).end()
    if (fate === 'request') return socket.destroy()
    const onward = http.request(server.url + url, {method, headers}, answer => {
      if (fate === 'reply') return socket.destroy()
      answer.pipe(reply.writeHead(answer.statusCode, answer.headers))
    })
    onward.on('error', () => socket.destroy())
    reply.on('close', () => onward.destroy())
    request.pipe(onward)
  })
  proxy.http.listen(proxy.port, '127.0.0.1')
  await once(proxy.http, 'listening')
  return proxy
}

async function open(context, server) {
  const page = await context.newPage()
  page.setDefaultTimeout(60000)
  await page.goto(`${origin}/${server.port}`)
  return page
}

const isReady = page => page.waitForFunction(() => window.store)

// The page of a new person.
async function join(server) {
  const page = await open(await browser.newContext(), server)
  await isReady(page)
  return page
}

const write = (page, key, value) =>
  page.evaluate(([key, value]) => window.store.set(key, value), [key, value])
const has = (page, status) => page.waitForFunction(status => window.store.status === status, status)
const valuesOf = page =>
  page.evaluate(() => {
    const textOf = value => (typeof value === 'string' ? value : JSON.stringify(value))
    return window.store.list().map(({value}) => textOf(value))
  })

// All pages must show WANTED in the end, and the server must have it.
async function agree(server, pages, wanted) {
  const isWanted = values => JSON.stringify(values.sort()) === JSON.stringify(wanted)
  await until(`${wanted} on the server`, async () => isWanted(await stored(server)))
  for (const page of pages) {
    await until(`${wanted} on a page`, async () => isWanted(await valuesOf(page)))
    await has(page, 'Live')
  }
}

// The pages have seen BASE under KEY, and change it at the same time.
async function collide(pages, key, base, changes) {
  await write(pages[0], key, base)
  const items = []
  for (const page of pages)
    items.push(
      await page.waitForFunction(
        ([key, base]) =>
          window.store.list(key).find(item => JSON.stringify(item.value) === base && item.seq),
        [key, JSON.stringify(base)]
      )
    )
  for (const [i, change] of changes.entries())
    await items[i].evaluate((item, change) => window.store.set(item, change ?? undefined), change)
}

// ---- What is promised ----

const server = new Server(await freePort(), '--cors-origin', origin)
await server.start()
const clear = () => fetch(`${server.url}/keys?prefix=list/`, {method: 'DELETE'})

await check('writes wait for a killed server, also if the page is loaded again', async () => {
  const [anna, ben] = [await join(server), await join(server)]
  await write(anna, 'list/1', 'before')
  await agree(server, [anna, ben], ['before'])
  await server.kill()
  await has(anna, 'Offline')
  await write(anna, 'list/1', 'changed')
  await write(anna, 'list/2', 'new')
  await write(ben, 'list/3', "Ben's")
  await has(anna, 'Offline, 2 not saved yet')
  await anna.reload()
  await isReady(anna)
  assert.deepEqual(await valuesOf(anna), ['changed', 'new'])
  await server.start()
  await agree(server, [anna, ben], ["Ben's", 'changed', 'new'])
  await Promise.all([anna, ben].map(page => page.context().close()))
})

await check('a page opens without the server, even right after its first visit', async () => {
  const own = await new Server(await freePort(), '--cors-origin', origin).start()
  await fetch(`${own.url}/keys/list/1`, {method: 'PUT', body: 'stored'})
  const context = await browser.newContext()
  // The visit is shorter than a second, so no longer timer fires.
  await context.addInitScript(() => {
    const {setTimeout} = window
    window.setTimeout = (work, ms) => (ms >= 1000 ? 0 : setTimeout(work, ms))
  })
  const page = await open(context, own)
  await isReady(page)
  await own.kill()
  await write(page, 'list/2', 'waiting')
  await page.reload()
  await isReady(page)
  assert.deepEqual(await valuesOf(page), ['stored', 'waiting'])
  await context.close()
})

await check('of two changes at once, none is lost', async () => {
  const pages = [await join(server), await join(server)]
  for (const [base, changes, wanted] of [
    [{a: 1, b: 1}, [{a: 2, b: 1}, {a: 1, b: 2}], ['{"a":2,"b":2}']],
    [{a: 1}, [{a: 2}, {a: 3}], ['{"a":2}', '{"a":3}']],
    ['text', ['one', 'two'], ['one', 'two']],
    [{a: 1}, [null, {a: 2}], ['{"a":2}']],
    [{a: 1}, [{a: 2}, null], ['{"a":2}']]
  ]) {
    await clear()
    await agree(server, pages, [])
    await collide(pages, 'list/key', base, changes)
    await agree(server, pages, wanted)
  }
  await Promise.all(pages.map(page => page.context().close()))
})

await check('a lost reply does no harm, even if the user writes again', async () => {
  const proxy = await startProxy(server)
  const page = await join(proxy)
  for (const [next, wanted] of [
    [{a: 2}, ['{"a":2}']],
    [undefined, []]
  ]) {
    await clear()
    await agree(server, [page], [])
    let isLost = false
    proxy.fate = method => {
      isLost = true
      return method === 'PUT' ? 'reply' : 'request'
    }
    await write(page, 'list/key', {a: 1})
    await until('the lost reply', () => isLost)
    await write(page, 'list/key', next)
    proxy.fate = () => 'nothing'
    await agree(server, [page], wanted)
  }
  await page.context().close()
  proxy.http.close()
})

await check('a write does not wait for ever for a connection that has died silently', async () => {
  const proxy = await startProxy(server)
  const page = await join(proxy)
  await clear()
  await page.evaluate(() => {
    AbortSignal.timeout = ms => {
      window.timer = new AbortController()
      if (ms < 40000) window.timer.abort()
      return window.timer.signal
    }
  })
  let isSilent = false
  proxy.fate = () => {
    isSilent = true
    return 'silence'
  }
  await write(page, 'list/key', 'patient')
  await until('the silence', () => isSilent)
  proxy.fate = () => 'nothing'
  await page.evaluate(() => window.timer.abort()) // The time is up.
  await agree(server, [page], ['patient'])
  await page.context().close()
  proxy.http.closeAllConnections()
  proxy.http.close()
})

await check('a write waits while a proxy does not find the server', async () => {
  const proxy = await startProxy(server)
  const page = await join(proxy)
  await clear()
  await agree(server, [page], [])
  let isAsked = false
  proxy.fate = () => {
    isAsked = true
    return 'stranger'
  }
  await write(page, 'list/key', 'patient')
  await until('the request', () => isAsked)
  await has(page, 'Live, 1 not saved yet')
  proxy.fate = () => 'nothing'
  await agree(server, [page], ['patient'])
  await page.context().close()
  proxy.http.close()
})

// Each of three people counts up a field of their own in the same objects, over a bad network.
await check('no field is missing after requests and replies were lost', async () => {
  const proxy = await startProxy(server)
  const pages = [await join(proxy), await join(proxy), await join(proxy)]
  await clear()
  await agree(server, pages, [])
  proxy.fate = () => ['request', 'reply', 'nothing', 'nothing'][Math.floor(4 * Math.random())]
  const rounds = 12
  await Promise.all(
    pages.map((page, i) =>
      page.evaluate(
        async ([name, rounds]) => {
          for (let round = 1; round <= rounds; round++)
            for (const key of ['list/1', 'list/2']) {
              const [item = key] = window.store.list(key)
              await window.store.set(item, {...item.value, [name]: round})
              await new Promise(resolve => setTimeout(resolve, 300 * Math.random()))
            }
        },
        ['abc'[i], rounds]
      )
    )
  )
  proxy.fate = () => 'nothing'
  const sorted = values => values.map(value => Object.entries(JSON.parse(value)).sort().join())
  const wanted = `a,${rounds},b,${rounds},c,${rounds}`
  for (const page of pages) {
    await has(page, 'Live')
    const isWhole = async () => `${sorted(await valuesOf(page))}` === `${wanted},${wanted}`
    await until('all fields', isWhole)
  }
  assert.deepEqual(sorted(await stored(server)), [wanted, wanted])
  await Promise.all(pages.map(page => page.context().close()))
  proxy.http.close()
})

await check('a file is loaded once, also if the page is loaded again', async () => {
  const [anna, ben] = [await join(server), await join(server)]
  const key = await anna.evaluate(() =>
    window.store.add('list/', new File(['photo'], 'a b.png', {type: 'image/png'}))
  )
  assert.match(key, /^list\/\w{20,}\/a b\.png$/)
  await ben.waitForFunction(key => window.store.list(key)[0], key)
  const load = () =>
    ben.evaluate(async key => {
      const reply = await fetch(await window.store.link(key))
      return [reply.headers.get('Content-Type'), await reply.text()]
    }, key)
  assert.deepEqual(await load(), ['image/png', 'photo'])
  await ben.reload()
  await isReady(ben)
  await server.kill()
  assert.deepEqual(await load(), ['image/png', 'photo'])
  await server.start()
  await Promise.all([anna, ben].map(page => page.context().close()))
})

// As if the user looked at another tab.
const hide = (page, isHidden = true) =>
  page.evaluate(isHidden => {
    Object.defineProperty(document, 'hidden', {value: isHidden, configurable: true})
    document.dispatchEvent(new Event('visibilitychange'))
  }, isHidden)

await check('eight tabs share a stream, and one goes on if another is hidden or closed', async () => {
  const context = await browser.newContext()
  const streams = new Set()
  context.on('request', request => request.url().includes('changes?follow') && streams.add(request))
  await clear()
  const tabs = []
  for (let i = 0; i < 8; i++) {
    tabs.push(await open(context, server))
    await isReady(tabs[i])
  }
  await write(tabs[7], 'list/1', 'from the last')
  await agree(server, tabs, ['from the last'])
  assert.equal(streams.size, 1)
  const leaderOf = request => tabs.find(tab => tab === request.frame().page())
  const first = leaderOf([...streams][0])
  await hide(first)
  await until('the next stream', () => streams.size === 2)
  const second = leaderOf([...streams][1])
  assert.notEqual(second, first)
  await second.close()
  await until('another stream', () => streams.size === 3)
  await fetch(`${server.url}/keys/list/2`, {method: 'PUT', body: 'from curl'})
  await agree(server, tabs.filter(tab => tab !== second), ['from curl', 'from the last'])
  await context.close()
})

await check('tabs without locks lose nothing either', async () => {
  const context = await browser.newContext()
  await context.addInitScript(() => Object.defineProperty(navigator, 'locks', {value: undefined}))
  await clear()
  const tabs = [await open(context, server), await open(context, server)]
  for (const tab of tabs) await isReady(tab)
  await Promise.all(tabs.map((tab, i) => write(tab, `list/${i}`, `from tab ${i}`)))
  await agree(server, tabs, ['from tab 0', 'from tab 1'])
  await context.close()
})

await check('a refused write is shown, and can be given up', async () => {
  const page = await join(server)
  await clear()
  await agree(server, [page], [])
  await write(page, 'list/' + 'x'.repeat(5000), 'too long')
  await page.waitForFunction(() => window.store.status.startsWith('Not saved: '))
  await page.evaluate(() => window.store.undo(window.store.list()[0]))
  await agree(server, [page], [])
  await page.context().close()
})

await check('a file that is too large is refused once', async () => {
  const strict = new Server(await freePort(), '--cors-origin', origin, '--max-value-bytes', '1000000')
  await strict.start()
  const page = await join(strict)
  let sent = 0
  page.on('request', request => request.method() === 'PUT' && sent++)
  await page.evaluate(() => void window.store.add('list/', new File([new Uint8Array(8e6)], 'a.png')))
  await page.waitForFunction(() => window.store.status.startsWith('Not saved: '))
  await write(page, 'list/1', 'another')
  await page.waitForFunction(() => window.store.list('list/1')[0]?.type)
  assert.equal(sent, 2)
  await page.context().close()
  await strict.kill()
})

await check('a page of another origin learns which option lets it in', async () => {
  const closed = new Server(await freePort())
  await closed.start()
  const page = await open(await browser.newContext(), closed)
  await page.waitForFunction(() => window.refusal)
  assert.match(await page.evaluate(() => window.refusal), new RegExp(`--cors-origin ${origin}$`))
  await page.context().close()
  await closed.kill()
})

const lineOf = (name, right, token = `for-${name}`) =>
  `${name} ${right} ${createHash('sha256').update(token).digest('hex')} list/\n`

async function signIn(page, token) {
  await page.getByLabel('Token').fill(token)
  await page.getByRole('button', {name: 'Sign in'}).click()
}

await check('it asks for a token in the page, and signs out in all tabs', async () => {
  writeFileSync(`${folder}/users`, lineOf('anna', 'write') + lineOf('ben', 'read'))
  const options = ['--cors-origin', origin, '--tokens', `${folder}/users`]
  const guarded = new Server(await freePort(), ...options)
  await guarded.start()
  const context = await browser.newContext()
  const page = await open(context, guarded)
  await signIn(page, 'wrong')
  await page.getByText('the server does not know the token').waitFor()
  await signIn(page, 'for-ben')
  await isReady(page)
  assert.equal(await page.evaluate(() => window.store.user), 'ben')
  await write(page, 'list/1', 'refused')
  await page.waitForFunction(() => window.store.status.startsWith('Not saved: '))
  const other = await open(context, guarded)
  await isReady(other)
  assert.match(await page.evaluate(() => window.store.signOut().catch(String)), /Not saved/)
  await page.evaluate(() => void window.store.signOut({loseWrites: true}))
  for (const tab of [page, other]) await tab.getByLabel('Token').waitFor()
  await signIn(other, 'for-anna')
  await isReady(other)
  assert.deepEqual(await valuesOf(other), [])
  await context.close()
  await guarded.kill()
})

// Chromium asks a debugger before it shows its box for a password. Firefox does not, but there a
// request fails only after somebody has closed the box.
async function watchBoxes(page) {
  const boxes = []
  if (isFirefox) return boxes
  const session = await page.context().newCDPSession(page)
  session.on('Fetch.requestPaused', ({requestId}) => session.send('Fetch.continueRequest', {requestId}))
  session.on('Fetch.authRequired', ({requestId, request}) => {
    boxes.push(request.url)
    const authChallengeResponse = {response: 'CancelAuth'}
    session.send('Fetch.continueWithAuth', {requestId, authChallengeResponse})
  })
  await session.send('Fetch.enable', {handleAuthRequests: true})
  return boxes
}

await check('only a typed address makes the browser ask for a password', async () => {
  writeFileSync(`${folder}/closed`, lineOf('anna', 'write'))
  const options = ['--cors-origin', origin, '--tokens', `${folder}/closed`]
  const guarded = new Server(await freePort(), ...options)
  await guarded.start()
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60000)
  const boxes = await watchBoxes(page)
  await page.goto(`${origin}/${guarded.port}`)
  await signIn(page, 'wrong')
  await page.getByText('the server does not know the token').waitFor()
  await page.evaluate(async url => {
    const image = Object.assign(new Image(), {src: `${url}/keys/list/photo`})
    const events = new EventSource(`${url}/changes`)
    const hasFailed = source => new Promise(resolve => (source.onerror = resolve))
    await Promise.all([image, events].map(hasFailed))
    events.close()
  }, guarded.url)
  assert.deepEqual(boxes, [])
  if (!isFirefox) {
    await page.goto(`${guarded.url}/keys/list/photo`)
    assert.deepEqual(boxes, [`${guarded.url}/keys/list/photo`])
  }
  await page.context().close()
  await guarded.kill()
})

// Pages of http:// have no locks, except for those of this machine.
await check('if a token is withdrawn, it asks once, and keeps the writes', async () => {
  const file = `${folder}/changing`
  writeFileSync(file, lineOf('anna', 'write', 'old'))
  const guarded = new Server(await freePort(), '--cors-origin', origin, '--tokens', file)
  await guarded.start()
  const context = await browser.newContext()
  await context.addInitScript(() => Object.defineProperty(navigator, 'locks', {value: undefined}))
  const page = await open(context, guarded)
  await signIn(page, 'old')
  await isReady(page)
  writeFileSync(file, lineOf('anna', 'write', 'new'))
  await page.getByLabel('Token').waitFor()
  await write(page, 'list/1', 'kept')
  for (let i = 0; i < 2; i++) await page.waitForResponse(reply => reply.status() === 401)
  assert.equal(await page.locator('dialog').count(), 1)
  await signIn(page, 'new')
  await page.waitForFunction(() => window.store?.list()[0]?.type && window.store.status === 'Live')
  assert.deepEqual(await valuesOf(page), ['kept'])
  await context.close()
  await guarded.kill()
})

// The blocks of the recipe with a page, as people paste them, for the server at PORT.
function recipe(port) {
  const recipes = readFileSync(new URL('../../../docs/use/JAVASCRIPT.md', import.meta.url), 'utf8')
  const blocks = [...recipes.matchAll(/^```(?:html|js)\n(.*?)^```$/gms)].map(([, text]) => text)
  return blocks.map(text => text.replaceAll(':8080', `:${port}`))
}

await check('the page in the docs works, and opens without a network', async () => {
  const port = await freePort()
  const [html, worker, line] = recipe(port)
  const files = {'/': html.replace('</script>', `${line}</script>`), '/worker.js': worker}
  const pages = http.createServer(({url}, reply) => {
    reply.setHeader('Content-Type', url === '/' ? 'text/html' : 'text/javascript')
    reply.writeHead(files[url] ? 200 : 404).end(files[url])
  })
  pages.listen(0, '127.0.0.1')
  await once(pages, 'listening')
  const address = `http://127.0.0.1:${pages.address().port}/`
  const shared = new Server(port, '--cors-origin', address.slice(0, -1))
  await shared.start()
  const context = await browser.newContext()
  const visit = async status => {
    const page = await context.newPage()
    await page.goto(address)
    await page.getByText(status).waitFor()
    return page
  }
  const add = async (page, text) => {
    await page.locator('input').fill(text)
    await page.getByRole('button', {name: 'Add'}).click()
    await page.getByText(text).waitFor()
  }
  const first = await visit('Live')
  await add(first, 'milk')
  await first.evaluate(() => navigator.serviceWorker.ready)
  await until('the copy in IndexedDB', async () => (await first.evaluate(keptCopy)).includes('milk'))
  await first.close()
  await shared.kill()
  pages.closeAllConnections()
  await new Promise(resolve => pages.close(resolve))
  const second = await visit('Offline')
  await second.getByText('milk').waitFor()
  await add(second, 'bread')
  await second.close()
  await shared.start()
  const third = await visit('Live')
  await until('what was written offline', async () => {
    const reply = await fetch(`${shared.url}/keys?prefix=todo/&include=value`)
    return (await reply.json()).keys.map(({value}) => value).sort().join() === 'bread,milk'
  })
  await third.getByText('milk').click()
  await third.getByText('milk').waitFor({state: 'detached'})
  await context.close()
  await shared.kill()
})

await check('the page in the docs keeps what is typed before the store is open', async () => {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60000)
  let release
  const released = new Promise(resolve => (release = resolve))
  await page.route(`${server.url}/whoami`, route => released.then(() => route.continue()))
  await page.goto(`${origin}/todo`, {waitUntil: 'commit'})
  await page.locator('input').fill('early')
  await page.locator('input').press('Enter')
  release()
  await page.getByText('Live').waitFor()
  await page.locator('input').press('Enter')
  await page.getByText('early').click()
  await page.getByText('Live', {exact: true}).waitFor()
  await page.context().close()
})

await check('the page without the module follows the changes, too', async () => {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60000)
  const put = (key, body) => fetch(`${server.url}/keys/todo/${key}`, {method: 'PUT', body})
  await put(1, 'milk')
  await page.goto(`${origin}/plain`)
  await page.getByText('milk').waitFor()
  await put(2, 'bread')
  await page.getByText('bread').waitFor()
  await fetch(`${server.url}/keys/todo/1`, {method: 'DELETE'})
  await page.getByText('milk').waitFor({state: 'detached'})
  await page.context().close()
})

await server.kill()
site.close()
await finish()
