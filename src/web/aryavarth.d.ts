// SPDX-License-Identifier: MIT
// The types of aryavarth.js, for the package that `script/package npm` makes.
export interface Item<T = any> {
  key: string
  /** Undefined for files and for texts longer than 64 KiB: use link() and get(). */
  value: T | undefined
  /** The number in the ETag. */
  seq?: number
  type?: string
  /** When it was written, in milliseconds. */
  time?: number
  /** The server does not have this change yet. */
  isWaiting?: boolean
  /** Why the server refuses this change. */
  refused?: string
}

export interface Conflict<T = any> {
  key: string
  /** What both have changed. */
  base: T | undefined
  mine: T
  theirs: T
}

export interface Options {
  /** The server. Default: where the module comes from. */
  url?: string | URL
  /** The page works with the keys that begin with this. */
  prefix?: string
  /**
   * False: the store has no copy of the keys, so there may be millions. Then list() has only changes
   * that the server does not have yet, and live() tells of each change below look().
   */
  copy?: boolean
  /** How a key is written in a URL. Default: as encodeURIComponent does it, except for slashes. */
  encodeKey?: (key: string) => string
  /** Without a copy: how a value is sent. Default: text as it is, everything else as JSON. */
  encode?: (value: any) => {body: BodyInit; headers?: Record<string, string>}
  /** Without a copy: the value in a reply. */
  decode?: (reply: Response) => unknown
  /** Asks for a token. Default: a dialog. */
  signIn?: (reason: string, url: string) => string | Promise<string>
  /** Returns the value to store. Undefined: both stay. */
  conflict?: (conflict: Conflict) => unknown
}

export interface Store {
  readonly url: string
  readonly prefix: string
  /** The name of the token. */
  readonly user: string | null
  /** The page hears of each change at once. */
  readonly isOnline: boolean
  /** Such as "Live", "Offline, 2 not saved yet" or "Not saved: ..." */
  readonly status: string
  list<T = any>(prefix?: string): Item<T>[]
  /** Calls DRAW now and after each change, until the function that it returns is called. */
  live(draw: () => void): () => void
  get<T = any>(key: string): Promise<T | undefined>
  /** An address of a file for <img>, <video> and <a download>. */
  link(key: string): Promise<string>
  /** Resolves when this browser keeps the change. Give the item that the user saw. */
  set<T>(target: string | Item<T>, value: T): Promise<void>
  remove(target: string | Item): Promise<void>
  /** Stores a value or a file under a new key, and resolves to that key. */
  add(folder: string, value: unknown): Promise<string>
  /** Gives up a change that the server does not have yet. */
  undo(target: string | Item): Promise<void>
  /** Keeps the key while this page is open and visible. */
  present(key: string, value?: unknown): Promise<void>
  /** Without a copy: the page shows the keys below PREFIX now, or none of them. */
  look(prefix?: string): void
  /** Asks for another token after a reply with this status, 401 or 403. */
  renewToken(error: {status: number; message: string}): Promise<void>
  /** Sends any other request, with the token. */
  fetch(path: string, options?: RequestInit): Promise<Response>
  close(): void
  signOut(options?: {loseWrites?: boolean}): Promise<void>
}

export function open(options?: Options): Promise<Store>
