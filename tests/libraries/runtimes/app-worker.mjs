// SPDX-License-Identifier: MIT
// A Worker as users write one: without Node's modules, and with clients that its requests share.
// The request /CALL?servers=...&token=... makes a call, and the response is its result as JSON.
import {connect} from '../../../clients/javascript/client.js'

// workerd allows no timer, random number or I/O in the global scope.
connect()

const clients = new Map()
const calls = {
  incr: kv => kv.incr('n'),
  get: kv => kv.get('n', {as: 'json'}),
  burst: async kv => (await Promise.all(Array.from({length: 40}, () => kv.incr('burst')))).length,
  lock: kv => kv.lock('turns', async lock => {
    const turn = (await kv.get('turns') ?? 0) + 1
    await new Promise(resolve => setTimeout(resolve, 20))
    await lock.set(turn)
    return turn
  }),
  async stream(kv) {
    await kv.setStream('stream', new Response('streamed').body)
    return new Response(await kv.getStream('stream')).text()
  },
  async watch(kv) {
    for await (const {key} of kv.watch('n')) return key
  },
  // workerd cancels the calls that a request leaves behind, and never runs their `finally`.
  async abandon(kv) {
    for (let i = 0; i < 70; i++) kv.get('n').catch(() => {})
    return 'left'
  }
}

export default {
  async fetch(request) {
    const {pathname, search, searchParams} = new URL(request.url)
    if (!clients.has(search))
      clients.set(search, connect({...Object.fromEntries(searchParams), timeout: 900}))
    const call = calls[pathname.slice(1)]
    return Response.json(await call(clients.get(search)).catch(error => error.name))
  }
}
