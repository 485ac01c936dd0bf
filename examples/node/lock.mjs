// SPDX-License-Identifier: MIT
// A lock that renews its lease. It waits for the lock of a key, and holds it until Ctrl-C:
//
//     node lock.mjs KEY [TTL [INTERVAL]]
//
// TTL and the INTERVAL of renewals are seconds. If the lock is lost, the exit status is 3.
// ARYAVARTH_SERVER has the addresses of the nodes, and ARYAVARTH_TOKEN a token.
import {setTimeout as sleep} from 'node:timers/promises'
import {connect, LockLost} from 'aryavarth/client'

const stop = new AbortController()
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stop.abort())

/** @param {string[]} args */
async function main(args) {
  if (args.length < 1 || args.length > 3) {
    throw new Error('usage: node lock.mjs KEY [TTL [INTERVAL]]')
  }
  const [ttl, interval] = args.slice(1).map(Number)
  await connect().lock(args[0], {ttl, interval, signal: stop.signal}, async lock => {
    console.log(`acquired, fencing token ${lock.fencingToken}`)
    await lock.set(`written with fencing token ${lock.fencingToken}`)
      .then(() => console.log('written'), error => console.error(error.message))
    while (lock.held) {
      await sleep(100, undefined, {signal: stop.signal}) // A step of your work goes here.
    }
  })
}

main(process.argv.slice(2)).catch(error => {
  if (stop.signal.aborted) return
  if (error instanceof LockLost) console.log('lost')
  else console.error(error.message)
  process.exitCode = error instanceof LockLost ? 3 : 1
})
