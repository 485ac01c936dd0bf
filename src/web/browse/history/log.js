// SPDX-License-Identifier: MIT
// "Folder history": the log of a prefix, newest first. The page reads it once, so that a change of
// somebody else does not move what the user reads. It keeps entries, and never their changes.
/// <reference path="types.d.ts" />
/* global Outage, Pager, Refusal, askWithinRate, button, changesInEntry, consistency,
   elementOfEntry, groupChanges, isOrdinary, make, nameOfListed, note, part, renderAgain, show,
   summaryOfEntry, timeElement, timesOf, unreachable */
/* exported openFolderLog, resumeFolderLog, leaveFolderLog */

// One step reads until it has this many entries, or has made this many requests. A writer that
// never pauses makes one entry of the whole history.
const LOG_STEP_ENTRIES = 30
const LOG_STEP_REQUESTS = 30
// The changes in a page. A short page comes soon, and long pages get through a large entry.
const LOG_PAGE_SHORT = 100
const LOG_PAGE_LONG = 1000

/** @type {Record<string, string>} why changes are missing, by the server's word for it */
const LOG_GAP_REASONS = {
  retention: 'The server no longer keeps them.',
  excepted: 'The server keeps no history of these keys (--history-except).',
  restored: 'The store was restored from a backup, which has no history.',
  moved: 'The keys came from another shard, and history does not move.',
  elsewhere: 'Another shard owns some of these keys. Choose a subfolder, or use aryavarth log.',
  permission: 'You see only the keys that you may write.'
}

/** @param {LogGap} gap */
function noteOfGap({reason, prefix, prefix_b64, since}) {
  const name = (prefix || prefix_b64) && nameOfListed({key: prefix, key_b64: prefix_b64})
  const keys = name ? ` under ${show(name)}` : ''
  const time = since ? [' up to ', timeElement(since)] : []
  const why = Object.hasOwn(LOG_GAP_REASONS, reason) ? LOG_GAP_REASONS[reason] : `(${reason})`
  return make('p', {}, `Changes${keys}`, ...time, ` may be missing. ${why}`)
}

class FolderLog {
  #prefix
  #stopper = new AbortController()
  #start = note()
  #gaps = make('div', {className: 'gaps'})
  /** @type {Set<string>} the gaps that are shown, as JSON: each page repeats them */
  #knownGaps = new Set()
  #list = make('ol', {className: 'log', 'aria-label': 'Entries, newest first'})
  #unfinishedRow = make('div', {className: 'unfinished'})
  /** @type {LogEntry | undefined} */
  #unfinished
  /** @type {string | null} the server's token for the next page; empty: the first; null: none */
  #next = ''
  #pager = new Pager(this.#list, () => this.#step(), this.#stopper.signal)

  /** @param {string} prefix */
  constructor(prefix) {
    this.#prefix = prefix
    this.#pager.advance()
  }

  get elements() {
    return [this.#start, this.#gaps, this.#list, this.#unfinishedRow, this.#pager.element]
  }

  resume() {
    if (this.#pager.fault instanceof Outage) this.#pager.advance()
  }

  stop() {
    this.#stopper.abort()
  }

  async #step() {
    const rows = this.#list.children
    const wanted = rows.length + LOG_STEP_ENTRIES
    for (let i = 0; i < LOG_STEP_REQUESTS && rows.length < wanted && this.#next !== null; i++)
      this.#draw(await this.#readPage())
    if (this.#next !== null) return {more: 'Show older changes'}
    return {text: rows.length > 0 ? 'The log has no earlier changes.' : 'The log has no changes.'}
  }

  /** @returns {Promise<LogPage>} */
  async #readPage() {
    const {signal} = this.#stopper
    const isLarge = this.#unfinished && changesInEntry(this.#unfinished) >= LOG_PAGE_SHORT
    const limit = isLarge ? LOG_PAGE_LONG : LOG_PAGE_SHORT
    const next = this.#next ? `&next=${encodeURIComponent(this.#next)}` : ''
    const path = `history?prefix=${this.#prefix}&limit=${limit}${next}&${consistency()}`
    const reply = await askWithinRate(path, {signal}, signal).catch(error => {
      if (error.status !== 404) throw error
      const message = 'The node or shard with these keys is too old to have a log.'
      throw new Refusal(404, message, 'Upgrade it, or use "Go back to a time".')
    })
    return reply.json().catch(unreachable)
  }

  /** @param {LogPage} page */
  #draw(page) {
    const changes = page.changes.filter(isOrdinary)
    const {finished, unfinished} = groupChanges(this.#unfinished, {...page, changes})
    const {signal} = this.#stopper
    this.#list.append(...finished.map(entry => elementOfEntry(this.#prefix, entry, signal)))
    this.#unfinishedRow.replaceChildren(...(unfinished ? summaryOfEntry(unfinished, false) : []))
    this.#unfinished = unfinished
    this.#next = page.next
    const start = page.since ? timeElement(page.since) : "the store's start"
    this.#start.replaceChildren('Newest first. The history begins at ', start, '.')
    for (const gap of page.partial) {
      if (!this.#knownGaps.has(JSON.stringify(gap))) this.#gaps.append(noteOfGap(gap))
      this.#knownGaps.add(JSON.stringify(gap))
    }
  }
}

/** @type {FolderLog | undefined} */
let folderLog

/**
 * Begins to load the log, and returns the elements that it fills.
 * @param {string} prefix
 */
function openFolderLog(prefix) {
  leaveFolderLog()
  folderLog = new FolderLog(prefix)
  const reload = async () => {
    await renderAgain()
    part('title').focus()
  }
  const byTime = make('summary', {}, 'Go back to a time')
  const times = make('details', {}, byTime, timesOf({prefix, past: ''}))
  const tools = make('div', {className: 'log-tools'}, times, button('Refresh', reload))
  return [tools, ...folderLog.elements]
}

/** Goes on loading the log, if an outage has stopped that. */
const resumeFolderLog = () => folderLog?.resume()

/** Ends the requests of the log and of its open entry. */
function leaveFolderLog() {
  folderLog?.stop()
  folderLog = undefined
}
