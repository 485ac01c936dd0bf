// SPDX-License-Identifier: MIT
// Promise: "Folder history" tells who changed what and when, says what it does not know, and takes
// an entry back. A preloaded clock makes the time between entries, so no case waits for it.
// Tier: browser. tests/clients/browse/run runs this, as it does rows.mjs.
import assert from 'node:assert/strict'
import {execFile} from 'node:child_process'
import {createHash} from 'node:crypto'
import {readFileSync, renameSync, writeFileSync} from 'node:fs'
import {promisify} from 'node:util'
import {runInThisContext} from 'node:vm'
import {gzipSync} from 'node:zlib'
import {
  button, check, finish, folder, freePort, link, program, seen, Server, until
} from './lib.mjs'
import {
  checkAt, contentsBelow, expectUsableEverywhere, fill, get, JSON_TYPE, keysBelow, main, numbered,
  put, send, shows, start
} from './rows-lib.mjs'

const run = promisify(execFile)
const source = path => `${import.meta.dirname}/../../../${path}`

// ---- Entries ----

runInThisContext(readFileSync(source('src/web/browse/history/entries.js'), 'utf8'))
const {groupChanges} = globalThis

await check('log: entries do not depend on where the pages end', () => {
  const changes = [
    [9000, 'a'], [9000, 'a'], [8000, 'a', 'Rm'], [7000, 'a'], [7500, 'a'], // The clock went back.
    [6499, 'a'],
    [6499, 'b'],
    [6499, 'a'],
    [6000], [6000],
    [6000, undefined, 'Expire'],
    [1001, 'a'],
    [1000, 'a'], [900, 'a'] // These are not after the start of the history.
  ].map(([ms, by, cmd = 'Set'], i) => ({seq: 14 - i, cmd, by, modified: new Date(ms).toJSON()}))
  const since = new Date(1000).toJSON()
  const whole = groupChanges(undefined, {changes, since, next: null}).finished
  const ranges = whole.map(({oldest, newest}) => `${oldest.seq}-${newest.seq}`)
  assert.equal(ranges.join(' '), '10-14 9-9 8-8 7-7 5-6 4-4 3-3 1-2')
  assert.deepEqual(whole[0].counts, {Set: 4, Rm: 1, Expire: 0})
  assert.deepEqual(whole[0].samples, changes.slice(0, 4))
  assert.deepEqual(whole.filter(entry => entry.isBeforeHistory), whole.slice(-1))
  for (let cut = 0; cut <= changes.length; cut++) {
    const pages = [changes.slice(0, cut), [], changes.slice(cut), []]
    let last = {}
    const entries = pages.flatMap((changes, i) => {
      last = groupChanges(last.unfinished, {changes, since, next: i < 3 ? 'more' : null})
      return last.finished
    })
    assert.deepEqual(entries, whole)
  }
})

// ---- A server with writers and a clock ----

const digest = token => createHash('sha256').update(token).digest('hex')
const tokens = `${folder}/log-tokens`
const grants = {ann: 'admin', deploy: 'write', web: 'write', reader: 'read', shop: 'write'}
const lines = Object.entries(grants).map(([name, permission]) =>
  `${name} ${permission} ${digest(name)}${name === 'shop' ? ' own/shop/' : ''}\n`)
writeFileSync(tokens, lines.join(''))

const clock = `${folder}/log-clock`
function setClock(hoursAgo) {
  writeFileSync(`${clock}.new`, String(Math.round(-3600 * hoursAgo)))
  renameSync(`${clock}.new`, clock)
}
setClock(72)
const preload = `${folder}/wrong_clock.so`
await run('cc', ['-shared', '-fPIC', '-o', preload, source('tests/lib/preload/wrong_clock.c')])
const team = new Server(await freePort(), '--tokens', tokens)
Object.assign(process.env, {LD_PRELOAD: preload, WRONG_CLOCK_FILE: clock})
await team.start()
delete process.env.LD_PRELOAD

const as = name => ({url: team.url, Authorization: `Bearer ${name}`})
const signedIn = name => ({server: team, extraHTTPHeaders: {Authorization: `Bearer ${name}`}})
const set = (key, value) => ({cmd: 'Set', key, value})
const commit = (changes, options) =>
  send('POST', 'changes', JSON.stringify(changes), {...options, ...JSON_TYPE})

