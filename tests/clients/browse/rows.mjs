// SPDX-License-Identifier: MIT
// Promise: the list of /browse shows true ages and TTLs, turns its pages both ways, and opens at a
// key. It deletes only the keys that the user has selected, as the user saw them, and Undo restores
// them exactly and overwrites nothing. JSON has colours, and keeps its text.
// tests/clients/browse/run runs this with the program and a folder for stores. With
// ARYAVARTH_PICTURES=FOLDER it leaves screenshots there.
import assert from 'node:assert/strict'
import {execFile} from 'node:child_process'
import {createHash, randomBytes} from 'node:crypto'
import {writeFileSync} from 'node:fs'
import {promisify} from 'node:util'
import {button, finish, folder, link, program, seen, until} from './lib.mjs'
import {
  box, checkAt, contentsBelow, expectUsable, fill, get, JSON_TYPE, keysBelow, lists, main, namesOf,
  numbered, put, putAllKinds, row, send, shows, start
} from './rows-lib.mjs'

const selects = (page, names) =>
  shows(async () => (await namesOf(page, 'li:has(:checked)')).join(), names)
const reports = (page, ...texts) =>
  shows(
    async () => (await page.locator('#report :is(span, .bad, li)').allTextContents()).join('|'),
    texts.join('|')
  )
const selectAll = page => page.getByLabel('Select all on this page').check()
const confirm = page => page.getByRole('dialog').getByRole('button', {name: 'Delete'}).click()

const isInView = locator =>
  locator.evaluate(element => {
    const {x, y, height} = element.getBoundingClientRect()
    return element.contains(document.elementFromPoint(x + 20, y + height / 2))
  })

async function deleteSelected(page, question) {
  await button(page, 'Delete selected').click()
  if (question) await seen(page, question)
  await confirm(page)
}

// ---- Age and TTL ----

const HOUR_MS = 3600 * 1000
const timed = {prepare: () => Promise.all([put('time/lease?ttl=330m'), put('time/plain')])}

await checkAt('age and TTL go on, whatever the clock says', '', timed, async page => {
  const textOf = (name, kind) => row(page, name).locator(kind).textContent()
  await page.clock.install({time: Date.now() - 1000 * HOUR_MS})
  await page.goto(`${main.url}/browse?#prefix=time/`)
  assert.equal(await textOf('lease', '.ttl'), 'TTL 5 h')
  const age = await textOf('plain', '.age')
  assert.match(age, /^\d\d? s ago$/)
  assert.equal(await row(page, 'plain').locator('.ttl').count(), 0)
  await until('a greater age', async () => (await textOf('plain', '.age')) !== age)

  await Promise.all([
    page.waitForResponse(/delimiter/),
    page.clock.setSystemTime(Date.now() + 1000 * HOUR_MS)
  ])
  const later = await textOf('plain', '.age')
  await until('a greater age', async () => (await textOf('plain', '.age')) !== later)
  assert.match(await textOf('plain', '.age'), /^\d+ s ago$/)
  assert.equal(await textOf('lease', '.ttl'), 'TTL 5 h')

  await page.route('**/*', () => {}) // No response tells the page that the hours are faked.
  await page.clock.fastForward(3 * HOUR_MS)
  await shows(() => textOf('lease', '.ttl'), 'TTL 2 h')
  assert.equal(await textOf('plain', '.age'), '3 h ago')
  await page.clock.fastForward(3 * HOUR_MS)
  await shows(() => textOf('lease', '.ttl'), 'expired')
})

// ---- JSON ----

const tokensOf = (page, kind) => page.locator(`#value .json-${kind}`).allTextContents()
const valueText = page => page.locator('#value pre').textContent()

