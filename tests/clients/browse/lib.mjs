// SPDX-License-Identifier: MIT
// What the tests of pages share: a browser, servers that can be killed, and waiting for conditions.
import assert from 'node:assert/strict'
import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {createRequire} from 'node:module'
import net from 'node:net'

export const [program, folder] = process.argv.slice(2)
const require = createRequire(`${process.env.NPM_DIR}/`)
const playwright = require('playwright-core')
const {source: axe} = require('axe-core')

const complaints = [] // what a test must not leave
let passed = 0
let failed = 0

export async function check(name, work) {
  if (!new RegExp(process.env.ARYAVARTH_CASE ?? '').test(name)) return
  try {
    await work()
    assert.deepEqual(complaints.splice(0), [])
    passed++
  } catch (error) {
    failed++
    console.log(`FAILED: ${name}\n${error.stack}`)
  }
}

export const pause = ms => new Promise(resolve => setTimeout(resolve, ms))

export async function until(what, test) {
  for (let i = 0; i < 600; i++, await pause(100)) if (await test()) return
  assert.fail(`it never came: ${what}`)
}

export async function freePort() {
  const socket = net.createServer().listen(0, '127.0.0.1')
  await once(socket, 'listening')
  const {port} = socket.address()
  await new Promise(resolve => socket.close(resolve))
  return port
}

const running = new Set()
process.on('exit', () => running.forEach(child => child.kill('SIGKILL')))
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

export class Server {
  constructor(port, ...options) {
    this.port = port
    this.url = `http://127.0.0.1:${port}`
    this.options = ['--dir', `${folder}/${port}`, '--listen', `127.0.0.1:${port}`, ...options]
  }

  async start() {
    this.process = spawn(program, ['serve', ...this.options], {stdio: 'ignore'})
    running.add(this.process)
    await until('the server', () => fetch(`${this.url}/readyz`).then(({ok}) => ok, () => false))
    return this
  }

  async kill() {
    const end = once(this.process, 'exit')
    this.process.kill('SIGKILL')
    await end
    running.delete(this.process)
  }
}

// Firefox is that of Debian, which playwright drives over WebDriver BiDi.
export const isFirefox = process.env.ARYAVARTH_BROWSER === 'firefox'
const launchFirefox = () =>
  playwright._bidiFirefox.launch({executablePath: '/usr/bin/firefox-esr', timeout: 300000})
const launchChromium = () =>
  playwright.chromium.launch({
    executablePath: '/usr/bin/chromium',
    args: ['--no-sandbox', '--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1']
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
  console.log(`${passed} passed, ${failed} failed`)
  process.exit(failed > 0 || passed === 0 ? 1 : 0)
}
