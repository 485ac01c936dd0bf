// SPDX-License-Identifier: MIT
// Promise: the overview of /browse has the right figures, says what is wrong, marks old figures,
// and polls only while somebody looks at it. tests/clients/browse/run runs this with the program
// and a folder for stores.
import assert from 'node:assert/strict'
import {execFile, spawn} from 'node:child_process'
import {createHash} from 'node:crypto'
import {once} from 'node:events'
import {rmSync, writeFileSync} from 'node:fs'
import {promisify} from 'node:util'
import {
  browser, check, expectAccessible, finish, folder, freePort, link, program, Server, until
} from './lib.mjs'
import {expiredJwtOf, jwtOf, startServer} from './issuer.mjs'
import {expectAccessibleEverywhere, oldParts, says, shows, visit} from './overview-lib.mjs'

const FAILING = /status of 503|ERR_/
const POLLS = /\/(readyz\?|stats|cluster|metrics)/

const run = (...words) => promisify(execFile)(program, words)
const start = async (...options) => new Server(await freePort(), ...options).start()
const hostOf = ({url}) => new URL(url).host
const send = ({url}, method, path, body) => fetch(`${url}/${path}`, {method, body})
async function put(server, path, body = 'v') {
  const reply = await send(server, 'PUT', path, body)
  assert(reply.ok, await reply.text())
  return reply
}

// ---- One node ----

const single = await start()

await check('overview: the figures are right, also those from before it was opened', async () => {
  for (const key of ['a', 'b?ttl=1h', 'c/d']) await put(single, `keys/${key}`, 'x'.repeat(100000))
  await visit(single, {place: '#overview', viewport: {width: 390, height: 800}}, async page => {
    await says(page, 'Healthy')
    const {version, live_bytes, log_bytes} = await (await send(single, 'GET', 'stats')).json()
    await shows(page, 'head', `${hostOf(single)} Healthy Aryavarth ${version} · single node · up `)
    await shows(page, 'keys', /^Keys 3 1 with a TTL \d+ % of [\d.]+ .iB of memory$/)
    await shows(page, 'data', `Live data ${Math.round(live_bytes / 1024)} KiB `)
    await shows(page, 'disk', `On disk ${Math.round(log_bytes / 1024)} KiB `)
    await shows(page, 'history', 'Complete')
    await shows(page, 'requests', /since the start .* writes 3 errors 0$/)
    await shows(page, 'latency', /p50 [\d.]+ [µm]?s p99 [\d.]+ [µm]?s$/)
    assert(await page.locator('.bars.writes').evaluate(bars => bars.getBBox().height > 0))
    assert.equal(await page.locator('#overview-nodes, #overview-shards').count(), 0)
    await put(single, 'keys/e')
    await shows(page, 'keys', 'Keys 4 ')
    await expectAccessibleEverywhere(page)
  })
})

await check('overview: the charts have the scale of their axes', () =>
  visit(single, {}, async page => {
    const step = {reads: 0, writes: 0, errors: 0, p50_us: null, p99_us: null}
    const steps = Array(60).fill(step)
    steps[15] = {reads: 500, writes: 250, errors: 250, p50_us: 1000, p99_us: 4000}
    steps[59] = {...step, reads: 400} // This step is 2 seconds old.
    const traffic = {uptime_ms: 3 * 3600000 + 2000, step_ms: 5000, total: steps[15], steps}
    const stats = {...(await (await send(single, 'GET', 'stats')).json()), traffic}
    stats.history_since = new Date(Date.now() - 3.5 * 864e5).toISOString()
    await page.route(/stats\?/, to => to.fulfill({json: {...stats, history_dropped_early: true}}))
    await shows(page, 'requests', /last 5 minutes 200\/s 100\/s 0 /)
    await shows(page, 'requests', 'reads 500 writes 250 errors 250')
    await shows(page, 'latency', /4 ms 2 ms 0 .* p50 1 ms p99 4 ms$/)
    await shows(page, 'head', 'up 3 hours')
    await shows(page, 'history', 'History 3 days since ')
    await page.getByText(/reaches back only 3 days\. .* --history-except/).waitFor()
    const boxOf = async mark => {
      const box = await page.locator(mark).evaluate(path => {
        const {x, y, width, height} = path.getBBox()
        return [x, y, width, height]
      })
      return box.map(number => Math.round(number * 10) / 10)
    }
    assert.deepEqual(await boxOf('.bars.reads'), [15.1, 0, 44.8, 100])
    assert.deepEqual(await boxOf('.bars.writes'), [15.1, 25, 0.8, 25])
    assert.deepEqual(await boxOf('.bars.errors'), [15.1, 0, 0.8, 25])
    assert.deepEqual(await boxOf('.dots.p50'), [15.5, 75, 0, 0])
  })
)

