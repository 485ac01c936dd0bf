#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Promise: the parsers of the JavaScript client lose nothing, and its calls obey signals and
// clocks. A supplied `fetch` stands in for the server. ARYAVARTH_SEED chooses the inputs.
import assert from 'node:assert/strict'
import {createHash, randomInt} from 'node:crypto'
import {getEventListeners, once} from 'node:events'
import {createReadStream} from 'node:fs'
import {inspect} from 'node:util'
import {parseAddresses} from '../../clients/javascript/addresses.js'
import {LockLost, Locked, Unavailable, connect} from '../../clients/javascript/client.js'
import {keyOf, pathOf} from '../../clients/javascript/keys.js'
import {verdictOf} from '../../clients/javascript/runtime.js'
import {decode, encode} from '../../clients/javascript/values.js'
import {check, pause, report} from '../clients/browse/servers.mjs'

const ROUNDS = 3000
const seed = process.env.ARYAVARTH_SEED ?? randomInt(2 ** 31)
console.log(`ARYAVARTH_SEED=${seed}`)
let draws = 0
const below = end => createHash('sha1').update(`${seed}/${draws++}`).digest().readUInt32BE() % end
const pick = choices => choices[below(choices.length)]
const some = (make, most = 8) => Array.from({length: 1 + below(most)}, make)
const textOf = pieces => some(() => pick(pieces)).join('')
const randomText = () => textOf([...'"\\ ,:[-\n\0\ufeffé😀', '$1', '12345678901234567890'])
const clientOf = fetch => connect({servers: 'http://mock', token: '', fetch})

function randomJson(depth) {
  const leaves = [null, true, 0.1, 2 ** 53 - 1, 2 ** 53, -1e20, 1e300, 2n ** 53n, -(10n ** 30n)]
  const kind = below(depth ? 4 : 2)
  if (kind < 2) return kind ? pick(leaves) : randomText()
  const items = some(() => randomJson(depth - 1), 3)
  return kind === 2 ? items : Object.fromEntries(items.map(item => [randomText(), item]))
}

await check('any bytes become a key whose URL names these bytes', () => {
  const pieces = [...'/.#?%+\\ a\0é€😀\ufeff', [0xff], [0x80], [0xc3], [0xe2, 0x82], [0xf0],
    [0xed, 0xa0, 0x80], [0xc0, 0xaf]].map(piece => Buffer.from(piece))
  for (let round = 0; round < ROUNDS; round++) {
    const bytes = Buffer.concat(some(() => pick(pieces)))
    const {pathname} = new URL('http://mock' + pathOf(keyOf({key_b64: bytes.toString('base64')})))
    const [, isBase64, name] = /^\/keys(-b64)?\/(.*)$/.exec(pathname)
    assert.deepEqual(Buffer.from(decodeURIComponent(name), isBase64 ? 'base64url' : 'utf8'), bytes)
  }
})

await check('values with large integers and floats come back with their types', () => {
  for (let round = 0; round < ROUNDS; round++) {
    const value = randomJson(3)
    const {body, type} = encode(value)
    assert.deepEqual(decode(Buffer.from(body), type), value)
  }
})

await check('random text is JSON only if JSON.parse agrees, and otherwise stays bytes', () => {
  for (let round = 0; round < ROUNDS; round++) {
    const text = textOf([...'[]{}",:\\-0.e', '12345678901234567890'])
    const bytes = Buffer.from(text)
    const agrees = decode(bytes, 'application/json') === bytes ? assert.throws : assert.doesNotThrow
    agrees(() => JSON.parse(text))
  }
})

await check('a password with any punctuation is in no address and no error', () => {
  for (let round = 0; round < ROUNDS; round++) {
    const noise = () => textOf([...'@/:,?#%[ 1\\'])
    const servers = `${pick(['', 'http://'])}user:${noise()}secret${noise()}@host:1`
    let shown
    try {
      shown = parseAddresses(servers).map(address => address.url)
    } catch (error) {
      assert.ok(error instanceof TypeError)
      shown = error
    }
    assert.doesNotMatch(inspect(shown), /secret/, servers)
  }
})

