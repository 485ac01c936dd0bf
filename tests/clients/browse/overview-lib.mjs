// SPDX-License-Identifier: MIT
// Opens the overview of /browse, and reads what it shows. For overview.mjs.
import assert from 'node:assert/strict'
import {expectAccessible, link, openPage, until} from './lib.mjs'

// Runs WORK on a page at PLACE of /browse.
export async function visit({url}, {place = '', ...options}, work) {
  const viewport = {width: 1280, height: 800}
  const page = await openPage(url, `/browse${place}`, {viewport, ...options})
  try {
    await work(page)
  } finally {
    await page.context().close()
  }
}

// Waits until the visible text of a part of the overview, with single spaces, matches WANTED.
export async function shows(page, name, wanted) {
  let found = ''
  const pattern = wanted instanceof RegExp ? wanted : {test: text => text.includes(wanted)}
  await until(wanted, async () => {
    const texts = await page.locator(`#overview-${name}:visible`).allInnerTexts()
    return pattern.test((found = texts.join().replace(/\s+/g, ' ')))
  }).catch(() => assert.fail(`${name} has "${found}", not ${wanted}`))
}

export const says = (page, label) =>
  page.locator('#overview-head').getByText(label, {exact: true}).waitFor()
export const oldParts = page => page.locator('#overview-pane .is-old:visible').count()

export async function expectAccessibleEverywhere(page) {
  for (const colorScheme of ['light', 'dark'])
    for (const width of [390, 1280]) {
      await page.emulateMedia({colorScheme})
      await page.setViewportSize({width, height: 800})
      await link(page, 'Overview').click()
      await page.locator('#overview-head').waitFor()
      await expectAccessible(page)
      const fits = element => element.scrollWidth <= element.clientWidth
      for (const part of ['html', '#overview-pane']) assert(await page.locator(part).evaluate(fits))
    }
}
