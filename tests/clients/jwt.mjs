#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Promise: JWTs of an independent library, npm's jose, get their own keys and nothing else: at a
// single node, through a proxying shard and at a follower, also while keys rotate under load.
//   jwt.mjs PROGRAM FOLDER            jose is in the folder $NPM_MODULES
// The last line is "N passed, N failed".
import assert from 'node:assert/strict'
import {execFileSync, spawn} from 'node:child_process'
import {
  createHash, createPublicKey, generateKeyPairSync, randomBytes, sign as signBytes
} from 'node:crypto'
import {once} from 'node:events'
import {renameSync, writeFileSync} from 'node:fs'
import {createRequire} from 'node:module'
import {folder, freePort, program, until} from './browse/servers.mjs'

const jose = await import(createRequire(`${process.env.NPM_MODULES}/`).resolve('jose'))
const DEADLINE_MS = 120000

// ---- Keys and tokens ----

// `secret` signs, and `jwk` is what the issuer publishes. Providers add MEMBERS of their own.
async function newKey(alg, kid, members) {
  const {privateKey: secret = randomBytes(32), publicKey = secret} =
    alg === 'HS256' ? {} : await jose.generateKeyPair(alg)
  return {alg, kid, secret, jwk: {...(await jose.exportJWK(publicKey)), kid, ...members}}
}

const [rsa, ec, hmac, encrypting, old, next, steady, stranger] = await Promise.all([
  newKey('RS256', 'rsa', {alg: 'RS256', use: 'sig'}),
  newKey('ES256', 'ec', {key_ops: ['verify'], ext: true}),
  newKey('HS256', 'hmac'),
  newKey('RS256', 'encrypting', {alg: 'RSA-OAEP', use: 'enc'}),
  newKey('RS256', 'old'),
  newKey('ES256', 'next'),
  newKey('HS256', 'steady'),
  newKey('ES256', 'ec')
])

// One key for each algorithm. A key in Node's own form is not bound to one algorithm, so a test can
// sign with it by all algorithms of its family.
function newFamily(algorithms, ...kind) {
  const {privateKey: secret, publicKey} = generateKeyPairSync(...kind)
  const jwk = publicKey.export({format: 'jwk'})
  return algorithms.map(alg => ({
    alg, kid: `for-${alg}`, secret, jwk: {...jwk, alg, kid: `for-${alg}`, key_ops: []}
  }))
}

const families = [
  newFamily(['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'], 'rsa', {modulusLength: 2048}),
  newFamily(['ES256'], 'ec', {namedCurve: 'P-256'}),
  newFamily(['ES384'], 'ec', {namedCurve: 'P-384'}),
  newFamily(['ES512'], 'ec', {namedCurve: 'P-521'}),
  newFamily(['EdDSA', 'Ed25519'], 'ed25519')
]
const bare = {...families[0][0], kid: 'bare'}
bare.jwk = {...bare.jwk, kid: 'bare', alg: undefined}

function publish(name, ...keys) {
  writeFileSync(`${folder}/new.jwks`, JSON.stringify({keys: keys.map(({jwk}) => jwk)}))
  renameSync(`${folder}/new.jwks`, `${folder}/${name}.jwks`)
}

const APP = 'https://id.example/'
const ROTATING = 'https://rotating.example/'
const now = () => Math.floor(Date.now() / 1000)
const claimsWith = claims => ({iss: APP, aud: 'notes', sub: 'ann', exp: now() + 3600, ...claims})
const signatures = new Set()

// Signs the text PAYLOAD as it is.
async function signText(payload, {alg, kid, secret}, header = {}) {
  const token = await new jose.CompactSign(Buffer.from(payload))
    .setProtectedHeader({alg, kid, ...header})
    .sign(secret, {crit: {policy: true}})
  signatures.add(token.split('.')[2].slice(0, 16))
  return token
}

const sign = (claims, key = ec, header = {}) =>
  signText(JSON.stringify(claimsWith(claims)), key, header)

