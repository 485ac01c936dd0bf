// SPDX-License-Identifier: MIT
// What one key has.

let shown = null // the key whose value is on the page, and what was drawn of it
let mediaUrl = '' // of the image, film or sound on the page

// What the list of the server says about key NAME, or null: there is none.
async function inform(name) {
  const path = `keys?prefix=${name}&limit=1&include=meta`
  const asksWriter = hasTokens() && may('write', name)
  const {keys} = await read(asksWriter ? `${path},by` : path).catch(error => {
    if (!asksWriter || error.status !== 400) throw error
    return read(path) // The node or shard is of an older version.
  })
  return keys[0] && nameOfListed(keys[0]) === name ? {...keys[0], name} : null
}

// What this browser has saved, but the server does not have yet.
const waitingOf = name => store.list(name).find(({key}) => key === name)

const mediaOf = ({type = '', size}) =>
  size <= MEDIA_BYTES && {image: 'img', video: 'video', audio: 'audio'}[type.split('/')[0]]

// The path of the value that an entry describes. An earlier value has AT, the change that wrote it.
const sourceOf = ({name, at}) => `${pathOf(name)}?${at ? `at=${at}&` : ''}${consistency()}`

// The beginning of the value that ENTRY tells of, or null if it is no text.
async function readText(entry) {
  const {seq, size, encoding} = entry
  if (encoding) return null
  if (size === 0) return ''
  const condition = {'If-Match': `"${seq}"`, Range: `bytes=0-${TEXT_BYTES - 1}`}
  const reply = await ask(sourceOf(entry), {headers: condition})
  const text = decode(await reply.arrayBuffer().catch(unreachable), size <= TEXT_BYTES)
  return isText(text) ? text : null
}

// The browser keeps the file, and asks only whether it has changed.
async function readMedia(entry) {
  const options = {cache: 'no-cache', headers: {'If-Match': `"${entry.seq}"`}}
  return (await ask(sourceOf(entry), options)).blob().catch(unreachable)
}

async function loadEntry(entry) {
  if (mediaOf(entry)) return {entry, text: null, file: await readMedia(entry)}
  return {entry, text: await readText(entry)}
}

// The value and its text or file, at one moment. Null: there is no such key.
async function load(name, tries = 5) {
  const entry = await inform(name)
  try {
    return entry && (await loadEntry(entry))
  } catch (error) {
    const hasChanged = [404, 412, 416].includes(error.status)
    if (!hasChanged || tries === 1) throw error
    return load(name, tries - 1)
  }
}

async function copyAsCurl(name) {
  const token = me.name ? '-H "Authorization: Bearer $TOKEN" ' : ''
  const line = `curl ${token}'${new URL(pathOf(name), location)}'`
  const isCopied = await navigator.clipboard?.writeText(line).then(
    () => true,
    () => false
  )
  notify(isCopied ? 'Copied:' : 'Copy this:', line)
}

function expiryOf(date) {
  const left = make('span', {'data-until': date}, remainingText(date))
  return make('span', {}, left, ', ', timeElement(date))
}

function figuresOf({type, size, modified, by, expires, encoding, meta}) {
  const figures = {
    Type: type ?? BYTES_TYPE,
    Size: sizeText(size),
    Modified: modified && timeElement(modified),
    'Written by': by,
    Expires: expires && expiryOf(expires),
    Encoding: encoding
  }
  const lines = [...Object.entries(figures), ...Object.entries(meta ?? {})]
    .filter(([, text]) => text)
    .map(([term, text]) => {
      const shownText = typeof text === 'string' ? showCodes(text, TURNING) : text
      return make('div', {}, make('dt', {}, term), make('dd', {}, shownText))
    })
  return make('dl', {}, ...lines)
}

function mediaElement({type}, file, name) {
  const tag = mediaOf({type, size: 0})
  const properties = tag === 'img' ? {alt: show(name)} : {controls: true, 'aria-label': show(name)}
  const element = make(tag, properties)
  urlOf(file).then(url => {
    URL.revokeObjectURL(mediaUrl)
    element.src = mediaUrl = url
  })
  element.onerror = () => element.replaceWith(note('This browser cannot show it. Download it.'))
  return element
}

// JSON is indented.
const readable = ({type = '', size}, text) =>
  size <= TEXT_BYTES && isJsonType(type) && !faultOf(text) ? indent(text) : text

function textElement(entry, text) {
  const content = showCodes(readable(entry, text), TURNING)
  const properties = {tabIndex: 0, role: 'region', 'aria-label': 'Text of the value'}
  const {type = '', size} = entry
  const isValid = () => (isJsonType(type) || looksLikeJson(text)) && !faultOf(text)
  const isJson = size > TEXT_BYTES ? isJsonType(type) : isValid()
  return make('pre', properties, ...(isJson ? highlightJson(content) : [content]))
}