await checkAt('JSON has colours, and keeps its spelling', '', {}, async page => {
  const strings = ['"<img src=x>"', '"\\u00e4\\": 1, \\\\"', '"true"']
  const numbers = ['12345678901234567890', '1.10', '-0', '1E+400']
  const text = `{"a" : [${strings}, ${numbers}],\n "a":[true,false,null]}\n`
  await put('json/text', text)
  await put('json/typed', text, JSON_TYPE)
  await put('json/broken', '{"a": 1,}', JSON_TYPE)
  for (const key of ['text', 'typed']) {
    await page.goto(`${main.url}/browse#key=json/${key}`)
    await page.getByText(key === 'text' ? 'text/plain' : 'application/json').waitFor()
    assert.deepEqual(await tokensOf(page, 'member'), ['"a"', '"a"'])
    assert.deepEqual(await tokensOf(page, 'string'), strings)
    assert.deepEqual(await tokensOf(page, 'number'), numbers)
    assert.deepEqual(await tokensOf(page, 'literal'), ['true', 'false', 'null'])
    assert.equal(await page.locator('img').count(), 0)
    if (key === 'text') assert.equal(await valueText(page), text)
  }
  await row(page, 'broken').getByRole('link').click()
  await shows(() => valueText(page), '{"a": 1,}')
  assert.deepEqual(await tokensOf(page, 'number'), [])
})

await checkAt('long JSON gets colours only where it is in view', '', {}, async page => {
  const numbers = [...Array(130000).fill(1), 42]
  await put('json/long', JSON.stringify(numbers), JSON_TYPE)
  await page.goto(`${main.url}/browse#key=json/long`)
  assert.equal(await valueText(page), JSON.stringify(numbers, null, 2))
  await page.locator('.json-block').last().scrollIntoViewIfNeeded()
  await page.locator('.json-number', {hasText: '42'}).waitFor()
  assert((await tokensOf(page, 'number')).length < 2000)

  const cut = JSON.stringify([...numbers, '"'.repeat(200000)])
  await put('json/long', cut, JSON_TYPE)
  await page.getByText('These are the first 256 KiB').waitFor()
  assert.equal(await valueText(page), cut.slice(0, 256 * 1024))
  assert.equal((await tokensOf(page, 'number')).length, 2000)
})

// ---- Pages ----

const pageOf = (from, to = from + 100) => numbered('', from, to)
const prepareMany = () => fill(numbered('many/', 0, 100000))

await checkAt('a link opens the list at its key', '', {prepare: prepareMany}, async page => {
  let requests = 0
  page.on('request', request => (requests += /many.*delimiter/.test(request.url())))
  const current = name => row(page, name).locator('[aria-current]')
  await page.goto(`${main.url}/browse#key=many/077777`)
  await lists(page, pageOf(77772))
  assert(await isInView(current('077777')))
  assert(requests < 10)
  await row(page, '077860').getByRole('link').click()
  await page.getByRole('heading', {name: 'many/077860'}).waitFor()
  await page.reload()
  await lists(page, pageOf(77772))
  assert(await isInView(current('077860')))
  for (const [key, first] of [['000099', 0], ['000100', 95], ['050000x', 49996]]) {
    await page.goto(`${main.url}/browse#key=many/${key}`)
    await page.reload()
    await lists(page, pageOf(first))
  }
  await page.goto(`${main.url}/browse#page=from:many/099000&key=many/000500`)
  await lists(page, pageOf(495))
})

const preparePages = () =>
  fill(pageOf(0, 250).map((name, i) => `paged/${name}${i % 50 === 0 ? '/+ &%' : ''}`))
const rowsOf = (from, to) => pageOf(from, to).map(name => (name % 50 === 0 ? name + '/' : name))

await checkAt('pages turn both ways', '#prefix=paged/', {prepare: preparePages}, async page => {
  await lists(page, rowsOf(0))
  assert.equal(await link(page, 'Previous page').count(), 0)
  await link(page, 'Next page').click()
  await lists(page, rowsOf(100))
  await link(page, 'Next page').click()
  await lists(page, rowsOf(200, 250))
  assert.equal(await link(page, 'Next page').count(), 0)
  await page.reload()
  await link(page, 'Previous page').click()
  await lists(page, rowsOf(100))
  await link(page, 'Previous page').click()
  await lists(page, rowsOf(0))
  assert.equal(new URL(page.url()).hash, '#prefix=paged/')
  await page.goBack()
  await lists(page, rowsOf(100))

  const {next} = JSON.parse(await get('keys?prefix=paged/&delimiter=/&limit=130'))
  await page.goto(`${main.url}/browse#prefix=paged/&page=${next}`)
  await lists(page, rowsOf(130))
  await link(page, 'Previous page').click()
  await lists(page, rowsOf(30))
  await link(page, 'Previous page').click()
  await lists(page, rowsOf(0))

  await page.goto(`${main.url}/browse#prefix=paged/&page=from:paged/%FF`)
  await seen(page, 'There are no more keys.')
  await link(page, 'Previous page').click()
  await lists(page, rowsOf(150))
})

