// SPDX-License-Identifier: MIT
// The address of what the page shows.

// What the address says after its #: the prefix of the list, one of its pages, a key, and whether
// it is edited. So reload, Back and bookmarks keep the place. An edit without a key is a new key.
// With `past`, the page shows earlier versions of the key, or the folder at the time in `past`.
// With `overview`, a phone shows the overview in place of the list. No link inherits that.
// With `contains`, the list is a search. All links inherit `delimiter` and `values`.
let place = readPlace()

function readPlace() {
  const members = location.hash.slice(1).split('&')
  const rows = members.map(member => member.match(/^([^=]*)=?(.*)$/s).slice(1))
  const {page = '', past = null, edit, overview, values, ...names} = Object.fromEntries(rows)
  const key = nameOfBytes(bytesOf(names.key ?? ''))
  const delimiter = nameOfBytes(bytesOf(names.delimiter ?? '')) === COLON ? COLON : '/'
  const prefix = nameOfBytes(bytesOf(names.prefix ?? folderOf(key, delimiter)))
  const isFolderHistory = past !== null && !(key && key.startsWith(prefix))
  const contains = isFolderHistory ? '' : nameOfBytes(bytesOf(names.contains ?? ''))
  const view = {contains, delimiter, values: values !== undefined}
  const flags = {edit: edit !== undefined, overview: overview !== undefined}
  return {prefix, page, key: key.startsWith(prefix) ? key : '', past, ...flags, ...view}
}

// The address of a place. What is left out has its usual value.
function linkTo({prefix, page, key, edit, past = null, ...view}) {
  const {contains, delimiter = place.delimiter, values = place.values} = view
  const members = []
  if (prefix !== undefined && (!key || prefix !== folderOf(key, delimiter)))
    members.push('prefix=' + prefix)
  if (contains) members.push('contains=' + contains)
  if (delimiter === COLON) members.push('delimiter=:')
  if (values) members.push('values')
  if (page) members.push('page=' + page)
  if (key) members.push('key=' + key)
  if (edit) members.push('edit')
  if (past !== null) members.push('past=' + past)
  return '#' + members.join('&')
}

const linkToKey = (key, edit = false) => linkTo({...place, key, edit, past: null})

// Goes to another place, which takes that of this one in the history.
function replacePlace(link) {
  history.replaceState(null, '', link)
  return render()
}
