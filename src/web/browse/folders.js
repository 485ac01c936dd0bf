// SPDX-License-Identifier: MIT
// Groups keys into folders, by `/` or `:`. A delimiter is percent-encoded, as names are.
/// <reference path="page.d.ts" />
/* global PLACES_NAME, inform, isOrdinary, may, read */
/* exported COLON, foldersAlong, enclosingFolder, hiddenKeysIn, withoutHiddenFolder */

const COLON = '%3A'
// Grouped by `:`, the placement map lies in this folder. The list never shows that key.
const PLACES_FOLDER = `aryavarth${COLON}`

/**
 * The folders that NAME begins with, the outermost first.
 * @param {string} name
 * @param {string} delimiter
 */
const foldersAlong = (name, delimiter) =>
  [...name.matchAll(RegExp(delimiter, 'g'))].map(({index}) => name.slice(0, index) + delimiter)

/**
 * The prefix up to its last delimiter. A slash also ends a folder while the list groups by `:`.
 * @param {Place} asked
 */
const enclosingFolder = ({prefix, delimiter}) =>
  prefix.match(RegExp(`^.*(/|${delimiter})`))?.[0] ?? ''

/**
 * How many keys of FOLDER the server counts, but the list does not show.
 * @param {string} folder
 */
const hiddenKeysIn = async folder =>
  folder === PLACES_FOLDER && may('read', PLACES_NAME) && (await inform(PLACES_NAME)) ? 1 : 0

/**
 * FOLDERS, without one that has only the placement map.
 * @param {string[]} folders
 */
async function withoutHiddenFolder(folders) {
  if (!folders.includes(PLACES_FOLDER)) return folders
  const {keys, next} = await read(`keys?prefix=${PLACES_FOLDER}&limit=2`)
  return next || keys.some(isOrdinary) ? folders : folders.filter(name => name !== PLACES_FOLDER)
}
