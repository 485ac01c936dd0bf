// SPDX-License-Identifier: MIT
// An operator signs in to the console, and edits values.
//     node console.mjs URL TOKEN_FILE KEY=VALUE...
import assert from 'node:assert/strict'
import {readFileSync} from 'node:fs'
import {browser, button, complaints, openPage, seen} from '../../clients/browse/lib.mjs'

const [url, tokenFile, ...edits] = process.argv.slice(2)
try {
  const page = await openPage(url, '/browse', {mayFail: /status of 401/})
  await page.getByLabel('Token').fill(readFileSync(tokenFile, 'utf8').trim())
  await page.getByLabel('Token').press('Enter')
  await button(page, 'Sign out').waitFor()
  for (const edit of edits) {
    const [key, value] = edit.split('=')
    await page.goto(`${url}/browse#key=${key}&edit`)
    await page.getByLabel('Value', {exact: true}).fill(value)
    await button(page, 'Save').click()
    await seen(page, `${key} is saved.`)
  }
  assert.deepEqual(complaints, [])
} finally {
  await browser.close()
}
