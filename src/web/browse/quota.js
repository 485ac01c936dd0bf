// SPDX-License-Identifier: MIT
// How much of its quota a prefix uses. The limits are those of the shard that serves the page.
/// <reference path="overview/types.d.ts" />
/* global askJson, countText, hasTokens, make, may, me, part, place, read, Refusal, show,
   sizeText, takeTurn */
/* exported readQuotas, quotaOf, usageText, showQuota */

/**
 * The lines of the user, and for an operator those of each issuer. Each list is of one caller.
 * @returns {Promise<Quota[][]>}
 */
async function readQuotas() {
  /** @type {Partial<ServerStats>} */
  const {jwt} = hasTokens() && may('stats', '') ? await askJson('stats') : {}
  return [me?.quotas ?? [], ...(jwt?.issuers ?? []).map(({quotas}) => quotas)]
}

/**
 * The lines that cover all keys below FOLDER, each with its claim filled in.
 * @param {string} folder
 * @param {Quota[]} lines
 */
const coveringLines = (folder, lines) =>
  lines.flatMap(line => {
    const [before, after] = line.prefix.split(/\{.*\}/)
    const [claim] = folder.slice(before.length).match(/^[\w~-]+/) ?? []
    const prefix = after === undefined ? before : claim && before + claim + after
    return prefix !== undefined && folder.startsWith(prefix) ? [{...line, prefix}] : []
  })

/**
 * The innermost quota that applies to FOLDER. Of a caller's lines, one that allows a write is
 * enough: so the highest limits for a prefix count, and a line without limits lifts all.
 * @param {string} folder
 * @param {Quota[][]} quotas
 * @returns {Required<Quota> | undefined} with Infinity for no limit
 */
function enclosingQuota(folder, quotas) {
  const lines = quotas
    .map(own => coveringLines(folder, own))
    .filter(own => own.every(({keys, value_bytes}) => (keys ?? value_bytes) !== undefined))
    .flat()
  const [prefix] = lines.map(line => line.prefix).sort((a, b) => b.length - a.length)
  /** @param {'keys' | 'value_bytes'} limit */
  const highest = limit =>
    Math.max(...lines.filter(line => line.prefix === prefix).map(line => line[limit] ?? Infinity))
  // A user who may read only some of the keys cannot count them.
  if (prefix === undefined || !may('read', prefix)) return undefined
  return {prefix, keys: highest('keys'), value_bytes: highest('value_bytes')}
}

/**
 * The most keys that FOLDER may have, if it is the prefix of a quota.
 * @param {string} folder
 * @param {Quota[][]} quotas
 */
function quotaOf(folder, quotas) {
  const quota = enclosingQuota(folder, quotas)
  return quota?.prefix === folder ? quota.keys : Infinity
}

/** @type {(count: number, most: number) => string} */
const usageText = (count, most) =>
  most < Infinity
    ? `${count.toLocaleString('en')} of ${countText(most, 'key')}`
    : countText(count, 'key')

/** @param {Required<Quota>} quota */
async function quotaContent({prefix, keys, value_bytes}) {
  const title = `Quota of ${show(prefix) || 'all keys'}`
  const sizes = value_bytes < Infinity ? [`values up to ${sizeText(value_bytes)}`] : []
  /** @param {string[]} facts */
  const textOfFacts = (...facts) => `${title}: ${[...facts, ...sizes].join(', ')}.`
  if (keys === Infinity) return sizes.length > 0 ? [textOfFacts()] : []
  const {count} = await read(`keys?count&prefix=${prefix}`).catch(error => {
    if (!(error instanceof Refusal) || error.status !== 409) throw error
    return {}
  })
  if (count === undefined) return [textOfFacts(`${countText(keys, 'key')} on each of its shards`)]
  const full = count >= keys ? [make('span', {className: 'bad'}, ' It is full.')] : []
  const colours = {optimum: 0, low: 0.8 * keys, high: keys - 0.5}
  const meter = make('meter', {max: keys, value: count, ...colours, 'aria-label': title})
  return [textOfFacts(usageText(count, keys)), ...full, meter]
}

/**
 * @param {string} folder
 * @param {Quota[][]} quotas
 */
async function showQuota(folder, quotas) {
  const claim = takeTurn()
  const quota = enclosingQuota(folder, quotas)
  // A shard that is down must not keep the folders from being counted.
  const content = quota ? await quotaContent(quota).catch(() => []) : []
  if (place.prefix === folder && claim('quota')) part('quota').replaceChildren(...content)
}
