// SPDX-License-Identifier: MIT
// The types of `aryavarth/client`. All times are seconds. The manual is CLIENTS.md.

/** Makes a client. It sends nothing before its first call, and needs no closing. */
export function connect(options?: ConnectOptions): Client

export interface ConnectOptions {
  /** The nodes of one store. The default is ARYAVARTH_SERVER, or else http://127.0.0.1:8080. */
  servers?: string | string[]
  /** The default is ARYAVARTH_TOKEN. */
  token?: string
  /** The deadline of each call, with all its attempts. The default is 10 seconds. */
  timeout?: number
  /** Replaces the global `fetch`, for example to trust a private CA. */
  fetch?: Fetch
  /**
   * The type of a counter that `incr` creates. With 'json', it reads as a number. With 'text', the
   * default, it reads as a string. A server up to 0.5.0 always creates text.
   */
  counters?: 'text' | 'json'
}

export type Fetch = (url: string, init: any) => Promise<any>
export type Format = 'text' | 'json' | 'bytes'
/** Seconds, which are rounded up; a duration such as '15m'; or 'none'. */
export type Ttl = number | string
/** A revision, a time, an age such as '1h', or '42~' for just before revision 42. */
export type When = number | Date | string

export interface CallOptions {
  timeout?: number
  /** Ends the call with the signal's reason. A write may still be done. */
  signal?: AbortSignal
}

export interface ReadOptions extends CallOptions {
  /**
   * Decodes values like this, whatever their stored type. Without it, a value that does not parse
   * as its type says comes as bytes, so it stops no list or watch.
   *
   * Lists and watches also bound the decoding. A value that inflates beyond 64 MiB comes as its
   * stored bytes. JSON comes as bytes if it has over 4 million opening brackets and braces, or an
   * integer of over 100,000 digits. With 'text' or 'json', such a value is a DecodeError.
   */
  as?: Format
}

export interface GetOptions extends ReadOptions {
  /** A point-in-time read. */
  at?: When
}

export interface ListOptions extends ReadOptions {
  /** The lowest key. */
  start?: string
  /** All keys are below this one. */
  end?: string
  reverse?: boolean
  /** The most entries, over all pages. */
  limit?: number
  /** With false, each `value` is undefined. */
  values?: boolean
}

export interface LogOptions extends ReadOptions {
  /** Only changes after this point. */
  since?: When
  /** Only changes up to and including this point. */
  until?: When
  /** Only changes of this writer. */
  by?: string
  /** The most changes, over all pages. */
  limit?: number
  /** With true, each 'set' has its `value`, unless that is large: see `get(key, {at: seq})`. */
  values?: boolean
  /** Accepts a partial log, and is called once for each gap. */
  onPartial?: (gap: Gap) => unknown
}

export interface WatchOptions extends ReadOptions {
  /** With false, the watch leaves out the keys that exist when it connects. */
  existing?: boolean
}

export interface Attributes {
  ttl?: Ttl
  /** Printable ASCII. Names are stored in lower case. */
  meta?: Record<string, string>
  /** The Content-Type. The default follows from the value. */
  type?: string
}

export interface Condition {
  /** The revision that the key must have, or 0 if it must be missing. */
  ifSeq?: number
}

export interface RepeatOptions extends CallOptions {
  /** Sends the write again after an unknown outcome, so it may be done twice. */
  idempotent?: boolean
}

export interface SetOptions extends Attributes, Condition, CallOptions {
  ifAbsent?: boolean
  ifExists?: boolean
}

export interface IncrOptions extends CallOptions {
  /** Applies only if the increment creates the key. */
  ttl?: Ttl
  min?: number | bigint
  max?: number | bigint
}

export interface LockOptions extends CallOptions {
  /** The lease. The default is 30 seconds. */
  ttl?: number
  /** The time between renewals. The default is a third of `ttl`. */
  interval?: number
  /** Throws Locked after this time; 0 tries once. The default is to wait without end. */
  wait?: number
}

