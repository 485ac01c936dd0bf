// SPDX-License-Identifier: MIT
// The form that creates and changes values.

// What was typed and not saved, by key; '' is a new one. It stays while the user looks at other
// keys. `base` is what the user has seen on the server: {seq, value}, or {} if there was nothing.
const drafts = new Map()
let edited = null // the draft in the form

const linesOfMeta = (meta = {}) => Object.entries(meta).map(([name, value]) => `${name}: ${value}`)

function draftOf(name, base, value = base.value) {
  const {text = '', type = '', meta, expires} = value ?? {}
  const isOneLine = isFlat(type, text)
  const fields = {
    key: textOf(place.prefix) ?? '',
    text: (isOneLine ? indent(text) : text).replaceAll('\r\n', '\n'),
    type,
    ttl: expires ? String(secondsLeft(expires)) : '',
    meta: linesOfMeta(meta).join('\n')
  }
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n'
  return {name, fields, initial: {...fields}, base, expires, isOneLine, lineEnd}
}

const nameOf = draft => draft.name || nameOfText(draft.fields.key)

const isChanged = ({fields, initial}) =>
  Object.keys(fields).some(field => fields[field] !== initial[field])

// ---- What is saved ----

// A text that looks like JSON is stored as JSON, unless the user has chosen a type.
const typeOf = ({type, text}) =>
  headerOf(type) || (looksLikeJson(text) && !faultOf(text) ? 'application/json' : TEXT_TYPE)

function headerOf(text) {
  if (/^[ -~]*$/.test(text)) return text.trim()
  throw new Refusal(0, `"${text}" cannot be stored.`, 'Types and metadata must be ASCII.')
}

