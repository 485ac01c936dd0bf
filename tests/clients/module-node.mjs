#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Promise: /aryavarth.js runs in Node. It sends a write only as the user who made it, and loses
// none to an expired token, a rate or a quota:
//   tests/clients/module-node.mjs PROGRAM FOLDER      FOLDER is for stores
// The cases run at once, each with users of its own. ARYAVARTH_ONE_IN shortens the queue that meets
// the rate. The last line is "N passed, N failed".
import assert from 'node:assert/strict'
import {execFile} from 'node:child_process'
import {writeFileSync} from 'node:fs'
import {promisify} from 'node:util'
import {expiredJwtOf, jwtOf, startServer} from './browse/issuer.mjs'
import {check, folder, report, until} from './browse/servers.mjs'

const server = await startServer('--user-streams', '2')
const modulePath = `${folder}/aryavarth.mjs`
writeFileSync(modulePath, await (await server.ask('aryavarth.js')).text())
const {open} = await import(modulePath)

// The network between the module and the server, which notes the requests of each JWT subject.
const users = new Map()
const realFetch = fetch
globalThis.fetch = async (url, options = {}) => {
  const payload = new Headers(options.headers).get('Authorization')?.split('.')[1]
  const user = payload && users.get(JSON.parse(Buffer.from(payload, 'base64url')).sub)
  if (user?.isOffline) throw new TypeError('fetch failed')
  if (options.method === 'PUT') await user?.beforePut?.()
  const request = {url, method: options.method ?? 'GET', atMs: performance.now()}
  user?.requests.push(request)
  const reply = await realFetch(url, options)
  request.status = reply.status
  if (user?.losesReplies) throw new TypeError('fetch failed')
  await user?.beforeReply?.(request)
  if (user?.editProblem && !reply.ok)
    return new Response(JSON.stringify(user.editProblem(await reply.json())), reply)
  if (!user?.beforeEvent || !url.includes('changes?follow')) return reply
  let rest = ''
  const transform = async (chunk, stream) => {
    const events = (rest + Buffer.from(chunk)).split('\n\n')
    rest = events.pop()
    for (const event of events) {
      await user.beforeEvent(event)
      stream.enqueue(Buffer.from(event + '\n\n'))
    }
  }
  return new Response(reply.body.pipeThrough(new TransformStream({transform})), reply)
}

function newUser(sub) {
  const user = {requests: [], token: () => jwtOf(sub)}
  user.sent = method => user.requests.filter(request => request.method === method)
  user.watches = () => user.requests.filter(({url}) => url.includes('changes?follow'))
  users.set(sub, user)
  return user
}

// Returns a function that stops the feed of USER before the next event that matches a pattern. It
// resolves to a function that lets the feed go on.
function delayFeed(user) {
  const waiting = []
  user.beforeEvent = text =>
    waiting[0]?.pattern.test(text) && new Promise(release => waiting.shift().resolve(release))
  return pattern => new Promise(resolve => waiting.push({pattern, resolve}))
}

const openStore = (prefix, token) => open({url: server.url, prefix, token})
const valuesOf = store => store.list().map(({value}) => value)
const shows = (store, ...values) => until(values, () => `${valuesOf(store)}` === `${values}`)
const hasStatus = (store, status) => until(status, () => store.status === status)

