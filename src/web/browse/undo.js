// SPDX-License-Identifier: MIT
// A folder as it was, the way back to that, and the way back after it was deleted.

const ROWS_MAX = 500 // two more rows stand for all other keys
const TOO_LARGE = 'If the folder is large, use the command aryavarth undo.'

// The number of keys below PREFIX. No past covers several stores, so this fails if they live in
// several.
async function countTogether(prefix) {
  const {count} = await read(`keys?count&prefix=${prefix}`).catch(error => {
    if (error.status !== 409) throw error
    const remedy = 'This works only for keys of one shard. Choose a subfolder, or a single key.'
    throw new Refusal(409, 'These keys span several shards.', remedy)
  })
  return count - (await hiddenKeysIn(prefix))
}

// Only the store that has the keys below PREFIX takes the lines that put them back.
async function checkOwner(prefix) {
  await countTogether(prefix)
  const own = await read('changes?after=now')
  const owner = await read(`changes?after=now&prefix=${prefix}`)
  const remedy = 'To restore them, use "Folder history" in /browse on that shard.'
  if (own.store !== owner.store) throw new Refusal(409, 'Another shard owns these keys.', remedy)
}

// Names the prefixes that REPLY, a plan or a diff, leaves out. Empty if there are none.
function exceptedWarning(reply) {
  const excepted = reply.headers.get('Aryavarth-History-Except')?.split(',')
  const names = excepted?.map(name => show(name)).join(', ')
  return names ? `Left out, because their history was not kept: keys in ${names}.` : ''
}

// What makes the keys below PREFIX as they were at WHEN: for each key the lines that do it. A long
// value has several. `warning` names the prefixes that the plan leaves out, if any.
async function readWayBack(prefix, when, signal) {
  await checkOwner(prefix)
  const reply = await ask(`changes?undo=${when}&prefix=${prefix}&${consistency()}`, {signal})
  return {found: await parseWayBack(reply), warning: exceptedWarning(reply)}
}

async function parseWayBack(reply) {
  const text = await reply.text().catch(() => '')
  const found = []
  let lines = []
  let last = null
  for (const line of text.split('\n').filter(Boolean)) {
    last = JSON.parse(line)
    lines.push(line + '\n')
    if (last.cmd !== 'Set' && last.cmd !== 'Rm') continue
    found.push({name: nameOfListed(last), isSet: last.cmd === 'Set', isGone: !last.if_seq, lines})
    lines = []
  }
  if (last?.cmd === 'Mark') return found
  throw new Refusal(reply.status, 'The undo plan is incomplete.', TOO_LARGE)
}

// The server changes no key that somebody has written since it made these lines. The caller has
// left out LEFT more keys for the same reason.
async function sendBack(found, left = 0, warning = '') {
  const body = new Blob(found.flatMap(({lines}) => lines))
  const reply = await (await ask('changes', {method: 'POST', body})).json()
  const {sets, removes, conflicts = 0} = reply // Conflicts are also counted in the other two.
  await renderAgain()
  left += conflicts
  const done = `${countText(sets + removes - conflicts, 'key')} restored.`
  const others = `Skipped because of a concurrent write: ${countText(left, 'key')}.`
  const detail = `${left ? others : ''} ${warning}`.trim()
  notify(done, detail, detail ? 'error' : '')
}

// ---- The page of a folder ----

const TIMES = {'1m': 'A minute ago', '5m': '5 minutes ago', '1h': 'An hour ago', '1d': 'Yesterday'}

// What a field for a time shows, in the time zone of the user.
const localTime = date =>
  new Date(date - 60000 * new Date(date).getTimezoneOffset()).toISOString().slice(0, 19)

function timesOf({prefix, past}) {
  const links = Object.entries(TIMES).map(([when, text]) => {
    const href = linkTo({prefix, past: when})
    return make('a', {href, className: 'button', 'aria-current': when === past}, text)
  })
  const value = localTime((/^\d+-/.test(past) && Date.parse(past)) || serverNow())
  const field = make('input', {id: 'time', type: 'datetime-local', step: 1, required: true, value})
  const label = make('label', {htmlFor: 'time'}, 'or at')
  const submit = make('button', {}, 'Show')
  const exact = make('span', {className: 'exact-time'}, label, field, submit)
  const form = make('form', {className: 'buttons'}, ...links, exact)
  form.onsubmit = event => {
    event.preventDefault()
    location.hash = linkTo({prefix, past: new Date(field.value).toISOString()})
  }
  return form
}

