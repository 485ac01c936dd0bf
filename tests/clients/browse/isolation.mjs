// SPDX-License-Identifier: MIT
// Promise: a server of servers.mjs inherits neither the port nor the store of another test.
// tests/clients/browse/run runs this with the program and a folder for stores.
import assert from 'node:assert/strict'
import {check, freePort, report, Server} from './servers.mjs'

// Linux chooses among about 7,000 ports, so 250 without a reservation repeat about 4 times.
// Each reservation holds two descriptors.
await check('no port is assigned twice', async () => {
  const ports = new Set()
  for (let i = 0; i < 250; i++) ports.add(await freePort())
  assert.equal(ports.size, 250)
})

await check('a new server is empty, also on the port of an earlier one', async () => {
  const first = await new Server(await freePort()).start()
  assert((await fetch(`${first.url}/keys/a`, {method: 'PUT', body: 'v'})).ok)
  await first.kill()
  const second = await new Server(first.port).start()
  assert.equal((await fetch(`${second.url}/keys/a`)).status, 404)
  await second.kill()
})

report()