function metaOf(text) {
  const lines = text.split('\n').filter(line => line.trim())
  const rows = lines.map(line => {
    const [, name, value] = headerOf(line).match(/^([\w!#$%&'*+.^`|~-]+)\s*:\s*(.+)$/) ?? []
    if (name) return [name.toLowerCase(), value]
    throw new Refusal(0, `"${line}" cannot be stored.`, 'Write metadata like author: John.')
  })
  return Object.fromEntries(rows.sort())
}

// If the user did not change the lifetime, the value expires when it did. If that time has come, it
// gets the lifetime in the form.
function expiryOfDraft({fields: {ttl}, initial, expires}) {
  const isKept = ttl === initial.ttl && Date.parse(expires) > serverNow() + 1000
  if (isKept || !ttl) return ttl ? expires : undefined
  return new Date(serverNow() + 1000 * ttl).toISOString()
}

function valueOfDraft(draft) {
  const {fields, isOneLine, lineEnd} = draft
  const type = typeOf(fields)
  const fault = isJsonType(type) && faultOf(fields.text)
  if (fault) throw new Refusal(0, `The value is not saved, because it is not valid JSON: ${fault}.`)
  const isSqueezed = isOneLine && !faultOf(fields.text)
  const text = isSqueezed ? squeeze(fields.text) : fields.text.replaceAll('\n', lineEnd)
  return {text, type, meta: metaOf(fields.meta), expires: expiryOfDraft(draft)}
}

// The module keeps the value until the server has it. It also compares, if the server cannot be
// asked now.
async function save(draft) {
  const name = nameOf(draft)
  const value = valueOfDraft(draft)
  if (!(await confirmJsonFault(draft))) return
  const isAway = error => error instanceof Outage || Promise.reject(error)
  const isCurrent = await Promise.race([compare(draft).catch(isAway), pause(3000).then(() => true)])
  if (!isCurrent) return part('theirs').firstChild.focus()
  if (waitingOf(name)?.refused) await store.undo(name)
  await store.set({key: name, ...draft.base}, value)
  saving.add(name)
  drafts.delete(draft.name)
  if (place.edit && place.key === draft.name)
    await replacePlace(name.startsWith(place.prefix) ? linkToKey(name) : linkTo({key: name}))
}

async function cancel({name, ...draft}) {
  if (isChanged(draft) && !(await confirmThat('Discard what you have typed?', 'Discard'))) return
  drafts.delete(name)
  await replacePlace(linkToKey(name))
}

// ---- What others have changed meanwhile ----

// Whether the server still has what the user has seen. If not, shows what it has now.
async function compare(draft) {
  const {base} = draft
  const isSeen = entry => (entry?.seq ?? 0) === (base.seq ?? 0)
  if (isSeen(await inform(nameOf(draft)))) return true
  const theirs = await load(nameOf(draft))
  const value = storedOf(theirs)
  await released()
  draft.base = value ? {seq: theirs.entry.seq, value} : {}
  if (isSeen(theirs?.entry) || isSameStored(value, base.value)) return true
  draft.other = {theirs, isChange: !!base.seq}
  if (edited === draft) showOther(draft.other)
  return false
}

// Both versions: that of the user stays in the form, and can replace the other one now.
function showOther({theirs, isChange}) {
  const title = isChange ? 'Somebody else has changed it' : 'This key already exists'
  const heading = make('h3', {tabIndex: -1}, theirs ? title : 'It was deleted')
  const content = theirs ? [...contentOf(theirs), figuresOf(theirs.entry)] : []
  part('save').textContent = theirs ? 'Overwrite with mine' : 'Create it again'
  part('theirs').hidden = false
  part('theirs').replaceChildren(heading, note('Yours is not saved yet.'), ...content)
}

function hideOther(draft) {
  draft.other = null
  part('save').textContent = 'Save'
  part('theirs').hidden = true
}

// ---- The form ----

// What the page thinks of the text while it is typed.
function showHint({text, type}) {
  const isJson = type.trim() ? isJsonType(type) : looksLikeJson(text)
  const fault = isJson ? faultOf(text) : newJsonFault(edited)
  const turns = text.search(TURNING) >= 0 ? 'It has bidirectional control characters.' : ''
  part('hint').textContent = fault ? `Invalid JSON: ${fault}.` : turns
}

// What the user begins with: what waits in this browser, or what the server has. Null: the page
// cannot edit it.
async function begin(key) {
  const waiting = key && waitingOf(key)
  const seen = waiting && {seq: waiting.seq, value: waiting.refused ? undefined : waiting.value}
  if (waiting) return draftOf(key, seen, waiting.value)
  const found = key ? await load(key) : null
  if (!found) return draftOf(key, {})
  return canEdit(found) ? draftOf(key, {seq: found.entry.seq, value: storedOf(found)}) : null
}

function showForm(draft) {
  const {name, fields} = draft
  showValue(name ? show(name) : 'New key')
  edited = draft
  for (const field in fields) form.elements[field].value = fields[field]
  part('key').hidden = form.elements.key.disabled = !!name
  part('more').open = !!(fields.ttl || fields.meta)
  draft.other ? showOther(draft.other) : hideOther(draft)
  showHint(fields)
  form.hidden = false
  form.elements[name ? 'text' : 'key'].focus()
}

// Draws the form once. After that only looks whether the value has changed.
async function renderEditor() {
  const asked = place
  const {key} = asked
  const isAllowed = key ? may('write', key) : mayBelow('write', asked.prefix)
  const begun = isAllowed && !drafts.has(key) ? await begin(key) : null
  if (place !== asked) return
  const draft = drafts.get(key) ?? begun
  if (!draft) return replacePlace(linkToKey(key))
  drafts.set(key, draft)
  if (edited !== draft) showForm(draft)
  if (key) await compare(draft)
}

const form = part('editor')
form.oninput = ({target}) => {
  edited.fields[target.name] = target.value
  showHint(edited.fields)
  if (target.name !== 'key') return
  edited.base = {} // A conflict was about the key that the field had before.
  hideOther(edited)
}
form.onsubmit = event => {
  event.preventDefault()
  attempt(() => save(edited))
}
form.onkeydown = event => {
  if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) form.requestSubmit()
}
part('cancel').onclick = () => attempt(() => cancel(edited))