function contentOf({entry, text, file}) {
  const {size, encoding, name} = entry
  if (file) return [mediaElement(entry, file, name)]
  if (encoding) return [note('This value is compressed. Download it to view it.')]
  if (text === null) return [note('This value is not text. Download it to view it.')]
  if (size === 0) return [note('The value is empty.')]
  if (size <= TEXT_BYTES) return [textElement(entry, text)]
  const extent = `These are the first ${sizeText(TEXT_BYTES)} of ${sizeText(size)}.`
  return [note(extent, ' Download the value to see the rest.'), textElement(entry, text)]
}

const canEdit = ({entry: {size}, text}) =>
  text !== null && size <= TEXT_BYTES && hasOneLineEnd(text)

function buttonsOf(value) {
  const {name} = value.entry
  const canWrite = may('write', name)
  return make(
    'p',
    {className: 'buttons'},
    ...(canWrite && canEdit(value) ? [editLink(name, 'Edit')] : []),
    button('Download', () => download(name)),
    button('Copy as curl', () => copyAsCurl(name)),
    ...(canWrite ? [versionsLink(name), button('Rename', () => askNewName(value.entry))] : []),
    canWrite
      ? button('Delete', () => remove(value.entry), {className: 'danger'})
      : make('span', {className: 'faint'}, 'You may only read this key.')
  )
}

// Does WORK, which fails with 412 if its key has changed. Says if nothing was DONE for that reason.
// Returns whether it was.
async function unlessChanged(done, work) {
  try {
    await work()
    return true
  } catch (error) {
    if (error.status !== 412) throw error
  }
  await renderAgain()
  const message = `Nothing was ${done}, because the value has just changed.`
  notify(message, 'Check it, then try again.', 'error')
}

// Restores key NAME by WORK, and shows it.
async function restoreBy(name, work) {
  if (!(await unlessChanged('restored', work))) return
  await replacePlace(name.startsWith(place.prefix) ? linkToKey(name) : linkTo({key: name}))
  notify(`${show(name)} is restored.`)
}

// Unlike a change, this never waits for the server: nobody wants it to happen hours later.
async function remove(entry) {
  const {name} = entry
  if (!(await confirmDeletion([entry]))) return
  let kept
  const work = async () => {
    kept = await keepForUndo(entry)
    await deleteUnchanged(entry)
  }
  if (!(await unlessChanged('deleted', work))) return
  await replacePlace(linkToKey(''))
  const message = `${show(name)} is deleted.`
  if (isLockRow(entry)) notify(message)
  else offerUndo(message, () => restoreBy(name, () => restoreKept(kept)))
}

function showValue(title, ...content) {
  leaveFolderLog()
  part('title').textContent = title
  part('title').hidden = !title
  part('back').href = linkToKey('')
  part('view').replaceChildren(...content)
  form.hidden = true
  shown = edited = null
}

const editLink = (name, text) =>
  make('a', {href: linkToKey(name, true), className: 'button main'}, text)

function versionsLink(name) {
  const href = linkTo({...place, key: name, past: ''})
  return make('a', {href, className: 'button'}, 'History')
}

// What the user has saved, and the server does not have.
function waitingContent(name, {value, refused}) {
  const entry = {...value, size: utf8.encode(value.text).length, name}
  const discard = async () => {
    const isSure = await confirmThat('Discard what you have written?', 'Discard')
    if (isSure) await store.undo(name)
  }
  const buttons = [editLink(name, 'Edit'), button('Discard', discard, {className: 'danger'})]
  return [
    make('p', {className: refused ? 'bad' : ''}, store.status),
    make('p', {className: 'buttons'}, ...buttons),
    figuresOf(entry),
    ...contentOf({entry, text: value.text})
  ]
}

function contentOfPlace(name, waiting, value) {
  if (!name) return []
  if (!may('read', name)) return [note('You may not read this key.')]
  if (waiting) return waitingContent(name, waiting)
  if (value) return [buttonsOf(value), figuresOf(value.entry), ...contentOf(value)]
  const create = may('write', name) ? [editLink(name, 'Create it'), ' ', versionsLink(name)] : []
  return [make('p', {}, 'This key does not exist.'), ...create]
}

// Draws the value of the place, unless it is there already: drawing takes the focus away.
async function renderValue() {
  const asked = place
  const claim = takeTurn()
  const {key} = asked
  const isReadable = key && may('read', key)
  const waiting = isReadable && waitingOf(key)
  if (key && shown?.key !== key) showValue(show(key), note('Loading...'))
  const entry = isReadable && !waiting ? await inform(key) : null
  const state = JSON.stringify([waiting, entry?.seq])
  const isShown = () => shown?.key === key && shown.state === state
  if (place !== asked) return
  if (isShown()) return void claim('value')
  const value = entry && (await load(key))
  await released()
  if (place !== asked || !claim('value') || isShown()) return
  showValue(show(key), ...contentOfPlace(key, waiting, value))
  shown = {key, state}
}
