// SPDX-License-Identifier: MIT
// A work queue with leases. It runs each job below QUEUE/jobs/ at least once, until Ctrl-C:
//
//     node worker.mjs QUEUE [TTL]
//
// If this worker dies, another one takes its job after TTL seconds.
// ARYAVARTH_SERVER has the addresses of the nodes, and ARYAVARTH_TOKEN a token.
import {setTimeout as sleep} from 'node:timers/promises'
import {AryavarthError, connect, Locked, NotAllowed} from 'aryavarth/client'

const kv = connect()
const [queue, ttl = '30', ...extra] = process.argv.slice(2)

/**
 * Your work goes here.
 * @param {{name: string, seconds: number}} job
 * @param {AbortSignal} signal fires when the lease is lost
 */
async function work(job, signal) {
  console.log(`started ${job.name}`)
  await sleep(job.seconds * 1000, undefined, {signal})
  console.log(`done ${job.name}`)
}

/** @param {string} name */
async function run(name) {
  await kv.lock(`${queue}/leases/${name}`, {ttl: Number(ttl), wait: 0}, async lease => {
    const job = await kv.entry(`${queue}/jobs/${name}`, {as: 'bytes'})
    if (!job) return // Another worker has finished it since our list.
    try {
      await work(JSON.parse(new TextDecoder().decode(job.value)), lease.signal)
    } catch (error) {
      console.error(`${job.key} has failed: ${error}`)
      if (!lease.held) return
      await kv.set(`${queue}/failed/${name}`, job.value, {type: job.type, ttl: 'none'})
    }
    if (lease.held) await kv.delete(job.key, {ifSeq: job.seq})
  })
}

/** Runs the first job that no worker has leased. Resolves to whether there was one. */
async function runNext() {
  const prefix = `${queue}/jobs/`
  for await (const {key} of kv.list(prefix, {values: false})) {
    try {
      await run(key.slice(prefix.length))
      return true
    } catch (error) {
      if (!(error instanceof Locked)) throw error
    }
  }
  return false
}

async function main() {
  if (!queue || extra.length > 0) throw new Error('usage: node worker.mjs QUEUE [TTL]')
  while (true) {
    try {
      if (await runNext()) continue
    } catch (error) {
      if (error instanceof NotAllowed || !(error instanceof AryavarthError)) throw error
      console.error(error.message) // A job that is still in the queue runs again.
    }
    await sleep(1000)
  }
}

main().catch(error => {
  console.error(error.message)
  process.exitCode = 1
})
