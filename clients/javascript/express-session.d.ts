// SPDX-License-Identifier: MIT
import {type SessionData, Store} from 'express-session'
import type {Client} from './client.js'

export interface AryavarthStoreOptions {
  /** Default: `connect()`. */
  client?: Client
  /** Default: `sessions/`. It must not be empty. A missing final slash is added. */
  prefix?: string
  /** The TTL in seconds of a session whose cookie has no expiry. Default: a day. */
  ttl?: number
}

/** A session store for express-session. */
export class AryavarthStore extends Store {
  constructor(options?: AryavarthStoreOptions)
  get(id: string, callback: (error: unknown, session?: SessionData | null) => void): void
  /**
   * A session that this store has loaded is saved only while its key exists. So a slow request
   * does not undo a logout: its save succeeds, and stores nothing. The same holds for a session
   * that has expired meanwhile. A copy of the session, or another ID, makes a new session.
   *
   * A write that a frozen node applies late revives no destroyed session either.
   */
  set(id: string, session: SessionData, callback?: (error?: unknown) => void): void
  /** Renews the TTL. A session that has ended stays ended. */
  touch(id: string, session: SessionData, callback?: (error?: unknown) => void): void
  destroy(id: string, callback?: (error?: unknown) => void): void
  /** The sessions by their IDs. */
  all(callback: (error: unknown, sessions?: Record<string, SessionData>) => void): void
  length(callback: (error: unknown, length?: number) => void): void
  clear(callback?: (error?: unknown) => void): void
}