export type Operation =
  | ({set: string, value: unknown} & Attributes & Condition)
  | ({delete: string} & Condition)
  | {check: string, ifSeq: number}

export interface Entry<T = any> {
  /** Bytes that are not UTF-8 appear as in Python's `surrogateescape`. */
  key: string
  value: T
  /** The revision. */
  seq: number
  type: string
  /** Only a watch shows an expiry after the year 9999, and only if a Date can hold it. */
  expires: Date | undefined
  meta: Record<string, string>
}

/** After 'reset', discard all keys that begin with `key`. Those that still exist follow. */
export type Change<T = any> =
  | ({event: 'set'} & Entry<T>)
  | {event: 'delete' | 'expire' | 'reset', key: string, value?: undefined, seq: number}

export interface Version {
  event: 'set' | 'delete' | 'expire'
  seq: number
  time: Date
  /** The writer, such as a token's name. */
  by?: string
}

export interface LogEntry<T = any> extends Version {
  key: string
  /** The bytes of the value of a 'set'. */
  size?: number
  value?: T
}

/** Why a log is partial. */
export interface Gap {
  /** 'retention', 'excepted', 'restored', 'moved', 'elsewhere', 'permission', or a future one. */
  reason: string
  /** Only keys with this prefix are affected. */
  prefix?: string
  /** Only changes up to this time are affected. */
  since?: Date
}

export interface Lock {
  /** A revision, higher than that of every earlier holder. */
  readonly fencingToken: number
  /**
   * Ask before each step of the work. False once the server says that the lock is gone, or when no
   * renewal is confirmed for 90 % of the TTL.
   */
  readonly held: boolean
  /** Aborts when the lock is lost or released. */
  readonly signal: AbortSignal
  /** A fenced write of the locked key. Throws LockLost unless the lock is still held. */
  set(value: unknown, options?: Attributes & CallOptions): Promise<number>
}

