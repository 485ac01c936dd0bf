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

/** What a write replaces: a key, the item that the user saw, or `{key}` for a missing key. */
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
   * Gives the user's token before each request, and nothing if nobody is signed in. A rejection
   * means offline: the last user stays. The store follows a change of user. It rejects a write
   * without a user, or by another user than the one whom it shows.
   */
  token?: string | (() => Token | Promise<Token>)
  /**
   * False: the browser does not cache the keys, so there may be millions. Then list() has only the
   * queued changes, and live() reports each change under the prefix of look().
   */
  copy?: boolean
  /** How a key is written in a URL. Default: as encodeURIComponent does it, except for slashes. */
  encodeKey?: (key: string) => string
  /** With `copy: false`: encodes a value. Default: text as it is, everything else as JSON. */
  encode?: (value: any) => {body: FetchBody; headers?: Record<string, string>}
  /** With `copy: false`: decodes the value in a response. */
  decode?: (reply: FetchResponse) => unknown
  /** Without `token`: asks for a token, which the browser keeps. Default: a dialog. */
  signIn?: (reason: string, url: string) => string | Promise<string>
  /** Resolves a write conflict. Returns the value to store, or undefined to keep both. */
  conflict?: (conflict: Conflict) => unknown
}

export interface Store {
  readonly url: string
  /** With the current user for {sub}. */
  readonly prefix: string
  /** The name of the token. */
  readonly user: string | null
  /** With `token`: the subject of the JWT, as it is written in keys. */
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
   * Resolves to the parsed value for application/json, and to a string for text/*. Another type
   * gives a Blob, or a string if the cache has the value as UTF-8.
   */
  get<T = any>(key: string): Promise<T | undefined>
  /** A URL of a file for <img>, <video> and <a download>. */
  link(key: string): Promise<string>
  /**
   * Resolves once the change is queued. Pass the item that the user saw, to detect conflicts.
   * Rejects files and bytes: use add().
   */
  set<T>(target: Target<T>, value: T): Promise<void>
  remove(target: Target): Promise<void>
  /** Stores a value, a file or bytes under a new key, and resolves to that key. */
  add(folder: string, value: unknown): Promise<string>
  /**
   * Adds BY, or 1, to a counter, and resolves to the sum. It is neither queued nor repeated. A sum
   * that is no safe integer is stored, but rejects with a RangeError whose `sum` is a BigInt.
   */
  incr(target: string | Item, by?: number): Promise<number>
  /** Resolves once the server has every queued change. Rejects if it refuses one. */
  flush(): Promise<void>
  /** Discards a queued change that the server does not have yet. */
  undo(target: string | Item): Promise<void>
  /** Presence: keeps the key alive with a TTL while this store is open and its page visible. */
  present(key: string, value?: unknown): Promise<void>
  /** With `copy: false`: watches the keys under PREFIX, or no keys without it. */
  look(prefix?: string): void
  /** Asks for another token after a response with this status, 401 or 403, or a sign-in. */
  renewToken(error?: {status: number; message: string}): Promise<void>
  /** Sends any other request, with the token. */
  fetch(path: string, options?: FetchOptions): Promise<FetchResponse>
  /** Ends the watch and present(), and rejects further writes. */
  close(): void
  signOut(options?: {loseWrites?: boolean}): Promise<void>
}

export function open(options?: Options): Promise<Store>

// Without this line, a declaration file exports all its types.
export {}
