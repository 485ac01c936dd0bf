// SPDX-License-Identifier: MIT
// Private and shared notes, also offline, for users who sign in with OpenID Connect.
// ../README.md says how to run it.
/** @import {Item, Store} from 'aryavarth' */

const SERVER = 'http://127.0.0.1:8080'
const ISSUER = 'https://id.example/realms/demo'
const CLIENT_ID = 'notes'

const enter = /** @type {HTMLButtonElement} */ (document.getElementById('enter'))
const leave = /** @type {HTMLButtonElement} */ (document.getElementById('leave'))
const state = /** @type {HTMLElement} */ (document.getElementById('state'))
const form = /** @type {HTMLFormElement} */ (document.getElementById('form'))
const text = /** @type {HTMLInputElement} */ (document.getElementById('text'))
const shared = /** @type {HTMLInputElement} */ (document.getElementById('shared'))
const add = /** @type {HTMLButtonElement} */ (document.getElementById('add'))
const list = /** @type {HTMLElement} */ (document.getElementById('list'))

/** @type {typeof import('oidc-client-ts')} index.html loads it */
const oidc = Reflect.get(window, 'oidc')
const here = location.origin + location.pathname
const auth = new oidc.UserManager({
  authority: ISSUER,
  client_id: CLIENT_ID,
  redirect_uri: here,
  post_logout_redirect_uri: here,
  redirectMethod: 'replace',
  automaticSilentRenew: false // token() renews
})

/** @type {Promise<Store> | undefined} the latest attempt to open the store */
let opening
/** This tab is signing out. It needs its token until the browser's copy is erased. */
let isLeaving = false

/** @param {unknown} error */
function report(error) {
  state.textContent = error instanceof Error ? error.message : String(error)
}

// ---- Signing in and out ----

// Each tab has its own tokens, in sessionStorage, and the browser restores them with a closed tab.
// So they count only while localStorage has the tab's session ID, which a sign-out removes.

/** @param {string} sub */
function joinSession(sub) {
  const id = localStorage.getItem(`session ${sub}`) ?? crypto.randomUUID()
  localStorage.setItem(`session ${sub}`, id)
  sessionStorage.setItem('session', id)
}

/** @param {string} sub */
function hasSession(sub) {
  const id = localStorage.getItem(`session ${sub}`)
  return isLeaving || (id !== null && id === sessionStorage.getItem('session'))
}

/** Takes the provider's answer from the URL. */
async function finishSignIn() {
  const user = await auth.signinCallback().catch(report)
  if (user) joinSession(user.profile.sub)
  history.replaceState(null, '', here)
}

/** Resolves to the access token, even if it has expired: it says whose notes to show offline. */
async function renewedToken() {
  let user = await auth.getUser()
  if (!user || !hasSession(user.profile.sub)) return undefined
  try {
    if ((user.expires_in ?? Infinity) < 30) user = await auth.signinSilent()
  } catch (error) {
    // Only a refusal needs a new sign-in. After any other error, the next call tries again.
    if (error instanceof oidc.ErrorResponse) enter.hidden = false
  }
  return user?.access_token
}

/** Renews one at a time, because a refresh token may work only once. */
async function token() {
  return navigator.locks.request('token', renewedToken)
}

/** @param {string} sub */
async function signOut(sub) {
  isLeaving = true
  form.hidden = true // The server or the provider may be slow.
  list.hidden = true
  localStorage.removeItem(`session ${sub}`)
  // This erases the browser's copy. It rejects if notes are unsent: those wait for their author.
  await opening?.then(store => store.signOut()).catch(report)
  await auth.signoutRedirect().catch(() => location.reload())
}

/** Drops this tab's tokens, and shows nothing of their user. */
function showSignedOut() {
  opening?.then(store => store.close(), () => {})
  list.replaceChildren()
  text.value = ''
  form.hidden = true
  leave.hidden = true
  enter.hidden = false
  state.textContent = 'Signed out'
  auth.removeUser().catch(report)
}

/**
 * Follows a sign-out in another tab. A page in the back/forward cache gets no `storage` event.
 * @param {string} sub
 */
function watchSession(sub) {
  for (const type of ['storage', 'pageshow']) {
    addEventListener(type, () => {
      if (!hasSession(sub)) showSignedOut()
    })
  }
}

// ---- The notes ----

/** @param {number} attempt */
async function openStore(attempt) {
  // Browsers remember a failed import, so each attempt needs another URL.
  /** @type {typeof import('aryavarth')} */
  const {open} = await import(`${SERVER}/aryavarth.js#${attempt}`)
  return open({url: SERVER, prefix: 'notes/', token})
}

/**
 * Tries with exponential backoff, until the store is open or the user has signed out.
 * @param {string} sub
 */
async function keepOpening(sub) {
  for (let attempt = 0; hasSession(sub) && !isLeaving; attempt++) {
    try {
      opening = openStore(attempt)
      return await opening
    } catch (error) {
      if (hasSession(sub)) report(error)
    }
    await new Promise(resolve => setTimeout(resolve, Math.min(500 * 2 ** attempt, 10000)))
  }
  return undefined
}

/**
 * @param {Store} store
 * @param {Item} item whose key is notes/KIND/AUTHOR/ID
 */
function lineOf(store, item) {
  const [, kind, author] = item.key.split('/')
  const line = document.createElement('li')
  line.textContent = `${item.value} (${kind}) `
  if (author === store.sub) {
    const remove = document.createElement('button')
    remove.textContent = 'Remove'
    remove.onclick = () => store.remove(item).catch(report)
    line.append(remove)
  }
  return line
}

/** @param {Store} store */
function draw(store) {
  // Other users can store anything under notes/shared/.
  const notes = store.list().filter(item => typeof item.value === 'string')
  list.replaceChildren(...notes.map(item => lineOf(store, item)))
  state.textContent = store.status
  add.disabled = !store.sub // While it is disabled, Enter leaves the text in its field.
}

/**
 * A draft survives a reload. After a sign-out it waits for its author, as unsent notes do.
 * @param {string} sub
 */
function saveDraft(sub) {
  if (hasSession(sub)) sessionStorage.setItem(`draft ${sub}`, text.value)
}

/**
 * @param {Store} store
 * @param {string} sub
 */
async function addNote(store, sub) {
  const note = text.value
  const kind = shared.checked ? 'shared' : 'private'
  text.value = ''
  try {
    await store.add(`notes/${kind}/${store.sub}/`, note)
  } catch (error) {
    if (!hasSession(sub)) return
    text.value = note + text.value
    alert(error instanceof Error ? error.message : error)
  }
  saveDraft(sub)
}

/** @param {string} sub */
async function showNotes(sub) {
  watchSession(sub)
  text.value = sessionStorage.getItem(`draft ${sub}`) ?? ''
  text.oninput = () => saveDraft(sub)
  leave.onclick = () => signOut(sub)
  form.hidden = false
  leave.hidden = false

  const store = await keepOpening(sub)
  if (!store) return
  store.live(() => {
    if (hasSession(sub)) draw(store)
  })
  form.onsubmit = event => {
    event.preventDefault()
    addNote(store, sub)
  }
}

// ---- Start ----

enter.onclick = () => auth.signinRedirect({prompt: 'login'}).catch(report)
if (new URLSearchParams(location.search).has('state')) await finishSignIn()

const user = await auth.getUser()
if (!user) enter.hidden = false
else if (!hasSession(user.profile.sub)) showSignedOut()
else await showNotes(user.profile.sub)