// ---- Selecting ----

const letters = prefix => () => fill(['a', 'b', 'c/1', 'd', 'e'].map(name => prefix + name))

await checkAt('the mouse selects', '#prefix=mouse/', {prepare: letters('mouse/')}, async page => {
  await box(page, 'a').click()
  await box(page, 'd').click({modifiers: ['Shift']})
  await selects(page, 'a,b,d')
  await box(page, 'b').click({modifiers: ['Shift']})
  await selects(page, 'a')
  await row(page, 'e').getByRole('link').click({modifiers: ['Shift']})
  await selects(page, 'a,b,d,e')
  await box(page, 'b').click()
  await row(page, 'b').getByRole('link').click()
  await put('mouse/new')
  await send('DELETE', 'keys/mouse/e')
  await lists(page, 'a,b,c/,d,new')
  await seen(page, '2 selected')
  await selectAll(page)
  await put('mouse/newer')
  await lists(page, 'a,b,c/,d,new,newer')
  await deleteSelected(page, 'Delete 4 keys?')
  await reports(page, '4 keys deleted.')
  assert.equal(await keysBelow('mouse/'), 'c/1,newer')
  await box(page, 'newer').click()
  await row(page, 'c/').getByRole('link').click()
  await lists(page, '1')
  assert.equal(await button(page, 'Delete selected').count(), 0)
  await button(page, 'Undo').click()
  await reports(page, '4 keys restored.')
  assert.equal(await keysBelow('mouse/'), 'a,b,c/1,d,new,newer')
})

await checkAt('the keyboard selects', '#prefix=keys/', {prepare: letters('keys/')}, async page => {
  await row(page, 'a').getByRole('link').focus()
  for (const [keys, names] of [
    ['Space', 'a'],
    ['Shift+ArrowDown', 'a,b'],
    ['Shift+ArrowUp', 'a'],
    ['ArrowDown ArrowDown ArrowDown Shift+Space', 'a,b,d'],
    ['Escape', ''],
    ['Control+a', 'a,b,d,e'],
    ['Shift+Tab Space', 'a,b,e']
  ]) {
    for (const key of keys.split(' ')) await page.keyboard.press(key)
    await selects(page, names)
  }
  await put('keys/f')
  await lists(page, 'a,b,c/,d,e,f')
  await page.keyboard.press('Delete')
  await seen(page, 'Delete 3 keys?')
  await page.keyboard.press('Enter') // Cancel has the focus.
  await selects(page, 'a,b,e')
  // The event that a dialog has closed comes with the next frame, when it may be open again.
  await page.keyboard.press('Delete')
  await page.locator('#question').dispatchEvent('close')
  for (const key of ['Shift+Tab', 'Enter']) await page.keyboard.press(key)
  await reports(page, '3 keys deleted.')
  await lists(page, 'c/,d,f')
  await page.keyboard.press('Enter')
  await reports(page, '3 keys restored.')
  await lists(page, 'a,b,c/,d,e,f')
})

// ---- Deleting, and the undo ----

const raced = {prepare: letters('race/'), mayFail: /status of (404|412)/}

await checkAt('no delete and no undo loses a later write', '#prefix=race/', raced, async page => {
  await selectAll(page)
  await put('race/a', 'before the click')
  await row(page, 'a').getByText('16 bytes').waitFor()
  await page.route('**/keys/race/b', async route => {
    await put('race/b', 'just before the delete')
    await route.continue()
  })
  await deleteSelected(page)
  const changed = 'Not deleted: Somebody else has changed or deleted the key.'
  await reports(page, '2 of 4 keys deleted.', changed, 'race/a', 'race/b')
  await selects(page, '')
  await put('race/d', 'after the delete')
  await button(page, 'Undo').click()
  const exists = 'Not restored: The key exists again, and keeps its value.'
  await reports(page, '1 of 2 keys restored.', exists, 'race/d')
  const values = await Promise.all([...'abde'].map(name => get(`keys/race/${name}`)))
  assert.deepEqual(values, ['before the click', 'just before the delete', 'after the delete', 'v'])
})