// Whether TEXT has the beginning of a header, of a payload or of a signature.
function repeatsToken(text) {
  const words = text.match(/[\w-]{16,}/g) ?? []
  return words.some(word => word.startsWith('eyJ') || signatures.has(word.slice(0, 16)))
}

// ---- Servers ----

const admin = randomBytes(24).toString('hex')
publish('app', encrypting, rsa, ec, hmac, bare, ...families.flat())
publish('rotating', old, steady)
writeFileSync(`${folder}/tokens`, `\
root      admin  ${createHash('sha256').update(admin).digest('hex')}
issuer    app       ${APP}       notes  app.jwks
issuer    rotating  ${ROTATING}  notes  rotating.jwks
app       write  jwt  users/{sub}/
app       write  jwt  teams/{groups}/
app       write  jwt  teams/{https:%2F%2Fexample.com%2Fgroups}/
rotating  write  jwt  guests/{sub}/
`)
writeFileSync(`${folder}/peer.key`, execFileSync(program, ['cluster-key']), {mode: 0o600})

const servers = []
process.on('exit', () => servers.forEach(({child}) => child.kill('SIGKILL')))

async function startServer(name, ...options) {
  const child = spawn(program, [
    'serve', '--dir', `${folder}/${name}`, '--listen', '127.0.0.1:0',
    '--tokens', `${folder}/tokens`, '--access-log', '--log-level', 'debug', ...options
  ])
  const server = {name, child, log: ''}
  servers.push(server)
  for (const output of [child.stdout, child.stderr]) output.on('data', text => (server.log += text))
  await until(`the port of ${name}`, () => {
    assert.equal(child.exitCode, null, server.log)
    return /event=listening address=\S+\s/.test(server.log)
  })
  server.url = 'http://' + /event=listening address=(\S+)/.exec(server.log)[1]
  await until(`${name} is ready`, async () => (await fetch(`${server.url}/readyz`)).ok)
  return server.url
}

async function startProxyingShard() {
  const [proxy, owner] = await Promise.all([startServer('proxy'), startServer('owner')])
  for (const prefix of ['users/', 'teams/', 'guests/'])
    execFileSync(program, ['move', prefix, '--server', proxy, '--to', owner], {
      env: {...process.env, ARYAVARTH_TOKEN: admin},
      stdio: 'pipe'
    })
  return proxy
}

async function startFollower() {
  const peers = [await freePort(), await freePort()].map(port => `127.0.0.1:${port}`)
  const options = ['--peers', peers.join(), '--peer-key', `${folder}/peer.key`]
  const urls = await Promise.all(
    peers.map((peer, i) => startServer(`node-${i}`, ...options, '--peer-address', peer))
  )
  const {leader} = (await ask(urls[0], admin, '/cluster')).json()
  assert(peers.includes(leader), `the leader is ${leader}`)
  return urls[1 - peers.indexOf(leader)]
}

function request(url, token, path, {headers, ...options} = {}) {
  headers = {Authorization: `Bearer ${token}`, ...headers}
  return fetch(url + path, {signal: AbortSignal.timeout(DEADLINE_MS), headers, ...options})
}

async function ask(...what) {
  const reply = await request(...what)
  const text = await reply.text()
  return {status: reply.status, headers: reply.headers, text, json: () => JSON.parse(text)}
}

const put = (url, token, key, body = key) => ask(url, token, `/keys/${key}`, {method: 'PUT', body})
const linesOf = text => text.split('\n').filter(Boolean).map(line => JSON.parse(line))

// A page of a list ends where its shard does.
async function keysOf(url, token) {
  const keys = []
  for (let page = {}; page.next !== null; keys.push(...page.keys.map(({key}) => key)))
    page = (await ask(url, token, page.next ? `/keys?next=${page.next}` : '/keys')).json()
  return keys
}

