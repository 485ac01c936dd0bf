// SPDX-License-Identifier: MIT
// Starts a server, fills it, and reads the list of /browse. For rows.mjs, find.mjs and edits.mjs.
import assert from 'node:assert/strict'
import {createHash, randomBytes} from 'node:crypto'
import {basename} from 'node:path'
import {brotliCompressSync} from 'node:zlib'
import {check, expectAccessible, freePort, openPage, Server, until} from './lib.mjs'

export const start = async (...options) => new Server(await freePort(), ...options).start()
export const main = await start()

export async function send(method, path, body, {url = main.url, ...headers} = {}) {
  const reply = await fetch(`${url}/${path}`, {method, body, headers})
  if (!reply.ok) assert.fail(await reply.text())
  return reply
}
export const put = (key, body = 'v', options = {}) => send('PUT', `keys/${key}`, body, options)
export const get = async (path, options) => (await send('GET', path, undefined, options)).text()
export const fill = (keys, options) => {
  const lines = keys.map(key => JSON.stringify({cmd: 'Set', key, value: 'v'}))
  return send('POST', 'changes', lines.join('\n'), options)
}
export const numbered = (prefix, from, to) =>
  Array.from({length: to - from}, (_, i) => prefix + String(from + i).padStart(6, '0'))
export const keysBelow = async (prefix, options) => {
  const text = await get(`keys?prefix=${prefix}`, {...options, Accept: 'text/plain'})
  return text.split('\n').filter(Boolean).map(key => key.slice(prefix.length)).join()
}

// All that the server keeps of the keys below PREFIX, but their revisions and times.
export async function contentsBelow(prefix, options) {
  const lines = (await get(`changes?prefix=${prefix}`, options)).trim().split('\n').map(JSON.parse)
  const found = {}
  for (const line of lines.filter(({cmd}) => cmd === 'Set')) {
    const {key, key_b64, type, encoding, meta, expires, sha256} = line
    const name = Buffer.from(key ?? key_b64, key ? 'utf8' : 'base64')
    const path = `keys-b64/${name.toString('base64url')}`
    const bytes = await (await send('GET', path, undefined, options)).arrayBuffer()
    const hash = createHash('sha256').update(Buffer.from(bytes)).digest('hex')
    found[path] = {type, encoding, meta, expires, sha256, hash}
  }
  return found
}

// Runs WORK with /browse at PLACE. PREPARE fills the store first.
export const checkAt = (name, place, {prepare, server = main, ...options}, work) =>
  check(`${basename(process.argv[1], '.mjs')}: ${name}`, async () => {
    await prepare?.()
    const page = await openPage(server.url, `/browse${place}`, options)
    await work(page).finally(() => page.context().close())
  })

export async function shows(read, wanted) {
  let found
  const isWanted = async () => (found = await read()) === wanted
  await until(wanted, isWanted).catch(() => assert.equal(found, wanted))
}

export const row = (page, name) =>
  page.locator('#list li', {has: page.getByText(name, {exact: true})})
export const box = (page, name) => row(page, name).getByRole('checkbox')
export const namesOf = (page, rows) => page.locator(`#list ${rows} .name`).allTextContents()
export const lists = (page, names) =>
  shows(async () => (await namesOf(page, 'li')).join(), String(names))

export const JSON_TYPE = {'Content-Type': 'application/json'}

export async function putAllKinds(prefix, options) {
  const digest = `sha-256=:${createHash('sha256').update('sure').digest('base64')}:`
  const odd = Buffer.from(prefix + '..').toString('base64url')
  await send('PUT', `keys-b64/${odd}`, 'dots', options)
  for (const [name, body, headers] of [
    ['%FF%00+', randomBytes(300)],
    ['empty', ''],
    ['lease?ttl=1h', '{"n":1.0}', {...JSON_TYPE, 'Aryavarth-Meta-By': 'me'}],
    ['packed', brotliCompressSync('packed'), {'Content-Encoding': 'br'}],
    ['sure', 'sure', {'Content-Digest': digest}],
    ['size', randomBytes(1 << 20)],
    ['size+1?ttl=1h', randomBytes((1 << 20) + 1)]
  ])
    await put(prefix + name, body, {...options, ...headers})
}

export async function expectUsable(page, name) {
  await expectAccessible(page)
  const overflows = ({scrollWidth, clientWidth}) => scrollWidth > clientWidth
  for (const selector of ['html', '#keys'])
    assert(!(await page.locator(selector).evaluate(overflows)))
  if (process.env.ARYAVARTH_PICTURES)
    await page.screenshot({path: `${process.env.ARYAVARTH_PICTURES}/${name}.png`})
}

// The same on a dark phone and on a light desktop.
export async function expectUsableEverywhere(page, name) {
  for (const [colorScheme, width] of [['dark', 390], ['light', 1280]]) {
    await page.emulateMedia({colorScheme})
    await page.setViewportSize({width, height: 800})
    await expectUsable(page, `${name}-${colorScheme}-${width}`)
  }
}
