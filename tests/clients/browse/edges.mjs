// SPDX-License-Identifier: MIT
// Promise: /aryavarth.js runs no stored script in the origin of a page. No odd value, key or token
// blocks it, and a write changes only what the user has changed. tests/clients/browse/run runs this
// with the program and a folder for stores.
/* global store */
import assert from 'node:assert/strict'
import {once} from 'node:events'
import http from 'node:http'
import {browser, check, finish, freePort, Server, until} from './lib.mjs'

const site = http.createServer((_, reply) =>
  reply.writeHead(200, {'Content-Type': 'text/html'}).end('<link rel="icon" href="data:,">')
)
await once(site.listen(0, '127.0.0.1'), 'listening')
const origin = `http://127.0.0.1:${site.address().port}`
const server = await new Server(await freePort(), '--cors-origin', origin).start()

const ask = (path, options) => fetch(`${server.url}/keys/${path}`, options)
async function put(path, body, type = 'application/json', more = {}) {
  const reply = await ask(path, {method: 'PUT', body, headers: {'Content-Type': type, ...more}})
  assert(reply.ok, await reply.text())
}

// The empty page of a new user.
async function visit() {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60000)
  await page.goto(origin)
  return page
}

async function openStore(page, options) {
  const open = async ([url, options]) => {
    window.store = await (await import(`${url}/aryavarth.js`)).open(options)
  }
  await page.evaluate(open, [server.url, options])
}

// Checks WORK on a page that has opened the keys below PREFIX. PREPARE stores them before.
const checkPage = (name, {prefix, prepare, ...options}, work) =>
  check(name, async () => {
    await prepare?.()
    const page = await visit()
    try {
      await openStore(page, {prefix, ...options})
      await work(page)
    } finally {
      await page.context().close()
    }
  })

const script = '<script xmlns="http://www.w3.org/1999/xhtml">localStorage.ran = "yes"</script>'
const drawing = `<svg xmlns="http://www.w3.org/2000/svg" width="70" height="50">${script}</svg>`

await checkPage('no link gives a stored script the origin of the page', {}, async page => {
  // A frame that has loaded has run its scripts.
  const runs = (key, drawing) =>
    page.evaluate(
      async ([key, drawing]) => {
        key ??= await store.add('new/', new File([drawing], 'a.svg', {type: 'image/svg+xml'}))
        const src = await store.link(key)
        const {type} = await (await fetch(src)).blob()
        if (type === 'application/octet-stream') return false // Browsers download it.
        const frame = Object.assign(document.createElement('iframe'), {src})
        await new Promise(resolve => (document.body.appendChild(frame).onload = resolve))
        return localStorage.ran === 'yes'
      },
      [key, drawing]
    )
  const documents = ['text/html', 'application/xhtml+xml', 'text/xml', 'image/png, text/html']
  for (const [i, type] of ['image/svg+xml', 'IMAGE/SVG+XML; a=b', ...documents].entries()) {
    await put(`active/${i}`, drawing, type)
    assert.equal(await runs(`active/${i}`), false, type)
  }
  const image = await page.evaluateHandle(() => new Image())
  await image.evaluate(async image => (image.src = await store.link('active/0')))
  await until('the image', () => image.evaluate(image => image.naturalWidth === 70))
  await page.context().setOffline(true)
  assert.equal(await runs(null, drawing), false, 'a file that waits')
})

await server.kill()
site.close()
await finish()