const entries = page => page.locator('.log > li')
const entry = (page, text) => entries(page).locator('summary', {hasText: text})
// Who did what in each entry, without its time and revisions.
const logShows = (page, ...wanted) => {
  const read = rows => rows.map(row =>
    [...row.querySelectorAll('b, span:not(.revisions)')].map(part => part.textContent).join(' '))
  const headlines = page.locator('.log .headline')
  return shows(async () => (await headlines.evaluateAll(read)).join('; '), wanted.join('; '))
}
const keyDiff = (page, key) => page.locator('.key-diff', {has: link(page, key)})
const diffShows = (page, key, text) => shows(() => keyDiff(page, key).textContent(), text)
const planned = (page, key) => page.locator('.choice label', {hasText: key})
const goBack = page => button(page, 'Go back to before this')
const hasFocus = locator => shows(() => locator.evaluate(it => it === document.activeElement), true)
const LOG_REQUEST = /\/history\?/

const job = {
  server: team,
  mayFail: /status of 401/,
  async prepare() {
    const limits = perMinute => JSON.stringify({anonymous: 60, customer: perMinute, burst: 10})
    const json = value => ({...set('prod/limits.json', value), type: 'application/json'})
    const first = [set('prod/WORKERS', '8'), set('prod/DEBUG', 'false'), json(limits(600))]
    await commit([...first, set('prod/SMTP_HOST', 'mail.example')], as('deploy'))
    setClock(30)
    await put('prod/BANNER', 'Sale', as('web'))
    setClock(24)
    const broken = [json(limits(6)), set('prod/TRACE', 'on'), {cmd: 'Rm', key: 'prod/DEBUG'}]
    await commit([...broken, set('prod/WORKERS', '0')], as('deploy'))
    await put('test/WORKERS', '1', as('web'))
    setClock(2)
    await commit([set('prod/SMTP_HOST', 'smtp.example')], as('web'))
    setClock(0)
  }
}

await checkAt('find out who broke prod/ yesterday, and take it back', '', job, async page => {
  await page.getByLabel('Token').fill('ann')
  await page.getByLabel('Token').press('Enter')
  await page.locator('#list a', {hasText: 'prod/'}).click()
  await page.locator('#list a', {hasText: 'WORKERS'}).waitFor()
  await link(page, 'Folder history').press('Enter')
  const before = ['web 1 set', 'deploy 3 sets, 1 delete', 'web 1 set', 'deploy 4 sets']
  await logShows(page, ...before)
  await seen(page, 'The log has no earlier changes.')
  await expectUsableEverywhere(page, 'log')

  const culprit = entry(page, 'delete prod/DEBUG')
  const time = Date.parse(await culprit.locator('time').getAttribute('datetime'))
  assert.equal(Math.round((Date.now() - time) / 3600e3), 24)
  await culprit.press('Enter')
  await diffShows(page, 'prod/WORKERS', 'changed prod/WORKERS- 8\n+ 0\n')
  await diffShows(page, 'prod/DEBUG', 'deleted prod/DEBUG- false\n')
  await diffShows(page, 'prod/TRACE', 'added prod/TRACE+ on\n')
  const added = keyDiff(page, 'prod/limits.json').locator('ins')
  assert.equal(await added.textContent(), '+   "customer": 6,\n')
  assert.equal(await page.locator('.key-diff').count(), 4)
  await expectUsableEverywhere(page, 'log-entry')

  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await planned(page, 'prod/SMTP_HOST').waitFor()
  await button(page, 'Cancel').press('Enter')
  await hasFocus(goBack(page))
  await page.keyboard.press('Enter')
  await seen(page, 'It also reverts all later entries, whoever wrote them.')
  await planned(page, 'prod/SMTP_HOST').getByRole('checkbox').uncheck()
  await planned(page, 'prod/TRACE').getByRole('checkbox').check()
  await expectUsableEverywhere(page, 'log-plan')
  assert.equal(await get('keys/prod/WORKERS', as('ann')), '0')
  await button(page, 'Restore').press('Enter')
  await seen(page, '4 keys restored.')
  await logShows(page, 'ann 3 sets, 1 delete', ...before)
  await hasFocus(page.locator('#title'))
  assert.equal(await keysBelow('prod/', as('ann')), 'BANNER,DEBUG,SMTP_HOST,WORKERS,limits.json')
  const values = ['WORKERS', 'DEBUG', 'SMTP_HOST'].map(key => get(`keys/prod/${key}`, as('ann')))
  assert.deepEqual(await Promise.all(values), ['8', 'false', 'smtp.example'])
})
setClock(0)