// Keys of other users. Some are where an unencoded or empty claim would lead.
const OTHERS = ['users/ann/secret', 'users/anna/secret', 'users/a/b/secret', 'users/secret',
  'teams/red/secret', 'teams/a/b/secret', 'teams/7/secret', 'teams/true/secret', 'secret']

const askForOthers = send => Promise.all(OTHERS.map(send))

async function expectOthersUntouched(url) {
  const replies = await askForOthers(key => ask(url, admin, `/keys/${key}`))
  assert.deepEqual(replies.map(({text}) => text), OTHERS)
}

// ---- What is promised ----

async function rightTokensPass(url) {
  for (const key of [rsa, ec, hmac]) {
    const sub = `user-${key.alg}`
    const token = await new jose.SignJWT({'https://example.com/groups': ['blue']})
      .setProtectedHeader({alg: key.alg, kid: key.kid, typ: 'JWT'})
      .setIssuer(APP).setAudience(['other', 'notes']).setSubject(sub)
      .setIssuedAt().setNotBefore('30s').setExpirationTime('1h')
      .sign(key.secret)
    const {name, write} = (await ask(url, token, '/whoami')).json()
    assert.deepEqual([name, write.sort()], [`app.${sub}`, ['teams/blue/', `users/${sub}/`]])
    assert.equal((await put(url, token, `users/${sub}/1`, 'mine')).status, 201)
    const withoutKid = await sign({sub}, key, {kid: undefined})
    assert.equal((await ask(url, withoutKid, `/keys/users/${sub}/1`)).text, 'mine')
    const [change] = linesOf((await ask(url, admin, `/changes?prefix=users/${sub}/`)).text)
    assert.equal(change.by, `app.${sub}`)
  }
}

// Signs by ALG with KEY. jose refuses a key on another curve, so Node signs then, with ALG's hash.
function signAs(alg, key) {
  if (/^[RP]S/.test(alg) && key.jwk.kty === 'RSA') return sign({}, {...key, alg})
  const input = [{alg, kid: key.kid}, claimsWith({})]
    .map(part => jose.base64url.encode(JSON.stringify(part))).join('.')
  const hash = key.jwk.kty === 'OKP' ? null : `sha${alg.startsWith('Ed') ? 512 : alg.slice(2)}`
  const signer = {key: key.secret, dsaEncoding: 'ieee-p1363'}
  return `${input}.${signBytes(hash, Buffer.from(input), signer).toString('base64url')}`
}

async function theKeyDecidesTheAlgorithm(url) {
  const statusOf = async token => (await ask(url, await token, '/whoami')).status
  const algorithms = [...families.flat().map(({alg}) => alg), 'HS256']
  for (const key of [bare, ...families.flat()]) {
    const token = await sign({}, key)
    const [header, payload, signature] = token.split('.')
    assert.equal(await statusOf(token), 200, key.kid)
    const bens = (await sign({sub: 'ben'}, key)).split('.')[1]
    for (const forged of [[bens, signature], [payload, signature.slice(4)], [payload, 'AAAA']])
      assert.equal(await statusOf([header, ...forged].join('.')), 401, key.kid)
    for (const alg of algorithms) {
      const isOwn = alg === key.alg || (alg.startsWith('Ed') && key.alg.startsWith('Ed'))
      assert.equal(await statusOf(signAs(alg, key)), isOwn ? 200 : 401, `${alg}, key ${key.kid}`)
    }
  }
}

// HMAC tokens whose secret is the public KEY, in each form in which anybody can have it.
function confusedTokens(key) {
  const publicKey = createPublicKey({key: key.jwk, format: 'jwk'})
  const forms = {
    PEM: publicKey.export({type: 'spki', format: 'pem'}),
    DER: publicKey.export({type: 'spki', format: 'der'}),
    JWK: JSON.stringify(key.jwk),
    number: Buffer.from(key.jwk.n ?? key.jwk.x, 'base64url')
  }
  return Object.entries(forms).flatMap(([form, secret]) =>
    [key.kid, hmac.kid, undefined].map(kid => [
      `the ${form} of ${key.kid} as secret, kid ${kid}`,
      sign({}, {alg: 'HS256', kid, secret: Buffer.from(secret)})
    ])
  )
}

