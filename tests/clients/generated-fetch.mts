// SPDX-License-Identifier: MIT
// Promise: a new user's first calls with openapi-typescript and openapi-fetch compile and work. So
// does code that was written for the description of 0.4.0.
// tests/clients/run compiles this beside the generated types, and runs it with the server's URL.
import createClient from 'openapi-fetch';
import type { components, paths } from './api.js';

declare const process: { argv: string[] };
type Schemas = components['schemas'];
interface User { name: string }

const kv = createClient<paths>({ baseUrl: process.argv[2] });
const KEY = '/keys/{key}';
const prefix = 'first calls/';
const path = { key: `${prefix}c#` };
const header = { Prefer: 'return=representation' };

function same(got: unknown, wanted: unknown): void {
  const [one, other] = [JSON.stringify(got), JSON.stringify(wanted)];
  if (one !== other) throw new Error(`${one} is not ${other}`);
}

// Returns the data of a call, which must get this status.
async function data<T>(status: number, call: Promise<{ data?: T, response: Response }>) {
  const reply = await call;
  same(reply.response.status, status);
  return reply.data!;
}

// JSON, text and bytes.
const user: User = { name: 'Ada' };
same(await data(201, kv.PUT(KEY, { params: { path }, body: user })), undefined);
same(await data(200, kv.GET(KEY, { params: { path } })), user);
await data(204, kv.PUT(KEY, { params: { path, query: { ttl: 60 } }, body: [1, 2] }));
await data(204, kv.PUT(KEY, { params: { path, query: { ttl: '1h' } }, body: 42 }));
await data(201, kv.POST('/keys', { params: { query: { prefix } }, body: user }));
const key64 = btoa(prefix);
await data(201, kv.PUT('/keys-b64/{key64}', { params: { path: { key64 } }, body: true }));
const raw = { params: { path }, headers: { 'Content-Type': 'text/plain' } };
for (const body of ['hello', new Blob(['hello'])]) {
  await data(204, kv.PUT(KEY, { ...raw, body, bodySerializer: (body) => body }));
  same(await data(200, kv.GET(KEY, { params: { path }, parseAs: 'text' })), 'hello');
}

// Compare-and-swap, patches, counters and transactions.
const { seq } = await data(200, kv.PUT(KEY, { params: { path, header }, body: user }));
await data(412, kv.PUT(KEY, { params: { path, header: { 'If-None-Match': '*' } }, body: user }));
const ifMatch = { path, header: { 'If-Match': `"${seq}"` } };
same((await data(200, kv.PATCH(KEY, { params: ifMatch, body: { age: 36 } }))).age, 36);
await data(204, kv.PATCH(KEY, { params: { path, query: { ttl: 'none' } } }));
const counter = { key: `${prefix}counter` };
same(await data(200, kv.POST(KEY, { params: { path: counter, query: { incr: 2 } } })), 2);
await data(200, kv.POST('/changes', { body: [{ cmd: 'Rm', key: counter.key }] }));
same((await kv.GET(KEY, { params: { path: counter } })).error?.type, '/problems/key-not-found');

// History.
const history: Schemas['KeyHistory'] = JSON.parse(
  await data(200, kv.GET(KEY, { params: { path, query: { history: true } }, parseAs: 'text' })));
same(history.versions.some((version) => version.seq === seq), true);
same(await data(200, kv.GET(KEY, { params: { path, query: { at: seq } } })), user);
await data(200, kv.GET('/changes', { params: { query: { prefix, undo: seq } }, parseAs: 'text' }));
await data(200, kv.GET('/changes', { params: { query: { prefix, after: seq } }, parseAs: 'text' }));

// Locks.
const holder = { ID: 'me' };
const lease = { lock: true, ttl: 600 };
await data(200, kv.PUT(KEY, { params: { path, query: lease }, body: holder }));
await data(200, kv.PUT(KEY, { params: { path, query: { ...lease, renew: true } }, body: holder }));
await data(204, kv.PUT(KEY, { params: { path, query: { ID: 'me', fence: true } }, body: user }));
await data(200, kv.DELETE(KEY, { params: { path, query: { lock: true } }, body: holder }));

// Listings.
const page = await data(200, kv.GET('/keys', { params: { query: { prefix, reverse: true } } }));
same((page as Schemas['Page']).keys[0].key, path.key);
const counted = await data(200, kv.GET('/keys', { params: { query: { prefix, count: true } } }));
same((counted as Schemas['KeyCount']).count, 3);

// Code for 0.4.0: flags and revisions as strings, a value of type string, and a typed 201.
await data(200, kv.PUT(KEY, { params: { path, query: { lock: '' } }, body: 'me' }));
await data(200, kv.DELETE(KEY, { params: { path, query: { lock: 'true' } }, body: 'me' }));
const added = await kv.POST('/keys', { params: { query: { prefix }, header }, body: 'text' });
if (added.error) throw new Error(added.error.title);
const entry: Schemas['ListedKey'] = added.data;
const text: string = await data(200,
  kv.GET(KEY, { params: { path: { key: added.data.key! }, query: { at: `${entry.seq}` } } }));
same(text, 'text');

await data(204, kv.DELETE(KEY, { params: { path } }));
same((await data(200, kv.DELETE('/keys', { params: { query: { prefix } } }))).deleted, 3);
