// SPDX-License-Identifier: MIT
// Promise: a live update may overtake the refresh that opens a place in /browse. The slower refresh
// then neither takes the focus away nor shows older data.
// Tier: browser. tests/clients/browse/run runs this, as it does rows.mjs.
import assert from 'node:assert/strict'
import {createHash} from 'node:crypto'
import {writeFileSync} from 'node:fs'
import {browser, button, check, finish, folder, openPage, until} from './lib.mjs'
import {fill, main, namesOf, put, shows, start} from './rows-lib.mjs'

// A hidden page has no live updates. So the test decides which refresh sends a request.
function beginHidden() {
  window.isHidden = true
  Object.defineProperty(document, 'hidden', {get: () => window.isHidden})
}

const setHidden = (page, isHidden) =>
  page.evaluate(value => {
    window.isHidden = value
    document.dispatchEvent(new Event('visibilitychange'))
  }, isHidden)

// Opens PLACE, and holds back the first response for a URL that matches SLOW. WORK gets the page,
// and a function that lets this response arrive.
const checkOvertaken = (name, {place, slow, prepare, server = main, ...options}, work) =>
  check(`refreshes: ${name}`, async () => {
    await prepare()
    const context = await browser.newContext(options)
    await context.addInitScript(beginHidden)
    let held
    await context.route(slow, async route => {
      if (held) return route.continue()
      held = {route, response: await route.fetch()}
    })
    const page = await openPage(server.url, `/browse${place}`, {context})
    async function arrive() {
      await setHidden(page, true) // Another live update would repair the damage.
      await held.route.fulfill({response: held.response})
      await (await held.route.request().response()).finished()
      // Nothing shows that the page has dropped a response. It has time for that in these requests.
      for (let i = 0; i < 5; i++) await page.evaluate(() => fetch('healthz').then(r => r.text()))
    }
    try {
      await until('the slow request', () => held)
      await work(page, arrive)
    } finally {
      await context.close()
    }
  })

const valueAt = key => ({
  place: `#key=${key}`,
  slow: url => url.pathname === `/keys/${key}`,
  prepare: () => put(key, 'old')
})

await checkOvertaken('the same value keeps the focus', valueAt('same'), async (page, arrive) => {
  await setHidden(page, false)
  await button(page, 'Rename').focus()
  await arrive()
  assert(await button(page, 'Rename').evaluate(element => element === document.activeElement))
})

// READ gives a text of the page. It must become WANTED after CHANGE, and stay so.
const expectNewest = (change, read, wanted) => async (page, arrive) => {
  await change()
  await setHidden(page, false)
  await shows(() => read(page), wanted)
  await arrive()
  assert.equal(await read(page), wanted)
}

const textOf = selector => async page => (await page.locator(selector).allTextContents()).join()

await checkOvertaken(
  'the newer value stays',
  valueAt('changed'),
  expectNewest(() => put('changed', 'new'), textOf('#view pre'), 'new')
)

await checkOvertaken(
  'the newer list stays',
  {place: '#prefix=list/', slow: /prefix=list\/.*delimiter=/, prepare: () => put('list/a')},
  expectNewest(() => put('list/b'), async page => (await namesOf(page, 'li')).join(), 'a,b')
)

await checkOvertaken(
  'the newer count of a folder stays',
  {place: '#prefix=count/', slow: /count&prefix=count\/in\//, prepare: () => put('count/in/a')},
  expectNewest(() => put('count/in/b'), textOf('#list .faint'), '2 keys')
)

const twoFolders = {
  place: '#prefix=two/',
  slow: /count&prefix=two\/a\//,
  prepare: () => fill(['two/a/1', 'two/b/1', 'two/b/2'])
}

await checkOvertaken('the slower one goes on counting', twoFolders, async (page, arrive) => {
  let isLiveUpdateStuck = false
  await page.route(/count&prefix=two\/b\//, route => {
    if (isLiveUpdateStuck) return route.continue()
    isLiveUpdateStuck = true
  })
  await setHidden(page, false)
  await until('the last request of the live update', () => isLiveUpdateStuck)
  await arrive()
  await shows(() => textOf('#list .faint')(page), '1 key,2 keys')
})

const digest = createHash('sha256').update('own').digest('hex')
writeFileSync(`${folder}/refreshes-tokens`, `own write ${digest} own/ keys=9\n`)
const guarded = await start('--tokens', `${folder}/refreshes-tokens`)
const extraHTTPHeaders = {Authorization: 'Bearer own'}
const putOwn = name => () => put(`own/${name}`, 'v', {url: guarded.url, ...extraHTTPHeaders})
const own = {server: guarded, extraHTTPHeaders, prepare: putOwn('a')}

await checkOvertaken(
  'the newer use of a quota stays',
  {...own, place: '#prefix=own/', slow: /count&prefix=own\/&/},
  expectNewest(putOwn('b'), textOf('#quota'), 'Quota of own/: 2 of 9 keys.')
)

await Promise.all([main, guarded].map(server => server.kill()))
await finish()
