// SPDX-License-Identifier: MIT
// The types of aryavarth.js, for the package that `script/package npm` makes.

// The types of the web platform come from the DOM library or from @types/node, if there is one.
type Instance<Name extends string, Otherwise> =
  typeof globalThis extends Record<Name, {prototype: infer T}> ? T : Otherwise
type Url = Instance<'URL', {href: string}>
type FetchResponse = Instance<'Response', any>
type FetchOptions =
  typeof globalThis extends {fetch(url: string, options?: infer T): unknown} ? T : any
type FetchBody = NonNullable<FetchOptions['body']>

export interface Item<T = any> {
  key: string
  /** Undefined for files and for texts longer than 64 KiB: use link() and get(). */
  value: T | undefined
  /** The revision: the number in the ETag. */
  seq?: number
  type?: string
  /** When it was written, in Unix milliseconds. */
  time?: number
  /** The change is queued in this browser, and not on the server yet. */
  isWaiting?: boolean
  /** Why this change is not sent, or why the server refuses it. */
  refused?: string
}

/**
 * What a write replaces: a key, the item that the user saw, or `{key}` for a missing key.
 *
 * A key stands for its cached item. At a first start offline, there is no cache yet. A set() by key
 * then conflicts with the server's value, so that a default does not replace it. A remove() by key
 * deletes any value.
 *
 * With `copy: false`, a write by key has no conflicts:
 * - It is sent as a compare-and-swap, so that a delayed request cannot undo a later write.
 * - If other clients win three times in a row, it is sent without a condition. Such a request takes
 *   effect whenever it arrives.
 * - After a lost response, the store looks for the write among the key's last 1,000 versions. It
 *   loads the first 16 that came after its request and have the right size. If none is the write,
 *   the store sends it again.
 */
export type Target<T = any> = string | Item<T> | {key: string; value?: undefined}

export interface Conflict<T = any> {
  key: string
  /** The common ancestor of `mine` and `theirs`. */
  base: T | undefined
  mine: T
  theirs: T
}

export type Token = string | null | undefined

export interface Options {
  /** The server. Default: the server that the module was loaded from. Node needs it. */
  url?: string | Url
  /** The page works with the keys that have this prefix. With `token`, {sub} is the user. */
  prefix?: string
  /**
   * Gives the user's token, and nothing if nobody is signed in. A rejection means offline: the last
   * user stays. The store calls it before each request and once more after a 401, and never saves
   * the answer.
   *
   * The store follows a change of user. So each write calls `token` to learn its author, and
   * rejects unless that is `store.user`. If the author is unknown:
   * - `token` throws: the write is queued for the last user.
   * - `token` is slow: with {sub} in the prefix, the write is queued for the last user after two
   *   seconds. Without {sub}, it rejects after 40 seconds.
   * - The page closes first: with {sub}, the write is queued for the last user. Without {sub}, it
   *   stays in list() as `refused`.
   *
   * A write that is queued in this way is sent once `token` names that user again. It becomes
   * `refused` if any store of this origin turns to another user first.
   *
   * Without {sub}, a key outside the user's last known permissions may be somebody else's. A write
   * of such a key rejects if `token` throws, and does not outlive the page.
   *
   * Below an earlier user's {sub}, add() rejects. set() and remove() wait for that user.
   */
  token?: string | (() => Token | Promise<Token>)
  /**
   * False: the browser does not cache the keys, so there may be millions. Then list() has only the
   * queued changes, and live() reports each change under the prefix of look().
   */
  copy?: boolean
  /** How a key is written in a URL. Default: as encodeURIComponent does it, except for slashes. */
  encodeKey?: (key: string) => string
  /**
   * With `copy: false`: encodes a value. Default: text as it is, everything else as JSON. It gets a
   * structured clone of any value, also of bytes. present() does not call it.
   */
  encode?: (value: any) => {body: FetchBody; headers?: Record<string, string>}
  /** With `copy: false`: decodes the value in a response. */
  decode?: (reply: FetchResponse) => unknown
  /**
   * Without `token`: asks for a token, which the browser keeps. Default: a dialog. If a signed-in
   * user gets a new token, writes reject until the server has confirmed the token's name.
   */
  signIn?: (reason: string, url: string) => string | Promise<string>
  /** Resolves a write conflict. Returns the value to store, or undefined to keep both. */
  conflict?: (conflict: Conflict) => unknown
}

/**
 * A cache of keys, and a queue of writes.
 *
 * - A page's queued writes of one key become one write. They never conflict with each other.
 * - A failing write blocks no other key.
 * - After a lost response, a write is resent, unless the key's history shows that it was stored.
 *   After a 429, the store waits.
 * - A write past a quota is resent when anybody deletes a key of the store, and when the store
 *   connects.
 * - A store that reconnects gets the changes that it has missed, or all its keys if that is
 *   cheaper. Either way, deleted keys leave the cache, and queued writes stay.
 * - The store follows a move of its keys to another shard.
 */
