// SPDX-License-Identifier: MIT
// Requests, errors, and what the user may do.

let store = null // of the module: it signs in, sends what is saved, and tells of changes

// What went wrong, and what to do. STATUS is 0 if there was no reply.
class Refusal extends Error {
  constructor(status, message, remedy) {
    super(message)
    this.status = status
    this.remedy = remedy
  }
}

// The server is away for now, or a gateway in front of it cannot reach it.
class Outage extends Refusal {}

const unreachable = () => {
  throw new Outage(0, 'The server cannot be reached.', 'The page keeps retrying.')
}

// How far the server's clock is ahead of this one. Lifetimes go by the server's.
let clockAheadMs = 0
const serverNow = () => Date.now() + clockAheadMs

function noteServerClock(reply) {
  const date = Date.parse(reply.headers.get('Date'))
  if (date) clockAheadMs = date - Date.now()
}

async function ask(path, options) {
  const reply = await store.fetch(path, options).catch(unreachable)
  noteServerClock(reply)
  if (!reply.ok) throw await refusalOf(reply)
  return reply
}

const askJson = async path => (await ask(path)).json().catch(unreachable)

// The server explains each of its errors.
async function refusalOf(reply) {
  const problem = await reply.json().catch(() => null)
  const isFromStore = /^\/problems\//.test(problem?.type)
  const isOutage = isFromStore ? reply.status === 503 : reply.status !== 401 && isLater(reply)
  const Kind = isOutage ? Outage : Refusal
  if (!isFromStore)
    return new Kind(
      reply.status,
      `The response has the status ${reply.status}.`,
      'It is not from Aryavarth. Check the log of the reverse proxy in front of it.'
    )
  const help = await fetch(problem.type.slice(1), {headers: {Accept: 'application/json'}})
    .then(page => page.json())
    .catch(() => ({}))
  if (problem.since) {
    const since = dates.format(new Date(problem.since))
    const message = `The history is complete only since ${since}.`
    return new Refusal(reply.status, message, help.remedy)
  }
  const detail = problem.detail ? `: ${problem.detail}` : ''
  const refusal = new Kind(reply.status, `${problem.title}${detail}.`, help.remedy)
  return Object.assign(refusal, {type: problem.type})
}

// A machine that is cut off from its cluster shows what it has itself.
let isCutOff = false
const consistency = () => 'consistency=' + (store.isOnline && !isCutOff ? 'linearizable' : 'stale')
const read = path => askJson(`${path}&${consistency()}`)

// ---- What the user may do ----

let me = null // what /whoami says: for each right the prefixes for which the user has it

const hasTokens = () => me.name !== null || !me.admin.includes('')
const may = (right, name) => me[right].some(own => name.startsWith(own))
const mayBelow = (right, prefix) =>
  me[right].some(own => own.startsWith(prefix) || prefix.startsWith(own))

async function identify() {
  const found = await askJson('whoami')
  for (const right of ['read', 'write', 'admin'])
    found[right] = found[right].map(prefix => nameOfBytes(bytesOf(prefix)))
  me = found
}

function showUser() {
  const signIn = button('Sign in', async () => {
    await store.renewToken({status: 401, message: 'sign in'})
    location.reload()
  })
  const isLimited = !me.name && !me.admin.includes('')
  const signedIn = [make('span', {className: 'faint'}, me.name), button('Sign out', signOut)]
  part('who').replaceChildren(...(me.name ? signedIn : isLimited ? [signIn] : []))
}

async function signOut() {
  const waiting = store.list().length
  const question = `${countText(waiting, 'unsaved change')} would be lost.`
  if (waiting && !(await confirmThat(question, 'Sign out'))) return
  await store.signOut({loseWrites: true})
}
