// SPDX-License-Identifier: MIT
// npm's better-auth with its JWT plugin, and a page with the lines and the function `token` of
// PROVIDERS.md. providers.mjs says what `start` returns.
import {randomUUID} from 'node:crypto'
import {importPackage, listen, recipesOf, send} from './providers-lib.mjs'

process.env.BETTER_AUTH_TELEMETRY = '0' // the variable would override the option
const {betterAuth} = await importPackage('better-auth/minimal')
const {memoryAdapter} = await importPackage('better-auth/adapters/memory')
const {toNodeHandler} = await importPackage('better-auth/node')
const {jwt} = await importPackage('better-auth/plugins/jwt')

const password = randomUUID()

const pageFor = serverUrl => `<!doctype html><link rel="icon" href="data:,">
  <form id="login"><input name="email" aria-label="Email">
    <input name="password" aria-label="Password"><button>Sign in</button></form>
  <form id="form"><input name="note" aria-label="Note"><button id="add" disabled>Add</button></form>
  <p id="state" role="status"></p>
  <script type="module">
    import {open} from '${serverUrl}/aryavarth.js'
    let cached
    async function token() {
      ${recipesOf('Better Auth', 'js')[0]}
    }
    const store = await open({prefix: 'notes/private/{sub}/', token})
    store.live(() => {
      state.textContent = store.status
      add.disabled = !store.sub
    })
    login.onsubmit = async event => {
      event.preventDefault()
      const body = JSON.stringify(Object.fromEntries(new FormData(login)))
      const headers = {'Content-Type': 'application/json'}
      await fetch('/api/auth/sign-in/email', {method: 'POST', headers, body})
      cached = undefined
      await store.renewToken()
    }
    form.onsubmit = event => {
      event.preventDefault()
      store.add(store.prefix, form.note.value)
    }
  </script>`

export async function start(serverUrl) {
  const {url, stop} = await listen((request, reply) =>
    request.url.startsWith('/api/auth/')
      ? toNodeHandler(auth)(request, reply)
      : send(reply, 'text/html', pageFor(serverUrl))
  )
  const tables = {user: [], session: [], account: [], verification: [], jwks: []}
  const auth = betterAuth({
    baseURL: url,
    secret: randomUUID(),
    database: memoryAdapter(tables),
    telemetry: {enabled: false},
    rateLimit: {enabled: false},
    emailAndPassword: {
      enabled: true,
      // The default, scrypt, would take most of the test's processor time.
      password: {hash: async text => text, verify: async given => given.hash === given.password}
    },
    plugins: [
      jwt({jwks: {rotationInterval: 86400}, jwt: {definePayload: () => ({groups: ['staff']})}})
    ]
  })
  const signUp = name =>
    auth.api.signUpEmail({body: {name, email: `${name}@example.com`, password}, asResponse: true})
  await signUp('ann')
  const [cookie] = (await signUp('load')).headers.get('set-cookie').split(';')

  const lines = recipesOf('Better Auth', 'text')[0].replaceAll('https://HOST', url)
  return {
    origin: url,
    tokenFile: `${lines}app write jwt notes/private/{sub}/\n`,
    // The keys' time is over, so the plugin makes a new one for the next token.
    rotate: () => tables.jwks.forEach(key => (key.expiresAt = new Date(Date.now() - 1000))),
    stop,
    async issue() {
      const response = await fetch(`${url}/api/auth/token`, {headers: {cookie}})
      return (await response.json()).token
    },
    async signIn(page) {
      await page.getByRole('status').getByText('Signed out').waitFor()
      await page.getByLabel('Email').fill('ann@example.com')
      await page.getByLabel('Password').fill(password)
      await page.getByRole('button', {name: 'Sign in'}).click()
    },
    renew: page => page.reload()
  }
}