await check('overview: it polls only while it is visible, and can be reached again', async () => {
  const context = await browser.newContext({viewport: {width: 390, height: 800}})
  await context.clock.install()
  await put(single, 'keys/c/d')
  await visit(single, {context, place: '#prefix=c/'}, async page => {
    // The page's own count, because the browser reports a request only later.
    await page.evaluate(source => {
      const real = fetch
      window.polls = 0
      window.fetch = (url, options) => {
        window.polls += Number(new RegExp(source).test(url))
        return real(url, options)
      }
    }, POLLS.source)
    const expectNoPolls = async () => {
      await page.evaluate(() => (window.polls = 0))
      for (let i = 0; i < 3; i++) await page.clock.runFor(3000)
      // A poll that was under way may still ask for its second report.
      assert((await page.evaluate(() => window.polls)) <= 1)
    }
    const hide = isHidden =>
      page.evaluate(value => {
        Object.defineProperty(document, 'hidden', {value, configurable: true})
        document.dispatchEvent(new Event('visibilitychange'))
      }, isHidden)
    let added = 0
    const expectPolls = async () => {
      await put(single, `keys/added/${added++}`)
      const {keys} = await (await send(single, 'GET', 'stats')).json()
      await shows(page, 'keys', `Keys ${keys} `)
    }
    await page.locator('#list a').waitFor()
    await expectNoPolls()
    await link(page, 'Overview').click()
    await expectPolls()
    await hide(true)
    await expectNoPolls()
    await hide(false)
    await expectPolls()
    await page.goBack()
    await page.locator('#list a').waitFor()
    await page.setViewportSize({width: 1280, height: 800})
    await expectPolls()
    await page.locator('#list a').click()
    await page.locator('#value pre').waitFor()
    await expectNoPolls()
    await link(page, 'Overview').click()
    await expectPolls()
    assert.equal(new URL(page.url()).hash, '#prefix=c/&overview')
  })
})

await check('overview: old figures are marked, and a restart begins the charts anew', async () => {
  const server = await start()
  await put(server, 'keys/a')
  await visit(server, {mayFail: FAILING}, async page => {
    await shows(page, 'requests', 'writes 1 ')
    await server.kill()
    await shows(page, 'findings', 'The server is unreachable.')
    await shows(page, 'age', /^Old figures, from \d\d:\d\d:\d\d\.$/)
    await shows(page, 'keys', 'Keys 1 ')
    assert.equal(await oldParts(page), 2)
    await expectAccessibleEverywhere(page)
    await server.start()
    await says(page, 'Healthy')
    await shows(page, 'requests', /since the start .* writes 0 /)
    assert.equal(await oldParts(page), 0)
    server.process.kill('SIGSTOP')
    await shows(page, 'findings', 'No response came in 8 seconds.')
  })
  await server.kill()
})

await check('overview: it tells a reverse proxy from the server', () =>
  visit(single, {mayFail: FAILING}, async page => {
    await says(page, 'Healthy')
    await page.route(POLLS, route => route.fulfill({status: 503, body: '<h1>Down</h1>'}))
    await shows(page, 'findings', 'A reverse proxy answers in place of the server, with status 503')
    await shows(page, 'age', 'Old figures')
  })
)