await check('a feed that is split and cut anywhere delivers each change once', async () => {
  const values = Array.from({length: 60}, randomText)
  const batches = values.map((value, i) =>
    `${JSON.stringify({cmd: 'Set', key: 'k', value})}\n\n{"cmd":"Mark","seq":${i + 1}}\n`)
  const kv = clientOf(async url => {
    const after = Number(new URL(url).searchParams.get('after'))
    const bytes = [...Buffer.from(batches.slice(after).join('')).subarray(0, 250 + below(500))]
    const pull = stream =>
      bytes.length ? stream.enqueue(new Uint8Array(bytes.splice(0, 1 + below(9)))) : stream.close()
    const headers = {'content-type': 'application/x-ndjson'}
    return new Response(new ReadableStream({pull}), {headers})
  })
  const seen = []
  for await (const {value} of kv.watch('', {as: 'text'}))
    if (seen.push(value) === values.length) break
  assert.deepEqual(seen, values)
})

await check('a signal ends a hanging call with its reason, and keeps no listener', async () => {
  const kv = clientOf(() => new Promise(() => {}))
  const calls = [options => kv.get('k', options), options => kv.set('k', 1, options),
    options => kv.watch('', options).next()]
  for (const call of calls) {
    const controller = new AbortController()
    const result = call({signal: controller.signal})
    controller.abort(new Error('enough'))
    await assert.rejects(result, /enough/)
    assert.deepEqual(getEventListeners(controller.signal, 'abort'), [])
  }
})

await check('the stream of a missing file rejects setStream, and ends no process', async () => {
  const kv = clientOf(async (url, {body}) => {
    await new Promise(resolve => source.on('close', resolve))
    await body.getReader().read()
  })
  const source = createReadStream(new URL('missing', import.meta.url))
  await assert.rejects(kv.setStream('k', source), {code: 'ENOENT'})
})

await check('a lock is lost after the machine was suspended for its TTL', async () => {
  const kv = clientOf(async () => new Response('{"seq":1,"deleted":1}'))
  const {now} = Date
  const held = []
  const result = kv.lock('k', {ttl: 3600}, lock => {
    held.push(lock.held)
    Date.now = () => now() + 3600e3
    held.push(lock.held)
    Date.now = now
  })
  await assert.rejects(result, LockLost)
  assert.deepEqual(held, [true, false])
})

await check("another server's page is neither a value nor a confirmation", async () => {
  const kv = clientOf(async () => new Response('<h1>Sign in</h1>'))
  const calls = [kv.get('k'), kv.set('k', 1), kv.delete('k'), kv.expire('k', 1), kv.count(),
    kv.list().next(), kv.watch().next(), kv.transaction([]), kv.lock('k', assert.fail)]
  await Promise.all(calls.map(call => assert.rejects(call, /not from Aryavarth/)))
})

await check('calls beyond 64 wait unsent, but the renewal of a lock does not', async () => {
  let sent, gate, open, onRenewal
  const kv = clientOf(async url => {
    if (url.includes('renew=true')) onRenewal?.()
    if (url.includes('lock=')) return new Response('{"seq":1,"deleted":1}')
    sent++
    return gate.then(() => new Response('1'))
  })
  const burst = async () => {
    sent = 0
    gate = new Promise(resolve => (open = resolve))
    const calls = Array.from({length: 200}, () => kv.incr('k', 1, {timeout: 60}))
    await assert.rejects(kv.incr('k', 1, {timeout: 0.05}), Unavailable)
    await assert.rejects(kv.get('k', {signal: AbortSignal.timeout(1)}), {name: 'TimeoutError'})
    await new Promise(resolve => (onRenewal = resolve))
    assert.equal(sent, 64)
    open()
    await Promise.all(calls)
    assert.equal(sent, 200)
  }
  await kv.lock('k', {ttl: 3600, interval: 0.05}, () => burst().then(burst))
})

