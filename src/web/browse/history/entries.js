// SPDX-License-Identifier: MIT
// Groups the changes of a log into entries, which stand for what somebody did at one time. Adjacent
// changes of one writer, at most a second apart, are one entry. These functions are pure.
/// <reference path="types.d.ts" />
/* exported groupChanges, changesInEntry */

const ENTRY_GAP_MS = 1000
const ENTRY_SAMPLES = 4

/**
 * An expiry is the server's change, also in a store without tokens.
 * @param {LoggedChange} a
 * @param {LoggedChange} b
 */
const haveOneWriter = (a, b) => a.by === b.by && (a.cmd === 'Expire') === (b.cmd === 'Expire')

/**
 * The server's clock may have been set back between two changes.
 * @param {LoggedChange} a
 * @param {LoggedChange} b
 */
const areCloseInTime = (a, b) =>
  Math.abs(Date.parse(a.modified ?? '') - Date.parse(b.modified ?? '')) <= ENTRY_GAP_MS

/**
 * @param {LogEntry} entry
 * @param {LoggedChange} change is older than the changes of ENTRY
 * @returns {LogEntry}
 */
const extendEntry = ({counts, samples, ...entry}, change) => ({
  ...entry,
  oldest: change,
  counts: {...counts, [change.cmd]: counts[change.cmd] + 1},
  samples: samples.length < ENTRY_SAMPLES ? [...samples, change] : samples
})

/**
 * Groups one page of a log. The page's last entry stays `unfinished` while there is a next page,
 * which may have more of its changes. No entry reaches across the start of the history.
 * @param {LogEntry | undefined} unfinished as the call for the previous page has returned it
 * @param {Pick<LogPage, 'changes' | 'next' | 'since'>} page
 * @returns {{finished: LogEntry[], unfinished?: LogEntry}} the newest entry first
 */
function groupChanges(unfinished, {changes, next, since}) {
  const entries = unfinished ? [unfinished] : []
  for (const change of changes) {
    const isBeforeHistory = Date.parse(change.modified ?? '') <= Date.parse(since ?? '')
    const last = entries.at(-1)
    const isSameEntry =
      last?.isBeforeHistory === isBeforeHistory &&
      haveOneWriter(last.oldest, change) &&
      areCloseInTime(last.oldest, change)
    if (!isSameEntry) {
      const counts = {Set: 0, Rm: 0, Expire: 0}
      entries.push({oldest: change, newest: change, counts, samples: [], isBeforeHistory})
    }
    entries[entries.length - 1] = extendEntry(entries[entries.length - 1], change)
  }
  return next ? {finished: entries.slice(0, -1), unfinished: entries.at(-1)} : {finished: entries}
}

/** @param {LogEntry} entry */
const changesInEntry = ({counts}) => counts.Set + counts.Rm + counts.Expire
