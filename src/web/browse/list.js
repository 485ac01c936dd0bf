// SPDX-License-Identifier: MIT
// The list of keys and folders.

const PAGE_KEYS = 100
let listed = {where: null, found: '', seqs: new Map()} // what the list shows now
const counts = new Map() // how many keys each folder had when the page last asked

// Each store has its own record of places, which nobody can edit.
const PLACES_NAME = nameOfText('aryavarth:places')
const isOrdinary = entry => nameOfListed(entry) !== PLACES_NAME

// Up to COUNT rows of the list that QUERY selects. The server may stop early, for example where the
// keys of another store begin. FAULT says why the rest is missing.
async function readRows(query, count) {
  const found = []
  const rest = query.replace(/&next=[^&]*/, '')
  let next = ''
  let fault
  const {delimiter} = place
  do {
    const position = next ? `${rest}&next=${next}` : query
    const path = `keys?${position}&delimiter=${delimiter}&limit=${count - found.length}`
    const reply = await read(path).catch(error => {
      if (found.length === 0) throw error
      fault = error
    })
    if (fault) break
    const folders = await withoutHiddenFolder(reply.prefixes.map(nameOfListed))
    found.push(
      ...folders.map(name => ({name, seq: 0})),
      ...reply.keys.filter(isOrdinary).map(entry => ({name: nameOfListed(entry), ...entry}))
    )
    next = reply.next ? encodeURIComponent(reply.next) : ''
  } while (next && found.length < count)
  return {found: found.sort((a, b) => byBytes(a.name, b.name)), fault}
}

function itemOf(row, prefix, isNews) {
  const {name, seq} = row
  const isFolder = seq === 0
  const text = show(name.slice(prefix.length)) || show(name)
  const link = make(
    'a',
    {href: isFolder ? linkTo({prefix: name}) : linkToKey(name)},
    make('span', {className: 'name', title: text}, text),
    make('span', {className: 'faint'}, ...(isFolder ? [counts.get(name) ?? ''] : figuresOfRow(row))),
    ...previewOfRow(row)
  )
  if (isFolder) link.dataset.folder = name
  if (!isFolder && name === place.key) link.setAttribute('aria-current', 'true')
  return make('li', {className: isNews ? 'news' : '', 'data-name': name}, ...checkboxOfRow(row), link)
}

// How many keys FOLDER has, and which other store has them. PLACES is what /places says.
async function describe(folder, places, quotas = []) {
  const fitting = Object.keys(places).filter(prefix => folder.startsWith(nameOfText(prefix)))
  const at = places[fitting.sort().at(-1)]?.at
  try {
    const count = await countTogether(folder)
    return usageText(count, quotaOf(folder, quotas)) + (at ? ` at ${new URL(at).host}` : '')
  } catch (error) {
    if (error.status !== 409) throw error
  }
  // A shard that is down must not keep the other folders from being counted.
  const all = await read(`keys?count&shards=all&prefix=${folder}`).catch(() => null)
  const hidden = PLACES_NAME.startsWith(folder) && may('read', PLACES_NAME) ? 1 : 0
  return `${all ? countText(all.count - hidden, 'key') : 'keys'} on several shards`
}

// Asks for one folder after the other, so that other requests need not wait.
async function countKeys() {
  const {prefix} = place
  const claim = takeTurn()
  const places = may('stats', '') ? await askJson('places') : {}
  const isTold = Object.keys(places).length > 0 && mayBelow('read', prefix) && !place.contains
  const whole = isTold ? await describe(prefix, places) : ''
  if (place.prefix === prefix && claim('where')) part('where').textContent = whole
  const quotas = await readQuotas()
  await showQuota(prefix, quotas)
  for (const link of part('list').querySelectorAll('[data-folder]')) {
    const {folder} = link.dataset
    const text = await describe(folder, places, quotas)
    if (place.prefix !== prefix) return
    if (!claim(`count of ${folder}`)) continue
    counts.set(folder, text)
    link.lastChild.textContent = text
  }
}

function showTrail(prefix) {
  const steps = [make('a', {href: linkTo({})}, 'All keys')]
  for (const folder of foldersAlong(prefix, place.delimiter)) {
    const text = show(folder.slice(folderOf(folder, place.delimiter).length))
    steps.push(make('a', {href: linkTo({prefix: folder})}, text))
  }
  steps.at(-1).setAttribute('aria-current', 'page')
  part('trail').replaceChildren(...steps)
}

// Draws the list anew if it has changed, and keeps the focus. Keys that have changed since the last
// time are marked.
function showItems(found, where, prefix) {
  const text = JSON.stringify([found, place.key, place.values])
  const isSame = listed.where === where
  if (isSame && listed.found === text) return
  const isNews = ({name, seq}) => isSame && listed.seqs.get(name) !== seq
  const focused = document.activeElement
  const name = focused.closest('#list li')?.dataset.name
  part('list').replaceChildren(...found.map(entry => itemOf(entry, prefix, isNews(entry))))
  offerRows(found)
  const item = [...part('list').children].find(({dataset}) => dataset.name === name)
  item?.querySelector(focused.localName)?.focus({preventScroll: true})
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
function showPlace({prefix, contains}) {
  showTrail(prefix)
  part('limits').replaceChildren(...limitsOf(prefix))
  for (const id of ['new', 'upload', 'past']) part(id).hidden = !mayBelow('write', prefix)
  part('new').href = linkTo({prefix, edit: true})
  part('past').href = linkTo({prefix, past: ''})
  part('past').hidden ||= !!contains
  const isFolder = prefix && prefix === enclosingFolder(place)
  part('empty').hidden = !isFolder || !!contains || !may('write', prefix)
  part('empty').onclick = () => attempt(() => removeFolder(prefix))
}

async function renderList() {
  const asked = place
  const claim = takeTurn()
  const {prefix, page, key} = asked
  const scope = scopeOfList(asked)
  const isInView = key && listed.seqs.has(key) && listed.where?.startsWith(scope)
  if (listed.where !== scope + page && !isInView) {
    for (const id of ['list', 'pages', 'where', 'quota']) part(id).replaceChildren()
    listed = {where: null, found: '', seqs: new Map()}
    offerRows([])
    part('none').textContent = 'Loading...'
  }
  const isReadable = mayBelow('read', prefix)
  if (isReadable && asked.contains) return renderSearch(asked)
  leaveSearch()
  const list = isReadable ? await readPage(asked) : {page, found: []}
  const {fault} = list
  const found = await withPreviews(list.found)
  await released()
  if (place !== asked || list.page !== asked.page || !claim('list')) return
  showItems(found, scope + asked.page, prefix)
  showPageLinks(asked, list)
  revealKey(asked)
  const nothing = prefix ? 'No key has this prefix.' : 'There are no keys yet.'
  const reason = may('read', prefix) ? nothing : 'There are none yet.'
  const missing = asked.page ? 'There are no more keys.' : reason
  part('none').textContent = found.length > 0 || !isReadable ? '' : missing
  if (!fault) return
  part('none').textContent = 'The rest of the list is missing.'
  throw fault
}