await check('overview: a new browser sees a server start', async () => {
  const first = await start()
  const second = new Server(await freePort(), '--wait-lock', '10m')
  second.options[1] = first.options[1]
  const started = second.start()
  await until('the port', () => send(second, 'GET', 'livez').catch(() => false))
  await visit(second, {mayFail: FAILING}, async page => {
    await says(page, 'Starting')
    await shows(page, 'findings', 'another process has the directory open')
    await first.kill()
    await started
    await says(page, 'Healthy')
  })
  await second.kill()
})

await check('overview: the gauge warns before the memory is full', async () => {
  const server = await start('--memory-bytes', '16M')
  const lineOf = (_, i) => JSON.stringify({cmd: 'Set', key: `k/${i}`.padEnd(1000, 'x'), value: ''})
  const fill = length => send(server, 'POST', 'changes', Array.from({length}, lineOf).join('\n'))
  await fill(6800)
  await visit(server, {}, async page => {
    await says(page, 'Low memory')
    await shows(page, 'keys', / 8\d % of 8(\.0)? MiB of memory$/)
    await fill(8200)
    await says(page, 'Memory full')
    assert.equal(await page.getByRole('meter').evaluate(meter => meter.value), 100)
  })
  await server.kill()
})

await check('overview: a full disk', async () => {
  const server = new Server(await freePort(), '--disk-reserve-bytes', String(2 ** 50))
  // The server may never be ready, so nothing waits for that.
  const child = spawn(program, ['serve', ...server.options], {stdio: 'ignore'})
  try {
    const write = () => send(server, 'PUT', 'keys/a', 'v').catch(() => ({}))
    // While the store opens, a write gets 503, which is an error too.
    const statuses = []
    await until('the refusal', async () => {
      statuses.push((await write()).status)
      return statuses.includes(507)
    })
    const errors = statuses.filter(status => status >= 500).length
    await visit(server, {mayFail: FAILING}, async page => {
      await says(page, 'Disk full')
      await shows(page, 'findings', 'The disk is full; deletes are still accepted.')
      await shows(page, 'requests', new RegExp(`errors ${errors}$`))
      assert.equal(await oldParts(page), 0)
    })
  } finally {
    child.kill('SIGKILL')
    await once(child, 'exit')
  }
})

await check('overview: a read-only store, whose reason stays text', () =>
  visit(single, {mayFail: FAILING}, async page => {
    const reason = 'the store is read-only until it is restarted, because: <b>fsync</b> failed'
    const report = await (await send(single, 'GET', 'readyz?verbose')).text()
    const body = report.replace('[+]log ok', `[-]log failed: ${reason}`)
    await page.route(/readyz\?/, route => route.fulfill({status: 503, body}))
    await says(page, 'Read-only')
    await shows(page, 'findings', reason.slice(1))
  })
)
await single.kill()

// ---- Tokens ----

const digest = token => createHash('sha256').update(token).digest('hex')
const tokens = `${folder}/overview-tokens`
const lines = [['shop', 'write', 'shop/'], ['shop', 'read', 'news/'], ['all', 'read', '']]
lines.push(['monitor', 'stats', ''])
const lineOf = ([name, permission, prefix]) => `${name} ${permission} ${digest(name)} ${prefix}\n`
writeFileSync(tokens, lines.map(lineOf).join(''))
const guarded = await start('--tokens', tokens)

function signedIn(token, {url} = guarded) {
  const localStorage = [{name: `aryavarth ${url}/`, value: JSON.stringify({token})}]
  return {storageState: {origins: [{origin: url, localStorage}]}}
}

await check('overview: a token for prefixes sees its permissions, and no request fails', () =>
  visit(guarded, signedIn('shop'), async page => {
    await shows(page, 'head', 'signed in as shop')
    await shows(page, 'access', 'shop/ List, read, write and see the history')
    await shows(page, 'access', /news\/ List and read$/)
    await expectAccessibleEverywhere(page)
    const asked = await page.evaluate(() => performance.getEntries().map(({name}) => name))
    assert.deepEqual(asked.filter(url => POLLS.test(url)), [])
  })
)

await check('overview: a token for all keys sees the server', () =>
  visit(guarded, signedIn('all'), page => says(page, 'Healthy'))
)

