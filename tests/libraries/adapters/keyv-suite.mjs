// SPDX-License-Identifier: MIT
// Promise: the adapter passes Keyv's own test suite.
// Tier: a real server, from adapters.py.
// The suite takes its test runner as an argument. Vitest needs native code.
import assert from 'node:assert/strict'
import {afterEach, beforeEach, describe, it} from 'node:test'
import {keyvApiTests, keyvIteratorTests, keyvNamespaceTest, keyvValueTests} from '@keyv/test-suite'
import {KeyvAryavarth} from 'aryavarth/keyv'
import Keyv5 from 'keyv'
import Keyv6 from 'keyv6'

// The suite is written for Keyv 5. Keyv 6 returns an array here, with any store.
const ONLY_KEYV_5 = ['.deleteMany([keys]) with nonexistent keys resolves to false']

/** @param {(context: object) => unknown} body */
async function runCase(body) {
  let count = 0
  let wanted
  const expect = value => {
    count++
    return {
      toBe: other => assert.equal(value, other),
      toEqual: other => assert.deepEqual(value, other),
      toBeTruthy: () => assert.ok(value),
      toBeFalsy: () => assert.ok(!value),
      toBeNull: () => assert.equal(value, null),
      toBeUndefined: () => assert.equal(value, undefined)
    }
  }
  expect.assertions = number => { wanted = number }
  await body({expect})
  assert.equal(count, wanted ?? count)
}

/** Some cases read a value within its TTL of a second. A slower try proves nothing. */
async function runInTime(body, tries = 5) {
  const start = performance.now()
  try {
    await runCase(body)
  } catch (error) {
    if (tries === 1 || performance.now() - start < 1000) throw error
    await runInTime(body, tries - 1)
  }
}

// Some cases leave a write in flight, so each has its own prefix.
let serial = 0
const store = () => new KeyvAryavarth({prefix: `suite/${serial}`})

for (const [version, Keyv, omitted] of [[5, Keyv5, []], [6, Keyv6, ONLY_KEYV_5]]) {
  const register = (name, body) => omitted.includes(name) || it(name, () => runInTime(body))
  for (const part of [keyvApiTests, keyvValueTests, keyvNamespaceTest, keyvIteratorTests]) {
    describe(`Keyv ${version}: ${part.name}`, () => {
      beforeEach(() => { serial++ })
      part({it: register, beforeEach, afterEach}, Keyv, store)
    })
  }
}