// ---- Large entries ----

// On a busy host, a prefix delete may stall for over a second, and so make two entries.
async function hasDeleteStalled() {
  const times = []
  for (let next = ''; times.length < 10000; ) {
    const page = JSON.parse(await get(`history?prefix=many/&limit=1000${next}`, as('ann')))
    times.push(...page.changes.map(({modified}) => Date.parse(modified)))
    next = `&next=${encodeURIComponent(page.next)}`
  }
  return times.slice(1, 10000).some((time, i) => times[i] - time > 1000)
}

const accident = {
  ...signedIn('ann'),
  async prepare() {
    do {
      await fill(numbered('many/', 0, 10000), as('web'))
      await send('DELETE', 'keys?prefix=many/', undefined, as('deploy'))
    } while (await hasDeleteStalled())
    await put('many/new', 'v', as('web'))
  }
}

await checkAt('a delete of 10,000 keys is one row', '#prefix=many/', accident, async page => {
  // The second page waits.
  const {promise: isReleased, resolve: release} = Promise.withResolvers()
  await page.route(/\/history\?.*next=/, route => isReleased.then(() => route.continue()))
  await link(page, 'Folder history').click()
  await page.locator('.unfinished').getByText(/^at least \d+ deletes$/).waitFor()
  await logShows(page, 'web 1 set')
  await expectUsableEverywhere(page, 'log-loading')
  release()
  await seen(page, 'The log has no earlier changes.')
  await entries(page).nth(1).getByText('10,000 deletes').click()
  await button(page, 'Show more keys').press('Enter')
  await hasFocus(link(page, 'many/000020'))
  assert.equal(await page.locator('.key-diff').count(), 40)
  await expectUsableEverywhere(page, 'log-large')
  await goBack(page).click()
  await planned(page, 'Other old keys').getByText('9,500 keys').waitFor()
  await planned(page, 'Other new keys').getByText('1 key').waitFor()
  assert((await page.locator('#view *').count()) < 3000)
  await button(page, 'Restore').click()
  await seen(page, '10,000 keys restored.')
  assert.equal(JSON.parse(await get('keys?count&prefix=many/', as('ann'))).count, 10001)
})

await checkAt('an entry without an end is read in steps, and not opened', '', {}, async page => {
  let requests = 0
  await page.route(LOG_REQUEST, route => {
    const change = {key: 'n', cmd: 'Set', seq: 1000 - ++requests, modified: new Date(0).toJSON()}
    const gap = {reason: requests < 3 ? 'moved' : '<b>new', prefix_b64: '/w=='}
    const changes = requests % 2 ? [] : [change]
    return route.fulfill({json: {since: null, partial: [gap], changes, next: 'more'}})
  })
  await link(page, 'Folder history').click()
  await button(page, 'Show older changes').waitFor()
  await seen(page, 'at least 15 sets')
  await button(page, 'Show older changes').press('Enter')
  await seen(page, 'at least 30 sets')
  await hasFocus(button(page, 'Show older changes'))
  assert.deepEqual([requests, await entries(page).count()], [60, 0])
  assert.deepEqual(await page.locator('.gaps p').allTextContents(), [
    'The keys came from another shard, and history does not move.',
    '(<b>new)'
  ].map(reason => `Changes under %FF may be missing. ${reason}`))
})

// ---- Kinds of keys and values ----

const MARKUP = '<img src=x onerror="alert(1)">'
let kindsBefore
const kinds = {
  ...signedIn('ann'),
  async prepare() {
    const write = (key, body, more) => put(`kinds/${key}`, body, {...as('web'), ...more})
    await write('binary', Uint8Array.of(0, 255))
    await write('large', 'x'.repeat(2 << 20))
    await write('packed', gzipSync('a'), {'Content-Encoding': 'gzip'})
    await write('typed', 'same', {'Content-Type': 'text/x-a', 'Aryavarth-Meta-Owner': MARKUP})
    await write('returns', 'a\r\n')
    await write('spaces', '[1, 2]', JSON_TYPE)
    await write('%FF', 'bytes')
    kindsBefore = await contentsBelow('kinds/', as('ann'))
    const plain = {type: 'text/plain;charset=UTF-8'}
    await commit([
      {cmd: 'Set', key: 'kinds/binary', value_b64: 'AP8A'},
      {cmd: 'Rm', key: 'kinds/large'},
      {cmd: 'Rm', key: 'kinds/packed'},
      {...set('kinds/typed', 'same'), type: 'text/x-b'},
      {...set('kinds/returns', 'a\n'), ...plain},
      {...set('kinds/spaces', '[1,2]'), type: 'application/json'},
      set('kinds/empty', ''),
      {cmd: 'Rm', key_b64: btoa('kinds/\xff')},
      set(`kinds/${MARKUP}\u202e`, MARKUP)
    ], as('deploy'))
    const brief = [set('kinds/brief', 'v'), {cmd: 'Rm', key: 'kinds/brief'}]
    await send('POST', 'changes', brief.map(line => JSON.stringify(line)).join('\n'), as('ann'))
  }
}

