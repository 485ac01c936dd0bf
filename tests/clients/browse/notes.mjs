// SPDX-License-Identifier: MIT
// Promise: examples/notes works with its token file and the server line of examples/README.md. It
// loses nothing that a user types, sends nothing under another user's name, and shows nothing of a
// user who has signed out.
// tests/clients/browse/run runs this with the program and a folder for stores.
import assert from 'node:assert/strict'
import {createHash, randomUUID} from 'node:crypto'
import {once} from 'node:events'
import {readFileSync, writeFileSync} from 'node:fs'
import http from 'node:http'
import {isDeepStrictEqual} from 'node:util'
import {browser, button, check, finish, folder, freePort, keptCopy, Server, until} from './lib.mjs'
import {jwks, Provider} from './provider.mjs'

const read = path => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')
const [html, script, tokenFile] = ['index.html', 'notes.js', 'tokens'].map(name =>
  read(`examples/notes/${name}`)
)
const [, library] = /<script src="(node_modules.*?)"/.exec(html)
const [, serverOptions] = /aryavarth serve --dir \S+ (.*)/.exec(read('examples/README.md'))

const site = http.createServer(({url}, reply) => {
  if (url === `/${library}`) return reply.end(readFileSync(`${process.env.NPM_DIR}/${library}`))
  reply.setHeader('Content-Type', url === '/notes.js' ? 'text/javascript' : 'text/html')
  return reply.end(url === '/notes.js' ? localize(script) : url === '/blank' ? '' : html)
})
await once(site.listen(0, '127.0.0.1'), 'listening')
const origin = `http://127.0.0.1:${site.address().port}`

// Each case has its own provider and server.
let provider, server
const admin = randomUUID()
const localize = text =>
  text
    .replaceAll('https://id.example/realms/demo', provider.url)
    .replaceAll('http://127.0.0.1:8080', server.url)
    .replaceAll('http://127.0.0.1:8000', origin)

async function startServers() {
  const client = {id: 'notes', redirectUri: `${origin}/`, audience: 'aryavarth'}
  provider = await new Provider(client).start()
  const options = serverOptions.replace(' tokens', ` ${folder}/notes.tokens`)
  server = new Server(await freePort(), ...options.replace(/http:\S+8000/, origin).split(' '))
  const adminLine = `test admin ${createHash('sha256').update(admin).digest('hex')}\n`
  const lines = localize(tokenFile).replace(/\S+openid-configuration/, 'app.jwks')
  writeFileSync(`${folder}/notes.tokens`, lines + adminLine)
  writeFileSync(`${folder}/app.jwks`, JSON.stringify(jwks))
  await server.start()
}

const uncaught = [] // errors of the pages' scripts

const checkApp = (name, work) =>
  check(`the notes app ${name}`, async () => {
    await startServers()
    try {
      await work()
      assert.deepEqual(uncaught, [])
    } finally {
      uncaught.length = 0
      await Promise.all(browser.contexts().map(context => context.close()))
      if (server.process.signalCode === null) await server.kill()
    }
  })

// ---- What users do and see ----

// Subjects as providers make them, and as the server writes them.
const ANN = {sub: 'auth0|ann', segment: 'auth0~7Cann'}
const BEN = {sub: 'ben', segment: 'ben'}

async function newTab(context) {
  const page = await (context ?? (await browser.newContext())).newPage()
  page.setDefaultTimeout(60000)
  page.on('pageerror', error => uncaught.push(error.stack))
  await page.goto(origin)
  return page
}

async function signIn(page, {sub}) {
  await button(page, 'Sign in').click()
  await page.getByLabel('User').fill(sub)
  await button(page, 'Continue').click()
  await field(page).waitFor()
  return page
}

async function signOut(page) {
  await button(page, 'Sign out').click()
  await button(page, 'Sign out').waitFor({state: 'hidden'})
  await button(page, 'Sign in').waitFor()
}

