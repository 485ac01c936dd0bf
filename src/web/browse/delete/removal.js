// SPDX-License-Identifier: MIT
// Deletes a key so that it can be restored. Both steps are a compare-and-swap.
//
// The page copies a value before it deletes the key, because the server may keep no history. Only a
// value that is too large for a list comes back from the history.
/// <reference path="../page.d.ts" />
/* global Refusal, bytesOf, consistency, inform, nameOfListed, parseWayBack, pathOf, pause, read,
   refusalOf, serverNow, store, unreachable */
/* exported keepForUndo, deleteUnchanged, restoreKept, isLockRow, isLargeRow, throwIfStopped */

/**
 * What restores the key of `row`: a `line` for /changes, or else the `revision` before the delete.
 * @typedef {{row: Row, line?: Blob, revision?: number}} Kept
 */

/** @param {Row} row */
const isLockRow = ({name, meta}) => name.endsWith('.lock') && 'aryavarth-lock' in (meta ?? {})

/** @param {Row} row */
const isLargeRow = ({size}) => size > 1024 * 1024

/** @param {string} name */
const base64OfName = name => btoa(String.fromCharCode(...bytesOf(name)))

const changedByOther = () => new Refusal(412, 'Somebody else has changed or deleted the key.')

/** @param {AbortSignal} [stop] */
function throwIfStopped(stop) {
  if (stop?.aborted) throw new Refusal(499, 'You have stopped it.')
}

/**
 * Sends a request, and again after each 429, when the rate limit allows it.
 * @param {string} path
 * @param {RequestInit} options
 * @param {AbortSignal} [stop] ends the waiting, but no request
 */
async function askWithinRate(path, options, stop) {
  for (;;) {
    const reply = await store.fetch(path, options).catch(unreachable)
    if (reply.ok) return reply
    if (reply.status !== 429) throw await refusalOf(reply)
    const seconds = Number(reply.headers.get('Retry-After')) || 1
    for (let i = 0; i < seconds && !stop?.aborted; i++) await pause(1000)
    throwIfStopped(stop)
  }
}

/**
 * The digest with which a value was stored, in hexadecimal. No list has it.
 * @param {Headers} headers of the value
 */
function storedSha256(headers) {
  const [, base64] = headers.get('Repr-Digest')?.match(/sha-256=:(.*?):/) ?? []
  if (!base64) return undefined
  const bytes = Array.from(atob(base64), letter => letter.charCodeAt(0))
  return bytes.map(byte => byte.toString(16).padStart(2, '0')).join('')
}

/**
 * The fields of a Set that stores an exact copy of the value; null if no list has that value.
 * Throws a Refusal with 412 if the key is not as ROW has it.
 * @param {Row} row
 */
async function readForCopy({name, seq}) {
  const path = `${pathOf(name)}?${consistency()}`
  const {headers} = await store.fetch(path, {method: 'HEAD'}).catch(unreachable)
  const [found] = (await read(`keys?prefix=${name}&limit=1&include=meta,value`)).keys
  if (!found || nameOfListed(found) !== name || found.seq !== seq) throw changedByOther()
  const {value, value_b64, type, encoding, meta, expires} = found
  if ((value ?? value_b64) === undefined) return null
  const sha256 = storedSha256(headers)
  return {type, encoding, meta, sha256, expires: expires && Date.parse(expires), value, value_b64}
}

/**
 * Call this before the delete. Throws a Refusal with 412 if the key is not as ROW has it.
 * @param {Row} row
 * @returns {Promise<Kept>}
 */
async function keepForUndo(row) {
  const copy = await readForCopy(row)
  if (!copy) return {row, revision: (await read(`changes?after=now&prefix=${row.name}`)).seq}
  const set = {cmd: 'Set', key_b64: base64OfName(row.name), if_seq: 0, ...copy}
  return {row, line: new Blob([JSON.stringify(set)])}
}

/**
 * Throws a Refusal with 412 if the key is not as ROW has it.
 * @param {Row} row
 * @param {AbortSignal} [stop]
 */
async function deleteUnchanged({name, seq}, stop) {
  const options = {method: 'DELETE', headers: {'If-Match': `"${seq}"`}}
  await askWithinRate(pathOf(name), options, stop).catch(error => {
    throw error.status === 412 ? changedByOther() : error
  })
}

/**
 * The lines of the undo plan that create the key again; null if the key exists.
 * @param {Kept} kept
 * @param {AbortSignal} [stop]
 */
async function linesFromHistory({row: {name}, revision}, stop) {
  const path = `changes?undo=${revision}&prefix=${name}&limit=1&${consistency()}`
  const [first] = await parseWayBack(await askWithinRate(path, {}, stop))
  if (first?.name === name && first.isGone) {
    // Parts name no key. This line changes nothing, and leads them to the shard that owns the key.
    const route = JSON.stringify({cmd: 'Rm', key_b64: base64OfName(name), if_seq: 0})
    return new Blob([route, '\n', ...first.lines])
  }
  if (await inform(name)) return null
  throw new Refusal(410, 'The undo plan does not have the key. Use "History" of the key.')
}

/**
 * Creates the key again, with its old expiry. Throws a Refusal with 412 if the key exists, and with
 * 410 if it can never be restored.
 * @param {Kept} kept
 * @param {AbortSignal} [stop]
 */
async function restoreKept(kept, stop) {
  if (isLockRow(kept.row)) throw new Refusal(410, 'A released lock stays released.')
  if (Date.parse(kept.row.expires ?? '') <= serverNow())
    throw new Refusal(410, 'The TTL has run out.')
  const body = kept.line ?? (await linesFromHistory(kept, stop))
  const reply = body && (await askWithinRate('changes', {method: 'POST', body}, stop))
  if (!reply || (await reply.json().catch(unreachable)).conflicts > 0)
    throw new Refusal(412, 'The key exists again, and keeps its value.')
}
