// SPDX-License-Identifier: MIT
// Promise: with the real oidc-provider and Better Auth, one issuer line is enough. Users sign in,
// and get no 401 when the provider rotates its key under load, nor when the server restarts while
// the provider is down.
// tests/clients/browse/run runs this with the program and a folder for stores.
//
// A provider's `start(serverUrl)` resolves to:
//   origin, tokenFile    of its page, and for the server
//   signIn(page)         signs a user in
//   renew(page)          makes the page get a new token
//   issue()              resolves to a new token of another user
//   rotate(), stop()     signs with a new key from now on; goes down
import assert from 'node:assert/strict'
import {writeFileSync} from 'node:fs'
import {browser, button, check, finish, folder, freePort, Server, until} from './lib.mjs'
import * as betterAuth from './providers-better-auth.mjs'
import {read, recipesOf} from './providers-lib.mjs'
import * as oidcProvider from './providers-oidc.mjs'

const WRITERS = 4
const ROUNDS = 5 // of each writer, before the rotation and again after it

const partOf = (token, n) => JSON.parse(Buffer.from(token.split('.')[n], 'base64url'))
const kidOf = token => partOf(token, 0).kid
const folderOf = token => `notes/private/${partOf(token, 1).sub}/`

async function ask(server, token, path, options) {
  const headers = {Authorization: `Bearer ${token}`, 'Content-Type': 'text/plain'}
  const response = await fetch(server.url + path, {headers, ...options})
  const body = await response.text()
  assert(response.ok, `${path}: ${response.status} ${body}`)
  return body
}

const write = (server, token) =>
  ask(server, token, `/keys/${folderOf(token)}load`, {method: 'PUT', body: 'x'})

// Each writer alternates between a new token and OLD_TOKEN. The first to be halfway rotates the key
// while the others go on. Resolves to a token of the new key.
async function rotateUnderLoad(provider, server, oldToken) {
  let rotation
  async function round() {
    const token = await provider.issue()
    await write(server, token)
    await write(server, oldToken)
    return token
  }
  async function writer() {
    let token
    for (let i = 0; i < ROUNDS; i++) await round()
    await (rotation ??= Promise.resolve(provider.rotate()))
    for (let i = 0; i < ROUNDS; i++) {
      token = await round()
      assert.notEqual(kidOf(token), kidOf(oldToken))
    }
    return token
  }
  return (await Promise.all(Array.from({length: WRITERS}, writer)))[0]
}

// A page of the provider. `problems` has its uncaught errors and each 401 from the server.
async function openTab(provider, server) {
  const page = await (await browser.newContext()).newPage()
  const tab = {page, problems: [], token: undefined}
  page.setDefaultTimeout(60000)
  page.on('pageerror', error => tab.problems.push(error.stack))
  page.on('response', response => {
    const token = response.request().headers().authorization?.replace('Bearer ', '')
    if (!token || !response.url().startsWith(`${server.url}/`)) return
    if (response.status() === 401) tab.problems.push(`401 for ${response.url()}`)
    tab.token = token
  })
  await page.goto(provider.origin)
  return tab
}

async function saveNote(server, tab, note) {
  await tab.page.getByRole('status').getByText(/^Live$/).waitFor()
  await tab.page.getByLabel('Note').fill(note)
  await button(tab.page, 'Add').click()
  const stored = () => ask(server, tab.token, `/changes?prefix=${folderOf(tab.token)}`)
  await until(`the note "${note}"`, async () => (await stored()).includes(`"${note}"`))
}

async function tryProvider({start}, alg) {
  const port = await freePort()
  const provider = await start(`http://127.0.0.1:${port}`)
  const tokens = `${folder}/tokens-${port}`
  assert.equal(provider.tokenFile.match(/^issuer /gm).length, 1)
  writeFileSync(tokens, provider.tokenFile)
  const server = new Server(port, '--tokens', tokens, '--cors-origin', provider.origin)
  await server.start()

  const tab = await openTab(provider, server)
  await provider.signIn(tab.page)
  await saveNote(server, tab, 'with the first key')
  assert.equal(partOf(tab.token, 0).alg, alg)
  const {write: prefixes} = JSON.parse(await ask(server, tab.token, '/whoami'))
  assert(prefixes.includes('teams/staff/'), `${prefixes}`)

  const oldToken = await provider.issue()
  const newToken = await rotateUnderLoad(provider, server, oldToken)
  await provider.renew(tab.page)
  await saveNote(server, tab, 'with the second key')
  assert.notEqual(kidOf(tab.token), kidOf(oldToken))

  provider.stop()
  await assert.rejects(provider.issue())
  await server.kill()
  await server.start()
  await Promise.all([oldToken, newToken].map(token => write(server, token)))
  await saveNote(server, tab, 'without the provider')
  assert.deepEqual(tab.problems, [])
}

await check('the function `token` of each provider is valid JavaScript', () => {
  const AsyncFunction = (async () => {}).constructor
  for (const [, provider] of read('docs/use/PROVIDERS.md').matchAll(/^## (.*)/gm))
    assert(new AsyncFunction(recipesOf(provider, 'js')[0] ?? assert.fail(provider)))
})

// A token of a new key waits up to ten seconds for the next fetch. The two waits overlap.
await Promise.all([
  check('oidc-provider signs in, rotates and goes down', () => tryProvider(oidcProvider, 'RS256')),
  check('Better Auth signs in, rotates and goes down', () => tryProvider(betterAuth, 'EdDSA'))
])
await finish()
