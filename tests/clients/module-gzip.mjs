#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Promise: the module's watch is gzip, and neither a proxy nor `fetch` holds back a change.
//   tests/clients/module-gzip.mjs URL
import assert from 'node:assert/strict'
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'

const KEYS = 2000
/** Less than the time to a heartbeat, which could push out a change that is held back. */
const PATIENCE_MS = 12000
const url = process.argv[2]
const prefix = `gzip-${process.pid}/`

/**
 * @param {string} method
 * @param {string} path
 * @param {string} [body]
 */
async function ask(method, path, body) {
  const reply = await fetch(`${url}/${path}`, {method, body})
  assert(reply.ok, `${method} ${path}: ${reply.status}`)
  return reply.text()
}

/**
 * @param {string} what
 * @param {() => boolean} holds
 */
async function until(what, holds) {
  for (const endMs = Date.now() + PATIENCE_MS; !holds(); ) {
    assert(Date.now() < endMs, `${what} is held back`)
    await new Promise(resolve => setTimeout(resolve, 5))
  }
}

const folder = mkdtempSync(`${tmpdir()}/aryavarth-module.`)
writeFileSync(`${folder}/aryavarth.mjs`, await ask('GET', 'aryavarth.js'))
const {open} = await import(`${folder}/aryavarth.mjs`)
rmSync(folder, {recursive: true})

/** @type {(string | null)[]} */
const encodings = []
const realFetch = fetch
globalThis.fetch = async (target, options) => {
  const reply = await realFetch(target, options)
  if (`${target}`.includes('changes?follow')) encodings.push(reply.headers.get('Content-Encoding'))
  return reply
}

const lineOf = (/** @type {number} */ i) =>
  JSON.stringify({cmd: 'Set', key: prefix + i, value: `task ${i}`}) + '\n'
await ask('POST', 'changes', [...Array(KEYS).keys()].map(lineOf).join(''))
const store = await open({url, prefix})
await until('the first sync', () => store.list().length === KEYS)
// These sizes are around the buffers of decoders. An event has a value of at most 64 KiB.
for (const size of [1, 4000, 16300, 32768, 65536, 2]) {
  const value = 'x'.repeat(size)
  await ask('PUT', `keys/${prefix}0`, value)
  await until(`a change of ${size} bytes`, () => store.list()[0].value === value)
}
await ask('DELETE', `keys?prefix=${prefix}`)
await until('a delete', () => store.list().length === 0)
assert.deepEqual(encodings, ['gzip'])
store.close()