await check('overview: a token with only the permission stats sees the server', () =>
  visit(guarded, {mayFail: /status of 40[13]/}, async page => {
    await page.getByLabel('Token').fill('monitor')
    await page.getByLabel('Token').press('Enter')
    await says(page, 'Healthy')
    await expectAccessible(page)
    await page.reload()
    await says(page, 'Healthy')
    assert.equal(await page.getByLabel('Token').count(), 0)
    await page.getByRole('button', {name: 'Sign out'}).click()
    await page.getByLabel('Token').waitFor()
  })
)
await guarded.kill()

// ---- JWTs ----

const issuing = await startServer()
const asUser = (sub, claims) => ({...signedIn(jwtOf(sub, claims), issuing), timezoneId: 'UTC'})

await check('overview: a JWT shows its prefixes and its expiry', () =>
  visit(issuing, asUser('ann'), async page => {
    await shows(page, 'head', 'signed in as app.ann')
    await shows(page, 'access', /until 1 Jan 2100, 00:00:00 .* users\/ann\/ List, read, write/)
  })
)

// Opens the editor with a draft. Then the watch ends as at an expiry, and JWT is entered.
const renewDuringEdit = (jwt, work) =>
  visit(issuing, {...asUser('ann'), mayFail: /status of 40[134]|ERR_/}, async page => {
    await issuing.put('users/ann/a', 'stored')
    await page.goto(`${issuing.url}/browse#key=users/ann/a`)
    await link(page, 'Edit').click()
    await page.getByLabel('Value', {exact: true}).fill('draft')
    page.on('dialog', dialog => dialog.accept())
    await page.evaluate(
      ([name, token]) => (localStorage[name] = JSON.stringify({token, name: 'app.ann'})),
      [`aryavarth ${issuing.url}/`, expiredJwtOf('ann')]
    )
    await issuing.kill()
    await issuing.start()
    await page.getByLabel('Token').fill(jwt)
    await page.getByLabel('Token').press('Enter')
    await work(page)
  })

await check('overview: a new JWT of the same user keeps the draft, and brings its rights', () =>
  renewDuringEdit(jwtOf('ann', {exp: 4133980800, groups: ['red']}), async page => {
    await page.getByText('Live', {exact: true}).waitFor()
    assert.equal(await page.getByLabel('Value', {exact: true}).inputValue(), 'draft')
    await page.getByRole('button', {name: 'Save'}).click()
    await page.getByText('users/ann/a is saved.').waitFor()
    assert.deepEqual(await issuing.written('users/ann/'), ['app.ann: draft'])
    await link(page, 'Overview').click()
    await shows(page, 'access', /until 1 Jan 2101, .* teams\/red\//)
  })
)

await check('overview: the JWT of another user does not get the draft', () =>
  renewDuringEdit(jwtOf('bob'), async page => {
    await page.locator('#who').getByText('app.bob').waitFor()
    assert.equal(await page.locator('#text').inputValue(), '')
  })
)

await check('overview: on a phone the links of the header share a line', async () => {
  const viewport = {width: 390, height: 800}
  for (const sub of ['a', 'ann', 'x'.repeat(60)])
    await visit(issuing, {...asUser(sub), viewport}, async page => {
      await page.getByText('Live', {exact: true}).waitFor()
      const topOf = async name => (await link(page, name).boundingBox()).y
      assert.equal(await topOf('Help'), await topOf('Overview'))
      assert((await page.locator('#live').boundingBox()).height < 30)
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390)
    })
})

const asRoot = signedIn('for-root', issuing)
const askAs = (jwt, path = 'whoami', options) =>
  fetch(`${issuing.url}/${path}`, {headers: {Authorization: `Bearer ${jwt}`}, ...options})
const hasText = (page, selector, text) => page.locator(selector, {hasText: text}).waitFor()
const quotaIs = (page, text) => hasText(page, '#quota', text)