await checkAt('every kind of value comes back exactly', '#prefix=kinds/', {}, async page => {
  await putAllKinds('kinds/')
  const before = await contentsBelow('kinds/')
  await put('kinds/job?lock', 'me')
  await row(page, 'job.lock').waitFor()
  await selectAll(page)
  await deleteSelected(
    page,
    'Delete 9 keys? This releases 1 lock, which Undo does not restore. ' +
      "Undo needs the server's history for 1 value over 1 MiB."
  )
  await reports(page, '9 keys deleted.')
  assert.equal(await keysBelow('kinds/'), '')
  await button(page, 'Undo').click()
  const lock = ['Not restored: A released lock stays released.', 'kinds/job.lock']
  await reports(page, '8 of 9 keys restored.', ...lock)
  assert.deepEqual(await contentsBelow('kinds/'), before)
})

await checkAt('Undo skips what has expired or exists again', '#prefix=late/', {}, async page => {
  await put('late/large', randomBytes(2 << 20))
  await put('late/lease?ttl=1h')
  await lists(page, 'large,lease')
  await selectAll(page)
  await deleteSelected(page)
  await reports(page, '2 keys deleted.')
  await put('late/large', 'theirs')
  await page.route(/consistency=|\/(stats|places|cluster|readyz)/, async route => {
    const response = await route.fetch()
    const date = new Date(Date.now() + 2 * HOUR_MS).toUTCString()
    await route.fulfill({response, headers: {...response.headers(), date}})
  })
  await put('late/tick')
  await row(page, 'tick').getByText(/(h|min) ago/).waitFor()
  await button(page, 'Undo').click()
  await reports(
    page,
    ...['0 of 2 keys restored.', 'Not restored: The key exists again, and keeps its value.'],
    ...['late/large', 'Not restored: The TTL has run out.', 'late/lease']
  )
  assert.equal(await get('keys/late/large'), 'theirs')
  await page.unrouteAll({behavior: 'ignoreErrors'})
})

const forgetful = await start('--history', '0', '--default-ttl', '1d')
const withoutHistory = {server: forgetful, mayFail: /status of 410/}

await checkAt('Undo works without history, up to 1 MiB', '', withoutHistory, async page => {
  const options = {url: forgetful.url}
  const forget = () => send('POST', 'compact?full', undefined, options)
  await put('small?ttl=none', 'kept', options)
  const before = await contentsBelow('small', options)
  await put('large', randomBytes(2 << 20), options)
  await lists(page, 'large,small')
  await selectAll(page)
  await deleteSelected(page)
  await reports(page, '2 keys deleted.')
  await forget()
  await button(page, 'Undo').click()
  await seen(page, '1 of 2 keys restored.')
  await page.getByText('Not restored: The history is complete only since').waitFor()
  assert.deepEqual(await contentsBelow('', options), before)

  await row(page, 'small').getByRole('link').click()
  await button(page, 'Delete').click()
  await confirm(page)
  await seen(page, 'small is deleted.')
  await forget()
  await button(page, 'Undo').click()
  await seen(page, 'small is restored.')
  assert.deepEqual(await contentsBelow('', options), before)
})
await forgetful.kill()

const lossy = {prepare: letters('lost/'), mayFail: /ERR_FAILED/}

await checkAt('Undo covers a lost response', '#prefix=lost/', lossy, async page => {
  await page.route('**/keys/lost/a', route => route.fetch().then(() => route.abort()))
  await selectAll(page)
  await deleteSelected(page)
  const why = 'The server cannot be reached.'
  await reports(page, '3 of 4 keys deleted.', `Perhaps not deleted: ${why}`, 'lost/a')
  await page.route('**/changes', route => route.abort())
  await button(page, 'Undo').click()
  await seen(page, '0 of 4 keys restored.')
  await page.unrouteAll()
  await button(page, 'Try again').click()
  await reports(page, '4 keys restored.')
  assert.equal(await keysBelow('lost/'), 'a,b,c/1,d,e')
})

