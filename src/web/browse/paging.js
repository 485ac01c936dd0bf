// SPDX-License-Identifier: MIT
// Keyset pagination of the list, in both directions. The `page` of a place is one of:
//   (empty)       the first page
//   from:NAME     the page that begins at this row
//   before:NAME   the page that ends before this row; the list replaces it by one of the above
//   TOKEN         a continuation token of the server, as saved links have it
/// <reference path="page.d.ts" />
/* global PAGE_KEYS, byBytes, bytesOf, foldersAlong, linkTo, linkToKey, listed, make, nameOfBytes,
   part, place, readRows */
/* exported readPage, showPageLinks, revealKey */

/** @typedef {{page: string, found: Row[], next?: Row, fault?: Error}} ListPage */

// A page that is opened for a key shows this many rows before it.
const ROWS_BEFORE_KEY = 5

/** @type {WeakSet<Place>} Their page is decided. Live changes do not turn it. */
const pagedPlaces = new WeakSet()
/** @type {WeakSet<Place>} The list has scrolled to their key. */
const revealedPlaces = new WeakSet()

/**
 * The row that PAGE names, or undefined if PAGE is of another KIND.
 * @param {string} page
 * @param {'from:' | 'before:'} kind
 */
const boundOfPage = (page, kind) =>
  page.startsWith(kind) ? nameOfBytes(bytesOf(page.slice(kind.length))) : undefined

/**
 * The row that stands for the key of a place: the key itself, or the subfolder that has it.
 * @param {Place} asked
 */
const rowOfPlace = ({prefix, key, delimiter}) =>
  foldersAlong(key, delimiter).find(folder => folder.length > prefix.length) ?? key

/**
 * Identifies the list of a place. With a page appended, this is the `where` of `listed`.
 * @param {Place} asked
 */
const scopeOfList = ({prefix, delimiter, contains}) => `${prefix}&${delimiter}&${contains}&`

/**
 * @param {string} prefix
 * @param {string} page not `before:`
 * @returns {Promise<ListPage>}
 */
async function readPageAt(prefix, page) {
  const start = boundOfPage(page, 'from:')
  const position = start === undefined ? `next=${page}` : `start=${start}`
  const {found, fault} = await readRows(`prefix=${prefix}&include=meta&${position}`, PAGE_KEYS + 1)
  return {page, found: found.slice(0, PAGE_KEYS), next: found[PAGE_KEYS], fault}
}

/**
 * The page that begins COUNT rows before the row NAME.
 * @param {string} prefix
 * @param {string} name empty: the end of the list
 * @param {number} count
 */
async function readPageBefore(prefix, name, count) {
  const {found, fault} = await readRows(`prefix=${prefix}&reverse&end=${name}`, count + 1)
  if (fault) return readPageAt(prefix, `from:${found[0].name}`)
  return readPageAt(prefix, found.length > count ? `from:${found[1].name}` : '')
}

/**
 * Whether the row NAME belongs on another page.
 * @param {ListPage} list
 * @param {string} name
 */
function isOffPage({page, found, next, fault}, name) {
  if (found.some(row => row.name === name)) return false
  const last = fault ? found.at(-1) : next
  const isBefore = page !== '' && (found.length === 0 || byBytes(name, found[0].name) < 0)
  return isBefore || (last !== undefined && byBytes(name, last.name) > 0)
}

/**
 * The page for a place that the user has just opened. It has the key of the place.
 * @param {Place} asked
 */
async function choosePage(asked) {
  const {prefix, page, key} = asked
  const end = boundOfPage(page, 'before:')
  const row = rowOfPlace(asked)
  const scope = scopeOfList(asked)
  const isShown = !page && key && listed.seqs.has(row) && listed.where?.startsWith(scope)
  const start = isShown ? String(listed.where).slice(scope.length) : page
  const list = await (end === undefined
    ? readPageAt(prefix, start)
    : readPageBefore(prefix, end, PAGE_KEYS))
  return key && isOffPage(list, row) ? readPageBefore(prefix, row, ROWS_BEFORE_KEY) : list
}

/**
 * Reads the rows of ASKED. If that takes another page than the address names, changes the address.
 * @param {Place} asked
 */
async function readPage(asked) {
  if (pagedPlaces.has(asked)) return readPageAt(asked.prefix, asked.page)
  const list = await choosePage(asked)
  pagedPlaces.add(asked)
  if (place === asked && list.page !== asked.page) {
    asked.page = list.page
    history.replaceState(null, '', linkTo(asked))
    part('back').setAttribute('href', linkToKey(''))
  }
  return list
}

/**
 * @param {Place} asked
 * @param {ListPage} list
 */
function showPageLinks({prefix, page, contains}, {found, next}) {
  const first = found[0]?.name ?? boundOfPage(page, 'from:') ?? ''
  const targets = {
    ...(page && {'First page': ''}),
    ...(page && !contains && {'Previous page': `before:${first}`}),
    ...(next && {'Next page': `from:${next.name}`})
  }
  const links = Object.entries(targets).map(([text, page]) =>
    make('a', {href: linkTo({prefix, page, contains})}, text)
  )
  const old = part('pages').children
  // Links that stay keep the focus.
  if (links.length !== old.length || links.some((link, i) => !link.isEqualNode(old[i])))
    part('pages').replaceChildren(...links)
}

/**
 * Scrolls the list to the key of ASKED, once.
 * @param {Place} asked
 */
function revealKey(asked) {
  const row = part('list').querySelector('[aria-current]')
  if (!row || revealedPlaces.has(asked)) return
  revealedPlaces.add(asked)
  row.scrollIntoView({block: 'nearest'})
}
