// SPDX-License-Identifier: MIT
// What tests share with or without a browser: cases, servers that can be killed, and waiting.
import assert from 'node:assert/strict'
import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdtempSync} from 'node:fs'
import net from 'node:net'

export const [program, folder] = process.argv.slice(2)

export const complaints = [] // what a test must not leave
let passed = 0
let failed = 0

export async function check(name, work) {
  if (!new RegExp(process.env.ARYAVARTH_CASE ?? '').test(name)) return
  try {
    await work()
    assert.deepEqual(complaints.splice(0), [])
    passed++
  } catch (error) {
    failed++
    // Unlike its stack, the error also prints its cause. fetch() gives its reason only there.
    console.log('FAILED: %s\n%O', name, error)
  }
}

export const pause = ms => new Promise(resolve => setTimeout(resolve, ms))

export async function until(what, test) {
  for (let i = 0; i < 600; i++, await pause(100)) if (await test()) return
  assert.fail(`it never came: ${what}`)
}

// Reserves a port until this process ends. The kernel does not assign a port that has an open
// connection, but a server with SO_REUSEADDR can listen on it.
export async function freePort() {
  const listener = net.createServer().listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const {port} = listener.address()
  net.connect(port, '127.0.0.1').unref()
  const [connection] = await once(listener, 'connection')
  connection.unref()
  listener.close()
  return port
}

// For all servers that the test starts. On a busy host, Node may open a connection long before it
// sends a request, and fetch() fails if the server has closed that connection meanwhile.
process.env.ARYAVARTH_HEADER_TIMEOUT_MS = '1h'

const running = new Set()
process.on('exit', () => running.forEach(child => child.kill('SIGKILL')))
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

export class Server {
  constructor(port, ...options) {
    this.port = port
    this.url = `http://127.0.0.1:${port}`
    const store = mkdtempSync(`${folder}/${port}-`)
    this.options = ['--dir', store, '--listen', `127.0.0.1:${port}`, ...options]
  }

  async start(probe = 'readyz') {
    this.process = spawn(program, ['serve', ...this.options], {stdio: 'ignore'})
    running.add(this.process)
    await until('the server', () => fetch(`${this.url}/${probe}`).then(({ok}) => ok, () => false))
    return this
  }

  async kill() {
    const end = once(this.process, 'exit')
    this.process.kill('SIGKILL')
    await end
    running.delete(this.process)
  }
}

export function report() {
  console.log(`${passed} passed, ${failed} failed`)
  process.exit(failed > 0 || passed === 0 ? 1 : 0)
}
