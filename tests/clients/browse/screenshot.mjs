// SPDX-License-Identifier: MIT
// Photographs /browse with a few keys, and the history of one of them. script/screenshot runs this
// with the program and a folder, which has the file `tokens` and gets browse.png. It finds the
// parts of the page by CSS selectors, so that it works whatever their words are.
import {browser, folder, freePort, openPage, pause, Server} from './lib.mjs'

const SHOWN_KEY = 'checkout.json'

const server = await new Server(await freePort(), '--tokens', `${folder}/tokens`).start()

/**
 * Stores a value as JSON.
 * @param {string} target the key, perhaps with a query
 * @param {unknown} value
 * @param {string} [token]
 */
async function put(target, value, token = 'deploy') {
  const reply = await fetch(`${server.url}/keys/${target}`, {
    method: 'PUT',
    headers: {Authorization: `Bearer ${token}`, 'Content-Type': 'application/json'},
    body: JSON.stringify(value, null, 2)
  })
  if (!reply.ok) throw new Error(await reply.text())
}

await put('config/database.json', {host: 'db.example', port: 5432, pool: 20})
await put('config/search.json', {shards: 4, language: 'en'})
await put('flags/dark-mode', true)
await put('flags/new-onboarding', {percent: 25})
for (const user of [17, 42, 108]) await put(`sessions/${user}?ttl=30m`, {user})
await put('maintenance?ttl=2h', {banner: 'Orders may take longer today.'})
await put('rate-limits.json', {anonymous: 60, customer: 600})

/** @type {[string, object][]} who writes, and what changes */
const edits = [
  ['deploy', {currency: 'EUR', retries: 3, timeout_ms: 2000}],
  ['deploy', {retries: 5}],
  ['deploy', {timeout_ms: 800}],
  ['deploy', {express: true}],
  ['on-call', {timeout_ms: 80}]
]
const settings = {}
for (const [token, edit] of edits) {
  await pause(1100) // The page shows times in seconds.
  await put(SHOWN_KEY, Object.assign(settings, edit), token)
}

const page = await openPage(server.url, `/browse#key=${SHOWN_KEY}&past`, {
  viewport: {width: 1100, height: 620},
  locale: 'en-GB',
  timezoneId: 'UTC',
  reducedMotion: 'reduce',
  extraHTTPHeaders: {Authorization: 'Bearer on-call'}
})
await page.locator('#view summary').first().click()
for (const part of ['#view ins', '#list a', '#live.good'])
  await page.locator(part).first().waitFor()
// The page counts the keys of each folder last.
await page.locator('#list .faint:empty').last().waitFor({state: 'detached'})
await page.mouse.move(0, 0)
await page.screenshot({path: `${folder}/browse.png`})
await browser.close()
await server.kill()
