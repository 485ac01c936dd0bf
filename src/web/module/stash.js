// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: the last writes of a page that unloads. A browser aborts the page's
// IndexedDB transactions then, but localStorage is synchronous.
/* global isObject */
/* exported DraftStash */

/**
 * A replacer for JSON.stringify that throws if JSON would change a value, such as a file.
 * @this {any}
 * @param {string} name
 * @param {unknown} value
 */
function onlyPlainData(name, value) {
  const given = this[name]
  if (given instanceof Object && !Array.isArray(given) && !isObject(given))
    throw new TypeError('This value is not JSON')
  return value
}

class DraftStash {
  #prefix
  #isErased = false

  /** @param {string} database the name of the database that the drafts belong to */
  constructor(database) {
    this.#prefix = `${database}\0stash`
  }

  /**
   * Saves WRITE under NAME if the page unloads before the returned function is called.
   * @param {string} name
   * @param {QueuedWrite} write
   */
  guard(name, write) {
    if (!globalThis.document) return () => {}
    const done = new AbortController()
    const save = () => {
      if (this.#isErased) return
      // An array has no undefined in JSON. An earlier file only serves to detect a conflict.
      const earlier = write.earlier.map(value => ({value}))
      try {
        const draft = JSON.parse(JSON.stringify({...write, earlier: []}, onlyPlainData))
        localStorage.setItem(this.#prefix + name, JSON.stringify({...draft, earlier}))
      } catch {
        return // The write is not queued yet, so its promise has not resolved.
      }
      const drop = () => this.#read(name)?.id === write.id && this.remove(name)
      done.signal.addEventListener('abort', drop)
    }
    addEventListener('pagehide', save, {signal: done.signal})
    // The app may write in its own listener, when the event has passed ours.
    if (/^(pagehide|unload|visibilitychange)$/.test(globalThis.event?.type ?? '')) save()
    return () => done.abort()
  }

  /** @param {string} name */
  #read(name) {
    const draft = JSON.parse(localStorage.getItem(this.#prefix + name) ?? 'null')
    /** @param {{value?: unknown}} box */
    const unbox = box => box.value
    return draft && {...draft, earlier: draft.earlier.map(unbox)}
  }

  /** @returns {[string, QueuedWrite][]} the drafts of all pages, with their names, oldest first */
  entries() {
    const items = globalThis.document ? Object.keys(localStorage) : []
    return items
      .filter(item => item.startsWith(this.#prefix))
      .map(item => item.slice(this.#prefix.length))
      .map(name => /** @type {[string, QueuedWrite]} */ ([name, this.#read(name)]))
      .filter(([, draft]) => draft)
      .sort(([, a], [, b]) => (a.id < b.id ? -1 : 1))
  }

  /** @param {string} name */
  remove = name => localStorage.removeItem(this.#prefix + name)

  erase() {
    this.#isErased = true
    for (const [name] of this.entries()) this.remove(name)
  }
}
