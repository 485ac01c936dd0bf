// SPDX-License-Identifier: MIT
// The list of keys and folders.

const PAGE_KEYS = 100
let listed = {where: null, found: '', seqs: new Map()} // what the list shows now
const counts = new Map() // how many keys each folder had when the page last asked

// Each store has its own record of places, which nobody can edit.
const isOrdinary = ({key}) => key !== 'aryavarth:places'

// A page of the list. The server may stop early, for example where the keys of another store begin.
// FAULT says why the rest is missing.
async function readList({prefix, page}) {
  const found = []
  let next = page
  let fault = null
  do {
    const query = `prefix=${prefix}&delimiter=/&limit=${PAGE_KEYS - found.length}`
    const reply = await read(`keys?${query}${next && '&next=' + next}`).catch(error => {
      if (found.length === 0) throw error
      fault = error
    })
    if (fault) break
    found.push(
      ...reply.prefixes.map(entry => ({name: nameOfListed(entry), seq: 0})),
      ...reply.keys.filter(isOrdinary).map(entry => ({name: nameOfListed(entry), ...entry}))
    )
    next = reply.next ? encodeURIComponent(reply.next) : ''
  } while (next && found.length < PAGE_KEYS)
  return {found: found.sort((a, b) => byBytes(a.name, b.name)), next, fault}
}

function itemOf({name, seq, size}, prefix, isNews) {
  const isFolder = seq === 0
  const link = make(
    'a',
    {href: isFolder ? linkTo({prefix: name}) : linkToKey(name)},
    make('span', {className: 'name'}, show(name.slice(prefix.length)) || show(name)),
    make('span', {className: 'faint'}, isFolder ? (counts.get(name) ?? '') : sizeText(size))
  )
  if (isFolder) link.dataset.folder = name
  if (!isFolder && name === place.key) link.setAttribute('aria-current', 'true')
  return make('li', {className: isNews ? 'news' : ''}, link)
}

// How many keys FOLDER has, and which other store has them. PLACES is what /places says.
async function describe(folder, places) {
  const fitting = Object.keys(places).filter(prefix => folder.startsWith(nameOfText(prefix)))
  const at = places[fitting.sort().at(-1)]?.at
  try {
    const {count} = await read(`keys?count&prefix=${folder}`)
    return countText(count, 'key') + (at ? ` at ${new URL(at).host}` : '')
  } catch (error) {
    if (error.status === 409) return 'keys on several shards'
    throw error
  }
}

// Asks for one folder after the other, so that other requests need not wait.
async function countKeys() {
  const {prefix} = place
  const places = may('stats', '') ? await askJson('places') : {}
  const isTold = Object.keys(places).length > 0 && mayBelow('read', prefix)
  const whole = isTold ? await describe(prefix, places) : ''
  if (place.prefix === prefix) part('where').textContent = whole
  for (const link of part('list').querySelectorAll('[data-folder]')) {
    const {folder} = link.dataset
    const text = await describe(folder, places)
    if (place.prefix !== prefix) return
    counts.set(folder, text)
    link.lastChild.textContent = text
  }
}

function showTrail(prefix) {
  const steps = [make('a', {href: '#'}, 'All keys')]
  for (const {0: folder, index} of prefix.matchAll(/[^/]*\//g)) {
    const href = linkTo({prefix: prefix.slice(0, index) + folder})
    steps.push(make('a', {href}, show(folder)))
  }
  steps.at(-1).setAttribute('aria-current', 'page')
  part('trail').replaceChildren(...steps)
}

function showPages({prefix, page}, next) {
  const links = []
  if (page) links.push(make('a', {href: linkTo({prefix})}, 'First page'))
  if (next) links.push(make('a', {href: linkTo({prefix, page: next})}, 'Next page'))
  part('pages').replaceChildren(...links)
}

// Draws the list anew if it has changed, and keeps the focus. Keys that have changed since the last
// time are marked.
function showItems(found, where, prefix) {
  const text = JSON.stringify([found, place.key])
  const isSame = listed.where === where
  if (isSame && listed.found === text) return
  const isNews = ({name, seq}) => isSame && listed.seqs.get(name) !== seq
  const focused = part('list').contains(document.activeElement) && document.activeElement.hash
  part('list').replaceChildren(...found.map(entry => itemOf(entry, prefix, isNews(entry))))
  if (focused) [...part('list').querySelectorAll('a')].find(link => link.hash === focused)?.focus()
  listed = {where, found: text, seqs: new Map(found.map(({name, seq}) => [name, seq]))}
}

// Why there are no keys, or why some are missing that others see.
function limitsOf(prefix) {
  const own = me.read.map(name =>
    make('li', {}, make('a', {href: linkTo({prefix: name})}, show(name)))
  )
  if (me.read.length === 0) return [note(`${me.name ?? 'Without a token you'} may not list keys.`)]
  if (may('read', prefix)) return []
  return [note('You may read only these prefixes:'), make('ul', {}, ...own)]
}

// What depends only on the place.
function showPlace({prefix}) {
  showTrail(prefix)
  part('limits').replaceChildren(...limitsOf(prefix))
  for (const id of ['new', 'upload', 'past']) part(id).hidden = !mayBelow('write', prefix)
  part('new').href = linkTo({prefix, edit: true})
  part('past').href = linkTo({prefix, past: ''})
  part('empty').hidden = !prefix.endsWith('/') || !may('write', prefix)
  part('empty').onclick = () => attempt(() => removeFolder(prefix))
}

async function renderList() {
  const asked = place
  const {prefix, page} = asked
  const where = `${prefix}&${page}`
  if (listed.where !== where) {
    part('list').replaceChildren()
    part('pages').replaceChildren()
    part('where').replaceChildren()
    part('none').textContent = 'Loading...'
  }
  const isReadable = mayBelow('read', prefix)
  const {found, next, fault} = isReadable ? await readList(asked) : {found: []}
  await released()
  if (place !== asked) return
  showItems(found, where, prefix)
  showPages(asked, next)
  const nothing = prefix ? 'No key has this prefix.' : 'There are no keys yet.'
  const reason = may('read', prefix) ? nothing : 'There are none yet.'
  part('none').textContent = found.length > 0 || !isReadable ? '' : reason
  if (!fault) return
  part('none').textContent = 'The rest of the list is missing.'
  throw fault
}

// The arrow keys go from key to key.
function moveFocus(event) {
  const links = [...part('list').querySelectorAll('a')]
  const step = {ArrowDown: 1, ArrowUp: -1}[event.key]
  const next = links[links.indexOf(document.activeElement) + step]
  if (!step || !next) return
  event.preventDefault()
  next.focus()
}
