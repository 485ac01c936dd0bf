// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: how a replica hears of changes. It streams the feed, polls the feed
// while no slot for a stream is free, or polls the list of keys while they span shards.
/* global within, parseValue */
/* exported Watch */

const POLL_PAUSE_MS = 1000

/**
 * @typedef {object} WatchHost What a Watch needs of its Replica.
 * @property {KeyCache} [cache] is absent with `copy: false`
 * @property {FeedSlots} slots
 * @property {Sleeper} sleeper
 * @property {(key: string) => string} encodeKey
 * @property {(path: string, options: RequestInit, ...expected: number[]) => Promise<Response>} ask
 * @property {() => Promise<string | undefined>} readable names the prefixes that the token may read
 * @property {() => string} onConnect returns the prefix to watch
 * @property {() => void} onAlive the server has sent something
 * @property {(changes: Change[]) => void} onChanges
 */

/**
 * An event of the stream, without the bytes of short files.
 * @param {any} event
 * @returns {Change}
 */
function changeOf(event) {
  const change = {...event, value: parseValue(event.type, event.value)}
  delete change.value_b64
  return change
}

/**
 * Yields the changes in each chunk of an event stream.
 * @param {Response} reply
 */
async function* readChanges({body}) {
  if (!body) return
  const text = body.pipeThrough(new TextDecoderStream()).getReader()
  for (let rest = '', part; !(part = await within(text.read())).done; ) {
    const lines = (rest + part.value).split('\n')
    rest = lines.pop() ?? ''
    const events = lines.filter(line => line.startsWith('data: '))
    yield events.map(line => changeOf(JSON.parse(line.slice(6))))
  }
}

class Watch {
  #host
  #signal
  #prefix = ''
  /** @type {Change | undefined} the Mark that has ended the last poll */
  #polled

  /**
   * @param {WatchHost} host
   * @param {AbortSignal} signal
   */
  constructor(host, signal) {
    this.#host = host
    this.#signal = signal
  }

  /** Resolves when a stream ends, or when the keys no longer span shards. */
  async run() {
    for (;;) {
      const readable = await this.#host.readable()
      const mark = await this.#host.slots.use(this.#signal, isPoll => this.#read(readable, isPoll))
      if (!mark) return
      if (mark.elsewhere) return this.#pollShards()
      this.#polled = mark
      await this.#pause(POLL_PAUSE_MS)
    }
  }

  /** @param {number} ms */
  async #pause(ms) {
    this.#signal.throwIfAborted()
    await this.#host.sleeper.sleep(ms)
    this.#signal.throwIfAborted()
  }

  /**
   * A poll without news makes no page draw.
   * @param {Change[]} changes
   * @param {boolean} isRepeatedPoll
   */
  #deliver(changes, isRepeatedPoll) {
    if (isRepeatedPoll && changes.length === 1) this.#host.cache?.applyFeed(changes)
    else this.#host.onChanges(changes)
  }

  /**
   * Asks for events, because they leave out long values. The server sends one every 15 seconds.
   * `compress=allowed` lets it use gzip, which `fetch` accepts and decodes by itself.
   * Aborts the request when the caller leaves. If only the body is cancelled, Firefox keeps the
   * connection until the next event.
   * @param {string} path
   * @param {boolean} mayResync the server may send all keys, if that is cheaper than the resume
   */
  async *#stream(path, mayResync) {
    const request = new AbortController()
    const abort = () => request.abort()
    const type = 'text/event-stream;compress=allowed' + (mayResync ? ';resync=allowed' : '')
    const options = {headers: {Accept: type}, signal: request.signal}
    this.#signal.addEventListener('abort', abort)
    try {
      yield* readChanges(await within(this.#host.ask(path, options)))
    } finally {
      this.#signal.removeEventListener('abort', abort)
      abort()
    }
  }

  /**
   * Resolves to the Mark that ends a poll or names other shards.
   * @param {string | undefined} readable
   * @param {boolean} isPoll
   */
  async #read(readable, isPoll) {
    const {cache, encodeKey, onConnect, onAlive} = this.#host
    const last = cache?.mark ?? this.#polled
    const isKnown = last?.store !== undefined && last.readable === readable
    const after = isKnown ? `&after=${last.seq}&store=${last.store}` : cache ? '' : '&after=now'
    this.#signal.throwIfAborted()
    this.#prefix = onConnect()
    const path = `changes?follow&prefix=${encodeKey(this.#prefix)}${after}`
    /** @type {Change[]} */
    const changes = after ? [] : [{cmd: 'Reset'}]
    let isEmpty = true
    // A poll must not load all values again each second.
    for await (const more of this.#stream(path, isKnown && !this.#polled)) {
      for (const change of more) changes.push(change)
      onAlive()
      const mark = changes.at(-1)
      if (mark?.cmd !== 'Mark') continue
      // A stream has the keys of one store. Keys that move to another one look as if removed.
      if (mark.elsewhere) return mark
      mark.readable = readable
      this.#deliver(changes.splice(0), isPoll && !!this.#polled)
      if (isPoll) return mark
      isEmpty = false
    }
    // The server turns a 429 or 503 into an empty stream, because an EventSource would give up.
    if (isEmpty) throw Object.assign(new Error('The server is busy'), {status: 429, retryMs: 1000})
  }

  async #pollShards() {
    const {cache, onAlive} = this.#host
    let isRepeated = false
    do {
      const changes = cache ? await this.#differences(cache) : []
      // The numbers of different stores cannot be compared, so no change counts as old.
      this.#deliver([{cmd: 'Mark', seq: 0}, ...changes], isRepeated && !!cache)
      isRepeated = true
      onAlive()
      await this.#pause(POLL_PAUSE_MS + (cache?.size ?? 0) / 2)
    } while ((await this.#list(this.#prefix, 'count')).status === 409)
  }

  /**
   * @param {string} prefix
   * @param {string} query
   */
  #list(prefix, query) {
    const path = `keys?prefix=${this.#host.encodeKey(prefix)}&${query}`
    return within(this.#host.ask(path, {signal: this.#signal}, 409).then(reply => reply.json()))
  }

  /**
   * The changes that make CACHE equal to the server's list. Only a list goes through all shards.
   * @param {KeyCache} cache
   * @returns {Promise<Change[]>}
   */
  async #differences(cache) {
    const stale = new Map(cache)
    /** @param {Change} entry */
    const isNew = ({key, seq}) => key && !(stale.get(key)?.seq === seq && stale.delete(key))
    /** @param {{key: string, size: number}} entry */
    const load = ({key, size}) =>
      this.#list(key, `limit=1&include=${size > 65536 ? 'meta' : 'meta,value'}`)
    const found = []
    for (let next = ''; next !== null; ) {
      const page = await this.#list(this.#prefix, `limit=1000${next && '&next=' + next}`)
      for (const {keys} of await Promise.all(page.keys.filter(isNew).map(load))) found.push(...keys)
      next = page.next
    }
    return [
      ...[...stale.values()].map(({key, seq}) => ({cmd: 'Rm', key, seq})),
      ...found.map(entry => changeOf({...entry, cmd: 'Set', time: Date.parse(entry.modified)}))
    ]
  }
}