const field = page => page.getByLabel('Note')
const hasStatus = (page, status) => page.getByRole('status').getByText(status).waitFor()

async function join(user, context) {
  const page = await signIn(await newTab(context), user)
  await hasStatus(page, /^Live$/)
  return page
}

async function add(page, text, kind = 'private') {
  await field(page).fill(text)
  await page.getByLabel('shared').setChecked(kind === 'shared')
  await button(page, 'Add').click()
  await page.getByRole('listitem').getByText(text).waitFor()
}

// The list has NOTES and nothing else.
async function shows(page, ...notes) {
  let seen
  const isRight = async () => {
    seen = await page.getByRole('listitem').allTextContents()
    return isDeepStrictEqual(seen.map(text => text.trim()).sort(), notes.sort())
  }
  await until('the notes', isRight).catch(() => assert.deepEqual(seen, notes))
}

const ask = (token, path, {headers, ...options} = {}) =>
  fetch(server.url + path, {headers: {Authorization: `Bearer ${token}`, ...headers}, ...options})

// The store has NOTES, each once: [user, kind, text]. The user is both the folder and the `by`.
async function stores(...notes) {
  const wanted = notes.map(([{segment}, kind, text]) => `app.${segment} ${kind}/${segment} ${text}`)
  let stored
  const isRight = async () => {
    const lines = (await (await ask(admin, '/changes')).text()).trim().split('\n')
    stored = lines
      .map(line => JSON.parse(line))
      .filter(({cmd}) => cmd === 'Set')
      .map(({by, key, value}) => `${by} ${key.split('/').slice(1, 3).join('/')} ${value}`)
    return isDeepStrictEqual(stored.sort(), wanted.sort())
  }
  await until('the notes', isRight).catch(() => assert.deepEqual(stored, wanted))
}

const hasExpired = token =>
  until('the expiry', async () => (await ask(token, '/whoami')).status === 401)

// ---- What is promised ----

await check('docs/use/JWT.md quotes the notes app', () => {
  const [, quote] = /## A notes app.*?```js\n(.*?)```/s.exec(read('docs/use/JWT.md'))
  const codeOf = text => text.split('\n').map(line => line.replace(/(^| )\/\/ .*/, '').trim())
  const quoted = codeOf(quote).filter(Boolean)
  assert.deepEqual(quoted.filter(line => !codeOf(script).includes(line)), [])
  assert(quoted.length >= 5 && quoted.length <= 12)
})

await checkApp('keeps private notes private, and shows shared ones as text', async () => {
  const [ann, ben] = [await join(ANN), await join(BEN)]
  const markup = '<img src=x onerror=alert(1)> &amp; ä'
  await add(ann, 'diary')
  await add(ann, markup, 'shared')
  await add(ben, 'plans')
  await shows(ann, 'diary (private) Remove', `${markup} (shared) Remove`)
  await shows(ben, 'plans (private) Remove', `${markup} (shared)`)
  await stores([ANN, 'private', 'diary'], [ANN, 'shared', markup], [BEN, 'private', 'plans'])
  assert.equal(ann.url(), `${origin}/`)

  const bens = await provider.sign(BEN.sub)
  const [{key}] = (await (await ask(bens, '/keys?prefix=notes/shared/')).json()).keys
  assert.equal((await ask(bens, `/keys/${key}`, {method: 'DELETE'})).status, 403)
  assert.equal((await ask(bens, `/keys?prefix=notes/private/${ANN.segment}/`)).status, 403)

  await server.kill()
  await ann.getByRole('listitem').filter({hasText: 'shared'}).getByRole('button').click()
  await server.start()
  await shows(ben, 'plans (private) Remove')
  await stores([ANN, 'private', 'diary'], [BEN, 'private', 'plans'])
})

