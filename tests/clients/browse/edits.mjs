// SPDX-License-Identifier: MIT
// Promise: /browse renames a key exactly, or changes nothing and says why. It asks before invalid
// JSON replaces valid JSON. A diff folds only unchanged lines.
// Tier: browser. tests/clients/browse/run runs this, as it does rows.mjs.
import assert from 'node:assert/strict'
import {execFile} from 'node:child_process'
import {createHash, randomBytes} from 'node:crypto'
import {writeFileSync} from 'node:fs'
import {promisify} from 'node:util'
import {button, finish, folder, link, program, seen} from './lib.mjs'
import {
  checkAt, contentsBelow, expectUsableEverywhere, fill, get, JSON_TYPE, keysBelow, main, numbered,
  put, putAllKinds, shows, start
} from './rows-lib.mjs'

const goTo = (page, place) => page.evaluate(hash => (location.hash = hash), place)
const answer = (page, name) => button(page.getByRole('dialog'), name).click()

// ---- Invalid JSON ----

async function saveText(page, text) {
  await page.getByLabel('Value', {exact: true}).fill(text)
  await button(page, 'Save').click()
}

const settings = {prepare: () => put('settings', '{"plan":"free"}')}

await checkAt('invalid JSON over valid JSON asks', '#key=settings&edit', settings, async page => {
  await saveText(page, '{"plan":"pro",}')
  assert.match(await page.locator('#hint').textContent(), /^Invalid JSON/)
  await expectUsableEverywhere(page, 'json')
  await answer(page, 'Cancel')
  await saveText(page, '"plan":"pro"}')
  assert.equal(await get('keys/settings'), '{"plan":"free"}')

  await put('settings', '["theirs"]')
  await seen(page, 'Somebody else has changed it')
  await answer(page, 'Save anyway')
  await button(page, 'Overwrite with mine').click()
  assert.equal(await get('keys/settings'), '["theirs"]')
  await answer(page, 'Save anyway')
  await shows(() => get('keys/settings'), '"plan":"pro"}')
})

await checkAt('plain text is saved as it is typed', '', {}, async page => {
  for (const [key, text] of [['ini', '[main]'], ['number', '42']]) {
    await put(key, text)
    await goTo(page, `key=${key}&edit`)
    await saveText(page, '[other]')
    await seen(page, `${key} is saved.`)
  }
  await put('typed', '{"a":1}', JSON_TYPE)
  await goTo(page, 'key=typed&edit')
  await page.getByText('Type, TTL and metadata').click()
  await page.getByLabel('Type', {exact: true}).fill('text/plain')
  await saveText(page, 'two words')
  await answer(page, 'Save anyway')
  await seen(page, 'typed is saved.')
  assert.equal(await get('keys/typed'), 'two words')
})

// ---- Diffs ----

await checkAt('a diff folds and unfolds unchanged lines', '', {}, async page => {
  const lines = numbered('<b>line ', 0, 60)
  const isChanged = index => [10, 18, 40].includes(index)
  await put('long', lines.join('\n'))
  await put('long', lines.map((line, index) => (isChanged(index) ? 'new' : line)).join('\n'))
  await goTo(page, 'key=long&past=')
  await page.locator('#view summary').click()
  const diff = page.getByLabel('Differences')
  await diff.waitFor()
  const folds = [8, 15, 16].map(count => `Show ${count} unchanged lines`)
  assert.deepEqual(await diff.getByRole('button').allTextContents(), folds)
  await expectUsableEverywhere(page, 'diff')
  for (const fold of folds) await button(page, fold).press('Enter')
  assert(await diff.evaluate(element => element === document.activeElement))
  const all = lines.map((line, index) => (isChanged(index) ? `- new\n+ ${line}\n` : `  ${line}\n`))
  assert.equal((await diff.textContent()).replace(/.*\n/, ''), all.join(''))
})

// ---- Rename ----

async function beginRename(page, name) {
  await goTo(page, `key=${name}`)
  await page.locator(`#view a[href="#key=${name}&past="] + button`).press('Enter')
}

async function renameTo(page, target) {
  await page.getByRole('dialog').getByLabel('New name').fill(target)
  await page.keyboard.press('Enter')
}

const alerts = (page, text) => page.getByRole('alert').getByText(text).waitFor()

async function expectRefusal(page, target, reason) {
  await renameTo(page, target)
  await alerts(page, reason)
}

const cache = await start('--default-ttl', '1d')