export interface Store {
  readonly url: string
  /** With the current user for {sub}. */
  readonly prefix: string
  /** The name of the token. */
  readonly user: string | null
  /** With `token`: the subject of the JWT, as it is written in keys. It is known offline too. */
  readonly sub: string | null
  /** The watch is connected, so the page sees each change at once. */
  readonly isOnline: boolean
  /** Such as "Live", "Offline, 2 not saved yet", "Signed out" or "Not saved: ..." */
  readonly status: string
  /** Returns the same array until one of its items changes. */
  list<T = any>(this: void, prefix?: string): Item<T>[]
  /** Calls DRAW now and after each change, until the function that it returns is called. */
  live(this: void, draw: () => void): () => void
  /**
   * Resolves to the whole value, or to undefined for a missing key. The stored type decides:
   * - application/json: the parsed value, or a string if it is invalid.
   * - text/*, and a counter that incr() has created: a string.
   * - Any other: a Blob, or a string if the cache has the value as UTF-8 of up to 64 KiB. `new
   *   Response(value).arrayBuffer()` gives the bytes of both.
   *
   * Right after its write, a Date or a Blob may still come as it was written.
   *
   * get() and list() round numbers as JSON.parse does. Store integers beyond 2^53 as strings, or
   * use `encode` and `decode`.
   */
  get<T = any>(key: string): Promise<T | undefined>
  /**
   * A URL of a file for <img>, <video> and <a download>. It is valid until the file or the user
   * changes. A user's files are cached with the user's keys, for offline use.
   *
   * The URL runs no script in your origin. HTML, XML and unknown types come as
   * application/octet-stream. SVG comes as a data: URL, so a Content-Security-Policy needs `img-src
   * blob: data:`.
   */
  link(key: string): Promise<string>
  /**
   * Resolves once the change is queued. Pass the item that the user saw, to detect conflicts. You
   * may edit `item.value` in place first. The key keeps its metadata, its expiry (to about a
   * second) and the type of a text.
   *
   * Values:
   * - A string is text/plain, in UTF-8. An unpaired surrogate becomes U+FFFD.
   * - undefined deletes the key.
   * - A File, Blob, ArrayBuffer or DataView is rejected: use add(). Both calls reject one inside an
   *   object or array.
   * - A value whose content JSON would drop is rejected at any depth: a BigInt, Map, Set or
   *   Promise, or an Error whose message is not enumerable.
   * - The rest is application/json, by the rules of JSON.stringify. NaN and Infinity become null,
   *   and undefined members are left out.
   * - `toJSON` comes first. So a Date becomes a string, and a Buffer `{type, data}`, which
   *   `Buffer.from` reads.
   * - A typed array becomes an object with a member for each index, which `Object.values` reads.
   *
   * A write of a rounded number over the exact one is refused, unless it was rounded to a safe
   * integer. `status` and flush() name the number. A merge that would round a number is a conflict.
   *
   * If the page unloads before the call resolves, the next open() recovers the write.
   */
  set<T>(target: Target<T>, value: T): Promise<void>
  /**
   * Resolves once the delete is queued. The delete of a file or long text is dropped if it is
   * queued during a move to another shard. The key then reappears.
   */
  remove(target: Target): Promise<void>
  /**
   * Stores a value, a file or bytes under a new, unguessable key, and resolves to that key.
   *
   * A File or Blob keeps its type. An ArrayBuffer, typed array, DataView or Buffer is
   * application/octet-stream. A file may be lost if the page unloads before the call resolves.
   */
  add(folder: string, value: unknown): Promise<string>
  /**
   * Adds BY, or 1, to a counter, and resolves to the sum. It is neither queued nor repeated. A sum
   * that is not a safe integer is stored, but rejects with a RangeError whose `sum` is a BigInt.
   */
  incr(target: string | Item, by?: number): Promise<number>
  /** Resolves once the server has every queued change. Rejects if it refuses one. */
  flush(): Promise<void>
  /** Discards a queued change that the server does not have yet. */
  undo(target: string | Item): Promise<void>
  /**
   * Presence: keeps the key alive with a TTL while this store is open and its page visible. The key
   * expires within a minute of close().
   */
  present(key: string, value?: unknown): Promise<void>
  /** With `copy: false`: watches the keys under PREFIX, or no keys without it. */
  look(prefix?: string): void
  /** Asks for another token after a response with this status, 401 or 403, or a sign-in. */
  renewToken(error?: {status: number; message: string}): Promise<void>
  /**
   * Sends any other request, with the token. Pass `cache: 'no-store'` for private data, because the
   * browser's HTTP cache outlives a sign-out. get() and link() bypass that cache.
   */
  fetch(path: string, options?: FetchOptions): Promise<FetchResponse>
  /** Ends the watch and present(), and rejects further writes. */
  close(): void
  /**
   * Erases the token, cache and queue of each user who has used this store, and signs them out in
   * all tabs. An earlier user who has unsent writes keeps their data.
   *
   * Rejects if writes are queued or the queue cannot be read, unless `loseWrites` is true.
   *
   * Without `token`, the page reloads. With `token`, the store stays open for the next user. It
   * ignores the old user's JWT until `token` stops naming that user, or until renewToken(). A new
   * open() trusts `token` again.
   */
  signOut(options?: {loseWrites?: boolean}): Promise<void>
}

/**
 * Resolves once the keys with `prefix` are cached. The cache may be stale.
 *
 * It waits for `token` even if it has a cache, and rejects after 40 seconds. For a quick offline
 * start, let `token` throw at once. The store then opens for the last user, but rejects if this
 * tab's last user differs from the browser's.
 */
export function open(options?: Options): Promise<Store>

// Without this line, a declaration file exports all its types.
export {}