await checkApp('survives whatever another user shares', async () => {
  const ann = await join(ANN)
  const bens = await provider.sign(BEN.sub)
  for (const [name, type, body] of [
    ['object', 'application/json', '{"toString": 1}'],
    ['null', 'application/json', 'null'],
    ['file', 'image/png', Buffer.from([255, 0])],
    ['text', 'text/html', '<b>bold</b>']
  ]) {
    const options = {method: 'PUT', headers: {'Content-Type': type}, body}
    assert.equal((await ask(bens, `/keys/notes/shared/ben/${name}`, options)).status, 201)
  }
  await shows(ann, '<b>bold</b> (shared)')
})

await checkApp('keeps what is typed before the store is open', async () => {
  const page = await newTab()
  let release
  const released = new Promise(resolve => (release = resolve))
  const isApi = url => url.origin === server.url && url.pathname !== '/aryavarth.js'
  await page.route(isApi, route => released.then(() => route.continue()))
  await signIn(page, ANN)
  await field(page).pressSequentially('early')
  await field(page).press('Enter')
  await page.reload()
  await field(page).waitFor()
  release()
  await hasStatus(page, /^Live$/)
  // A store may open without the server. Then Enter has taken the note.
  if (await field(page).inputValue()) await button(page, 'Add').click()
  await stores([ANN, 'private', 'early'])
})

await checkApp('keeps a note that the browser cannot store, or the server refuses', async () => {
  const ann = await join(ANN)
  await ann.evaluate(() => {
    const {put} = IDBObjectStore.prototype
    IDBObjectStore.prototype.put = function (...row) {
      if (this.name !== 'outbox') return put.apply(this, row)
      IDBObjectStore.prototype.put = put
      throw new Error('The disk is full.')
    }
  })
  await field(ann).fill('again')
  const alerts = []
  ann.on('dialog', dialog => dialog.accept().then(() => alerts.push(dialog.message())))
  await button(ann, 'Add').click()
  await until('the alert', () => alerts.length > 0)
  assert.deepEqual([alerts, await field(ann).inputValue()], [['The disk is full.'], 'again'])
  await button(ann, 'Add').click()
  await stores([ANN, 'private', 'again'])

  const long = 'long '.repeat(4000) + 'note'
  await add(ann, long)
  await hasStatus(ann, /^Not saved: /)
  await ann.reload()
  await shows(ann, 'again (private) Remove', `${long} (private) Remove`)
})

await checkApp('renews its token once at a time', async () => {
  provider.lifetime = 20 // so short that each request needs a renewal
  const ann = await join(ANN)
  await field(ann).evaluate(input => {
    for (input.value of ['one', 'two']) input.form.requestSubmit()
  })
  await stores([ANN, 'private', 'one'], [ANN, 'private', 'two'])
  assert.equal(provider.reuses, 0)
})

await checkApp('works offline while its token expires', async () => {
  const ben = await join(BEN)
  provider.lifetime = 3
  const ann = await join(ANN)
  await add(ann, 'online')
  await hasStatus(ann, /^Live$/)

  await ann.context().setOffline(true)
  await add(ann, 'in the tunnel', 'shared')
  await hasExpired(provider.lastToken)
  await add(ann, 'expired')
  await add(ben, 'meanwhile', 'shared')
  await hasStatus(ann, /2 not saved yet/)
  await hasStatus(ben, /^Live$/)

  // The page itself is there again, but neither the provider nor the server.
  provider.isDown = true
  await server.kill()
  await ann.context().setOffline(false)
  await ann.reload()
  await add(ann, 'reloaded')
  await hasStatus(ann, /^Offline, 3 not saved yet$/)
  assert(await button(ann, 'Sign in').isHidden())

  const refusal = ann.waitForResponse(reply => reply.status() === 401)
  await server.start()
  await refusal
  provider.lifetime = 3600
  provider.isDown = false
  await stores(
    ...['online', 'expired', 'reloaded'].map(text => [ANN, 'private', text]),
    [ANN, 'shared', 'in the tunnel'],
    [BEN, 'shared', 'meanwhile']
  )
  await shows(ben, 'in the tunnel (shared)', 'meanwhile (shared) Remove')
  await ann.getByText('meanwhile (shared)').waitFor()
  await hasStatus(ann, /^Live$/)
})

