// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: finds a write whose response was lost in the history of its key.
/* global isFile, isSame */
/* exported isInHistory */

/** @typedef {{seq: number, cmd: string, size?: number}} KeyVersion */

/**
 * Whether the server has stored WRITE. A compare-and-swap can only be the first change after the
 * revision `sentAfter`. A blind write can be any of the changes.
 * @param {{value: unknown, sentAfter: number, isBlind?: boolean, size?: number}} write
 *   `size` is that of its body, if known
 * @param {KeyVersion[]} versions of the key, newest first
 * @param {(seq: number) => Promise<unknown>} load gives a version's value; undefined: it is gone
 */
async function isInHistory({value, sentAfter, isBlind, size}, versions, load) {
  const later = versions.filter(({seq}) => seq > sentAfter).reverse()
  /** @param {KeyVersion} version */
  const hasSize = version => size === undefined || version.size === size
  for (const {cmd, seq} of isBlind ? later.filter(hasSize) : later.slice(0, 1)) {
    if (cmd !== (value === undefined ? 'Rm' : 'Set')) continue
    if (cmd === 'Rm' || isFile(value) || isSame(value, await load(seq))) return true
  }
  return false
}