export interface Client {
  /** The value, or undefined if the key is missing. */
  get<T = any>(key: string, options?: GetOptions): Promise<T | undefined>
  /** The value with its revision and metadata. */
  entry<T = any>(key: string, options?: GetOptions): Promise<Entry<T> | undefined>
  /**
   * A multi-get: a snapshot of up to 1,000 different keys of one shard, in the order of `keys`.
   * With a server up to 0.5.0, the keys must fit into a URL.
   */
  getMany<T = any>(keys: string[], options?: ReadOptions): Promise<(Entry<T> | undefined)[]>
  /** A value of any size. Read the stream to its end, or cancel it. */
  getStream(key: string, options?: CallOptions): Promise<ReadableStream<Uint8Array> | undefined>
  /**
   * Stores text as text, bytes as bytes, and the rest as JSON. Returns the revision. Every write
   * refuses a value that JSON would damage, such as NaN, a Map, or bytes in an object.
   */
  set(key: string, value: unknown, options?: SetOptions & RepeatOptions): Promise<number>
  /** Stores a value of any size. Returns the revision. */
  setStream(
    key: string,
    source: Blob | ReadableStream<Uint8Array> | AsyncIterable<Uint8Array | string>,
    options?: SetOptions
  ): Promise<number>
  /** Stores a value under a generated key, and returns that key. Such keys sort by time. */
  add(prefix: string, value: unknown, options?: Attributes & CallOptions): Promise<string>
  /** Returns whether the key existed. */
  delete(key: string, options?: Condition & RepeatOptions): Promise<boolean>
  /**
   * Deletes the keys with a prefix on all shards, but not atomically. Returns their number. Refuses
   * an empty prefix.
   */
  deletePrefix(prefix: string, options?: RepeatOptions): Promise<number>
  /**
   * Adds to a counter, and returns the sum. That is a BigInt only beyond 2^53. Beyond `min` or
   * `max`, the error has the problem 'out-of-range', and `expires`.
   */
  incr(key: string, by?: number | bigint, options?: IncrOptions): Promise<number | bigint>
  /** A JSON merge patch of an existing key. Returns the new value. */
  patch<T = any>(
    key: string, patch: object, options?: {ttl?: Ttl} & Condition & CallOptions
  ): Promise<T>
  /** Gives a key a new TTL; 'none' removes its expiry. Returns false if the key is missing. */
  expire(key: string, ttl: Ttl, options?: RepeatOptions): Promise<boolean>
  /** Applies all operations or none. Returns their revisions, or null where nothing changed. */
  transaction(operations: Operation[], options?: CallOptions): Promise<(number | null)[]>
  /**
   * A compare-and-swap loop, so `change` may run several times. Keeps expiry and metadata. An
   * expiry after the year 9999, or in over 100 years for a large value, becomes none.
   */
  update<T = any>(
    key: string,
    change: (value: T | undefined) => T | Promise<T>,
    options?: {ttl?: Ttl} & ReadOptions
  ): Promise<T>
  /** All keys with a prefix, in byte order. */
  list<T = any>(prefix?: string, options?: ListOptions): AsyncGenerator<Entry<T>, void>
  /** The number of keys with a prefix, on all shards. */
  count(prefix?: string, options?: CallOptions): Promise<number>
  /** The versions that the server keeps, newest first. `get(key, {at: seq})` reads one. */
  history(key: string, options?: CallOptions): AsyncGenerator<Version, void>
  /**
   * The changes that the server keeps of all keys with a prefix, newest first.
   *
   * Without `onPartial`, it throws LivesElsewhere if another shard owns some of the keys, and
   * NotAllowed if the token may write only some. If `since` is before the start of the history, it
   * throws the problem 'past-not-kept' after the last change.
   */
  log<T = any>(prefix?: string, options?: LogOptions): AsyncGenerator<LogEntry<T>, void>
  /**
   * The keys with a prefix, and then each change. Connects when the loop begins, and resumes by
   * itself.
   *
   * It never shows only a part of the prefix. It throws LivesElsewhere if another shard owns some
   * of the keys, and NotAllowed if the token covers only some.
   */
  watch<T = any>(prefix?: string, options?: WatchOptions): AsyncGenerator<Change<T>, void>
  /** Runs `work` under the lock of a key. Throws LockLost if the lock did not last. */
  lock<T>(key: string, work: (lock: Lock) => T | Promise<T>): Promise<T>
  lock<T>(key: string, options: LockOptions, work: (lock: Lock) => T | Promise<T>): Promise<T>
}

/**
 * The base class, and any problem without a class of its own. The members tell what the server has
 * said. They are undefined if it has not. No error shows the token.
 */
export class AryavarthError extends Error {
  constructor(message: string, from?: Partial<AryavarthError>)
  status: number | undefined
  /** A name such as 'out-of-range'. The server explains it at /problems/NAME. */
  problem: string | undefined
  /** The body of the response. */
  details: Record<string, any> | undefined
  retryAfter: number | undefined
  /** The expiry of a counter whose increment is 'out-of-range': a rate limit's window ends. */
  expires: Date | undefined
}

/** The value does not fit the option `as`. */
export class DecodeError extends AryavarthError {}
/** The keys of a multi-get, transaction or watch span shards. */
export class LivesElsewhere extends AryavarthError {}
/** Another client holds the lock. */
export class Locked extends AryavarthError {}
/** The lock is no longer yours. */
export class LockLost extends AryavarthError {}
/** The token is missing or wrong, or lacks a permission. */
export class NotAllowed extends AryavarthError {}
/** The write may have been done, or may still be done. */
export class OutcomeUnknown extends AryavarthError {}
/** A condition does not hold. */
export class PreconditionFailed extends AryavarthError {}
/** The wait for a rate limit would pass the deadline. */
export class RateLimited extends AryavarthError {}
/** The server's disk or memory is full, or the token's quota. */
export class StorageFull extends AryavarthError {}
/** A key, a value or a multi-get is too large. */
export class TooLarge extends AryavarthError {}
/**
 * No node could serve the call. Nothing was changed. A client that has had an answer before waits
 * for a restart first: within the call's deadline, and for the first 3 seconds of an outage.
 */
export class Unavailable extends AryavarthError {}
