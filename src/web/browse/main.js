// SPDX-License-Identifier: MIT
// Draws the page, and keeps it up to date.

const saving = new Set() // the keys of which the page has not yet said that they are saved

// Brings up to date what the page shows.
async function refresh() {
  const renderDetails = place.edit ? renderEditor : place.past === null ? renderValue : renderPast
  await Promise.all([renderList(), renderDetails()])
  if (isCutOff || !store.isOnline) await explain()
  if (!isCutOff && store.isOnline && part('notice').className === 'away') hush()
}

// The server answers, but not with all that it should. Perhaps its cluster has no leader.
async function explain() {
  const reply = await store.fetch('readyz').catch(() => null)
  isCutOff = reply?.status === 503
  const [, reason] = (isCutOff && (await reply.text()).match(/^\[-\](.*)/m)) || []
  if (reason)
    notify(`Not ready: ${reason}.`, 'This is a stale read from this node.', 'away')
}

const refreshOrSay = isAgain =>
  refresh().catch(error => {
    if (!(error instanceof Refusal)) throw error
    if (error.status !== 503 || isAgain) return notify(error.message, error.remedy, 'away')
    isCutOff = true
    return refreshOrSay(true)
  })

// Draws the place that the address shows. If the focus got lost on the way there, it goes on.
async function render(event) {
  place = readPlace()
  if (part('notice').className !== 'away') hush()
  document.body.className = place.key || place.edit || place.past !== null ? 'has-value' : ''
  document.title = `${show(place.key || place.prefix) || 'Keys'} - Aryavarth`
  showControls(place)
  showPlace(place)
  placeOverview(place)
  look()
  await refreshOrSay()
  const next = document.querySelector(document.body.className ? '#title' : '#list a')
  if (event && document.activeElement === document.body) next?.focus()
  countKeys().catch(() => {})
}

// ---- Live changes ----

let isRefreshing = false
let isLate = false // something has changed since the page asked

// Whatever has changed, the page asks for what it shows. If that takes long, it does so less often.
async function refreshSoon() {
  isLate = true
  if (isRefreshing) return
  isRefreshing = true
  try {
    while (isLate && !document.hidden) {
      isLate = false
      const start = Date.now()
      await refreshOrSay()
      await countKeys().catch(() => {})
      await pause(300 + 4 * (Date.now() - start))
    }
  } finally {
    isRefreshing = false
  }
}

// The module tells of changes below the folder, while somebody looks at it.
function look() {
  const prefix = mayBelow('read', place.prefix) ? place.prefix : ''
  store.look(document.hidden ? undefined : prefix)
}

function showState() {
  const refused = store.list().find(item => item.refused)
  const link = refused && linkTo({key: refused.key, edit: true})
  part('live').replaceChildren(refused ? make('a', {href: link}, store.status) : store.status)
  part('live').className = refused ? 'bad' : store.isOnline ? 'good' : ''
}

// What the page has saved is on the server now, or was refused.
function tellSaved() {
  for (const name of saving) {
    const item = waitingOf(name)
    if (item && !item.refused) continue
    saving.delete(name)
    if (!item) notify(`${show(name)} is saved.`)
    else if (place.key === name && !place.edit) replacePlace(linkToKey(name, true))
  }
}

let wasOnline = true

// The watch may have come back with another token of this user, which has its own permissions.
async function followPermissions() {
  const isBack = store.isOnline && !wasOnline
  wasOnline = store.isOnline
  if (!isBack) return
  const before = JSON.stringify(me)
  await identify().catch(() => (wasOnline = false))
  if (JSON.stringify(me) === before) return
  listed.found = '' // The rows may get or lose their checkboxes.
  await render()
}

// ---- The start ----

addEventListener('keydown', event => {
  const isTyping = event.target.closest('input:not([type=checkbox]), textarea, select, dialog')
  if (event.key === 'Escape' && !isTyping && document.body.className) location.hash = linkToKey('')
  if (event.key !== '/' || isTyping) return
  event.preventDefault()
  part('prefix').focus()
})
addEventListener('beforeunload', event => {
  if ([...drafts.values()].some(isChanged)) event.preventDefault()
})

async function start() {
  // For the module, a key is its name here. So it need not be text.
  const coding = {encodeKey: name => name, encode: encodeStored, decode: decodeStored}
  try {
    const questions = {signIn: signInUnlessMonitor, conflict: resolveConflict}
    store ??= await open({url: '.', copy: false, ...coding, ...questions})
    await identify()
  } catch (error) {
    notify(error.message, error.remedy ?? 'The page keeps retrying.', 'away')
    placeOverview(readPlace())
    return setTimeout(start, 2000)
  }
  showUser()
  acceptFiles()
  for (const {key} of store.list()) saving.add(key)
  addEventListener('hashchange', render)
  document.addEventListener('visibilitychange', () => {
    look()
    refreshSoon()
  })
  await render()
  store.live(() => {
    showState()
    tellSaved()
    followPermissions()
    refreshSoon()
  })
}
start()
