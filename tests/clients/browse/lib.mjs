// SPDX-License-Identifier: MIT
// What the tests of pages share: a browser, and what servers.mjs has.
import assert from 'node:assert/strict'
import {createRequire} from 'node:module'
import {complaints, report} from './servers.mjs'

export * from './servers.mjs'
const require = createRequire(`${process.env.NPM_DIR}/`)
const playwright = require('playwright-core')
const {source: axe} = require('axe-core')

// Firefox is that of Debian, which playwright drives over WebDriver BiDi. From 1.65 on, playwright
// needs a command that this Firefox lacks: emulation.setMediaFeaturesOverride.
export const isFirefox = process.env.ARYAVARTH_BROWSER === 'firefox'
const launchFirefox = () =>
  require('playwright-for-firefox').firefox.launch({
    channel: 'moz-firefox',
    executablePath: '/usr/bin/firefox-esr',
    timeout: 300000
  })
// The headless shell needs about half the processor time of the full browser.
const launchChromium = () =>
  playwright.chromium.launch({
    executablePath: '/usr/bin/chromium-headless-shell',
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1'
    ]
  })
export const browser = await (isFirefox ? launchFirefox() : launchChromium())

// A new page at PATH of the server at URL. The browser itself notes each reply that is an error.
// Those that the test expects match MAY_FAIL.
export async function openPage(url, path, {mayFail = /^$/, context, ...options} = {}) {
  context ??= await browser.newContext({viewport: {width: 1200, height: 800}, ...options})
  const page = await context.newPage()
  page.setDefaultTimeout(60000)
  page.on('console', message => {
    if (!mayFail.test(message.text())) complaints.push(message.text() + ' ' + message.location().url)
  })
  page.on('pageerror', error => complaints.push(error.stack))
  page.on('request', request => {
    if (!request.url().startsWith(url) && !request.url().startsWith('blob:'))
      complaints.push(`it asks for ${request.url()}`)
  })
  await page.goto(url + path)
  return page
}

export const link = (page, name) => page.getByRole('link', {name, exact: true})
export const button = (page, name) => page.getByRole('button', {name, exact: true})
export const seen = (page, text) => page.getByText(text, {exact: true}).first().waitFor()

// In a page: the rows of TABLE that the browser keeps for all its stores, as text.
export async function keptCopy(table = 'copy') {
  const resultOf = request =>
    new Promise(resolve => (request.onsuccess = () => resolve(request.result)))
  const rowsOf = async ({name}) => {
    const database = await resultOf(indexedDB.open(name))
    const rows = await resultOf(database.transaction(table).objectStore(table).getAll())
    database.close()
    return rows
  }
  return JSON.stringify(await Promise.all((await indexedDB.databases()).map(rowsOf)))
}

// Rules of axe-core for people who cannot see well, or use only the keyboard.
export async function expectAccessible(page) {
  await page.evaluate(axe)
  const {violations} = await page.evaluate(() => globalThis.axe.run())
  assert.deepEqual(
    violations.map(({id, nodes}) => `${id}: ${nodes[0].html}`),
    []
  )
}

export async function finish() {
  await browser.close()
  report()
}
