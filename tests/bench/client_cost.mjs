// SPDX-License-Identifier: MIT
// Measures the processor time of a `get` and of a bare fetch, for the section `clients`:
//   client_cost.mjs URL,... KEY ROUNDS
// Prints "ROUND aryavarth|bare MICROSECONDS" for each turn.
import assert from 'node:assert/strict'
import {connect} from '../../clients/javascript/client.js'

const CALLS = 500
const WARM_UP_ROUNDS = 10

const [servers, key, rounds] = process.argv.slice(2)
const url = `${servers.split(',')[0]}/keys/${key}`
const kv = connect({servers})
const readers = Object.entries({
  aryavarth: () => kv.get(key),
  bare: async () => (await fetch(url)).json(),
})

for (let round = 1 - WARM_UP_ROUNDS; round <= Number(rounds); round++) {
  for (const [name, read] of readers.reverse()) {
    const start = process.cpuUsage()
    for (let call = 0; call < CALLS; call++) assert.equal((await read()).user, 'ann')
    const {user, system} = process.cpuUsage(start)
    if (round > 0) console.log(round, name, (user + system) / CALLS)
  }
}
