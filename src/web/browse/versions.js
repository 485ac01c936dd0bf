// SPDX-License-Identifier: MIT
// What a key had earlier, how that differs from now, and how it comes back.

// The browser has unpacked BLOB, which was stored with ENCODING.
async function packAgain(blob, encoding) {
  try {
    return await new Response(blob.stream().pipeThrough(new CompressionStream(encoding))).blob()
  } catch {
    const message = `This browser cannot compress values with ${encoding}.`
    throw new Refusal(0, message, 'Restore it with "Folder history".')
  }
}

// Stores the value of ENTRY again, if change NOW is still the last one of its key. Without NOW, the
// key must not exist.
async function putBack({name, seq, type = BYTES_TYPE, meta, expires, encoding}, now) {
  const plain = await (await ask(sourceOf({name, at: seq}))).blob()
  const text = encoding ? await packAgain(plain, encoding) : plain
  const isExpired = Date.parse(expires) <= serverNow()
  const {body, headers} = encodeStored({text, type, meta, expires: isExpired ? undefined : expires})
  if (encoding) headers['Content-Encoding'] = encoding
  Object.assign(headers, now ? {'If-Match': `"${now}"`} : {'If-None-Match': '*'})
  await restoreBy(name, () => ask(pathOf(name), {method: 'PUT', body, headers}))
}

// Type and metadata are lines, too, so that the user sees their differences. A value that is no
// text has a line with its size.
function linesOf({entry, text}) {
  const {type = BYTES_TYPE, size, meta = {}} = entry
  const content = text === null ? `Size: ${countText(size, 'byte')}` : readable(entry, text)
  return [`Type: ${type}`, ...linesOfMeta(meta), ...content.split('\n')]
}

function differencesOf(now, then) {
  const isCut = Math.max(now.entry.size, then.entry.size) > TEXT_BYTES && then.text !== null
  return [
    note('"Restore" removes the lines with -, and adds those with +.'),
    ...(isCut ? [note(`Only the first ${sizeText(TEXT_BYTES)} are compared.`)] : []),
    diffElement(compareLines(linesOf(now), linesOf(then)))
  ]
}

async function contentOfVersion(entry, now) {
  const then = await loadEntry(entry)
  const back = button('Restore', () => putBack(entry, now?.entry.seq), {className: 'main'})
  return [
    make('p', {className: 'buttons'}, back),
    ...(now ? differencesOf(now, then) : [figuresOf(entry)]),
    ...(now && then.text !== null ? [] : contentOf(then))
  ]
}

// One change. If it stored a value, that is loaded when the user opens it.
function itemOfVersion(entry, now) {
  const {cmd, seq, size, modified, by} = entry
  const isNow = seq === now?.entry.seq
  const what = {Set: sizeText(size ?? 0), Rm: 'deleted', Expire: 'expired'}[cmd]
  const figures = [what, by && `by ${show(nameOfText(by))}`, isNow && 'current version']
  const faint = make('span', {className: 'faint'}, figures.filter(Boolean).join(', '))
  const title = [timeElement(modified), ' ', faint]
  if (cmd !== 'Set' || isNow) return make('p', {}, ...title)
  const content = make('div', {})
  const item = make('details', {name: 'version'}, make('summary', {}, ...title), content)
  const fill = async () => content.replaceChildren(...(await contentOfVersion(entry, now)))
  item.ontoggle = () => item.open && attempt(fill)
  return item
}

// The changes of key NAME before change NEXT, or all, the newest first.
async function listVersions(name, now, next) {
  const query = 'history&limit=20' + (next ? `&next=${next}` : '')
  const found = await read(`${pathOf(name)}?${query}`)
  const items = found.versions.map(entry => itemOfVersion({...entry, name, at: entry.seq}, now))
  const older = button('Show older versions', async () =>
    older.replaceWith(...(await listVersions(name, now, found.next)))
  )
  if (found.next) return [...items, older]
  if (!found.since) return [...items, note('There are no earlier changes.')]
  const since = timeElement(found.since)
  return [...items, note('The history is incomplete before ', since, '.')]
}

// Draws the past once: a change of somebody else must not close what the user reads.
async function renderPast() {
  const {key, prefix, past} = place
  const state = `past ${prefix} ${past}`
  if (shown?.key === key && shown.state === state) return resumeFolderLog()
  const folder = prefix ? `History of keys under ${show(prefix)}` : 'History of all keys'
  const title = key ? `History of ${show(key)}` : folder
  showValue(title, note('Loading...'))
  const drawn = (shown = {key, state})
  try {
    const content = key ? await listVersions(key, await load(key)) : await contentOfFolder(place)
    if (shown === drawn) part('view').replaceChildren(...content)
  } catch (error) {
    if (shown === drawn) shown = null // The page tries again.
    throw error
  }
}

function renderAgain() {
  shown = null
  return render()
}
