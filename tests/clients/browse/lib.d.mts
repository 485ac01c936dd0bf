// SPDX-License-Identifier: MIT
// The types of what screenshot.mjs uses of lib.mjs. `browser` and pages are Playwright's.
export const browser: any
export const folder: string
export function freePort(): Promise<number>
export function openPage(url: string, path: string, options?: object): Promise<any>
export function pause(ms: number): Promise<void>
export class Server {
  constructor(port: number, ...options: string[])
  url: string
  start(): Promise<Server>
  kill(): Promise<void>
}
