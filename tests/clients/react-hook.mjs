#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Promise: the hook of examples/react shows the keys of its prefix and no others, outlasts a failed
// open(), and leaves no store open. All of that holds under StrictMode:
//   tests/clients/react-hook.mjs PROGRAM FOLDER      FOLDER is for stores
// The last line is "N passed, N failed".
import assert from 'node:assert/strict'
import {readFileSync, writeFileSync} from 'node:fs'
import {createRequire} from 'node:module'
import {jwtOf, startServer} from './browse/issuer.mjs'
import {check, complaints, folder, report, until} from './browse/servers.mjs'

const require = createRequire(`${process.env.NPM_MODULES}/`)
const React = require('react')
const {create} = require('react-test-renderer')
const typescript = require('typescript')
console.error = (...words) => /is deprecated/.test(words[0]) || complaints.push(words.join(' '))

const server = await startServer()
writeFileSync(`${folder}/aryavarth.mjs`, await (await server.ask('aryavarth.js')).text())
const aryavarth = await import(`${folder}/aryavarth.mjs`)
await server.put('users/ann/a/1', 'first')
await server.put('users/ann/b/1', 'second')

// The real open(), which counts its stores. It first waits for gate().
let gate, calls, opened, closed
async function open(options) {
  calls++
  await gate()
  const store = await aryavarth.open(options)
  const close = store.close.bind(store)
  opened++
  return Object.assign(store, {close: () => (closed++, close())})
}

const source = readFileSync(new URL('../../examples/react/useStore.ts', import.meta.url), 'utf8')
const code = typescript.transpile(source, {module: 'commonjs', target: 'es2022'})
const hook = {}
new Function('exports', 'require', code)(hook, name => ({aryavarth: {open}, react: React})[name])

let renders, state
function Notes({prefix, sub = 'ann'}) {
  state = hook.useStore({url: server.url, prefix, token: () => jwtOf(sub)})
  renders.push(`${prefix} ${state.status} ${state.items.map(item => item.value)}`.trim())
  return null
}
const app = props => React.createElement(React.StrictMode, null, React.createElement(Notes, props))
const shows = text => until(text, () => renders.at(-1) === text)
const hasOpen = count =>
  until(`${count} open stores`, () => opened === calls && opened - closed === count)

const checkHook = (name, work) =>
  check(`the React hook ${name}`, () => {
    ;[gate, calls, opened, closed, renders] = [() => {}, 0, 0, 0, []]
    return work()
  })

await checkHook('follows changes, the prefix and the user, with one open store', async () => {
  const root = create(app({prefix: 'users/{sub}/a/'}))
  await shows('users/{sub}/a/ Live first')
  assert.equal(renders[0], 'users/{sub}/a/ Opening')
  await state.store.set('users/ann/a/2', 'more')
  await shows('users/{sub}/a/ Live first,more')
  await hasOpen(1)
  assert.equal(calls, 2) // StrictMode runs the effect twice. A new token() opens nothing.

  root.update(app({prefix: 'users/{sub}/b/'}))
  await shows('users/{sub}/b/ Live second')
  assert.deepEqual(renders.filter(text => /b\/ .*first/.test(text)), [])
  root.update(app({prefix: 'users/{sub}/b/', sub: 'ben'}))
  await until('the new user', () => state.store.renewToken().then(() => state.store.sub === 'ben'))
  await shows('users/{sub}/b/ Live')
  await hasOpen(1)
  assert.equal(calls, 3)
  root.unmount()
  await hasOpen(0)
})

await checkHook('closes a store that opens after the unmount', async () => {
  const waiting = []
  gate = () => new Promise(resolve => waiting.push(resolve))
  const root = create(app({prefix: 'users/ann/b/'}))
  await until('open()', () => calls === 2)
  root.unmount()
  await until('the unmount', () => root.toTree() === null)
  for (const resolve of waiting) resolve()
  await hasOpen(0)
})

await checkHook('shows why open() fails, and tries again', async () => {
  gate = () => Promise.reject(new Error('no way'))
  const root = create(app({prefix: 'users/ann/b/'}))
  await shows('users/ann/b/ Not open: no way')
  assert.deepEqual([state.store, state.error.message], [undefined, 'no way'])
  gate = () => {}
  await shows('users/ann/b/ Live second')
  assert.deepEqual([state.error, opened], [undefined, 1])
  root.unmount()
  await until('close()', () => closed === 1)
})

report()