await check('overview: issuers and refusals, and no "Healthy" while users are locked out', () =>
  visit(issuing, asRoot, async page => {
    const send = (count, jwt) => Promise.all(Array.from({length: count}, () => askAs(jwt)))
    const forged = jwtOf('ann').replace(/[^.]*$/, 'A'.repeat(43))
    await send(1, jwtOf('ann'))
    await send(20, expiredJwtOf('ann'))
    await send(4, forged)
    await shows(page, 'issuers', /app 1 key \d+ seconds? module.jwks none other 1 key/)
    await shows(page, 'refusals', /signature app 4 The signature is wrong.* expired app 2\d /)
    await shows(page, 'head', 'Healthy')
    await send(1, forged)
    await says(page, 'Users locked out')
    await shows(page, 'findings', /^The issuer app's latest JWTs all fail: .* 5 refused and /)
    await send(1, jwtOf('ann'))
    await says(page, 'Healthy')
    await send(5, jwtOf('ann', {iss: 'https://new.example/'}))
    await shows(page, 'findings', /^Many JWTs fit no issuer line/)
    await says(page, 'Degraded')
  })
)

await check('overview: a JWK set that is old or missing, or that fails many JWTs', () =>
  visit(issuing, asRoot, async page => {
    const stats = await (await issuing.ask('stats')).json()
    const requests = {accepted: 0, refused: {}, suspect: 0, suspect_in_a_row: 0}
    const jwks = `https://id.example/${'long'.repeat(30)}`
    const old = {name: 'old', jwks, keys: 2, age_ms: 108e5, error: '<b>404', requests, quotas: []}
    const jwt = {issuers: [old], unmatched: requests}
    await page.route(/stats\?/, route => route.fulfill({json: {...stats, jwt}}))
    await shows(page, 'findings', /^The keys of the issuer old .* are 3 hours old.*: <b>404.$/)
    await says(page, 'Degraded')
    await shows(page, 'refusals', /None.$/)
    const failing = {...requests, accepted: 100, refused: {unknown_key: 21}, suspect: 21}
    jwt.issuers.push({...old, name: 'busy', error: undefined, requests: failing})
    jwt.issuers.push({...old, name: 'x'.repeat(64), keys: 0, age_ms: null})
    await says(page, 'Users locked out')
    await shows(page, 'findings', /^The issuer x+ has no keys.* Many JWTs of the issuer busy fail/)
    await shows(page, 'issuers', `0 keys not fetched ${jwks} <b>404`)
    await expectAccessibleEverywhere(page)
  })
)

await check('overview: the operator and the user see the quota of a prefix', async () => {
  await askAs(jwtOf('eve'), 'keys/small/eve/s/a', {method: 'PUT', body: 'v'})
  await issuing.put('small/no.user/a', 'v')
  await visit(issuing, {...asRoot, place: '#prefix=small/'}, async page => {
    await hasText(page, '[data-folder="small/eve/"]', /1 of 2 keys$/)
    await hasText(page, '[data-folder="small/no.user/"]', /\/1 key$/)
    assert.equal(await page.locator('#quota').textContent(), '')
    await page.locator('[data-folder="small/eve/"]').click()
    await quotaIs(page, /^Quota of small\/eve\/: 1 of 2 keys, values up to 1.0 KiB.$/)
  })
  const viewport = {width: 390, height: 800}
  await visit(issuing, {...asUser('eve'), viewport, place: '#prefix=small/eve/s/'}, async page => {
    await quotaIs(page, 'Quota of small/eve/: 1 of 2 keys')
    await issuing.put('small/eve/s/b', 'v')
    await quotaIs(page, /2 of 2 keys.* It is full.$/)
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({colorScheme})
      await expectAccessible(page)
    }
    await page.goto(`${issuing.url}/browse#prefix=shared/open/`)
    await page.locator('#quota:empty').waitFor({state: 'attached'})
  })
})

