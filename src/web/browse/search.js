// SPDX-License-Identifier: MIT
// Lists the keys whose names contain a text. The server scans a bounded number of keys for each
// request, so a search may take thousands of requests. It runs in the background, shows its matches
// as they come, and ends when it has a page of them, or when the user leaves.
//
// A live change repeats a short search. A long one only reads its matches again.
/// <reference path="page.d.ts" />
/* global PAGE_KEYS, Refusal, askWithinRate, boundOfPage, consistency, countText, isOrdinary,
   nameOfListed, part, place, released, rereadRows, revealKey, scopeOfList, showItems,
   showPageLinks, unreachable, withPreviews */
/* exported renderSearch, leaveSearch */

const SHORT_SEARCH_REQUESTS = 20

/**
 * One pass over the keys. `position` is the query parameter that continues it, or null at its end.
 * `next` is the first match of the next page.
 * @typedef {{rows: Row[], next?: Row, position: string | null, requests: number}} Scan
 */

/** @type {KeySearch | undefined} */
let keySearch

class KeySearch {
  #asked
  #scan
  #stopper = new AbortController()
  /** @type {Promise<void> | undefined} */
  #running
  #isOutdated = false
  #draws = 0
  /** @type {Refusal | undefined} */
  #fault

  /** @param {Place} asked */
  constructor(asked) {
    this.where = scopeOfList(asked) + asked.page
    this.#asked = asked
    this.#scan = this.#newScan()
    this.#showStatus()
  }

  stop() {
    this.#stopper.abort()
  }

  /** Brings the matches up to date. Also starts the search, and resumes it after an error. */
  async update() {
    this.#isOutdated = true
    this.#running ??= this.#run().finally(() => (this.#running = undefined))
    // The page paces its refreshes by their duration, but must not wait for a long search.
    await (this.#scan.position === null ? this.#running : this.#draw())
  }

  /** @returns {Scan} */
  #newScan() {
    const start = boundOfPage(this.#asked.page, 'from:') ?? ''
    return {rows: [], position: `start=${start}`, requests: 0}
  }

  async #run() {
    const {signal} = this.#stopper
    try {
      while (!signal.aborted && (this.#isOutdated || this.#scan.position !== null)) {
        // Constant writes must not starve the scan.
        const {position, requests} = this.#scan
        const isDue = position === null || requests % SHORT_SEARCH_REQUESTS === 0
        if (this.#isOutdated && isDue) await this.#refresh()
        if (this.#scan.position !== null) await this.#advance(this.#scan)
        this.#fault = undefined
        await this.#draw()
      }
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      this.#fault = error
      if (!signal.aborted) await this.#draw()
    }
  }

  async #refresh() {
    this.#isOutdated = false
    const {rows, position, requests} = this.#scan
    if (position !== null || requests > SHORT_SEARCH_REQUESTS) {
      this.#scan.rows = await rereadRows(rows, 'meta')
      return
    }
    const scan = this.#newScan()
    while (scan.position !== null && scan.requests <= SHORT_SEARCH_REQUESTS)
      await this.#advance(scan)
    this.#scan = scan
  }

  /** @param {Scan} scan */
  async #advance(scan) {
    const {signal} = this.#stopper
    const filter = `prefix=${this.#asked.prefix}&contains=${this.#asked.contains}`
    const limit = PAGE_KEYS + 1 - scan.rows.length
    const path = `keys?${filter}&${scan.position}&limit=${limit}&include=meta&${consistency()}`
    const reply = await askWithinRate(path, {signal}, signal)
    /** @type {{keys: Row[], next: string | null}} */
    const {keys, next} = await reply.json().catch(unreachable)
    scan.rows.push(...keys.filter(isOrdinary).map(entry => ({...entry, name: nameOfListed(entry)})))
    scan.next = scan.rows.splice(PAGE_KEYS)[0]
    scan.position = next && !scan.next ? `next=${encodeURIComponent(next)}` : null
    scan.requests++
  }

  async #draw() {
    const draw = ++this.#draws
    const found = await withPreviews(this.#scan.rows)
    await released()
    if (this.#stopper.signal.aborted || draw !== this.#draws) return
    showItems(found, this.where, place.prefix)
    showPageLinks(place, {page: place.page, found, next: this.#scan.next})
    revealKey(place)
    this.#showStatus()
  }

  #statusText() {
    const {rows, position, requests, next} = this.#scan
    const count = countText(rows.length, 'key')
    if (this.#fault) return `The search is incomplete: ${this.#fault.message}`
    if (position !== null) return `Searching... ${count} so far.`
    const result = next || this.#asked.page ? `${count} on this page.` : `${count} found.`
    return requests > SHORT_SEARCH_REQUESTS ? `${result} Newer keys may be missing.` : result
  }

  #showStatus() {
    const {position, requests} = this.#scan
    const isSearching = position !== null && !this.#fault
    const text = this.#statusText()
    const status = part('search-status')
    // Screen readers would say the same text again.
    if (status.textContent !== text) status.textContent = text
    status.className = this.#fault ? 'bad' : 'faint'
    part('search').hidden = false
    part('search-progress').hidden = !isSearching
    part('search-again').hidden = isSearching || !(this.#fault || requests > SHORT_SEARCH_REQUESTS)
    part('none').textContent = ''
  }
}

function leaveSearch() {
  keySearch?.stop()
  keySearch = undefined
  part('search').hidden = true
}

/** @param {Place} asked */
function renderSearch(asked) {
  if (keySearch?.where !== scopeOfList(asked) + asked.page) leaveSearch()
  keySearch ??= new KeySearch(asked)
  return keySearch.update()
}

part('search-again').onclick = () => {
  leaveSearch()
  renderSearch(place)
  part('search-text').focus()
}