// Leaves Ann in a page whose session has ended, with a note that waits and one that is half typed.
async function outliveSession() {
  provider.lifetime = 3
  const page = await join(ANN)
  provider.endSessions()
  await hasExpired(provider.lastToken)
  await add(page, 'waiting', 'shared')
  await field(page).fill('half typed')
  provider.lifetime = 3600
  return page
}

await checkApp('asks for a new sign-in when the session ends', async () => {
  const page = await outliveSession()
  await page.reload()
  await shows(page, 'waiting (shared) Remove')
  await signIn(page, ANN)
  await button(page, 'Add').click()
  await stores([ANN, 'shared', 'waiting'], [ANN, 'private', 'half typed'])
})

await checkApp('sends nothing as the user who signs in after the end of a session', async () => {
  const page = await signIn(await outliveSession(), BEN)
  assert.equal(await field(page).inputValue(), '')
  await add(page, 'his')
  await hasStatus(page, /^Live$/)
  await shows(page, 'his (private) Remove')
  await stores([BEN, 'private', 'his'])
})

await checkApp("keeps each user's waiting notes over changes of user", async () => {
  const page = await join(ANN)
  await add(page, 'saved')
  await hasStatus(page, /^Live$/)
  // She will return while the server is down, and the module saves its copy only once a second.
  await until('the saved copy', async () => (await page.evaluate(keptCopy)).includes('"saved"'))
  await server.kill()
  await add(page, 'hers')
  await add(page, 'from her', 'shared')
  await field(page).fill('half typed')
  await signOut(page)
  await shows(page)

  await server.start()
  await signIn(page, BEN)
  assert.equal(await field(page).inputValue(), '')
  await add(page, 'his')
  await hasStatus(page, /^Live$/)
  await shows(page, 'his (private) Remove')
  await stores([ANN, 'private', 'saved'], [BEN, 'private', 'his'])

  // This time the server is still down when the user changes.
  await server.kill()
  await add(page, 'from him', 'shared')
  await signOut(page)
  await signIn(page, ANN)
  await shows(page, 'saved (private) Remove', 'hers (private) Remove', 'from her (shared) Remove')
  await button(page, 'Add').click()
  await server.start()
  await hasStatus(page, /^Live$/)
  const notes = [
    ...['saved', 'hers', 'half typed'].map(text => [ANN, 'private', text]),
    [ANN, 'shared', 'from her'],
    [BEN, 'private', 'his']
  ]
  await stores(...notes)
  await signOut(page)
  await signIn(page, BEN)
  await stores(...notes, [BEN, 'shared', 'from him'])
})

await checkApp('serves two users in two tabs, and erases the copy at a sign-out', async () => {
  const ann = await join(ANN)
  const ben = await join(BEN, ann.context())
  await server.kill()
  await add(ann, 'hers')
  await add(ben, 'his')
  await server.start()
  await stores([ANN, 'private', 'hers'], [BEN, 'private', 'his'])
  await shows(ann, 'hers (private) Remove')
  await shows(ben, 'his (private) Remove')

  const copies = async () => {
    const databases = await ben.evaluate(() => indexedDB.databases())
    return ['ann', 'ben'].filter(user => databases.some(({name}) => name.includes(user)))
  }
  assert.deepEqual(await copies(), ['ann', 'ben'])
  await hasStatus(ann, /^Live$/)
  await signOut(ann)
  assert.deepEqual(await copies(), ['ben'])
  await add(ben, 'alone')
  await stores([ANN, 'private', 'hers'], [BEN, 'private', 'his'], [BEN, 'private', 'alone'])
})

// The page has no note, no draft and no token.
async function isSignedOut(page) {
  await button(page, 'Sign in').waitFor()
  await shows(page)
  assert.deepEqual([await field(page).isHidden(), await field(page).inputValue()], [true, ''])
  const hasNoToken = () => !JSON.stringify({...sessionStorage}).includes('access_token')
  await until('the end of the tokens', () => page.evaluate(hasNoToken))
}