await check('overview: the quota of a prefix that has moved, wholly or partly', async () => {
  const [near, far] = [await startServer(), await startServer()]
  const token = `${folder}/overview-mover`
  writeFileSync(token, 'mover')
  for (const shard of [near, far]) {
    await shard.kill()
    writeFileSync(shard.options[5], lineOf(['mover', 'admin', '']), {flag: 'a'})
    await shard.start()
  }
  for (const key of ['eve/a', 'max/a']) await near.put(`small/${key}`, 'v')
  for (const prefix of ['small/eve/', 'small/max/a'])
    await run('move', prefix, '--server', near.url, '--to', far.url, '--token-file', token)
  const options = {...signedIn('for-root', near), mayFail: /status of 409/}
  for (const [place, text] of [['eve/', '1 of 2 keys'], ['max/', '2 keys on each of its shards']])
    await visit(near, {...options, place: `#prefix=small/${place}`}, page => quotaIs(page, text))
  await Promise.all([near.kill(), far.kill()])
})

await check('overview: a key names its writer to those who may write it', async () => {
  await askAs(jwtOf('<i>'), 'keys/shared/signed', {method: 'PUT', body: 'v'})
  const place = '#key=shared/signed'
  await visit(issuing, {...asUser('ann'), place, mayFail: /status of 400/}, async page => {
    await hasText(page, '#view dl', 'Written byapp.~3Ci~3E')
    // So answers a shard of an older version.
    await page.route(/include=meta,by/, route => route.fulfill({status: 400, body: ''}))
    await issuing.put('shared/signed', 'second')
    await hasText(page, '#view pre', 'second')
  })
  await visit(issuing, {place}, async page => {
    await hasText(page, '#view dl', 'Modified')
    assert.equal(await page.getByText('Written by').count(), 0)
  })
})
await issuing.kill()

// ---- A cluster ----

await check('overview: a cluster forms, gets a read replica, and loses its quorum', async () => {
  const peers = []
  for (let i = 0; i < 4; i++) peers.push(`127.0.0.1:${await freePort()}`)
  const nodeOf = async (peer, all) => {
    const node = new Server(await freePort(), '--peers', all.join(), '--peer-address', peer)
    return Object.assign(node, {peer})
  }
  const nodes = []
  for (const peer of peers.slice(0, 3)) nodes.push(await nodeOf(peer, peers.slice(0, 3)))
  const [a, b, c] = nodes
  const replica = await nodeOf(peers[3], peers)
  const starts = [a.start()]
  await until('the port', () => send(a, 'GET', 'livez').catch(() => false))
  await visit(a, {mayFail: FAILING}, async page => {
    await shows(page, 'findings', 'This node waits for all nodes of a new cluster')
    await shows(page, 'nodes', `${b.peer} Follower Disconnected`)
    await Promise.all([...starts, b.start(), c.start()])
    await run('cluster', 'lead', a.peer, '--server', a.url)
    await says(page, 'Healthy')
    await shows(page, 'nodes', `${a.peer} (this node) Leader Connected 0 records`)

    const joined = replica.start()
    await until('the port', () => send(replica, 'GET', 'livez').catch(() => false))
    await Promise.all([run('cluster', 'add', replica.peer, '--copy', '--server', a.url), joined])
    await shows(page, 'nodes', `${replica.peer} Read replica Connected 0 records`)
    await shows(page, 'nodes', '3 of 3 voters, quorum 2')
    await visit(replica, {}, other => shows(other, 'head', /Healthy .* · read replica · /))

    await shows(page, 'nodes', `${c.peer} Follower Connected 0 records`)
    await c.kill()
    for (let i = 0; i < 5; i++) await put(a, `keys/${i}`)
    await says(page, 'Degraded')
    await shows(page, 'findings', `${c.peer} is not connected to this node.`)
    await shows(page, 'nodes', `${c.peer} Follower Disconnected 5 records`)

    await b.kill()
    await says(page, 'No leader')
    await page.reload()
    await says(page, 'No leader')
    await shows(page, 'nodes', 'no leader, 1 of 3 voters, quorum 2')
    await shows(page, 'keys', 'Keys 5 ')
    assert.equal(await oldParts(page), 0)
    await expectAccessibleEverywhere(page)
    await Promise.all([b.start(), c.start()])
    await says(page, 'Healthy')
  })
  await Promise.all([...nodes, replica].map(node => node.kill()))
})

