// SPDX-License-Identifier: MIT
// The types that the typed files of /browse share, and what they use of the files without types.
// The build joins all of them into one script.

/** A row of the list: a key as the server describes it, or a folder, whose `seq` is 0. */
interface Row {
  name: string
  seq: number
  size: number
  modified?: string
  expires?: string
  meta?: Record<string, string>
  encoding?: string
  value?: string
  /** The start of the value, ready to be shown. */
  preview?: string
}

interface Place {
  prefix: string
  page: string
  key: string
  past: string | null
  contains: string
  delimiter: string
  values: boolean
}

/** What the user has typed, the value that it replaces, and a concurrent write, if any. */
interface Draft {
  fields: {text: string}
  base: {value?: {text: string | null; type: string}}
  other?: object | null
}

/** A line of the token file that allows writes. A limit that it lacks does not apply. */
interface Quota {
  /** Percent-encoded. That of an issuer may have a `{CLAIM}`. */
  prefix: string
  keys?: number
  value_bytes?: number
}

declare var place: Place
declare var store: {fetch(path: string, options?: RequestInit): Promise<Response>}
declare var listed: {where: string | null; seqs: Map<string, number>}
declare var PAGE_KEYS: number
declare var PLACES_NAME: string
declare var TURNING: RegExp
declare class Refusal extends Error {
  constructor(status: number, message: string, remedy?: string)
  status: number
  remedy?: string
  /** The `type` of the server's problem. */
  type?: string
}

declare function bytesOf(name: string): Uint8Array
declare function nameOfBytes(bytes: Uint8Array): string
declare function nameOfListed(entry: object): string
declare function byBytes(a: string, b: string): number
declare function show(name: string): string
declare function showInField(name: string): string
declare function showCodes(text: string, letters: RegExp): string
declare function pathOf(name: string): string
declare function linkTo(place: Partial<Place>): string
declare function linkToKey(name: string): string
declare function replacePlace(link: string): Promise<void>

declare function isText(text: string | null): boolean
declare function isJsonType(type: string): boolean
declare function looksLikeJson(text: string): boolean
declare function faultOf(text: string): string | undefined

declare function make(tag: string, properties: object, ...children: (Node | string)[]): HTMLElement
declare function part(id: string): HTMLElement
declare function button(text: string, onclick: () => unknown, properties?: object): HTMLElement
declare function note(...children: (Node | string)[]): HTMLElement
declare function notify(message: string, remedy?: string, kind?: string): void
declare function released(): Promise<void>
declare function takeTurn(): (area: string) => boolean
declare function attempt(work: () => unknown): Promise<unknown>
declare function confirmThat(question: string, verb: string): Promise<boolean>
declare function countText(count: number, thing: string): string
declare function sizeText(bytes: number): string
declare var dates: Intl.DateTimeFormat

declare function pause(ms: number): Promise<void>
declare function serverNow(): number
declare function may(right: string, name: string): boolean
declare function hasTokens(): boolean
declare function ask(path: string, options?: RequestInit): Promise<Response>
declare function askJson(path: string): Promise<any>
declare function consistency(): string
declare function read(path: string): Promise<any>
declare function refusalOf(reply: Response): Promise<Refusal>
declare function unreachable(): never
declare function refreshSoon(): Promise<void>
declare function inform(name: string): Promise<Row | null>
declare const drafts: Map<string, Draft>
declare function isChanged(draft: Draft): boolean
declare function waitingOf(name: string): object | undefined
declare function isOrdinary(entry: object): boolean
declare function showItems(found: Row[], where: string, prefix: string): void
declare function readRows(query: string, count: number): Promise<{found: Row[]; fault?: Error}>
declare function parseWayBack(
  reply: Response
): Promise<{name: string; isGone: boolean; lines: string[]}[]>
