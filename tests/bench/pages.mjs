// SPDX-License-Identifier: MIT
// The pages of the section `web`. Each is a store of the module that the server itself serves.
//
//   node pages.mjs URL JWTS-FILE TOKEN-FILE KEYS-OF-A-USER
//
// JWTS-FILE has the JWT of user N in line N, from 0. The token of TOKEN-FILE may write all keys.
// Prints "port N". A request for /STEP/NUMBER at that port runs one of `steps`, and gets its
// result. A wrong page ends the process.
import assert from 'node:assert/strict'
import {setMaxListeners} from 'node:events'
import {readFileSync} from 'node:fs'
import {createServer} from 'node:http'
import {setImmediate as nextTurn} from 'node:timers/promises'

const PATIENCE_MS = 600000

const [url, jwtsFile, tokenFile, keysOfUser] = process.argv.slice(2)
const jwts = readFileSync(jwtsFile, 'ascii').trim().split('\n')
const headers = {Authorization: 'Bearer ' + readFileSync(tokenFile, 'ascii').trim()}
const realFetch = fetch

async function ask(path, options) {
  const reply = await realFetch(`${url}/${path}`, {headers, ...options})
  const text = await reply.text()
  assert(reply.ok, text)
  return text
}

const source = await ask('aryavarth.js')
// Node does not export the class of its connection pool, which the first fetch has made.
const Pool = globalThis[Symbol.for('undici.globalDispatcher.1')].constructor
let pool = new Pool() // of all pages; they are offline while it is destroyed
const browser = new EventTarget()
setMaxListeners(0, browser)
globalThis.addEventListener = browser.addEventListener.bind(browser)

// The first requests of a return start one in each turn of the event loop. Otherwise Node would
// read no reply until it has sent all, and the first page would seem as slow as the last.
const starts = {left: 0, last: Promise.resolve()}
globalThis.fetch = async (address, options) => {
  if (starts.left-- > 0) await (starts.last = starts.last.then(nextTurn))
  return realFetch(address, {...options, dispatcher: pool})
}

const {open} = await import('data:text/javascript,' + encodeURIComponent(source))

const residents = [] // the pages that leave and return
const visitors = [] // the pages that load once
let edits = 0

/** Resolves to the time at which HOLDS(PAGE) became true. */
async function until(page, holds) {
  const timer = setTimeout(() => assert.fail(`${page.prefix} stays ${page.status}`), PATIENCE_MS)
  let stop
  await new Promise(resolve => (stop = page.live(() => holds(page) && resolve())))
  stop()
  clearTimeout(timer)
  return performance.now()
}

const untilAll = holds => Promise.all(residents.map(page => until(page, holds)))

async function openPage() {
  const page = await open({url, prefix: 'user/{sub}/', token: jwts.shift()})
  assert.equal(page.status, 'Live')
  return page
}

const write = changes =>
  ask('changes', {method: 'POST', body: changes.map(line => JSON.stringify(line) + '\n').join('')})

async function checkPage(page) {
  const {keys} = JSON.parse(await ask(`keys?prefix=${page.prefix}&include=value`))
  const essence = ({key, seq, value}) => ({key, seq, value})
  assert.equal(keys.length, Number(keysOfUser))
  assert.deepEqual(page.list().map(essence), keys.map(essence))
}

const steps = {
  async open(count) {
    while (residents.length < count) residents.push(await openPage())
  },

  /** New users open a page, one after the other. Returns the milliseconds for each. */
  async load(count) {
    const beginMs = performance.now()
    while (visitors.length < count) visitors.push(await openPage())
    return [(performance.now() - beginMs) / count]
  },

  /** Each page first gets a change, so that its Mark is at the end of the log. */
  async leave() {
    const value = `edit ${++edits}`
    await untilAll(page => page.list().length === Number(keysOfUser))
    await write(residents.map(page => ({cmd: 'Set', key: page.list()[0].key, value})))
    await untilAll(page => page.list()[0].value === value)
    await pool.destroy()
    await untilAll(page => !page.isOnline)
  },

  /** Every other user replaces a key, on another device. */
  async edit() {
    const replaceKey = page => [
      {cmd: 'Rm', key: page.list()[0].key},
      {cmd: 'Set', key: `${page.prefix}new-${++edits}`, value: 'new'}
    ]
    await write(residents.filter((page, i) => i % 2).flatMap(replaceKey))
  },

  /** Returns the milliseconds until the first, the median and the last page are live. */
  async return() {
    const live = untilAll(page => page.isOnline)
    const beginMs = performance.now()
    pool = new Pool()
    starts.left = residents.length
    browser.dispatchEvent(new Event('online'))
    const times = (await live).map(ms => ms - beginMs).sort((a, b) => a - b)
    return [times[0], times[times.length >> 1], times.at(-1)]
  },

  /** Compares the pages of the last `load` or `return` with the server's lists. */
  async check() {
    for (const page of visitors.length ? visitors : residents) await checkPage(page)
    for (const page of visitors.splice(0)) page.close()
  }
}

const control = createServer(async (request, response) => {
  const [, step, number] = request.url.split('/')
  const result = (await steps[step](Number(number))) ?? []
  response.end(result.join(' ') + '\n')
})
control.listen(0, '127.0.0.1', () => console.log(`port ${control.address().port}`))