await checkApp('signs out every tab: open, frozen, cached or restored', async () => {
  const first = await join(ANN)
  await add(first, 'diary')
  const context = first.context()
  const tabs = []
  while (tabs.length < 3) {
    const tab = await join(ANN, context)
    await shows(tab, 'diary (private) Remove')
    await field(tab).fill('half typed')
    tabs.push(tab)
  }
  const [open, frozen, cached] = tabs
  const kept = await open.evaluate(() => ({...sessionStorage}))
  async function restoreTab() {
    const page = await context.newPage()
    await page.goto(`${origin}/blank`)
    await page.evaluate(kept => void Object.assign(sessionStorage, kept), kept)
    await page.goto(origin)
    return page
  }
  const twin = await restoreTab()
  await shows(twin, 'diary (private) Remove')
  await twin.close()

  // A page in the back/forward cache misses the event. Playwright turns that cache off.
  await cached.addInitScript(() =>
    addEventListener('storage', event => event.stopImmediatePropagation())
  )
  await cached.reload()
  await hasStatus(cached, /^Live$/)
  const devtools = await context.newCDPSession(frozen)
  await devtools.send('Page.setWebLifecycleState', {state: 'frozen'})
  await button(first, 'Sign out').click()
  await isSignedOut(open)
  await devtools.send('Page.setWebLifecycleState', {state: 'active'})
  await isSignedOut(frozen)
  await cached.evaluate(() => dispatchEvent(new PageTransitionEvent('pageshow')))
  await isSignedOut(cached)
  await isSignedOut(first)
  await open.reload()
  await isSignedOut(open)
  await isSignedOut(await restoreTab())
  const databases = await first.evaluate(() => indexedDB.databases())
  assert.deepEqual(databases.filter(({name}) => name.includes('ann')), [])

  // A new sign-in finds the draft, and revives no other tab.
  await signIn(open, ANN)
  assert.equal(await field(open).inputValue(), 'half typed')
  await isSignedOut(await restoreTab())
})

await checkApp('signs out the other tab while a note is unsent', async () => {
  const first = await join(ANN)
  const second = await join(ANN, first.context())
  await server.kill()
  await add(second, 'unsent')
  await signOut(first)
  await isSignedOut(second)
  await server.start()
  await signIn(second, ANN)
  await stores([ANN, 'private', 'unsent'])
})

await checkApp('hides the notes while a sign-out waits for the provider', async () => {
  const page = await join(ANN)
  await page.reload() // The page now has to fetch the provider's metadata again.
  await hasStatus(page, /^Live$/)
  await page.route(url => url.origin === provider.url, () => {})
  await server.kill()
  await add(page, 'unsent')
  await button(page, 'Sign out').click()
  await page.getByText('unsent (private)').waitFor({state: 'hidden'})
})

await checkApp('starts without a reload once the server is there', async () => {
  await server.kill()
  const page = await signIn(await newTab(), ANN)
  await hasStatus(page, /aryavarth\.js/)
  await signOut(page)
  await signIn(page, ANN)
  await hasStatus(page, /aryavarth\.js/)
  await field(page).fill('early')
  await server.start()
  await button(page, 'Add').click()
  await stores([ANN, 'private', 'early'])
})

await checkApp('starts without a reload once the server accepts its token', async () => {
  await server.kill()
  writeFileSync(`${folder}/app.jwks`, '{"keys": []}')
  await server.start()
  const page = await signIn(await newTab(), ANN)
  await hasStatus(page, /./)
  assert(await button(page, 'Add').isDisabled())
  await server.kill()
  writeFileSync(`${folder}/app.jwks`, JSON.stringify(jwks))
  await server.start()
  await add(page, 'at last')
  await stores([ANN, 'private', 'at last'])
})

await finish()
