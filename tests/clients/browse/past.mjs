// SPDX-License-Identifier: MIT
// Promise: with /browse a person gets back what was overwritten or deleted, and no newer change is
// lost. tests/clients/browse/run runs this with the program and a folder for stores.
import assert from 'node:assert/strict'
import {createHash} from 'node:crypto'
import {writeFileSync} from 'node:fs'
import {gzipSync} from 'node:zlib'
import {
  button, check, expectAccessible, finish, folder, freePort, link, openPage, seen, Server, until
} from './lib.mjs'

const digest = token => createHash('sha256').update(token).digest('hex')
const tokens = `${folder}/past-tokens`
writeFileSync(tokens, `alice admin ${digest('alice')}\nreader read ${digest('reader')}\n`)

const open = await new Server(await freePort()).start()
const guarded = await new Server(await freePort(), '--tokens', tokens).start()

const put = async (key, body, headers, {url} = open) => {
  const reply = await fetch(`${url}/keys/${key}`, {method: 'PUT', body, headers})
  assert(reply.ok, await reply.text())
}
const get = async key => (await fetch(`${open.url}/keys/${key}`)).text()
const remove = prefix => fetch(`${open.url}/keys?prefix=${prefix}`, {method: 'DELETE'})
const lastChange = async () => (await (await fetch(`${open.url}/changes?after=now`)).json()).seq
const namesBelow = async prefix => {
  const reply = await fetch(`${open.url}/keys?prefix=${prefix}`)
  return (await reply.json()).keys.map(({key = '?'}) => key.slice(prefix.length)).join()
}
const browse = (place, options) => openPage(open.url, `/browse${place}`, options)
const version = (page, text) => page.locator('summary', {hasText: text})
const confirm = page => page.getByRole('dialog').getByRole('button', {name: 'Delete'}).click()
const row = (page, name) => page.locator('.choice label', {hasText: name})

await check('a value shows what differs from now, and is put back as it was', async () => {
  const markup = '<img src=x onerror="document.title = 1">'
  const headers = {'Content-Type': 'text/x-a', 'Aryavarth-Meta-By': 'me'}
  await put('text', `one\n${markup}\nthree`, headers)
  await put('text', 'one\n2\nthree\nfour')
  const page = await browse('#key=text')
  await link(page, 'History').click()
  await version(page, `${markup.length + 10} bytes`).press('Enter')
  const differences = page.getByLabel('Differences')
  await differences.waitFor()
  const lines = (await differences.textContent()).split('\n')
  const added = ['+ Type: text/x-a', '+ by: me', `+ ${markup}`]
  for (const line of [...added, '  one', '- 2', '  three', '- four'])
    assert(lines.includes(line), `${line} is missing in ${lines.join('\n')}`)
  await expectAccessible(page)
  await button(page, 'Restore').click()
  await seen(page, 'text is restored.')
  const reply = await fetch(`${open.url}/keys/text`)
  assert.equal(await reply.text(), `one\n${markup}\nthree`)
  assert.equal(reply.headers.get('Content-Type'), 'text/x-a')
  assert.equal(reply.headers.get('Aryavarth-Meta-By'), 'me')
  await page.context().close()
})

await check('an image that was replaced is shown, and a newer value stays', async () => {
  const drawing = '<svg xmlns="http://www.w3.org/2000/svg" width="70" height="50"></svg>'
  await put('image', drawing, {'Content-Type': 'image/svg+xml'})
  await put('image', new Uint8Array([0, 1, 2]))
  const page = await browse('#key=image&past', {mayFail: /status of 412/})
  await version(page, `${drawing.length} bytes`).click()
  await page.waitForFunction(() => document.querySelector('#value img')?.naturalWidth === 70)
  await put('image', 'newer')
  await button(page, 'Restore').click()
  await page.getByText('Nothing was restored, because the value has just changed.').waitFor()
  assert.equal(await get('image'), 'newer')
  await version(page, `${drawing.length} bytes`).click()
  await button(page, 'Restore').click()
  await seen(page, 'image is restored.')
  assert.equal(await get('image'), drawing)
  await page.context().close()
})

await check('a compressed value comes back compressed', async () => {
  const packed = gzipSync('a {}')
  const headers = {
    'Content-Type': 'text/css', 'Content-Encoding': 'gzip', 'Aryavarth-Meta-By': 'me'
  }
  await put('packed', packed, headers)
  await put('packed', 'plain')
  const page = await browse('#key=packed&past')
  await version(page, `${packed.length} bytes`).click()
  await button(page, 'Restore').click()
  await seen(page, 'packed is restored.')
  const reply = await fetch(`${open.url}/keys/packed`)
  assert.equal(await reply.text(), 'a {}')
  for (const name in headers) assert.equal(reply.headers.get(name), headers[name])
  await page.context().close()
})

await check('a deleted key comes back at once, unless somebody has created it again', async () => {
  await put('single', 'mine')
  const page = await browse('#key=single', {mayFail: /status of 412/})
  for (const [theirs, told] of [
    [null, 'single is restored.'],
    ['theirs', 'Nothing was restored, because the value has just changed. Check it, then try again.']
  ]) {
    await button(page, 'Delete').click()
    await confirm(page)
    await button(page, 'Undo').waitFor()
    assert.equal((await fetch(`${open.url}/keys/single`)).status, 404)
    if (theirs) await put('single', theirs)
    await button(page, 'Undo').click()
    await seen(page, told)
    assert.equal(await get('single'), theirs ?? 'mine')
  }
  await page.context().close()
})

