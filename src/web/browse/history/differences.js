// SPDX-License-Identifier: MIT
// The differences of a log's entry: for each key, its value and attributes before and after.
/// <reference path="types.d.ts" />
/* global BYTES_TYPE, Refusal, TEXT_BYTES, TURNING, askWithinRate, compareLines, consistency, dates,
   diffElement, exceptedWarning, isOrdinary, isText, linkTo, make, nameOfListed, note, readable,
   show, showCodes, sizeText, unreachable */
/* exported readDifferences, elementOfKeyDiff */

// A key may come with two values of 1 MiB.
const DIFF_PAGE_KEYS = 20

/**
 * One page of the keys that ENTRY has changed. `warning` names the prefixes that are left out.
 * @param {string} prefix
 * @param {LogEntry} entry
 * @param {string} next from the previous page; empty for the first
 * @param {AbortSignal} signal
 * @returns {Promise<{diffs: KeyDiff[], next?: string, warning: string}>}
 */
async function readDifferences(prefix, {oldest, newest}, next, signal) {
  const range = `diff=${oldest.seq}~&until=${newest.seq}&prefix=${prefix}`
  const page = `limit=${DIFF_PAGE_KEYS}${next && `&next=${encodeURIComponent(next)}`}`
  const path = `changes?${range}&include=value&${page}&${consistency()}`
  const reply = await askWithinRate(path, {signal}, signal)
  const text = await reply.text().catch(unreachable)
  // What follows the last line break is empty, or a part of a line.
  const lines = text.split('\n').slice(0, -1).filter(Boolean).map(line => JSON.parse(line))
  const mark = lines.pop()
  if (mark?.cmd !== 'Mark') throw new Refusal(reply.status, 'The response has broken off.')
  return {diffs: lines.filter(isOrdinary), next: mark.next, warning: exceptedWarning(reply)}
}

/**
 * Why the page shows no lines of the value, if so.
 * @param {StoredVersion} version
 */
function whyNoLines({size = 0, encoding, value}) {
  if (encoding) return 'compressed'
  if (size > TEXT_BYTES) return 'too large to compare here'
  return value !== undefined && isText(value) ? undefined : 'not text'
}

/**
 * The response leaves out a large value, so that is never known to be the same.
 * @param {StoredVersion} a
 * @param {StoredVersion} b
 */
const haveSameValue = (a, b) =>
  (a.value ?? a.value_b64) !== undefined && a.value === b.value && a.value_b64 === b.value_b64

/**
 * The lines of two texts that differ. JSON is indented, unless that hides the difference.
 * @param {(StoredVersion | null)[]} versions before and after
 */
function comparableLines(versions) {
  const stored = versions.map(version => version?.value ?? '')
  const indented = versions.map((version, i) => (version ? readable(version, stored[i]) : ''))
  const texts = indented[0] === indented[1] ? stored : indented
  const filled = texts.filter(Boolean)
  const endAlike = filled.every(text => text.endsWith('\n'))
  const returns = new Set(filled.map(text => text.includes('\r')))
  const visible = texts.map(text => (returns.size > 1 ? showCodes(text, /\r/g) : text))
  return visible.map(text => (text ? text.split('\n').slice(0, endAlike ? -1 : undefined) : []))
}

/** @param {KeyDiff} diff */
function valueDifference(diff) {
  const versions = [diff.old, diff.new].filter(version => version !== null)
  if (diff.old && diff.new && haveSameValue(diff.old, diff.new))
    return note('The value is the same.')
  const reason = versions.map(whyNoLines).find(Boolean)
  const sizes = versions.map(({size = 0}) => sizeText(size))
  const size = sizes.length > 1 ? `${sizes[0]} before, ${sizes[1]} after` : sizes[0]
  if (reason) return note(`The value is ${reason}: ${size}.`)
  if (versions.every(({value}) => value === '')) return note('The value is empty.')
  const [before, after] = comparableLines([diff.old, diff.new])
  return diffElement(compareLines(before, after), `Differences of ${show(nameOfListed(diff))}`)
}

/**
 * @param {StoredVersion} version
 * @returns {Map<string, string | undefined>} by their labels
 */
const attributesOfVersion = ({type = BYTES_TYPE, encoding, expires, meta = {}}) =>
  new Map([
    ['Type', type],
    ['Encoding', encoding],
    ['Expiry', expires],
    ...Object.entries(meta).map(([name, text]) => /** @type {const} */ ([`Metadata ${name}`, text]))
  ])

/**
 * A line for each attribute that differs.
 * @param {StoredVersion[]} versions before and after
 */
function attributeDifferences(...versions) {
  const [before, after] = versions.map(attributesOfVersion)
  const labels = [...new Set([...before.keys(), ...after.keys()])]
  return labels.filter(label => before.get(label) !== after.get(label)).map(label => {
    const [from, to] = [before.get(label), after.get(label)].map(text =>
      text && label === 'Expiry' ? dates.format(new Date(text)) : (text ?? 'none'))
    return make('p', {}, showCodes(`${label}: was ${from}, became ${to}`, TURNING))
  })
}

/**
 * @param {string} prefix
 * @param {KeyDiff} diff
 */
function elementOfKeyDiff(prefix, diff) {
  const key = nameOfListed(diff)
  const verb = !diff.old ? 'added' : diff.new ? 'changed' : 'deleted'
  const link = make('a', {href: linkTo({prefix, key, past: ''}), className: 'name'}, show(key))
  const title = make('h3', {}, make('span', {className: 'faint'}, verb), ' ', link)
  const attributes = diff.old && diff.new ? attributeDifferences(diff.old, diff.new) : []
  return make('div', {className: 'key-diff'}, title, ...attributes, valueDifference(diff))
}
