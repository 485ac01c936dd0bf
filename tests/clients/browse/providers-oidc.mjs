// SPDX-License-Identifier: MIT
// npm's oidc-provider with the settings of PROVIDERS.md, and examples/notes as its client.
// Whoever types a name is that user. providers.mjs says what `start` returns.
import {generateKeyPair, randomUUID} from 'node:crypto'
import {readFileSync} from 'node:fs'
import {text} from 'node:stream/consumers'
import {promisify} from 'node:util'
import {runInThisContext} from 'node:vm'
import {importPackage, listen, read, recipesOf, send} from './providers-lib.mjs'

const {default: Provider} = await importPackage('oidc-provider')
const {createMemoryAdapter} = await importPackage('oidc-provider/lib/adapters/memory_adapter.js')

const LOGIN = `<!doctype html><link rel="icon" href="data:,">
  <form method="post"><input name="user" aria-label="User"><button>Continue</button></form>`
const secret = randomUUID()

async function newKey() {
  const {privateKey} = await promisify(generateKeyPair)('rsa', {modulusLength: 2048})
  return privateKey.export({format: 'jwk'})
}

// The first of KEYS signs. The client `load` gets tokens without a browser.
function configuration(origin, keys) {
  const recipe = recipesOf('oidc-provider', 'js')[1]
  const settings = runInThisContext(`groupsOf => {${recipe}; return settings}`)(() => ['staff'])
  const lifetimes = 'AccessToken ClientCredentials Grant IdToken Interaction RefreshToken Session'
  return {
    ...settings,
    features: {
      ...settings.features,
      clientCredentials: {enabled: true},
      devInteractions: {enabled: false} // its pages load fonts from the internet
    },
    clients: [
      {
        client_id: 'notes',
        token_endpoint_auth_method: 'none',
        grant_types: ['authorization_code', 'refresh_token'],
        redirect_uris: [`${origin}/`]
      },
      {
        client_id: 'load',
        client_secret: secret,
        grant_types: ['client_credentials'],
        response_types: []
      }
    ],
    jwks: {keys},
    cookies: {keys: [secret]},
    findAccount: (_, sub) => ({accountId: sub, claims: () => ({sub})}),
    ttl: Object.fromEntries(lifetimes.split(' ').map(name => [name, 3600]))
  }
}

async function interact(provider, request, reply) {
  const accountId = new URLSearchParams(await text(request)).get('user')
  if (!accountId) return send(reply, 'text/html', LOGIN)
  const grant = new provider.Grant({accountId, clientId: 'notes'})
  grant.addOIDCScope('openid')
  const consent = {grantId: await grant.save()}
  return provider.interactionFinished(request, reply, {login: {accountId}, consent})
}

function serveNotesApp({url}, reply, localize) {
  if (url.startsWith('/node_modules/'))
    return send(reply, 'text/javascript', readFileSync(process.env.NPM_DIR + url))
  if (url === '/notes.js')
    return send(reply, 'text/javascript', localize(read('examples/notes/notes.js')))
  return send(reply, 'text/html', read('examples/notes/index.html'))
}

// In the page: the app takes its access token for expired, so it uses its refresh token.
function expireToken() {
  const name = Object.keys(sessionStorage).find(name => name.startsWith('oidc.user:'))
  sessionStorage[name] = JSON.stringify({...JSON.parse(sessionStorage[name]), expires_at: 1})
}

export async function start(serverUrl) {
  let provider
  const {url, stop} = await listen((request, reply) =>
    request.url.startsWith('/interaction/')
      ? interact(provider, request, reply)
      : provider.callback()(request, reply)
  )
  const localize = text =>
    text
      .replaceAll('https://id.example/realms/demo', url)
      .replaceAll('http://127.0.0.1:8080', serverUrl)
  const {url: origin} = await listen((request, reply) => serveNotesApp(request, reply, localize))

  // oidc-provider reads its keys once, so a rotation is a new instance. The instances share one
  // adapter, so that the sessions stay.
  const adapter = createMemoryAdapter()
  const keys = []
  async function rotate() {
    keys.unshift(await newKey())
    provider = new Provider(url, {...configuration(origin, keys), adapter})
  }
  await rotate()

  const groupLine = recipesOf('oidc-provider', 'text')[0].replace(/^issuer .*\n/, '')
  return {
    origin,
    tokenFile: localize(read('examples/notes/tokens')) + groupLine,
    rotate,
    stop,
    async issue() {
      const response = await fetch(`${url}/token`, {
        method: 'POST',
        headers: {Authorization: `Basic ${btoa(`load:${secret}`)}`},
        body: new URLSearchParams({grant_type: 'client_credentials'})
      })
      return (await response.json()).access_token
    },
    async signIn(page) {
      await page.getByRole('button', {name: 'Sign in'}).click()
      await page.getByLabel('User').fill('ann')
      await page.getByRole('button', {name: 'Continue'}).click()
    },
    async renew(page) {
      await page.evaluate(expireToken)
      await page.reload()
    }
  }
}