await checkAt('each kind of change is told plainly', '#prefix=kinds/&past=', kinds, async page => {
  await entry(page, 'kinds/brief').click()
  await seen(page, 'No value differs from just before these changes.')
  await entry(page, 'delete kinds/%FF').click()
  const typed = `Type: was text/x-a, became text/x-bMetadata owner: was ${MARKUP}, became none`
  for (const [verb, name, text] of [
    ['changed', 'binary', 'The value is not text: 2 bytes before, 3 bytes after.'],
    ['deleted', 'large', 'The value is too large to compare here: 2.0 MiB.'],
    ['deleted', 'packed', 'The value is compressed: 21 bytes.'],
    ['changed', 'typed', `${typed}The value is the same.`],
    ['changed', 'returns', '- a\\xD\n+ a\n'],
    ['changed', 'spaces', '- [1, 2]\n+ [1,2]\n'],
    ['added', 'empty', 'The value is empty.'],
    ['deleted', '%FF', '- bytes\n'],
    ['added', `${MARKUP}\\x202E`, `+ ${MARKUP}\n`]
  ])
    await diffShows(page, `kinds/${name}`, `${verb} kinds/${name}${text}`)
  assert.equal(await page.locator('#view img').count(), 0)
  assert.equal(await page.locator('.entry-body:not(:empty)').count(), 1)
  await expectUsableEverywhere(page, 'log-kinds')
  await goBack(page).click()
  await page.locator('.choice input').first().check()
  await button(page, 'Restore').click()
  await seen(page, '9 keys restored.')
  assert.deepEqual(await contentsBelow('kinds/', as('ann')), kindsBefore)
})

const lease = {
  async prepare() {
    await put('lease/a?ttl=1')
    await until('the expiry', async () => (await get('history?prefix=lease/')).includes('Expire'))
  }
}

await checkAt('an expiry is an entry of its own', '#prefix=lease/&past=', lease, async page => {
  await logShows(page, '1 expired', '1 set')
  await entry(page, 'expire lease/a').click()
  await diffShows(page, 'lease/a', 'deleted lease/a- v\n')
})

// ---- Permissions ----

const shop = {
  ...signedIn('shop'),
  async prepare() {
    await put('own/shop/price', '5', as('web'))
    await commit([set('own/shop/price', '0'), set('own/secret', 'v')], as('deploy'))
  }
}

await checkAt('a token for one prefix sees only that', '#prefix=own/&past=', shop, async page => {
  await logShows(page, 'deploy 1 set', 'web 1 set')
  await page.getByText('You see only the keys that you may write.').waitFor()
  await entry(page, 'deploy').click()
  await keyDiff(page, 'own/shop/price').waitFor()
  assert.doesNotMatch(await page.locator('#view').textContent(), /secret/)
  await goBack(page).click()
  await button(page, 'Restore').click()
  await seen(page, '1 key restored.')
  assert.equal(await get('keys/own/shop/price', as('ann')), '5')
  assert.equal(await get('keys/own/secret', as('ann')), 'v')
})

const reader = {...signedIn('reader'), mayFail: /status of 403/}
await checkAt('a read-only token is told why it has none', '#past=', reader, async page => {
  await page.locator('#view .bad').getByText(/write/).waitFor()
  for (const control of [entries(page), button(page, 'Try again'), link(page, 'Folder history')])
    assert.equal(await control.count(), 0)
})

// ---- Failures ----

