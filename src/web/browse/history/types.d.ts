// SPDX-License-Identifier: MIT
// For tsc: the responses that a folder's log reads, and what it uses of the rest of the page.
/// <reference path="../page.d.ts" />

/** One change of a key. Only a Set has a size, attributes and a value. */
interface StoredVersion {
  seq: number
  cmd: 'Set' | 'Rm' | 'Expire'
  modified?: string
  by?: string
  size?: number
  type?: string
  encoding?: string
  expires?: string
  meta?: Record<string, string>
  value?: string
  value_b64?: string
}

interface LoggedChange extends StoredVersion {
  key?: string
  key_b64?: string
}

/** Why a log lacks some changes. */
interface LogGap {
  reason: string
  prefix?: string
  prefix_b64?: string
  since?: string
}

/** The response of GET /history. */
interface LogPage {
  since: string | null
  partial: LogGap[]
  changes: LoggedChange[]
  next: string | null
}

/** Adjacent changes of one writer. Its size does not depend on their number. */
interface LogEntry {
  oldest: LoggedChange
  newest: LoggedChange
  counts: Record<StoredVersion['cmd'], number>
  /** The newest few changes. */
  samples: LoggedChange[]
  /** The changes are older than the start of the history, so some may be missing. */
  isBeforeHistory: boolean
}

/** A line of GET /changes?diff=. */
interface KeyDiff {
  cmd: 'Diff'
  old: StoredVersion | null
  new: StoredVersion | null
}

declare var TEXT_BYTES: number
declare var BYTES_TYPE: string
declare class Outage extends Refusal {}

declare function nameOfText(text: string): string
declare function renderAgain(): Promise<void>
declare function timeElement(date: string): HTMLElement
declare function readable(entry: {type?: string; size?: number}, text: string): string
declare function compareLines(a: string[], b: string[]): string[]
declare function exceptedWarning(reply: Response): string
declare function timesOf(asked: {prefix: string; past: string}): HTMLElement
declare function contentOfPlan(
  prefix: string,
  when: string,
  signal?: AbortSignal
): Promise<HTMLElement[]>
