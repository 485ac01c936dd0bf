// SPDX-License-Identifier: MIT
// For tsc: the responses that the overview reads, and what it uses of the rest of the page.
/// <reference path="../page.d.ts" />

interface TrafficStep {
  reads: number
  writes: number
  errors: number
  p50_us: number | null
  p99_us: number | null
}

interface Traffic {
  uptime_ms: number
  step_ms: number
  total: TrafficStep
  steps: TrafficStep[]
}

/** The requests of the last five minutes. */
interface JwtRequests {
  accepted: number
  /** By reason. */
  refused: Record<string, number>
  suspect: number
  suspect_in_a_row: number
}

interface Issuer {
  name: string
  jwks: string
  keys: number
  age_ms: number | null
  error?: string
  requests: JwtRequests
  quotas: Quota[]
}

interface JwtStats {
  issuers: Issuer[]
  unmatched: JwtRequests
}

interface ServerStats {
  version: string
  durability: string
  keys: number
  keys_with_expiry: number
  seq: number
  log_bytes: number
  live_bytes: number
  index_bytes: number
  history_bytes: number
  history_since: string | null
  memory_keys_bytes?: number
  memory_keys_bytes_max?: number
  history_dropped_early?: boolean
  disk_free_bytes: number
  cache_bytes: number
  /** A node of an older version has none, as during a rolling upgrade behind a load balancer. */
  traffic?: Traffic
  /** Only if the token file has an issuer. */
  jwt?: JwtStats
}

interface ClusterMember {
  address: string
  role: string
  connected: boolean
  lag: number | null
  disk_full: boolean
  data_lost: boolean
  lagging: boolean
  version: string | null
}

interface ClusterState {
  leader: string | null
  self: string | null
  term: number
  members: ClusterMember[]
}

interface Placement {
  state: string
  at?: string
  to?: string
  store?: number
  copied?: number
}

type PlacementMap = Record<string, Placement>

/** What /readyz?verbose says. */
interface Readiness {
  /** For each check, why it fails; '' if it passes. */
  checks: Record<string, string>
  warnings: string[]
}

/** The figures of one poll. */
interface ServerFigures {
  time: number
  stats: ServerStats
  places: PlacementMap
}

/** All that the overview knows. Each part is kept until a later poll brings it anew. */
interface ServerView {
  readiness?: Readiness
  cluster?: ClusterState
  figures?: ServerFigures
  /** Why the last poll failed. */
  fault?: string
}

type PollFetch = (path: string, options: RequestInit) => Promise<Response>

type Severity = 'good' | 'info' | 'warn' | 'bad'

interface Finding {
  severity: Severity
  /** A word or two, for the badge. */
  label: string
  text: string
}

interface Shard {
  /** '' is the shard that serves the page. */
  url: string
  prefixes: string[]
  /** A prefix whose placement names the shard, for GET /places?peer=. */
  peer: string
}

interface TokenPermissions {
  name: string | null
  stats: string[]
  get: string[]
  read: string[]
  write: string[]
  /** Only a JWT has one. */
  expires?: string
  /** Only if some line has limits. */
  quotas?: Quota[]
}

declare function note(...children: (Node | string)[]): HTMLElement
declare function timeElement(date: string): HTMLElement
declare function nameOfText(text: string): string
declare function noteServerClock(reply: Response): void
declare function askToken(reason: string, url: string): Promise<string>
declare var me: TokenPermissions | null
