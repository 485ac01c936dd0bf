// SPDX-License-Identifier: MIT
// A watch that resumes. It prints the keys with a prefix, and then each change:
//
//     node watch.mjs PREFIX
//
// ARYAVARTH_SERVER has the addresses of the nodes, and ARYAVARTH_TOKEN a token.
import {setTimeout as sleep} from 'node:timers/promises'
import {connect, Unavailable} from 'aryavarth/client'

const kv = connect()
/** @type {Map<string, Buffer>} */
const values = new Map()

/**
 * Skips an unchanged value, and a key that is not UTF-8.
 * @param {string} key
 * @param {Buffer | null} value null means deleted or expired
 */
function show(key, value) {
  const old = values.get(key)
  if ((value ? old?.equals(value) : !old) || /\p{Surrogate}/u.test(key)) return
  if (value) values.set(key, value)
  else values.delete(key)
  console.log(JSON.stringify({key, value: value && value.toString()}))
}

/** @param {string} prefix */
async function deletedKeys(prefix) {
  while (true) {
    try {
      const keys = new Set(values.keys())
      for await (const {key} of kv.list(prefix, {values: false})) keys.delete(key)
      return keys
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error
      await sleep(1000)
    }
  }
}

/** @param {string[]} args */
async function main(args) {
  if (args.length !== 1) throw new Error('usage: node watch.mjs PREFIX')
  for await (const change of kv.watch(args[0], {as: 'bytes'})) {
    if (change.event === 'reset') {
      // The server no longer knows what was deleted.
      for (const key of await deletedKeys(args[0])) show(key, null)
    } else {
      show(change.key, change.event === 'set' ? Buffer.from(change.value) : null)
    }
  }
}

main(process.argv.slice(2)).catch(error => {
  console.error(error.message)
  process.exitCode = 1
})
