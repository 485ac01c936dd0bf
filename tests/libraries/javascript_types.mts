// SPDX-License-Identifier: MIT
// Promise: the types of the installed client accept right uses and refuse wrong ones, without the
// DOM library. tsc fails if an expected error does not come.
import {createReadStream} from 'node:fs'
import {connect, RateLimited, type AryavarthError, type Client} from 'aryavarth/client'

const kv: Client = connect({servers: ['kv1:8080'], token: process.env.TOKEN, fetch})
const seq: number = await kv.set('a', {user: 'ann'}, {ttl: 900, signal: AbortSignal.timeout(9)})
const user: string | undefined = (await kv.get<{user: string}>('a'))?.user
const cart: string[] = await kv.update<string[]>('cart', (items = []) => [...items, 'tea'])
const token: number = await kv.lock('report', {ttl: 30}, async lock => lock.fencingToken)
await kv.transaction([{set: 'a', value: [user, cart, token]}, {check: 'b', ifSeq: seq}])
await kv.setStream('file', createReadStream('file'))
for await (const chunk of (await kv.getStream('file')) ?? []) process.stdout.write(chunk)
for await (const change of kv.watch<string>('a')) {
  if (change.event === 'set') change.value.trim()
  // @ts-expect-error: a delete has no value
  change.value.trim()
}
await kv.incr('a').catch((error: unknown) => error instanceof RateLimited && error.retryAfter)
await connect({counters: 'json'}).incr('a')
  .catch((error: AryavarthError) => error.expires?.getTime())
for await (const {by} of kv.history('a')) by?.trim()
for await (const {key, value} of kv.log<number>('a', {onPartial: gap => gap.since?.getTime()})) {
  key.repeat(value ?? 0)
}

// @ts-expect-error: the option is `servers`
connect({server: 'kv1:8080'})
// @ts-expect-error: no such type of counters
connect({counters: 'number'})
// @ts-expect-error: a key is a string
await kv.get(42)
// @ts-expect-error: no such format
await kv.get('a', {as: 'xml'})
// @ts-expect-error: the key may be missing
console.log((await kv.entry('a')).seq)
// @ts-expect-error: a check needs its revision
await kv.transaction([{check: 'a'}])