await put('net/a')
const flaky = {mayFail: /ERR_|status of (404|503)/}
await checkAt('a failed request can be tried again', '#prefix=net/', flaky, async page => {
  const failOnce = (url, fail) => page.route(url, fail, {times: 1})
  await failOnce(LOG_REQUEST, route => route.fulfill({status: 404}))
  await link(page, 'Folder history').click()
  await page.getByText('is too old to have a log.').waitFor()
  await button(page, 'Try again').click()
  await logShows(page, '1 set')
  await failOnce(/diff=/, route => route.fulfill({body: '{"cmd":"Diff","key":"net/a","old":nu'}))
  await entry(page, 'net/a').click()
  await seen(page, 'The response has broken off.')
  await button(page, 'Try again').click()
  await diffShows(page, 'net/a', 'added net/a+ v\n')
})

await checkAt('the log goes on by itself after an outage', '#prefix=net/', flaky, async page => {
  await page.locator('#live.good').waitFor()
  await main.kill()
  await link(page, 'Folder history').click()
  await page.locator('#view').getByText('The server cannot be reached.').waitFor()
  await main.start()
  await entry(page, 'net/a').waitFor()
  await put('net/b')
  await button(page, 'Refresh').click()
  await entry(page, 'net/b').waitFor()
})

await checkAt('leaving ends the requests', '#prefix=net/', flaky, async page => {
  for (const url of [LOG_REQUEST, /diff=/]) {
    await page.route(url, () => {}, {times: 1})
    const asked = page.waitForRequest(url)
    await link(page, 'Folder history').click()
    if (url !== LOG_REQUEST) await entry(page, 'net/').first().click()
    await asked
    const ended = page.waitForEvent('requestfailed', request => url.test(request.url()))
    await page.locator('#list a').first().click()
    await ended
    await page.getByLabel('Text of the value').waitFor()
    assert.equal(await page.locator('#notice:visible, .log').count(), 0)
  }
})

// ---- History that is missing ----

const short = await start('--history-except', 'app/n:')
const there = {url: short.url}
const dropped = {server: short, mayFail: /status of 410/, prepare: () => put('app/a', 'v', there)}
await checkAt('it says what the server has dropped', '#prefix=app/&past=', dropped, async page => {
  await logShows(page, '1 set')
  await page.getByText("The history begins at the store's start.").waitFor()
  for (const value of ['1', '2']) await put('app/n:1', value, there)
  await (await send('POST', 'compact', undefined, there)).text()
  await button(page, 'Refresh').click()
  await page.getByText(/^Changes under app\/n: up to .* \(--history-except\)\.$/).waitFor()

  await put('app/a', 'later', there)
  await (await send('POST', 'compact?full', undefined, there)).text()
  await entry(page, 'app/a').click()
  await page.getByText('The history is complete only since').waitFor()
  assert.equal(await goBack(page).count(), 0)

  await button(page, 'Refresh').click()
  await page.getByText('The server no longer keeps them.').waitFor()
  await page.getByText(/^Newest first. The history begins at \d/).waitFor()
  await entry(page, 'at least').first().click()
  await page.getByText('This entry is older than the start of the history.').waitFor()
  assert.equal(await goBack(page).count(), 0)
  await expectUsableEverywhere(page, 'log-partial')
})
await short.kill()

const other = await start()
const sharded = {
  mayFail: /status of 409/,
  async prepare() {
    await put('split/here')
    await run(program, ['move', 'split/away/', '--server', main.url, '--to', other.url])
    await put('split/away/1')
  }
}

await checkAt('it says what another shard has', '#prefix=split/&past=', sharded, async page => {
  await page.getByText('Another shard owns some of these keys.').waitFor()
  await logShows(page, '1 set')
  for (const [prefix, key, refusal] of [
    ['split/', 'split/here', 'These keys span several shards.'],
    ['split/away/', 'split/away/1', 'Another shard owns these keys.']
  ]) {
    await page.goto(`${main.url}/browse#prefix=${prefix}&past=`)
    await entry(page, key).click()
    await diffShows(page, key, `added ${key}+ v\n`)
    await goBack(page).click()
    await page.locator('#view .bad').getByText(refusal).waitFor()
    assert.equal(await button(page, 'Restore').count(), 0)
  }
  await page.goto(`${main.url}/browse#past=`)
  await entry(page, 'split/here').waitFor()
  assert.doesNotMatch(await page.locator('.log').textContent(), /aryavarth:places/)
})

for (const server of [main, team, other]) await server.kill()
await finish()
