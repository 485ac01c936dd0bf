// SPDX-License-Identifier: MIT
// Promise: the list of /browse shows values on request, groups by `:`, and searches by name. All
// three follow live changes, and no action on a folder reaches keys outside of the list.
// Tier: browser. tests/clients/browse/run runs this, as it does rows.mjs.
import assert from 'node:assert/strict'
import {execFile} from 'node:child_process'
import {promisify} from 'node:util'
import {button, finish, link, program, seen, until} from './lib.mjs'
import {
  box, checkAt, expectUsableEverywhere, fill, get, keysBelow, lists, main, numbered, put,
  putAllKinds, row, send, shows, start
} from './rows-lib.mjs'

const previews = (page, ...texts) =>
  shows(async () => (await page.locator('.preview').allTextContents()).join('|'), texts.join('|'))
const enter = (page, name) => row(page, name).getByRole('link').click()
const search = (page, text) => page.getByLabel('Key contains').fill(text)

async function deleteBy(page, name, question) {
  await button(page, name).click()
  await seen(page, question)
  await button(page.getByRole('dialog'), 'Delete').click()
}

// ---- Values ----

await checkAt('rows show small text values on request', '#prefix=v/', {}, async page => {
  const loaded = []
  page.on('request', request => {
    const query = new URL(request.url()).searchParams
    if (query.get('include')?.includes('value')) loaded.push(...query.getAll('key'))
  })
  await putAllKinds('v/')
  await put('v/markup', '<img src=x>\n\t\u202eb')
  await put('v/wide', 'w'.repeat(4096))
  await row(page, 'wide').waitFor()
  assert.deepEqual(loaded, [])
  await page.getByLabel('Show values').check()
  const others = ['dots', '{"n":1.0}', '<img src=x> \\x202Eb', 'sure']
  await previews(page, ...others, 'w'.repeat(200) + '...')
  await expectUsableEverywhere(page, 'values')
  assert(!loaded.splice(0).includes('v/size'))
  await put('v/wide', 'new')
  await previews(page, ...others, 'new')
  assert.deepEqual(new Set(loaded), new Set(['v/wide']))
  await page.getByLabel('Show values').uncheck()
  await previews(page)
})

// ---- Grouping ----

const colons = {prepare: () => fill(['g/u:1:a/b', 'g/u:1:c', 'g/u:10:c', 'g/u:1', 'g/u:2:c'])}

await checkAt('actions on a folder of `:` cover that folder', '#prefix=g/', colons, async page => {
  await lists(page, 'u:1,u:10:c,u:1:a/,u:1:c,u:2:c')
  await page.getByLabel('Group by').selectOption('colon :')
  await enter(page, 'u:')
  await lists(page, '1,10:,1:,2:')
  await enter(page, '1:')
  await enter(page, 'a/b')
  await page.reload()
  await lists(page, 'a/b,c')
  assert.deepEqual(await page.locator('#trail a').allTextContents(), ['All keys', 'g/u:', '1:'])
  await page.locator('#trail a').last().click()
  await expectUsableEverywhere(page, 'colon')

  const {seq} = JSON.parse(await get('changes?after=now'))
  await deleteBy(page, 'Delete all', 'Delete 2 keys in g/u:1:?')
  await seen(page, '2 keys deleted.')
  assert.equal(decodeURIComponent(await keysBelow('g/')), 'u:1,u:10:c,u:2:c')
  await put('g/u:10:c', 'later')
  await link(page, 'Folder history').click()
  await page.waitForURL(/past=$/)
  await page.goto(page.url() + seq)
  await button(page, 'Restore').click()
  await seen(page, '2 keys restored.')
  const file = {name: 'file', mimeType: 'text/plain', buffer: Buffer.from('v')}
  await page.locator('#files').setInputFiles(file)
  await lists(page, 'a/b,c,file')
})

// ---- Search ----

const named = {
  prepare: () => fill(['s/DB_HOST', 's/port', 's/web/db_<b>&+%', 'db_outside']),
  mayFail: /status of 404/ // the page may be reading the open key when the test deletes it
}

