#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// The tour of tests/clients/run with the client that @hey-api/openapi-ts generates from the
// server's description, in folder $GENERATED: generated.mjs URL
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createRequire } from 'node:module';

const load = createRequire(import.meta.url);
const kv = load(process.env.GENERATED);
load(`${process.env.GENERATED}/client.gen.js`).client.setConfig({ baseUrl: process.argv[2] });

// Calls an operation of the client, and returns the data of its reply.
async function call(status, operation, options) {
  const { data, error, response } = await operation(options);
  assert.equal(response.status, status,
    `${operation.name} ${response.url}: ${JSON.stringify(error)}`);
  return { data, response };
}

const key = 'my docs/1+1//2%2F3';
const path = { key };
const query = { prefix: 'my docs/' };
await call(200, kv.removeKeys, { query });
await call(200, kv.removeKeys, { query: { prefix: 'my+docs/' } });

await call(201, kv.putKey, { path, body: 'hello' });
await call(201, kv.putKey, { path: { key: 'my+docs/x' }, body: 'other' });
const got = await call(200, kv.getKey, { path });
assert.equal(await got.data.text(), 'hello');
const list = await call(200, kv.listKeys, { query });
assert.deepEqual(list.data.keys.map((entry) => entry.key), [key]);

const headers = { 'If-Match': got.response.headers.get('ETag') };
await call(412, kv.putKey, { path, body: 'no', headers: { 'If-None-Match': '*' } });
await call(204, kv.putKey, { path, body: 'again', headers });
await call(412, kv.putKey, { path, body: 'no', headers });

await call(201, kv.addKey, { query, body: 'added' });
const { data: first } = await call(200, kv.listKeys, { query: { ...query, limit: 1 } });
const { data: second } = await call(200, kv.listKeys, { query: { ...query, next: first.next } });
assert.equal(second.keys.length, 1);

const counter = { key: 'my docs/counter' };
const counted = await call(200, kv.incrementKey, { path: counter, query: { incr: -5, ttl: '1h' } });
assert.equal(counted.data, '-5\n');
await call(409, kv.incrementKey, { path: counter, query: { incr: 6, max: 0 } });
await call(204, kv.patchKey, { path: counter, query: { ttl: 'none' } });
await call(204, kv.putKey, { path, body: '{"a":1,"b":2}' });
assert.deepEqual((await call(200, kv.patchKey, { path, body: { a: null } })).data, { b: 2 });
const { data: both } = await call(200, kv.listKeys,
  { query: { key: [counter.key, 'my docs/missing', key], include: 'value' } });
assert.deepEqual(both.keys.map((entry) => entry.value), ['-5', '{"b":2}']);
await call(204, kv.deleteKey, { path: counter });

const large = new Blob([randomBytes(3_000_000)]);
await call(204, kv.putKey, { path, body: large });
const { data: back } = await call(200, kv.getKey, { path });
assert(Buffer.from(await back.arrayBuffer()).equals(Buffer.from(await large.arrayBuffer())),
  'a large value came back changed');

await call(204, kv.deleteKey, { path });
await call(404, kv.getKey, { path });
assert.deepEqual((await call(200, kv.removeKeys, { query })).data, { deleted: 1 });
await call(204, kv.deleteKey, { path: { key: 'my+docs/x' } });