// ---- Shards ----

// The list asks for the number of keys of each folder, and gets 409 if they span shards.
const sharded = {mayFail: /status of (409|503)|ERR_/}
const [a, b, c] = [await start(), await start(), await start()]
const move = (prefix, to) => run('move', prefix, '--server', a.url, '--to', to.url)
for (const key of ['own', 'photos/1', 'users/1']) await put(a, `keys/${key}`)
await move('photos/', b)

await check('overview: the steps of a move, and a shard that is down', () =>
  visit(a, sharded, async page => {
    await shows(page, 'shards', 'This shard Available all other keys')
    await shows(page, 'shards', `${hostOf(b)} Available photos/`)
    await shows(page, 'keys', 'Keys on this shard 2 ')
    const step = async (server, placement) => {
      const reply = await put(server, 'places', JSON.stringify({'users/': placement}))
      return Number(reply.headers.get('ETag').slice(1, -1))
    }
    const number = await step(a, {state: 'here', to: c.url})
    await step(c, {state: 'copying', at: a.url, move: number})
    await shows(page, 'findings', `The prefix users/ is moving to ${hostOf(c)}.`)
    await shows(page, 'shards', `${hostOf(c)} Available none`)
    await visit(c, sharded, target => shows(target, 'findings', `moving here from ${hostOf(a)}.`))
    const body = await (await send(a, 'GET', 'changes?prefix=users/')).text()
    await send(c, 'POST', `changes?move=${number}`, body)
    const copied = JSON.parse(body.trim().split('\n').at(-1)).seq
    await step(c, {state: 'copying', at: a.url, move: number, copied})
    await step(a, {state: 'away', at: c.url, move: number, copied})
    await shows(page, 'findings', `The prefix users/ is being handed over to ${hostOf(c)}`)
    await move('users/', c)
    await says(page, 'Healthy')
    await b.kill()
    await says(page, 'Degraded')
    await shows(page, 'findings', `The shard ${hostOf(b)} is unavailable.`)
    await shows(page, 'shards', `${hostOf(b)} Unavailable photos/ ${hostOf(c)} Available users/`)
    await expectAccessibleEverywhere(page)
    await b.start()
    await says(page, 'Healthy')
  })
)

await check('overview: a refresh keeps the focus, the selection and what is unfolded', async () => {
  for (let i = 0; i < 9; i++) await move(`x/<i>${i}`, b)
  await visit(a, sharded, async page => {
    await page.getByText('2 more').click()
    const last = link(page, 'x/<i>8')
    await last.focus()
    const figure = page.locator('#overview-keys .figure')
    const before = Number(await figure.textContent())
    await figure.evaluate(({firstChild: text}) =>
      getSelection().setBaseAndExtent(text, 0, text, text.length)
    )
    for (let i = 0; i < 10; i++) await put(a, `keys/more/${i}`)
    await shows(page, 'keys', `shard ${before + 10} `)
    assert.equal(await page.evaluate(() => String(getSelection())), String(before + 10))
    assert(await last.evaluate(element => element === document.activeElement))
    assert(await last.isVisible())
  })
})
await Promise.all([a, b, c].map(shard => shard.kill()))

await check('overview: a restored shard, which has no placement map', async () => {
  const [near, far] = [await start(), await start()]
  await put(near, 'keys/far/1')
  await run('move', 'far/', '--server', near.url, '--to', far.url)
  const saved = await (await send(far, 'GET', 'changes')).text()
  await far.kill()
  rmSync(far.options[1], {recursive: true})
  writeFileSync(`${folder}/overview-export`, saved)
  await run('import', '--dir', far.options[1], `${folder}/overview-export`)
  await far.start('livez')
  await visit(far, sharded, page => says(page, 'No placement map'))
  await visit(near, sharded, async page => {
    await shows(page, 'findings', `${hostOf(far)} is unavailable. It has lost its placement map.`)
    await shows(page, 'shards', `${hostOf(far)} Unavailable far/`)
  })
  await Promise.all([near.kill(), far.kill()])
})

await finish()