// In each rename, a live update may be reading the old key, and get 404.
const cached = {server: cache, mayFail: /status of 404/}

await checkAt('a rename keeps bytes, attributes and expiry', '', cached, async page => {
  const at = {url: cache.url}
  await putAllKinds('old/', at)
  await put('old/forever?ttl=none', '\ufeffa\r\nb\n\u{1f600}', at)
  for (const name of ['%FF%00%2B', '..', 'empty', 'lease', 'packed', 'sure', 'forever', 'size']) {
    const [before] = Object.values(await contentsBelow(`old/${name}`, at))
    const target = `new/<i>${name} ä`
    await beginRename(page, `old/${name}`)
    await renameTo(page, target)
    await alerts(page, `is renamed to ${target}.`)
    assert.equal(await page.locator('#title').textContent(), target)
    assert.deepEqual(Object.values(await contentsBelow(encodeURIComponent(target), at)), [before])
  }
  await beginRename(page, 'old/size%2B1')
  await alerts(page, 'too large for a rename, which takes up to 1 MiB')
  assert.equal(await keysBelow('old/', at), 'size%2B1')
})

const raced = {prepare: () => fill(['r/a', 'r/taken']), mayFail: /status of (404|412)|ERR_FAILED/}

await checkAt('a rename loses no write, lock or draft', '', raced, async page => {
  await put('r/job?lock', 'me')
  await beginRename(page, 'r/job.lock')
  await alerts(page, 'Not renamed: r/job.lock is a lock.')
  await beginRename(page, 'r/a')
  await expectRefusal(page, 'r/taken', 'Not renamed: r/taken already exists.')
  await expectUsableEverywhere(page, 'rename')
  await page.route('**/changes', route => put('r/a', 'later').then(() => route.continue()))
  await expectRefusal(page, 'r/b', 'Not renamed: r/a has changed')
  assert.equal(await keysBelow('r/'), 'a,job.lock,taken')
  assert.equal(await get('keys/r/a'), 'later')
  await answer(page, 'Cancel')
  await goTo(page, 'key=r/taken&edit')
  await page.getByLabel('Value', {exact: true}).fill('draft')
  await beginRename(page, 'r/taken')
  await alerts(page, 'Not renamed: r/taken has an unsaved edit.')
})

await checkAt('a rename without a response has an unknown outcome', '', raced, async page => {
  await beginRename(page, 'r/a')
  await page.route('**/changes', route => route.fetch().then(() => route.abort()))
  await expectRefusal(page, 'r/b', 'The outcome is unknown')
  await expectRefusal(page, 'r/b', 'r/a is gone, and r/b exists.')
})

const [small, far] = await Promise.all([start('--batch-bytes-max', '64KiB'), start()])
const sharded = {server: small, mayFail: /status of (404|409|413)/}

await checkAt('a rename must fit into one transaction of one shard', '', sharded, async page => {
  const at = {url: small.url}
  await put('s/near/big', randomBytes(60000), at)
  await put('s/far/a', 'v', at)
  await promisify(execFile)(program, ['move', 's/far/', '--server', small.url, '--to', far.url])
  await beginRename(page, 's/near/big')
  await expectRefusal(page, 's/near/b', 'too large for a transaction of this server')
  await answer(page, 'Cancel')
  await beginRename(page, 's/far/a')
  await expectRefusal(page, 's/near/a', 'Not renamed: Another shard owns s/near/a.')
  await renameTo(page, 's/far/b')
  await seen(page, 's/far/a is renamed to s/far/b.')
  assert.equal(await keysBelow('s/', at), 'far/b,near/big')
})

const digest = createHash('sha256').update('own').digest('hex')
writeFileSync(`${folder}/edits-tokens`, `own write ${digest} own/ keys=1\n`)
const guarded = await start('--tokens', `${folder}/edits-tokens`)
const own = {
  server: guarded,
  extraHTTPHeaders: {Authorization: 'Bearer own'},
  mayFail: /status of 404/
}

await checkAt('a token renames within its prefix, also at its quota', '', own, async page => {
  await put('own/a', 'v', {url: guarded.url, ...own.extraHTTPHeaders})
  await link(page, 'New key').waitFor()
  await beginRename(page, 'own/a')
  await expectRefusal(page, 'other/a', 'Not renamed: You may not write other/a.')
  await renameTo(page, 'own/b')
  await seen(page, 'own/a is renamed to own/b.')
})

await Promise.all([main, cache, small, far, guarded].map(server => server.kill()))
await finish()
