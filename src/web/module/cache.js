// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: the keys as the server has them. The feed and the responses to writes
// tell of the same changes, and either may be first. A page always reads its own writes.
/* exported KeyCache */

/**
 * @typedef {object} Change A line of the feed, or what a response has told in that form.
 * @property {string} [cmd]
 * @property {string} [key] Keys that are not text have none.
 * @property {number} [seq] The response to a delete has the revision that was deleted.
 * @property {number} [time] only the feed tells it
 * @property {number} [store] the store ID of a Mark
 * @property {unknown} [elsewhere] of a Mark: other shards have some of the keys
 * @property {string} [readable] of a Mark: the prefixes that the token could read
 */

/** @extends {Map<string | undefined, Change>} */
class KeyCache extends Map {
  /**
   * The cache has all changes up to `seq`. That is 0 while the keys span shards.
   * @type {Change}
   */
  mark = {}
  /** @type {Map<string | undefined, Change>} the responses that the feed has not caught up with */
  #ahead = new Map()

  /** @param {Change} change */
  applyResponse(change) {
    if (this.#apply(change)) this.#ahead.set(change.key, change)
  }

  /**
   * @param {Change[]} changes up to a Mark
   * @returns {Change[]} CHANGES, and an Rm for each key that a Reset has dropped
   */
  applyFeed(changes) {
    const before = this.mark
    const old = changes.some(({cmd}) => cmd === 'Reset') ? [...this.values()] : []
    for (const change of changes) this.#apply(change)
    if (this.mark !== before) this.#reapplyResponses(before)
    // With other permissions, a line may have other fields.
    if (this.mark.readable === before.readable) for (const entry of old) this.#keepUnchanged(entry)
    const dropped = old.filter(({key}) => !this.has(key))
    return [...changes, ...dropped.map(({key}) => ({cmd: 'Rm', key}))]
  }

  /**
   * An unchanged key stays the same item after a Reset, so that no page draws it again.
   * @param {Change} old
   */
  #keepUnchanged(old) {
    const {seq, time} = this.get(old.key) ?? {}
    if (time && time === old.time && seq === old.seq) this.set(old.key, old)
  }

  /**
   * A delayed feed may bring a deleted key back, and a Reset may drop a new one.
   * @param {Change} before the previous Mark
   */
  #reapplyResponses(before) {
    if (before.store && this.mark.store && before.store !== this.mark.store) this.#ahead.clear()
    for (const change of this.#ahead.values()) {
      const isAhead = !!this.mark.seq && (change.seq ?? 0) > this.mark.seq
      if (isAhead || change.cmd === 'Rm') this.#apply(change)
      if (!isAhead) this.#ahead.delete(change.key)
    }
  }

  /**
   * Returns false if the cache has something newer.
   * @param {Change} change
   */
  #apply(change) {
    const {cmd, key, seq = 0} = change
    if (cmd === 'Reset') this.clear()
    if (cmd === 'Reset' || cmd === 'Mark') return !!(this.mark = change)
    const isSet = cmd === 'Set' && key !== undefined
    if ((this.get(key)?.seq ?? 0) > seq || (isSet && seq <= (this.mark.seq ?? -1))) return false
    isSet ? this.set(key, change) : this.delete(key)
    return true
  }
}