const cases = {
  async 'a script writes, and exits after close()'() {
    const script = `const {open} = await import(${JSON.stringify(modulePath)})
      const store = await open({url: '${server.url}', prefix: 'script/', token: 'for-anna'})
      await store.add('script/', 'done')
      await store.present('script/~')
      await store.flush()
      gc()
      await store.get('script/missing') // Finalizers run meanwhile.
      store.close()
      console.log(store.user)`
    const options = ['--expose-gc', '--input-type=module', '-e', script]
    const {stdout} = await promisify(execFile)(process.execPath, options, {timeout: 30000})
    assert.equal(stdout, 'anna\n')
    assert.deepEqual(await server.written('script/'), ['anna: done', 'anna: {}'])
  },

  async 'open() says what it lacks'() {
    await assert.rejects(open(), /needs the `url`/)
    await assert.rejects(openStore('users/'), /the option `token`/)
    await assert.rejects(openStore('users/{sub}/', 'for-anna'), /not a JWT/)
    await assert.rejects(openStore('users/', 'wrong'), {status: 401})
    await assert.rejects(openStore('users/', () => jwtOf('a', {aud: 'b'})), {status: 401})
    await assert.rejects(openStore('script/', () => jwtOf('a')), {status: 403})
    await assert.rejects(openStore('users/', () => ({jwt: 'a'})), /must give a string/)
    const error = new Error('login required')
    await assert.rejects(openStore('users/', () => Promise.reject(error)), found => found === error)
  },

  async '{sub} is what /whoami says, also without the server'() {
    for (const sub of ['auth0|5f', '..', 'a/b~', 'Zoë 😀', '$&']) {
      const user = Object.assign(newUser(sub), {isOffline: true})
      const store = await openStore('users/{sub}/', user.token)
      await store.add(store.prefix, 'offline')
      assert.deepEqual([store.user, store.status], [null, 'Offline, 1 not saved yet'])
      user.isOffline = false
      await store.renewToken()
      await store.flush()
      const me = await (await store.fetch('whoami')).json()
      await until('the name', () => store.user === me.name)
      assert.deepEqual([store.sub, store.prefix], [me.sub, `users/${me.sub}/`])
      assert.deepEqual(await server.written(store.prefix), [`${me.name}: offline`])
    }
  },

  async 'list() gives the same array until an item changes'() {
    const store = await openStore('list/', 'for-anna')
    const {list} = store
    for (const key of ['a/1', 'a/2']) await server.put('list/' + key, key)
    await shows(store, 'a/1', 'a/2')
    const [all, some] = [list(), list('list/a/')]
    assert(list() === all && list('list/a/') === some)
    await server.put('list/b', 'b')
    await shows(store, 'a/1', 'a/2', 'b')
    assert(list('list/a/') === some && list()[0] === all[0] && all.length === 2)
    list().reverse().pop()
    assert.deepEqual(valuesOf(store), ['a/1', 'a/2', 'b'])
    store.remove('list/b')
    assert.deepEqual(valuesOf(store), ['a/1', 'a/2'])
  },

  async 'a frozen item can be set, again and again'() {
    await server.put('frozen/1', 'old')
    const store = await openStore('frozen/', 'for-anna')
    const item = Object.freeze(store.list()[0])
    for (const value of ['new', 'newer']) await store.set(item, value).then(() => store.flush())
    assert.deepEqual(await server.written('frozen/'), ['anna: newer'])
  },

  async 'incr() counts, and is neither queued nor repeated'() {
    const user = newUser('counter')
    let token = user.token
    const store = await openStore('users/{sub}/', () => token())
    const key = store.prefix + 'n'
    assert.deepEqual([await store.incr(key), await store.incr(key, -5)], [1, -4])
    await assert.rejects(store.incr(key, 0.5), RangeError)
    await assert.rejects(store.incr('shared/n'), RangeError)
    for (const trouble of ['isOffline', 'losesReplies']) {
      user[trouble] = true
      await assert.rejects(store.incr(key), TypeError)
      user[trouble] = false
    }
    token = () => expiredJwtOf('counter')
    await assert.rejects(store.incr(key), {status: 401})
    token = user.token
    assert.deepEqual([await store.incr(key, 0), user.sent('POST').length], [-3, 5])
    store.set(store.prefix + 'text', 'text')
    await assert.rejects(store.incr(store.prefix + 'text'), /is queued/)
    await store.flush()
    await assert.rejects(store.incr(store.prefix + 'text'), {status: 409})
  },

  async 'a delayed feed takes back no write'() {
    const user = newUser('reader')
    const next = delayFeed(user)
    const store = await openStore('users/{sub}/', user.token)
    const [key, witness] = [store.prefix + 'n', store.prefix + 'witness']
    const writes = [
      [() => store.incr(key, 4), '5'],
      [() => store.present(key, 'here'), 'here'],
      [() => store.remove({key, value: '1'}).then(() => store.flush()), undefined]
    ]
    for (const [i, [write, wanted]] of writes.entries()) {
      // The feed has an older value of KEY on its way. The witness shows when that has arrived.
      const [older, newer] = [next(/witness/), next(/reader\/n/)]
      const values = Object.entries({[key]: '1', [witness]: `${i}`})
      const batch = values.map(([key, value]) => ({cmd: 'Set', key, value, type: 'text/plain'}))
      await server.ask('changes', {method: 'POST', body: JSON.stringify(batch)})
      const release = await older
      await write()
      release()
      await until('the older change', () => store.list(witness)[0]?.value === `${i}`)
      assert.deepEqual([await store.get(key), store.list(key)[0]?.value], [wanted, wanted])
      ;(await newer)()
    }
    store.close()
  },

  async 'a feed that begins anew takes back no write'() {
    const user = newUser('restarter')
    const next = delayFeed(user)
    let groups = []
    for (const name of ['removed', 'witness']) await server.put('users/restarter/' + name, name)
    const store = await openStore('users/{sub}/', () => jwtOf('restarter', {groups}))
    const snapshot = next(/witness/)
    next(/"Rm"/)
    groups = ['other'] // With other permissions, the store loads all keys again.
    await store.renewToken()
    const release = await snapshot
    await store.remove(store.prefix + 'removed')
    await store.set(store.prefix + 'a', 'new')
    await store.flush()
    const before = store.list(store.prefix + 'witness')
    release()
    await until('the snapshot', () => store.list(store.prefix + 'witness') !== before)
    assert.deepEqual(valuesOf(store), ['new', 'witness'])
    store.close()
  },

  async 'a user may have more stores than streams'() {
    const {url, put} = await startServer()
    const prefixes = Array.from({length: 10}, (_, i) => `users/crowd/${i}/`)
    const token = jwtOf('crowd')
    const all = await Promise.all(prefixes.map(prefix => open({url, prefix, token})))
    for (const prefix of prefixes) await put(prefix + 'n', 'news')
    for (const store of all) await shows(store, 'news')
    for (const store of all) store.close()
  },

  async 'after a 401 it asks once more, then backs off'() {
    const user = newUser('late')
    const answers = []
    let usual = user.token
    const store = await openStore('users/{sub}/', () => answers.shift() ?? usual())
    answers.push(expiredJwtOf('late'))
    assert.equal((await store.fetch('whoami')).status, 200)
    usual = () => expiredJwtOf('late')
    user.requests.length = 0
    await store.add(store.prefix, 'kept')
    await until('the next attempt', () => user.requests.length > 2)
    assert(user.requests[2].atMs - user.requests[1].atMs > 1000)
    await store.renewToken()
    await hasStatus(store, 'Signed out, 1 not saved yet')
    usual = user.token
    await store.renewToken()
    await store.flush()
    assert.deepEqual(await server.written(store.prefix), ['app.late: kept'])
  },

  async 'a watch goes on after its token has expired'() {
    const user = newUser('brief')
    let token = () => jwtOf('brief', {exp: Math.ceil(Date.now() / 1000) + 2})
    const store = await openStore('users/{sub}/', () => token())
    token = user.token
    const opened = user.watches().length // On a busy host, the first one gets a 401.
    // The server looks at the token when it has something to send.
    await until('the next watch', async () => {
      await server.put('users/brief/n', 'before')
      return user.watches().length > opened
    })
    await server.put('users/brief/n', 'after')
    await shows(store, 'after')
    assert.match(user.watches()[opened].url, /&after=\d+/)
  },

  async 'a token with other groups shows their keys'() {
    for (const team of ['red', 'blue']) await server.put(`teams/${team}/1`, team)
    let groups = ['red']
    const store = await openStore('teams/', () => jwtOf('member', {groups}))
    assert.deepEqual(valuesOf(store), ['red'])
    groups = ['blue']
    await store.renewToken()
    await shows(store, 'blue')
  },

  async 'a queued write waits for its author'() {
    const others = {
      'another subject': () => jwtOf('next'),
      'another issuer': sub => jwtOf(sub, {iss: 'https://other.example/'}),
      'a token of the file': () => 'for-ben',
      nobody: () => null
    }
    const waitFor = async ([name, other], i) => {
      const [user, prefix] = [newUser('author' + i), `shared/open/${i}/`]
      let token = user.token
      const store = await openStore(prefix, () => token('author' + i))
      user.isOffline = true
      await store.add(prefix, 'first')
      token = other
      user.isOffline = false
      await until(name, () => store.user !== 'app.author' + i)
      const seconds = store.user ? [`${store.user}: second`] : []
      assert.deepEqual(valuesOf(store), [])
      if (store.user) await store.add(prefix, 'second')
      await store.flush()
      assert.deepEqual(await server.written(prefix), seconds)
      token = user.token
      await store.renewToken()
      await store.flush()
      assert.deepEqual(await server.written(prefix), [`app.author${i}: first`, ...seconds])
    }
    await Promise.all(Object.entries(others).map(waitFor))
  },

  async 'a write belongs to the user who is shown, or to that of its key'() {
    let sub = 'one'
    const token = () => jwtOf(sub)
    const shared = await openStore('shared/m/', token)
    const own = await openStore('users/{sub}/', token)
    const first = shared.add('shared/m/', 'by one')
    sub = 'two' // The stores have not noticed yet.
    await assert.rejects(shared.incr('shared/m/n'), /user has changed/)
    sub = 'three'
    await assert.rejects(shared.add('shared/m/', 'shown as two'), /user has changed/)
    await Promise.all([first, shared.add('shared/m/', 'by three'), own.renewToken()])
    await own.set('users/one/draft', 'saved late')
    await Promise.all([shared.flush(), own.flush()])
    assert.deepEqual([shared.user, own.prefix, own.list()], ['app.three', 'users/three/', []])
    sub = 'one'
    for (const store of [shared, own]) await store.renewToken().then(() => store.flush())
    assert.deepEqual(await server.written('shared/m/'), ['app.one: by one', 'app.three: by three'])
    assert.deepEqual(await server.written('users/one/'), ['app.one: saved late'])
  },

  async 'with {sub}, the text of a user whom the store has not noticed is rejected'() {
    let sub = 'newcomer' // The store learns the name now, so no write waits for /whoami.
    const [store, prefix] = [await openStore('users/{sub}/', () => jwtOf(sub)), 'users/sitter/']
    sub = 'sitter'
    await store.renewToken()
    sub = 'newcomer'
    for (let i = 0; i < 2; i++) await assert.rejects(store.add(prefix, 'text'), /user has changed/)
    sub = 'sitter'
    await store.renewToken()
    assert.deepEqual([store.list(), await server.written(prefix)], [[], []])
  },

  async 'a write that token() does not vouch for is sent only if the user has stayed'() {
    const silences = [() => Promise.reject(new Error('offline')), () => new Promise(() => {})]
    const tryOut = async (silence, i) => {
      const [user, sub] = [newUser('stayer' + i), 'stayer' + i]
      let token = user.token
      const store = await openStore('users/{sub}/', () => token())
      const writeUnder = async (text, ...nextUsers) => {
        let answer
        const later = new Promise(resolve => (answer = resolve))
        token = () => Promise.race([silence(), later])
        await store.add(store.prefix, text)
        for (const next of nextUsers) {
          token = () => jwtOf(next)
          answer(token())
          await store.renewToken()
        }
        await store.flush()
      }
      await writeUnder('own', sub)
      await assert.rejects(writeUnder('foreign', 'guest' + i, sub), /another user may have/)
      assert.deepEqual(await server.written(store.prefix), [`app.${sub}: own`])
      assert.deepEqual(valuesOf(store), ['own', 'foreign'])
    }
    await Promise.all(silences.map(tryOut))
  },

  async 'a write waits for a slow token() to name its author'() {
    let token = () => jwtOf('before')
    const store = await openStore('shared/s/', () => token())
    const answer = new Promise(resolve => setTimeout(resolve, 3000, jwtOf('after')))
    token = () => answer
    await assert.rejects(store.add('shared/s/', 'typed'), /user has changed/)
    assert.deepEqual([store.sub, store.list()], ['after', []])
    token = () => jwtOf('before')
    await store.renewToken()
    assert.deepEqual([store.list(), await server.written('shared/s/')], [[], []])
  },

  async 'while token() rejects, a key of another user is not queued'() {
    let token = () => jwtOf('host')
    const store = await openStore('users/', () => token())
    token = () => Promise.reject(new Error('offline'))
    await assert.rejects(store.set('users/guest/1', 'private'), /offline/)
    await store.set('users/host/1', 'own')
    assert.deepEqual(valuesOf(store), ['own'])
    store.close()
  },

  async 'a write is rejected if the app has disowned the last user'() {
    let answer
    const changes = {
      nobody: () => null,
      'a refused token': () => 'wrong',
      'an open question': () => {
        if (answer) throw new Error('busy')
        return new Promise(resolve => (answer = resolve))
      }
    }
    for (const [name, change] of Object.entries(changes)) {
      let token = () => jwtOf('left ' + name)
      const store = await openStore('shared/r/', () => token())
      token = change
      const renewing = store.renewToken().catch(() => {})
      const adding = store.add('shared/r/', name)
      setImmediate(() => answer?.(jwtOf('entered')))
      await Promise.all([assert.rejects(adding, Error, name), renewing])
      token = () => jwtOf('left ' + name)
      await store.renewToken()
      token = () => Promise.reject(new Error('offline'))
      await store.set('shared/r/' + name, 'offline')
      assert.deepEqual(store.list().filter(item => item.isWaiting).length, 1)
      store.close()
    }
  },

  async 'no write enters the anonymous queue'() {
    let token = () => jwtOf('gone')
    const store = await openStore('shared/n/', () => token())
    const isRejected = () => assert.rejects(store.add('shared/n/', 'typed'), /Nobody is signed in/)
    token = () => null
    await isRejected()
    await isRejected()
    token = () => Promise.reject(new Error('offline'))
    await isRejected()
    token = () => jwtOf('gone')
    await store.renewToken()
    await store.signOut()
    await isRejected()
    assert.deepEqual(store.list(), [])
  },

  async 'a late answer of token() brings no earlier user back'() {
    let token = () => jwtOf('slow')
    const store = await openStore('users/{sub}/', () => token())
    let answer
    token = () => new Promise(resolve => (answer = resolve))
    const asking = store.fetch('whoami')
    token = () => jwtOf('quick')
    await store.renewToken()
    answer(jwtOf('slow'))
    await asking
    assert.equal(store.sub, 'quick')
  },

  async 'a write waits while token() rejects, whatever status its error has'() {
    let token = () => jwtOf('patient')
    const store = await openStore('users/{sub}/', () => token())
    let asked = 0
    token = () => Promise.reject(Object.assign(new Error(`try ${++asked}`), {status: 400}))
    await store.add(store.prefix, 'kept')
    await until('the second attempt', () => asked > 1)
    assert.equal(store.status, 'Live, 1 not saved yet')
    token = () => jwtOf('patient')
    await store.renewToken()
    await store.flush()
    assert.deepEqual(await server.written(store.prefix), ['app.patient: kept'])
  },

  async 'a store opens before the sign-in, and outlives the sign-out'() {
    let jwt
    const token = () => jwt
    const own = await openStore('users/{sub}/', token)
    const shared = await openStore('shared/v/', token)
    assert.deepEqual([own.status, own.user, shared.status], ['Signed out', null, 'Live'])
    await assert.rejects(own.add(own.prefix, 'nobody'), /Nobody is signed in/)
    await server.put('users/visitor/1', 'private')
    jwt = jwtOf('visitor')
    await shows(own, 'private')
    await own.signOut()
    await own.signOut() // A second click changes nothing.
    jwt = jwtOf('visitor') // The app still gives tokens, and a fresh one each time.
    await own.fetch('whoami')
    assert.deepEqual([own.status, own.sub, own.list()], ['Signed out', null, []])
    jwt = undefined
    await own.fetch('whoami')
    jwt = jwtOf('visitor')
    await shows(own, 'private')
    await shared.renewToken()
    assert.deepEqual([shared.list(), await server.written('shared/v/')], [[], []])
  },

  async 'queued writes wait out the rate, and keep their order'() {
    const user = newUser('busy')
    const store = await openStore('users/{sub}/', user.token)
    const length = Number(process.env.ARYAVARTH_ONE_IN ?? 1) > 1 ? 20 : 300
    const texts = Array.from({length}, (_, i) => `note ${i}`)
    user.isOffline = true
    await Promise.all(texts.map(text => store.add(store.prefix, text)))
    assert.deepEqual(valuesOf(store), texts)
    user.isOffline = false
    // Batches overdraw the allowance, however slow the machine is with single writes.
    const batch = [...Array(101).keys()].map(i => ({cmd: 'Set', key: 'shared/b' + i, value: ''}))
    const overdraw = () => store.fetch('changes', {method: 'POST', body: JSON.stringify(batch)})
    user.beforePut = () => user.sent('PUT').some(({status}) => status === 429) || overdraw()
    await store.renewToken()
    await store.flush()
    assert.deepEqual(await server.written(store.prefix), texts.map(text => 'app.busy: ' + text))
    const puts = user.sent('PUT')
    const waitAfter = ({status, atMs}, i) => (status === 429 ? puts[i + 1].atMs - atMs : [])
    const waits = puts.flatMap(waitAfter)
    assert(waits.length > 0 && waits.every(ms => ms > 900), `waits: ${waits}`)
    assert(!user.requests.some(({url}) => url.includes('?history')))
  },

  async 'with too many streams it writes, and watches when one ends'() {
    const user = newUser('greedy')
    let token = user.token
    const store = await openStore('users/{sub}/', () => token())
    token = () => null
    await store.renewToken()
    const others = await Promise.all([1, 2].map(() => openStore('shared/g', user.token)))
    token = user.token
    await store.renewToken()
    await store.add(store.prefix, 'sent')
    await store.flush()
    const third = await openStore('users/{sub}/', user.token)
    assert.deepEqual([store.status, third.status], ['Offline', 'Offline'])
    for (const other of others) other.close()
    await assert.rejects(others[0].set('shared/g', 'late'), /is closed/)
    await hasStatus(store, 'Live')
    await shows(third, 'sent')
  },

  async 'a write past a quota is refused, and keeps its text'() {
    const store = await openStore('small/{sub}/', () => jwtOf('full'))
    const texts = ['one', 'x'.repeat(2000), 'y'.repeat(4e6), 'two', 'three']
    for (const text of texts) await store.add(store.prefix, text)
    await assert.rejects(store.flush(), /Not saved: /)
    assert.deepEqual(valuesOf(store), texts)
    const [one, long, huge, , three] = store.list()
    for (const {refused} of [long, huge]) assert.match(refused, /too large/i)
    assert.match(three.refused, /quota/i)
    await Promise.all([store.undo(long), store.undo(huge), store.remove(one)])
    await store.flush().catch(() => {})
    await store.set(three, three.value)
    await store.flush()
    assert.deepEqual(await server.written(store.prefix), ['app.full: two', 'app.full: three'])
  },

  async 'a write past a quota is sent again when a key is deleted'() {
    const user = newUser('tidy')
    const store = await openStore('small/{sub}/', user.token)
    const removeElsewhere = name => server.ask(`keys/small/tidy/${name}`, {method: 'DELETE'})
    const isRefused = async (name, message, editProblem) => {
      user.editProblem = editProblem
      await store.set(store.prefix + name, name)
      await assert.rejects(store.flush(), message)
      user.editProblem = undefined
    }
    for (const name of ['a', 'b']) await store.set(store.prefix + name, name)
    // The problem type counts, and without one the title.
    await isRefused('c', /No room/, problem => ({...problem, title: 'No room'}))
    await store.remove(store.prefix + 'a')
    await store.flush()
    await isRefused('d', /Quota exceeded/, problem => ({...problem, type: undefined}))
    await removeElsewhere('b')
    await hasStatus(store, 'Live')
    // The delete overtakes the refusal.
    user.beforeReply = ({status}) =>
      status === 403 && removeElsewhere('c').then(() => shows(store, 'd', 'e'))
    await store.set(store.prefix + 'e', 'e')
    await store.flush()
    assert.deepEqual(await server.written(store.prefix), ['app.tidy: d', 'app.tidy: e'])
  },

  async 'signIn is asked in turn, and its error is kept'() {
    const times = []
    const cancelled = new Error('cancelled')
    const signIn = () => (times.push(performance.now()) < 3 ? 'wrong' : Promise.reject(cancelled))
    const opening = open({url: server.url, prefix: 'users/', signIn})
    await assert.rejects(opening, error => error === cancelled)
    assert(times[1] - times[0] > 300 && times[2] - times[1] > 600, `${times}`)
  },

  async 'after signIn has given another name, no write counts as the first'() {
    const answers = ['for-anna', 'for-ben']
    const store = await open({url: server.url, prefix: 'turns/', signIn: () => answers.shift()})
    await store.renewToken()
    await assert.rejects(store.add('turns/', 'by ben'), /user has changed/)
    assert.equal(store.user, 'ben')
  },

  async 'nor does a write while the server cannot name the new token'() {
    const answers = ['for-anna', 'lost-on-the-way']
    const store = await open({url: server.url, prefix: 'turns/2/', signIn: () => answers.shift()})
    const send = globalThis.fetch
    globalThis.fetch = (url, options) =>
      new Headers(options?.headers).get('Authorization') === 'Bearer lost-on-the-way'
        ? Promise.reject(new TypeError('fetch failed'))
        : send(url, options)
    await store.renewToken()
    await assert.rejects(store.add('turns/2/', 'by somebody'), /user may have changed/)
    store.close()
  },

  async 'an anonymous write asks for a token'() {
    const answers = ['', 'wrong', 'for-anna']
    const store = await open({url: server.url, prefix: 'shared/a/', signIn: () => answers.shift()})
    await Promise.all(['one', 'two'].map(text => store.add('shared/a/', text)))
    await assert.rejects(store.flush(), /Not saved: /)
    assert.equal(answers.length, 2)
    await store.add('shared/a/', 'three')
    await until('the name', () => store.user === 'anna')
    await store.flush()
    assert.deepEqual(await server.written('shared/a/'), ['anna: one', 'anna: two', 'anna: three'])
  }
}

// A promise that never settles must not keep the test running.
const deadline = new Promise((_, reject) => setTimeout(reject, 120000, new Error('it hangs')))
await Promise.all(
  Object.entries(cases).map(([name, work]) => check(name, () => Promise.race([work(), deadline])))
)
report()