await check('the waiters of one lock share one long poll, and delay no other lock', async () => {
  const polled = []
  let open, isOpen = false
  const gate = new Promise(resolve => (open = resolve))
  const kv = clientOf(async (url, {signal}) => {
    if (url.includes('lock='))
      return new Response('{"seq":1,"deleted":1}', {status: isOpen ? 200 : 423})
    if (url.endsWith('.lock')) polled.push(url.split('/').pop())
    await Promise.race([gate, once(signal, 'abort')])
    signal.throwIfAborted()
    return new Response('{"type":"/problems/key-not-found"}', {status: 404})
  })
  const first = new AbortController()
  const aborted = kv.lock('a', {signal: first.signal}, assert.fail)
  const calls = [...'a'.repeat(100), 'b'].map(key => kv.lock(key, () => {}))
  await assert.rejects(kv.lock('a', {wait: 0.05}, assert.fail), Locked)
  while (!polled.includes('b.lock')) await pause(1)
  assert.deepEqual(polled, ['a.lock', 'b.lock'])
  first.abort()
  await assert.rejects(aborted, {name: 'AbortError'})
  isOpen = true
  open()
  await Promise.all(calls)
  assert.equal(polled.length, 102)
})

await check('a stream of text may split a surrogate pair, but not leave one unpaired', async () => {
  const stored = []
  const kv = clientOf(async (url, {body, signal}) => {
    const text = await Promise.race([new Response(body).text(), once(signal, 'abort')])
    signal.throwIfAborted()
    stored.push(text)
    return new Response(null, {headers: {etag: '"7"'}})
  })
  const [high, low] = '😀'.split('')
  await kv.setStream('k', ['a' + high, '', low + high, low, '😀'])
  for (const chunks of [[low], ['a', high], [high, 'a'], [high, Buffer.from('a'), low]])
    await assert.rejects(kv.setStream('k', chunks), /unpaired surrogate/)
  assert.deepEqual(stored, ['a😀😀😀'])
})

const failure = cause => new TypeError('fetch failed', {cause})
const refused = () => failure({code: 'ECONNREFUSED'})

await check('waiting calls poll in turns, and end at their deadline or signal', async () => {
  let isUp = true, polls = 0
  const kv = clientOf(async () => {
    if (isUp) return new Response('1')
    polls++
    throw refused()
  })
  await kv.incr('k')
  isUp = false
  const start = performance.now()
  const calls = Array.from({length: 50}, () => kv.incr('k', 1, {timeout: 60}))
  await Promise.all([assert.rejects(kv.incr('k', 1, {timeout: 0.3}), Unavailable),
    assert.rejects(kv.get('k', {signal: AbortSignal.timeout(100)}), {name: 'TimeoutError'})])
  assert.ok(polls < 56 + (performance.now() - start) / 40, `${polls} polls`)
  isUp = true
  await Promise.all(calls)
})

await check('a call waits neither for a certificate nor for a server never seen', async () => {
  let error = refused(), tries = 0
  const kv = clientOf(async () => {
    tries++
    if (error) throw error
    return new Response('1')
  })
  await assert.rejects(kv.count(), Unavailable)
  assert.equal(tries, 1)
  error = undefined
  await kv.incr('k')
  error = failure({code: 'CERT_HAS_EXPIRED'})
  tries = 0
  await assert.rejects(kv.count(), Unavailable)
  assert.equal(tries, 1)
})

