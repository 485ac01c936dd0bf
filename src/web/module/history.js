// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: finds a write whose response was lost in the history of its key.
/* global isFile, isSame */
/* exported isInHistory */

/** @typedef {{seq: number, cmd: string, size?: number}} KeyVersion */

/** The most values that one search loads. A write comes soon after the revision that it saw. */
const HISTORY_LOADS_MAX = 16

/**
 * Whether the server has stored WRITE. A compare-and-swap can only be the first change after the
 * revision `sentAfter`. A blind write can be any of the changes. Its `sentAfter` advances past the
 * versions that are ruled out, so that a later search loads none of them again.
 * @param {{value: unknown, sentAfter: number, isBlind?: boolean}} write
 * @param {number | undefined} size of the write's body, if known
 * @param {KeyVersion[]} versions of the key, newest first
 * @param {(seq: number) => Promise<unknown>} load gives a version's value; undefined: it is gone
 */
async function isInHistory(write, size, versions, load) {
  const {value, sentAfter, isBlind} = write
  const later = versions.filter(({seq}) => seq > sentAfter).reverse()
  let loads = 0
  /** @param {KeyVersion} version */
  const isWrite = async version => {
    if (value === undefined) return version.cmd === 'Rm'
    if (version.cmd !== 'Set' || (isBlind && (size ?? version.size) !== version.size)) return false
    return isFile(value) || (loads++ < HISTORY_LOADS_MAX && isSame(value, await load(version.seq)))
  }
  if (!isBlind) return later.length > 0 && isWrite(later[0])
  for (const version of later) {
    if (await isWrite(version)) return true
    write.sentAfter = version.seq
  }
  return false
}