async function wrongTokens() {
  const [header, payload, signature] = (await sign({})).split('.')
  const bens = (await sign({sub: 'ben'})).split('.')
  const encode = value => jose.base64url.encode(JSON.stringify(value))
  const withClaim = (name, values) =>
    values.map(value => [`${name} ${JSON.stringify(value)}`, sign({[name]: value})])
  return [
    ['none', new jose.UnsecuredJWT(claimsWith({})).encode()],
    ['none with a signature', `${encode({alg: 'none', kid: 'ec'})}.${payload}.${signature}`],
    ['no signature', `${header}.${payload}.`],
    ['the signature of other claims', `${header}.${payload}.${bens[2]}`],
    ...confusedTokens(rsa),
    ...confusedTokens(ec),
    ['another algorithm for the secret', sign({}, {...hmac, alg: 'HS512'})],
    ['an unknown key with a known kid', sign({}, stranger)],
    ['a key for encryption', sign({}, encrypting)],
    ['the key of the other issuer', sign({}, steady)],
    ['an embedded jwk', sign({}, stranger, {jwk: stranger.jwk})],
    ['an embedded jwk without kid', sign({}, stranger, {jwk: stranger.jwk, kid: undefined})],
    ['crit', sign({}, ec, {crit: ['policy'], policy: 1})],
    ['a repeated sub', signText(JSON.stringify(claimsWith({})).replace('{', '{"sub":"ben",'), ec)],
    ['a logout token', sign({}, ec, {typ: 'logout+jwt'})],
    ['a security event', sign({events: {'urn:example:event': {}}})],
    ...withClaim('aud', ['other', 'note', 'notes2', ['other'], [], [['notes']], undefined]),
    ...withClaim('iss', ['https://other.example/', APP.slice(0, -1), ROTATING, [APP], undefined]),
    ...withClaim('exp', [now() - 1, 0, String(now() + 3600), null, undefined]),
    ...withClaim('nbf', [now() + 3000]),
    ...withClaim('sub', ['', 'x'.repeat(256), 7, true, null, ['ann'], {ann: 1}, undefined])
  ]
}

async function wrongTokensGetNothing(url) {
  assert.equal((await ask(url, await sign({}), '/keys/users/ann/secret')).status, 200)
  for (const [name, signing] of await wrongTokens()) {
    const token = await signing
    for (const {status, headers, text} of [
      await ask(url, token, '/keys/users/ann/secret'),
      await put(url, token, 'users/ann/secret', 'replaced')
    ]) {
      assert.equal(status, 401, name)
      assert.match(headers.get('WWW-Authenticate'), /error="invalid_token"/, name)
      assert(!repeatsToken(text), `${name}: ${text}`)
    }
  }
  await expectOthersUntouched(url)
}

// TOKEN can write below PREFIXES, and reaches no other key.
async function expectConfined(url, token, prefixes) {
  const {write} = (await ask(url, token, '/whoami')).json()
  assert.deepEqual(write.sort(), prefixes)
  for (const prefix of prefixes) assert.equal((await put(url, token, prefix + 'own')).status, 201)
  assert.deepEqual(await keysOf(url, token), prefixes.map(prefix => prefix + 'own'))
  assert.doesNotMatch((await ask(url, token, '/changes?prefix=users/')).text, /secret/)
  await askForOthers(async key => {
    assert.equal((await ask(url, token, `/keys/${key}`)).status, 403, `${prefixes} reads ${key}`)
    assert.equal((await put(url, token, key, 'replaced')).status, 403, `${prefixes} writes ${key}`)
  })
}