await check('only a silence costs a ping, also for a new client on the same fetch', async () => {
  const clocks = [[Date, Date.now], [performance, performance.now]]
  const setClock = (clock, value) =>
    Object.defineProperty(clock, 'now', {value, configurable: true, writable: true})
  const paths = []
  let monotonicMs = performance.now(), wallMs = 0, blockedMs = 0
  const fetch = async url => {
    paths.push(url.split(/[/?]/)[3])
    monotonicMs += blockedMs
    return new Response('1')
  }
  try {
    setClock(Date, () => wallMs)
    setClock(performance, () => monotonicMs)
    const kv = clientOf(fetch)
    await kv.incr('k')
    await kv.incr('k')
    wallMs += 1000 // The machine was suspended.
    await clientOf(fetch).incr('k')
    blockedMs = 2000 // The event loop sees the next reply late.
    await kv.incr('k')
    blockedMs = 0
    await kv.incr('k')
  } finally {
    for (const [clock, now] of clocks) setClock(clock, now)
  }
  assert.deepEqual(paths, ['keys', 'keys', 'livez', 'keys', 'keys', 'livez', 'keys'])
})

await check('an option that fetch refuses is replaced, and no redirect is followed', async () => {
  let status = 200, refusals = 0
  const kv = clientOf(async (url, {redirect, cache}) => {
    if (redirect === 'manual' && !cache) return new Response('1', {status})
    refusals++
    throw new TypeError(cache ? 'Unsupported cache mode: no-cache' : 'Invalid redirect value')
  })
  assert.deepEqual([await kv.incr('k'), await kv.incr('k'), refusals], [1, 1, 2])
  status = 307
  await assert.rejects(kv.incr('k'), {name: 'Unavailable', message: /unexpected redirect/})
})

await check('each runtime gets the options with which it repeats no write', async () => {
  const found = {}
  for (const name of ['Node', 'Bun', 'Deno', 'WebSocketPair']) {
    globalThis[name] = {}
    const {atMostOnce} = await import(`../../clients/javascript/runtime.js?${name}`)
    delete globalThis[name]
    found[name] = [{method: 'PUT', body: 'a'}, {method: 'POST'}, {method: 'DELETE'}].map(atMostOnce)
      .map(init => init.body instanceof ReadableStream ? 'stream' : init.keepalive ?? 'plain')
  }
  assert.deepEqual(found, {Node: ['plain', 'plain', 'plain'], Bun: [false, false, false],
    Deno: ['stream', 'stream', 'stream'], WebSocketPair: ['plain', 'plain', 'stream']})
})

await check("Deno's errors tell what was sent, and ours do not show their key", async () => {
  const messageOf = (url, text) => `error sending request for url (${url}): client error ${text}`
  for (const [text, verdict] of [['(Connect): tcp connect error: Connection refused', 'refused'],
    ['(Connect): invalid peer certificate: UnknownIssuer', 'rejected'],
    ['(SendRequest): connection closed before message completed', 'broken']]) {
    assert.equal(verdictOf({message: messageOf('http://mock', text)}), verdict)
    const kv = clientOf(async url => Promise.reject(failure({message: messageOf(url, text)})))
    await assert.rejects(kv.incr('session-id'), error => !error.message.includes('session-id'))
  }
})

await check('by default, an upload may drain for a minute after its last chunk', async () => {
  const clock = performance.now.bind(performance)
  const kv = clientOf(async (url, {body}) => {
    await new Response(body).text()
    Object.defineProperty(performance, 'now', {value: () => clock() + 60e3})
    await pause(1500)
    return new Response(null, {headers: {etag: '"7"'}})
  })
  assert.equal(await kv.setStream('k', new Blob(['v'])), 7)
})

await check('an undefined ifSeq, and a file name as a stream, are refused', async () => {
  const kv = clientOf(assert.fail)
  await assert.rejects(kv.set('k', 1, {ifSeq: undefined}), TypeError)
  await assert.rejects(kv.transaction([{delete: 'k', ifSeq: undefined}]), TypeError)
  await assert.rejects(kv.setStream('k', 'photo.jpg'), TypeError)
})

report()