// A row with a box for all of FOUND. Keys that are new since then are deleted only if the user
// chooses them.
function rowOf(found, name, text) {
  const box = make('input', {type: 'checkbox', checked: found.every(({isSet}) => isSet)})
  const what = make('span', {className: 'faint'}, text)
  return {found, box, label: make('label', {}, box, make('span', {className: 'name'}, name), what)}
}

function rowOfKey(key) {
  const back = key.isGone ? 'deleted since, will be restored' : 'changed since, will be reverted'
  return rowOf([key], show(key.name), key.isSet ? back : 'created since, will be deleted')
}

function choiceOf(found) {
  const sorted = [...found].sort((a, b) => byBytes(a.name, b.name))
  const others = sorted.slice(ROWS_MAX)
  const rows = sorted.slice(0, ROWS_MAX).map(rowOfKey)
  // New keys have their own row, because a row with one of them is not checked.
  for (const [name, isSet] of [['Other old keys', true], ['Other new keys', false]]) {
    const keys = others.filter(key => key.isSet === isSet)
    const text = countText(keys.length, 'key') + (isSet ? '' : ', will be deleted')
    if (keys.length > 0) rows.push(rowOf(keys, name, text))
  }
  const all = rowOf(found, 'All', countText(found.length, 'key'))
  all.box.onchange = () => rows.forEach(({box}) => (box.checked = all.box.checked))
  // In the order of the plan, whose deletes make room for the restored keys.
  const chosen = () => {
    const checked = new Set(rows.filter(({box}) => box.checked).flatMap(row => row.found))
    return found.filter(key => checked.has(key))
  }
  const restore = async () => {
    back.disabled = true // A second click would report the first one's writes as conflicts.
    await sendBack(chosen()).finally(() => (back.disabled = false))
    if (document.activeElement === document.body) (back.isConnected ? back : part('title')).focus()
  }
  const back = button('Restore', restore, {className: 'main'})
  const labels = [all, ...rows].map(({label}) => label)
  return [make('p', {className: 'buttons'}, back), make('div', {className: 'choice'}, ...labels)]
}

async function contentOfPlan(prefix, when, signal) {
  const {found, warning} = await readWayBack(prefix, when, signal)
  const head = warning ? [make('p', {className: 'bad'}, warning)] : []
  if (found.length > 0) return [...head, ...choiceOf(found)]
  const keys = warning ? 'All other keys' : 'All keys'
  return [...head, note(`${keys} match that point in time. Try another one.`)]
}

async function contentOfFolder({prefix, past}) {
  if (!past) return openFolderLog(prefix)
  const log = make('a', {href: linkTo({prefix, past: ''})}, 'Show who changed what')
  const head = [make('p', {}, log), timesOf({prefix, past})]
  try {
    return [...head, ...(await contentOfPlan(prefix, past))]
  } catch (error) {
    if (!error.status || error instanceof Outage) throw error
    return [...head, make('p', {className: 'bad'}, error.message), note(error.remedy)]
  }
}

// ---- Deleting a folder ----

// Each shard has its own history, and the page cannot ask them all. So there is no Undo.
async function removeAcrossShards(prefix) {
  const query = `shards=all&prefix=${prefix}`
  const count = (await read(`keys?count&${query}`)).count - (await hiddenKeysIn(prefix))
  const warning = 'They span several shards, so only the command aryavarth undo can restore them.'
  const question = `Delete ${countText(count, 'key')} in ${show(prefix)}? ${warning}`
  if (!(await confirmThat(question, 'Delete'))) return
  const {deleted} = await (await ask(`keys?${query}`, {method: 'DELETE'})).json()
  await renderAgain()
  notify(`${countText(deleted, 'key')} deleted.`)
}

async function removeFolder(prefix) {
  const count = await countTogether(prefix).catch(error => {
    if (error.status !== 409) throw error
  })
  if (count === undefined) return removeAcrossShards(prefix)
  const question = `Delete ${countText(count, 'key')} in ${show(prefix)}?`
  if (!(await confirmThat(question, 'Delete'))) return
  const {seq} = await askJson(`changes?after=now&prefix=${prefix}`)
  const {deleted} = await (await ask(`keys?prefix=${prefix}`, {method: 'DELETE'})).json()
  await renderAgain()
  offerUndo(`${countText(deleted, 'key')} deleted.`, async () => {
    const {found, warning} = await readWayBack(prefix, seq)
    const gone = found.filter(({isGone}) => isGone)
    await sendBack(gone, found.length - gone.length, warning)
  })
}