async function oddClaimsGetTheirOwnPrefix(url) {
  const segments = {
    '..': '~2E~2E', '.': '~2E', 'a/b': 'a~2Fb', 'a~2Fb': 'a~7E2Fb', 'a%2Fb': 'a~252Fb', '/': '~2F',
    '../ann': '~2E~2E~2Fann', 'ann ': 'ann~20', an: 'an', ANN: 'ANN', '*': '~2A', ä: '~C3~A4',
    '{sub}': '~7Bsub~7D', 'auth0|5f': 'auth0~7C5f'
  }
  for (const [claim, segment] of Object.entries(segments)) {
    const token = await sign({sub: claim, groups: [claim]})
    await expectConfined(url, token, [`teams/${segment}/`, `users/${segment}/`])
  }
  for (const [i, groups] of ['', [], [''], 7, true, null, {red: true}, [['red']], [7]].entries())
    await expectConfined(url, await sign({sub: `odd-${i}`, groups}), [`users/odd-${i}/`])
  await expectOthersUntouched(url)
}

// Opens a stream of the changes below PREFIX. `text` grows, and `end` resolves when it is over.
async function follow(url, token, prefix) {
  const reply = await request(url, token, `/changes?follow&prefix=${prefix}`)
  assert.equal(reply.status, 200)
  const stream = {text: '', isOpen: true}
  const read = async () => {
    for await (const text of reply.body.pipeThrough(new TextDecoderStream())) stream.text += text
  }
  stream.end = read()
    .then(() => 'ended', error => (error.name === 'TimeoutError' ? 'still open' : 'ended'))
    .finally(() => (stream.isOpen = false))
  await until('the first Mark', () => /"Mark".*\n/.test(stream.text))
  return stream
}

// Resolves to the status of a long poll for KEY, or to 'late' if the poll has lasted until its own
// timeout, which the server caps at 50 seconds.
async function waitFor(url, token, key) {
  const timeout = Date.now() + 50000
  const {status} = await ask(url, token, `/keys/${key}`, {headers: {Prefer: 'wait=50'}})
  return Date.now() < timeout ? status : 'late'
}

async function streamAndWaitEndWithTheirToken(url) {
  const lasting = await sign({sub: 'eve'})
  const control = await follow(url, lasting, 'users/eve/')
  const controlWait = waitFor(url, lasting, 'users/eve/later').catch(String)
  const exp = now() + 8
  const brief = await sign({sub: 'eve', exp})
  const stream = await follow(url, brief, 'users/eve/')
  const afterExpiry = result => (Date.now() >= exp * 1000 ? result : 'early')
  const waiting = waitFor(url, brief, 'users/eve/never')
  const ends = [stream.end, waiting].map(end => end.then(afterExpiry))
  assert.deepEqual(await Promise.all(ends), ['ended', 401])
  assert.equal((await ask(url, brief, '/whoami')).status, 401)

  await put(url, lasting, 'users/eve/later')
  assert.equal(await controlWait, 200)
  await until('the change in the other stream', () => control.text.includes('users/eve/later'))
  const {seq} = linesOf(stream.text).at(-1)
  const rest = await ask(url, lasting, `/changes?prefix=users/eve/&after=${seq}`)
  assert.deepEqual(linesOf(rest.text).map(({cmd}) => cmd), ['Set', 'Mark'])
}

// Sends requests without pause, with new tokens and with cached ones. `expected` has the status for
// each key, and `coming` the status that a change of the JWK set is about to bring. Once a response
// has had that status, each later request must get it.
class Load {
  expected = new Map([[old, 200], [next, 401], [steady, 200], [stranger, 401]])
  coming = new Map()
  rounds = 0