await checkAt('a search lists only matches, also live', '#prefix=s/&values', named, async page => {
  const folderActions = button(page, 'Delete all').or(link(page, 'Folder history'))
  await lists(page, 'DB_HOST,port,web/')
  await search(page, 'Db_')
  await lists(page, 'DB_HOST,web/db_<b>&+%')
  await seen(page, '2 keys found.')
  assert.equal(await folderActions.count(), 0)
  await expectUsableEverywhere(page, 'search')
  await enter(page, 'DB_HOST')
  await fill(['s/other', 's/db_new'])
  await send('DELETE', 'keys/s/DB_HOST')
  await lists(page, 'db_new,web/db_<b>&+%')
  await search(page, '>&+%')
  await seen(page, '1 key found.')
  await page.reload()
  await page.getByLabel('Select all on this page').check()
  await deleteBy(page, 'Delete selected', 'Delete s/web/db_<b>&+%?')
  await seen(page, '0 keys found.')
  await search(page, '')
  await lists(page, 'db_new,other,port')
  assert.equal(await folderActions.count(), 2)
})

const many = {prepare: () => fill([...numbered('m/', 0, 20000), ...numbered('m/x', 0, 150)])}

await checkAt('a search passes empty pages', '#prefix=m/&contains=X', many, async page => {
  await lists(page, numbered('x', 0, 100))
  await link(page, 'Next page').click()
  await lists(page, numbered('x', 100, 150))
  await seen(page, '50 keys on this page.')
})

const long = {prepare: () => fill(['l/x1', 'l/x2', 'l/y']), mayFail: /ERR_FAILED/}

await checkAt('a long search goes on, resumes and stops', '#prefix=l/', long, async page => {
  // After the real first page come 25 empty ones. The test answers the last request.
  const waiting = []
  let starts = 0
  await page.route(/keys\?.*contains=/, async route => {
    const number = Number(new URL(route.request().url()).searchParams.get('next'))
    if (number > 25) return waiting.push(route)
    if (number === 0) starts++
    const {keys} = number === 0 ? await (await route.fetch()).json() : {keys: []}
    await route.fulfill({json: {keys, prefixes: [], next: String(number + 1)}})
  })
  const lastRequest = () => until('a request', () => waiting.length).then(() => waiting.pop())
  await lists(page, 'x1,x2,y')
  await search(page, 'x')
  await seen(page, 'Searching... 2 keys so far.')
  await expectUsableEverywhere(page, 'searching')
  await (await lastRequest()).abort()
  await seen(page, 'The search is incomplete: The server cannot be reached.')
  await expectUsableEverywhere(page, 'incomplete')
  await put('l/x3')
  await (await lastRequest()).fulfill({json: {keys: [], prefixes: [], next: null}})
  await seen(page, '2 keys found. Newer keys may be missing.')
  await box(page, 'x1').check()
  await deleteBy(page, 'Delete selected', 'Delete l/x1?')
  await lists(page, 'x2')
  assert.equal(starts, 1)

  await button(page, 'Search again').click()
  await lists(page, 'x2,x3')
  const last = (await lastRequest()).request()
  await search(page, '')
  await until('the abort', () => last.failure())
  await lists(page, 'x2,x3,y')
  assert.equal(waiting.length, 0)
})

// ---- Shards ----

const [near, far] = await Promise.all([start(), start()])
const atNear = {url: near.url}
const sharded = {server: near, mayFail: /status of 409/}
await fill(['a:1', 'far:1', 'far:2', 'z:1'], atNear)
await promisify(execFile)(program, ['move', 'far:', '--server', near.url, '--to', far.url])

await checkAt('a search and its values span shards', '#values', sharded, async page => {
  await previews(page, 'v', 'v', 'v', 'v')
  assert.equal(await page.locator(':target').count(), 0)
  await search(page, ':')
  await seen(page, '4 keys found.')
  await lists(page, 'a:1,far:1,far:2,z:1')
  await put('far:2', 'new', atNear)
  await previews(page, 'v', 'v', 'new', 'v')
})

await checkAt('the placement map is in no folder', '#delimiter=:', sharded, async page => {
  await lists(page, 'a:,far:,z:')
  await put('aryavarth:mine', 'v', atNear)
  await row(page, 'aryavarth:').getByText('1 key').click()
  await deleteBy(page, 'Delete all', 'Delete 1 key in aryavarth:?')
  await seen(page, '1 key deleted.')
  assert.equal(await get('keys/far:1', atNear), 'v')
})

await Promise.all([main, near, far].map(server => server.kill()))
await finish()
