#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Runs a Worker in the workerd that WORKERD names, until the standard input ends.
//   workerd.mjs DRIVER              stands in for Node: one request carries input and output
//   workerd.mjs --serve FILE DATE   prints the port of the Worker FILE, at a compatibility date
import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync} from 'node:fs'
import {request} from 'node:http'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

const TOP = new URL('../../../', import.meta.url)
const CLIENT = readdirSync(new URL('clients/javascript', TOP))
  .filter(name => name.endsWith('.js')).map(name => `clients/javascript/${name}`)

/** Returns the Worker's port. MODULES are paths in the repository, the main one first. */
async function start(modules, date, flags) {
  const folder = mkdtempSync(join(tmpdir(), 'aryavarth-workerd.'))
  const embed = (path, name) => {
    writeFileSync(join(folder, name), readFileSync(path))
    return `embed "${name}"`
  }
  const sources = [...modules, ...CLIENT].map((path, i) =>
    `(name = "${path}", esModule = ${embed(new URL(path, TOP), `module-${i}`)})`)
  const ca = process.env.NODE_EXTRA_CA_CERTS
  const certificate = ca && /-+BEGIN CERT[^]*END CERTIFICATE-+/.exec(readFileSync(ca, 'utf8'))[0]
  writeFileSync(join(folder, 'config.capnp'), `using Workerd = import "/workerd/workerd.capnp";
    const config :Workerd.Config = (
      services = [
        (name = "main", worker = (modules = [${sources}], compatibilityDate = "${date}",
          compatibilityFlags = ${JSON.stringify(flags)})),
        (name = "internet", network = (allow = ["local"],
          tlsOptions = (trustedCertificates = ${JSON.stringify(ca ? [certificate] : [])})))],
      sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "main")]);`)
  const workerd = spawn(process.env.WORKERD, ['serve', 'config.capnp', '--control-fd=3'],
    {cwd: folder, stdio: ['ignore', 2, 2, 'pipe']})
  process.on('exit', () => workerd.kill('SIGKILL'))
  workerd.on('exit', () => process.exit(1))
  const [report] = await once(workerd.stdio[3], 'data')
  rmSync(folder, {recursive: true})
  return JSON.parse(report).port
}

const [mode, file, date] = process.argv.slice(2)
process.stdin.on('end', () => process.exit())
if (mode === '--serve') {
  console.log(await start([`tests/libraries/runtimes/${file}`], date, []))
  process.stdin.resume()
} else {
  const modules = ['runtimes/driver-worker.mjs', 'both/drive.mjs']
  const port = await start(modules.map(path => `tests/libraries/${path}`), '2026-01-01',
    ['nodejs_compat'])
  const options = {host: '127.0.0.1', port, method: 'POST'}
  process.stdin.pipe(request(options, response => response.pipe(process.stdout)))
}
