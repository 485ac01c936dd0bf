// SPDX-License-Identifier: MIT
// What providers.mjs and its two providers share.
import {once} from 'node:events'
import {readFileSync} from 'node:fs'
import http from 'node:http'
import {createRequire} from 'node:module'
import {freePort} from './servers.mjs'

export const importPackage = name => import(createRequire(`${process.env.NPM_DIR}/`).resolve(name))
export const read = path => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')

// The code blocks in LANGUAGE of a provider's section in PROVIDERS.md.
export function recipesOf(provider, language) {
  const sections = read('docs/use/PROVIDERS.md').split('\n## ')
  const section = sections.find(text => text.startsWith(`${provider}\n`))
  const blocks = [...section.matchAll(/^```(\w+)\n(.*?)^```/gms)]
  return blocks.filter(block => block[1] === language).map(block => block[2])
}

// A web server. After `stop()`, its port refuses connections, and no other test can get it.
export async function listen(handle) {
  const port = await freePort()
  const server = http.createServer(handle).listen(port, '127.0.0.1')
  server.keepAliveTimeout = 0 // closing an idle connection would race with its next request
  await once(server, 'listening')
  const stop = () => {
    server.close()
    server.closeAllConnections()
  }
  return {url: `http://127.0.0.1:${port}`, stop}
}

export const send = (reply, type, body) => reply.writeHead(200, {'Content-Type': type}).end(body)