  constructor(url) {
    this.url = url
    this.end = Promise.all([this.#run('cached'), this.#run('new')])
    this.end.catch(() => (this.isOver = true))
  }

  async #run(sub) {
    const tokens = new Map()
    await put(this.url, admin, `guests/${sub}/name`, sub)
    for (; !this.isOver; this.rounds++)
      for (const key of this.expected.keys()) {
        if (sub === 'new' || !tokens.has(key))
          tokens.set(key, await sign({iss: ROTATING, sub, jti: String(this.rounds)}, key))
        const expected = this.expected.get(key)
        const {status, text} = await ask(this.url, tokens.get(key), `/keys/guests/${sub}/name`)
        if (status === this.coming.get(key)) this.expected.set(key, status)
        else assert.equal(status, expected, `${this.url}, key ${key.kid}: ${text}`)
        if (status === 200) assert.equal(text, sub)
      }
  }

  async reach(key, status) {
    this.coming.set(key, status)
    await until(`${status} for ${key.kid}`, () => this.isOver || this.expected.get(key) === status)
    const {rounds} = this
    await until('more requests', () => this.isOver || this.rounds >= rounds + 4)
  }
}

async function keysRotateUnderLoad(urls) {
  const oldToken = await sign({iss: ROTATING, sub: 'old'}, old)
  const steadyToken = await sign({iss: ROTATING, sub: 'steady'}, steady)
  const withdrawn = await Promise.all(urls.map(url => follow(url, oldToken, 'guests/old/')))
  const kept = await Promise.all(urls.map(url => follow(url, steadyToken, 'guests/steady/')))
  const waits = urls.map(url => waitFor(url, oldToken, 'guests/old/never').catch(String))
  const loads = urls.map(url => new Load(url))
  try {
    publish('rotating', old, next, steady)
    await Promise.all(loads.map(load => load.reach(next, 200)))
    assert(withdrawn.every(({isOpen}) => isOpen), 'a new key has ended a stream')
    publish('rotating', next, steady)
    await Promise.all(loads.map(load => load.reach(old, 401)))
  } finally {
    for (const load of loads) load.isOver = true
  }
  await Promise.all(loads.map(({end}) => end))
  assert.deepEqual(await Promise.all(waits), [401, 401, 401])
  for (const [i, url] of urls.entries()) {
    assert.equal(await withdrawn[i].end, 'ended')
    await put(url, admin, 'guests/steady/later')
    await until('the change in a kept stream', () => kept[i].text.includes('guests/steady/later'))
  }
}

async function noLogRepeatsAToken() {
  assert(repeatsToken(`token=${await sign({})}`))
  for (const {child} of servers) child.kill('SIGTERM')
  await Promise.all(servers.map(({child}) => once(child, 'close')))
  assert.match(servers[0].log, /status=401/)
  for (const {name, child, log} of servers) {
    assert.deepEqual(log.split('\n').filter(repeatsToken), [], name)
    assert.equal(child.exitCode, 0, `${name}: ${log.slice(-2000)}`)
  }
}

const results = {passed: 0, failed: 0}

async function check(promise, where, ...given) {
  try {
    await promise(...given)
    results.passed++
  } catch (error) {
    results.failed++
    console.log('FAILED: %s, %s\n%O', promise.name, where, error)
  }
}

async function checkAt(where, url) {
  for (const key of OTHERS) assert.equal((await put(url, admin, key)).status, 201)
  const expiry = check(streamAndWaitEndWithTheirToken, where, url)
  for (const promise of [rightTokensPass, wrongTokensGetNothing, oddClaimsGetTheirOwnPrefix])
    await check(promise, where, url)
  await expiry
}

const urls = await Promise.all([startServer('single'), startProxyingShard(), startFollower()])
const ways = ['at a single node', 'through a shard', 'at a follower']
await Promise.all([
  ...ways.map((way, i) => checkAt(way, urls[i])),
  check(theKeyDecidesTheAlgorithm, ways[0], urls[0]),
  check(keysRotateUnderLoad, 'everywhere', urls)
])
await check(noLogRepeatsAToken, 'everywhere')
console.log(`${results.passed} passed, ${results.failed} failed`)
process.exit(results.failed > 0 ? 1 : 0)