// ---- Tokens ----

const digestOf = token => createHash('sha256').update(token).digest('hex')
const lines = [
  ['root', 'admin'],
  ['reader', 'read'],
  ['own', 'read', 'shop/'],
  ['own', 'write', 'shop/own-'],
  ['slow', 'write', 'slow/ writes=20']
].map(([name, right, rest = '']) => `${name} ${right} ${digestOf(name)} ${rest}\n`)
writeFileSync(`${folder}/rows-tokens`, lines.join(''))
const guarded = await start('--tokens', `${folder}/rows-tokens`)
const root = {url: guarded.url, Authorization: 'Bearer root'}
const as = name => ({server: guarded, extraHTTPHeaders: {Authorization: `Bearer ${name}`}})
await fill(['shop/other', 'shop/own-1', 'shop/own-2'], root)

await checkAt('a reader selects nothing', '#prefix=shop/', as('reader'), async page => {
  await row(page, 'other').getByRole('link').press('Control+a')
  await page.keyboard.press('Delete')
  const boxes = page.getByRole('checkbox', {name: 'Select'})
  assert.equal(await boxes.or(page.getByRole('dialog')).count(), 0)
})

await checkAt('a token selects what it may write', '#prefix=shop/', as('own'), async page => {
  await selectAll(page)
  await selects(page, 'own-1,own-2')
  await deleteSelected(page)
  await reports(page, '2 keys deleted.')
  await button(page, 'Undo').click()
  await reports(page, '2 keys restored.')
  assert.equal(await keysBelow('shop/', root), 'other,own-1,own-2')
})

const slow = {...as('slow'), prepare: () => fill(numbered('slow/', 0, 100), root), mayFail: /429/}

await checkAt('a rate limit slows down, and loses nothing', '#prefix=slow/', slow, async page => {
  let refusals = 0
  page.on('response', reply => (refusals += reply.status() === 429))
  await row(page, '000000').waitFor()
  await selectAll(page)
  const overdraft = numbered('slow/none', 0, 140).map(key => ({cmd: 'Rm', key}))
  await button(page, 'Delete selected').click()
  await send('POST', 'changes', JSON.stringify(overdraft), {...root, Authorization: 'Bearer slow'})
  await confirm(page)
  await reports(page, '100 keys deleted.')
  await button(page, 'Undo').click()
  await reports(page, '100 keys restored.')
  assert(refusals > 0)
  assert.equal(await keysBelow('slow/', root), pageOf(0).join())
})
await guarded.kill()

const stopped = {prepare: () => fill(numbered('stop/', 0, 6)), mayFail: /429/}

await checkAt('Stop ends a delete that has to wait', '#prefix=stop/', stopped, async page => {
  const answer = {status: 429, headers: {'Retry-After': '3600'}}
  await page.route(/stop\/00000[1-5]$/, route => route.fulfill(answer))
  await selectAll(page)
  await deleteSelected(page)
  await lists(page, pageOf(1, 6))
  await button(page, 'Stop').click()
  const left = numbered('stop/', 1, 6)
  await reports(page, '1 of 6 keys deleted.', 'Not deleted: You have stopped it.', ...left)
  await selects(page, pageOf(1, 6).join())
})

// ---- Shards ----

const [near, far] = [await start(), await start()]
const atNear = {url: near.url}
const sharded = {server: near, mayFail: /status of (409|503)|ERR_INCOMPLETE_CHUNKED_ENCODING/}
await fill(['s/a', 's/z', ...numbered('p/', 0, 250)], atNear)
for (const prefix of ['s/far-', 'p/0001'])
  await promisify(execFile)(program, ['move', prefix, '--server', near.url, '--to', far.url])

await checkAt('pages turn across shards', '#key=p/000210', sharded, async page => {
  await lists(page, pageOf(205, 250))
  await link(page, 'Previous page').click()
  await lists(page, pageOf(105))
  await link(page, 'Previous page').click()
  await lists(page, pageOf(5))
  await link(page, 'Next page').click()
  await lists(page, pageOf(105))
})

