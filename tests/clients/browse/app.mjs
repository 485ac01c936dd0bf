// SPDX-License-Identifier: MIT
// For the tests of the module: an app with its own sign-in, its server, and the network between.
/* global store, openStore */
import {once} from 'node:events'
import {readFileSync} from 'node:fs'
import http from 'node:http'
import {startServer} from './issuer.mjs'
import {browser, check, until} from './lib.mjs'

// React has only CommonJS files.
const packages = {
  react: 'react/cjs/react',
  scheduler: 'scheduler/cjs/scheduler',
  'react-dom': 'react-dom/cjs/react-dom',
  'react-dom/client': 'react-dom/cjs/react-dom-client'
}
const react = () => `window.process = {env: {}}
  const loaded = {}
  window.require = name => loaded[name]
  ${Object.entries(packages).map(([name, file]) => `;(exports => {
    ${readFileSync(`${process.env.NPM_DIR}/node_modules/${file}.development.js`)}
  })(loaded['${name}'] = {})`).join('\n')}`

// The site has its own copy of the module, as a bundler makes it. Its app keeps the JWT in
// localStorage, where "reject" makes token() reject, and "hang" makes it wait for endHang().
const html = () => `<!doctype html><link rel="icon" href="data:,"><script type="module">
  import {open} from '/aryavarth.js'
  const hang = new Promise(resolve => (window.endHang = resolve))
  const token = async () => {
    if (localStorage.jwt === 'reject') throw new Error('no provider')
    if (localStorage.jwt === 'hang') await hang
    return localStorage.jwt
  }
  window.openStore = async (options, hasToken = true) => {
    window.store = await open({url: '${proxyUrl}', ...(hasToken && {token}), ...options})
  }
  </script>`
const files = {'/': html, '/react.js': react, '/aryavarth.js': () => source}
const site = http.createServer(({url}, reply) => {
  reply.setHeader('Content-Type', url === '/' ? 'text/html' : 'text/javascript; charset=utf-8')
  reply.end(files[url]?.())
})

// Stands in front of the server. `fate` is up, down or hanging. `open` counts unfinished replies.
export const network = {fate: 'up', requests: [], open: 0}
const proxy = http.createServer((request, reply) => {
  const {method, url, headers, socket} = request
  if (network.fate !== 'up') return network.fate === 'down' && socket.destroy()
  const onward = http.request(server.url + url, {method, headers}, answer => {
    network.requests.push(`${method} ${url} ${answer.statusCode}`)
    answer.pipe(reply.writeHead(answer.statusCode, answer.headers))
  })
  onward.on('error', () => socket.destroy())
  network.open++
  reply.on('close', () => {
    network.open--
    onward.destroy()
  })
  request.pipe(onward)
})

export function setNetwork(fate) {
  Object.assign(network, {fate, requests: []})
  if (fate !== 'up') proxy.closeAllConnections()
}

async function listen(listener) {
  await once(listener.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${listener.address().port}`
}

export const [origin, proxyUrl] = [await listen(site), await listen(proxy)]
export const server = await startServer('--cors-origin', origin)
const source = await (await server.ask('aryavarth.js')).text()

export async function newTab(context) {
  const page = await context.newPage()
  page.setDefaultTimeout(60000)
  await page.goto(origin)
  return page
}

export const checkPage = (name, work) =>
  check(name, async () => {
    const context = await browser.newContext()
    setNetwork('up')
    await work(await newTab(context)).finally(() => context.close())
  })

// A change of localStorage may reach another tab later than a message of the module.
export async function setJwt(page, jwt) {
  await page.evaluate(jwt => (localStorage.jwt = jwt), jwt)
  for (const tab of page.context().pages())
    await until('the JWT', () => tab.evaluate(jwt => localStorage.jwt === jwt, jwt))
}

export const open = (page, prefix = 'users/{sub}/') => page.evaluate(openWith, [{prefix}, true])
export const openSession = (page, prefix) => page.evaluate(openWith, [{prefix}, false])
const openWith = parameters => openStore(...parameters)
export const add = (page, text) => page.evaluate(text => store.add(store.prefix, text), text)
export const valuesOf = page => page.evaluate(() => store.list().map(({value}) => value))
export const shows = (page, ...values) =>
  until(values, async () => `${await valuesOf(page)}` === `${values}`)
export const has = (page, status) => page.waitForFunction(status => store.status === status, status)
export const stores = (prefix, ...wanted) =>
  until(wanted, async () => `${await server.written(prefix)}` === `${wanted}`)
