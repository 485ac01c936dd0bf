// SPDX-License-Identifier: MIT
// The start of small text values in the rows of the list. A list with `include=value` would load up
// to 1 MiB for each row at each refresh. So the page loads only small values, once per revision.
/// <reference path="page.d.ts" />
/* global Refusal, TURNING, isText, make, place, rereadRows, showCodes */
/* exported withPreviews, previewOfRow */

const PREVIEW_VALUE_BYTES = 4096
const PREVIEW_CHARACTERS = 200

/** @type {Map<string, Row | undefined>} by name: the keys of the shown page, with their values */
let previewedRows = new Map()

/** @param {string} [value] is absent if the value is not UTF-8 */
function previewText(value) {
  if (value === undefined || !isText(value)) return undefined
  const characters = [...value.trim().replace(/\s+/g, ' ')]
  const more = characters.length > PREVIEW_CHARACTERS ? '...' : ''
  return showCodes(characters.slice(0, PREVIEW_CHARACTERS).join(''), TURNING) + more
}

/**
 * ROWS, each with its `preview` if the user has asked for values.
 * @param {Row[]} rows
 * @returns {Promise<Row[]>}
 */
async function withPreviews(rows) {
  if (!place.values) return rows
  const small = rows.filter(row => row.size <= PREVIEW_VALUE_BYTES && !row.encoding)
  const known = new Map(small.map(({name}) => [name, previewedRows.get(name)]))
  const outdated = small.filter(({name, seq}) => known.get(name)?.seq !== seq)
  for (const {name} of outdated) known.delete(name)
  try {
    for (const row of await rereadRows(outdated, 'value')) known.set(row.name, row)
  } catch (error) {
    // The list is of use without values. The next refresh asks for them again.
    if (!(error instanceof Refusal)) throw error
  }
  previewedRows = known
  return rows.map(row => ({...row, preview: previewText(known.get(row.name)?.value)}))
}

/** @param {Row} row */
const previewOfRow = ({preview}) => (preview ? [make('code', {className: 'preview'}, preview)] : [])