await checkAt('delete and Undo span shards', '#prefix=s/', sharded, async page => {
  await putAllKinds('s/far-', atNear)
  await put('s/far-zz', randomBytes(20 << 20), atNear)
  const before = await contentsBelow('s/far-', {url: far.url})
  await row(page, 'far-zz').waitFor()
  await selectAll(page)
  await deleteSelected(page)
  await reports(page, '11 keys deleted.')
  assert.equal(await keysBelow('s/', atNear), '')
  await button(page, 'Undo').click()
  await reports(page, '11 keys restored.')
  assert.deepEqual(await contentsBelow('s/far-', {url: far.url}), before)
  assert.equal(await get('keys/s/z', atNear), 'v')
})

await checkAt('the count and Delete all span shards', '', sharded, async page => {
  const {count} = JSON.parse(await get('keys?count&shards=all&prefix=s/', atNear))
  await seen(page, `${250 + count} keys on several shards`)
  await row(page, 'p/').getByText('250 keys on several shards').click()
  await button(page, 'Delete all').click()
  await page.getByText('Delete 250 keys in p/? They span several shards').waitFor()
  await confirm(page)
  await seen(page, '250 keys deleted.')
  assert.equal(await button(page, 'Undo').count(), 0)
  assert.equal(await keysBelow('p/', atNear), '')
})
await Promise.all([near.kill(), far.kill()])

// ---- The looks ----

const expectOneLine = async (page, selector) => {
  const middles = await page.locator(selector).evaluateAll(elements =>
    elements.map(each => each.getBoundingClientRect()).map(({y, height}) => y + height / 2)
  )
  assert(middles.length > 1 && Math.max(...middles) - Math.min(...middles) < 5, selector)
}

for (const colorScheme of ['light', 'dark'])
  for (const width of [1280, 390]) {
    const prefix = `${colorScheme}-${width}/`
    const prepare = async () => {
      const names = ['changed', 'folder/1', 'gone', 'long'.repeat(30), ...numbered('more-', 0, 15)]
      await fill(names.map(name => prefix + name))
      await put(prefix + 'a.json?ttl=1h', '{"name":"Ann","n":[1.5,true,null]}', JSON_TYPE)
    }
    const options = {prepare, colorScheme, viewport: {width, height: 800}}
    await checkAt(`everybody can use them: ${prefix}`, `#prefix=${prefix}`, options, async page => {
      for (const name of ['changed', 'gone']) await box(page, name).check()
      await put(prefix + 'changed', 'again')
      await deleteSelected(page)
      await seen(page, '1 of 2 keys deleted.')
      await row(page, 'gone').waitFor({state: 'detached'})
      await box(page, 'a.json').check()
      for (const name of ['Delete selected', 'Undo']) assert(await isInView(button(page, name)))
      await expectUsable(page, `list-${colorScheme}-${width}`)
      await row(page, 'a.json').getByRole('link').click()
      await page.locator('.json-literal').first().waitFor()
      await expectUsable(page, `value-${colorScheme}-${width}`)
      if (width < 1280) return
      for (const group of ['#keys > .buttons', '#selection', '#view .buttons', '#report .buttons'])
        await expectOneLine(page, `${group} > :visible`)
      await link(page, 'Folder history').click()
      await page.getByText('Go back to a time').click()
      await link(page, 'Yesterday').waitFor()
      await expectOneLine(page, '#view .button')
      await expectOneLine(page, '.exact-time > *')
    })
  }

for (const colorScheme of ['light', 'dark']) {
  const prefix = `flash-${colorScheme}/`
  const options = {prepare: () => put(prefix + 'a'), colorScheme}
  await checkAt(`a new row is readable: ${prefix}`, `#prefix=${prefix}`, options, async page => {
    await lists(page, ['a'])
    await put(prefix + 'b?ttl=1h')
    await lists(page, ['a', 'b'])
    // The flash may be over. So it begins again, and stays at its strongest colour.
    const flash = await row(page, 'b').evaluate(item => {
      item.style.animation = 'none'
      item.getAnimations()
      item.style.animation = ''
      item.style.animationPlayState = 'paused'
      return getComputedStyle(item).backgroundColor
    })
    assert.match(flash, /^rgb\(/)
    await expectUsable(page, `flash-${colorScheme}`)
  })
}

await main.kill()
await finish()