await check('a deleted folder comes back at once, and newer values in it stay', async () => {
  for (const key of ['a', 'b/c', '%FF', 'changed']) await put(`gone/${key}`, 'mine')
  await put('gone/large', 'x'.repeat(3 << 20))
  const before = await namesBelow('gone/')
  const page = await browse('#prefix=gone/')
  await button(page, 'Delete all').click()
  await seen(page, 'Delete 5 keys in gone/?')
  await confirm(page)
  await seen(page, '5 keys deleted.')
  await put('gone/changed', 'theirs')
  await button(page, 'Undo').click()
  await page.getByText('4 keys restored. Skipped because').waitFor()
  assert.equal(await namesBelow('gone/'), before)
  assert.deepEqual([await get('gone/a'), await get('gone/changed')], ['mine', 'theirs'])
  assert.equal((await get('gone/large')).length, 3 << 20)
  await page.context().close()
})

await check('a folder gets back the chosen keys, but none that has just changed', async () => {
  for (const key of ['deleted', 'changed', 'left', 'raced']) await put(`was/${key}`, 'old')
  const then = await lastChange()
  await remove('was/deleted')
  for (const key of ['changed', 'left', 'raced', 'new']) await put(`was/${key}`, 'new')
  const page = await browse(`#prefix=was/&past=${then}`)
  await row(page, 'was/deleted').getByText('will be restored').waitFor()
  assert.equal(await row(page, 'was/new').getByRole('checkbox').isChecked(), false)
  await row(page, 'was/left').getByRole('checkbox').press('Space')
  await put('was/raced', 'newest')
  await button(page, 'Restore').click()
  await seen(page, '2 keys restored. Skipped because of a concurrent write: 1 key.')
  const keys = ['deleted', 'changed', 'left', 'raced', 'new']
  const values = await Promise.all(keys.map(key => get(`was/${key}`)))
  assert.deepEqual(values, ['old', 'old', 'new', 'newest', 'new'])
  await row(page, 'All').getByRole('checkbox').check()
  await button(page, 'Restore').click()
  await seen(page, '3 keys restored.')
  await seen(page, 'All keys match that point in time. Try another one.')
  assert.equal(await namesBelow('was/'), 'changed,deleted,left,raced')
  await page.context().close()
})

await check('a time can be chosen on a phone, in the dark', async () => {
  await put('phone/new', '')
  const options = {colorScheme: 'dark', viewport: {width: 390, height: 800}}
  const page = await browse('#prefix=phone/', {...options, mayFail: /status of 400/})
  await link(page, 'Folder history').press('Enter')
  await page.getByText('Go back to a time').press('Enter')
  await link(page, 'Yesterday').press('Enter')
  await row(page, 'phone/new').getByText('will be deleted').waitFor()
  await expectAccessible(page)
  assert(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth))
  await page.getByLabel('or at').fill('2001-02-03T04:05:06')
  await button(page, 'Show').click()
  await until('the time', () => page.url().includes('past=2001-02-0'))
  // The address changes first. Until the page follows, it has the old form, and the same row.
  await page.locator('#view [aria-current=true]').waitFor({state: 'detached'})
  await row(page, 'phone/new').getByText('will be deleted').waitFor()
  await page.getByLabel('or at').fill('2999-02-03T04:05:06')
  await button(page, 'Show').click()
  await page.locator('#view .bad').waitFor()
  await link(page, 'Show who changed what').click()
  await page.locator('.log summary', {hasText: 'phone/new'}).waitFor()
  await page.context().close()
})

await check('it says since when the server knows the past', async () => {
  await put('kept/1', 'old')
  const then = await lastChange()
  await remove('kept/')
  const reply = await fetch(`${open.url}/compact?full`, {method: 'POST'})
  assert(reply.ok, await reply.text())
  const page = await browse(`#prefix=kept/&past=${then}`, {mayFail: /status of 410/})
  await page.getByText('The history is complete only since').waitFor()
  await page.goto(`${open.url}/browse#key=kept/1&past`)
  await page.getByText('The history is incomplete before').waitFor()
  await page.context().close()
})

await check('only a token that may write gets the past, and it sees who wrote', async () => {
  const alice = {Authorization: 'Bearer alice'}
  await put('shop/1', 'first', alice, guarded)
  await put('shop/1', 'second', alice, guarded)
  for (const token of ['reader', 'alice']) {
    const page = await openPage(guarded.url, '/browse#key=shop/1', {mayFail: /status of 401/})
    await button(page, 'Sign in').click()
    await page.getByLabel('Token').fill(token)
    await page.getByLabel('Token').press('Enter')
    await page.locator('#value pre', {hasText: 'second'}).waitFor()
    const links = ['History', 'Folder history'].map(name => link(page, name))
    const offered = [...links, button(page, 'Delete all')]
    const wanted = token === 'alice' ? 1 : 0
    for (const control of offered) assert.equal(await control.count(), wanted)
    if (wanted) {
      await offered[0].click()
      await version(page, 'by alice').waitFor()
    }
    await page.context().close()
  }
})

await check('the history of a folder names an excepted prefix that it leaves out', async () => {
  const server = await new Server(await freePort(), '--history-except', 'app/n:').start()
  await put('app/n:1', 'first', {}, server)
  const {seq} = await (await fetch(`${server.url}/changes?after=now`)).json()
  await put('app/n:1', 'second', {}, server)
  await (await fetch(`${server.url}/compact`, {method: 'POST'})).text()
  const page = await openPage(server.url, `/browse#prefix=app/&past=${seq}`)
  await page.getByText('their history was not kept: keys in app/n:.').waitFor()
  await page.context().close()
  await server.kill()
})

await open.kill()
await guarded.kill()
await finish()
