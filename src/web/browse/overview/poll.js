// SPDX-License-Identifier: MIT
// The overview is the pane of /browse while no key is open. It polls the server only while it is
// visible. A healthy server refuses none of its requests: /readyz tells which reports exist.
/* global me, part, pause, serverNow, noteServerClock, linkTo, nameOfText, store, morphChildren,
   accessOverview, serverOverview, shardsOf, shardFaults */
/* exported placeOverview, watchAsMonitor */

const POLL_MS = 2000
const POLL_TIMEOUT_MS = 8000
const UNREACHABLE_TEXT = 'The server is unreachable.'

/** @type {ServerView} */
const serverView = {}
/** @type {TokenPermissions | undefined} the user while the store is not open, as during a start */
let earlyUser
/** @type {PollFetch} A server that is starting lets no new browser open the store. */
let pollFetch = (path, options) => (store ? store.fetch(path, options) : fetch(path, options))
const pollsRunning = new Set()

const isOverviewVisible = () => !document.hidden && part('overview-pane').offsetParent !== null
const overviewUser = () => me ?? earlyUser

/**
 * Returns the body of a response. Throws an error whose message is for the user.
 * @param {string} path
 * @param {RegExp} [usable] a body that matches is not an error, whatever its status
 */
async function pollText(path, usable) {
  const signal = AbortSignal.timeout(POLL_TIMEOUT_MS)
  const silent = () => {
    const late = `No response came in ${POLL_TIMEOUT_MS / 1000} seconds.`
    throw new Error(signal.aborted ? late : UNREACHABLE_TEXT)
  }
  const reply = await pollFetch(path, {signal}).catch(silent)
  noteServerClock(reply)
  const text = await reply.text().catch(silent)
  if (usable ? usable.test(text) : reply.ok) return text
  if (reply.headers.get('Content-Type') !== 'application/problem+json')
    throw new Error(`A reverse proxy answers in place of the server, with status ${reply.status}.`)
  const {title, detail} = JSON.parse(text)
  throw new Error(detail ? `${title}: ${detail}.` : `${title}.`)
}

/** @param {string} path */
const pollJson = async path => JSON.parse(await pollText(path))

/** @returns {Promise<Readiness>} */
async function pollReadiness() {
  const text = await pollText('readyz?verbose', /^\[[-+]\]drain /m)
  const checks = [...text.matchAll(/^\[[-+]\](\w+) (?:ok|failed: (.*))$/gm)]
  return {
    checks: Object.fromEntries(checks.map(([, name, reason = '']) => [name, reason])),
    warnings: [...text.matchAll(/^\[!\](.*)$/gm)].map(([, warning]) => warning)
  }
}

/** Asks only for what a node can tell without a leader. */
async function pollServer() {
  const readiness = await pollReadiness()
  const isOpen = readiness.checks.replay === ''
  const [cluster, stats, places] = await Promise.all([
    'cluster' in readiness.checks ? pollJson('cluster') : undefined,
    isOpen && pollJson('stats?traffic&history&memory'),
    'places' in readiness.checks ? pollJson('places?consistency=stale') : {}
  ])
  Object.assign(serverView, {readiness, cluster})
  if (stats) serverView.figures = {time: serverNow(), stats, places}
}

function drawOverview() {
  const user = overviewUser()
  const isLimited = user && !user.stats.includes('')
  const content = isLimited ? accessOverview(user) : serverOverview(serverView, serverNow())
  morphChildren(part('overview-pane'), content)
}

async function pollOverview() {
  try {
    if (!overviewUser()) earlyUser = await pollJson('whoami')
    if (overviewUser()?.stats.includes('')) await pollServer()
    serverView.fault = undefined
  } catch (error) {
    serverView.fault = /** @type {Error} */ (error).message
  }
  drawOverview()
  repeatWhileVisible(probeShards)
}

/**
 * Asks each other shard for its placement map, through this one. That is a linearizable read, which
 * fails if that shard has no quorum. Without a leader here, only a stale read gets there.
 * One probe runs at a time, because browsers open only six connections.
 */
async function probeShards() {
  for (const {url, peer} of shardsOf(serverView.figures?.places ?? {}).slice(1)) {
    const {fault, readiness} = serverView
    if (!isOverviewVisible() || fault || readiness?.checks.replay !== '') return
    const stale = readiness.checks.cluster ? '&consistency=stale' : ''
    const shardFault = await pollJson(`places?peer=${nameOfText(peer)}${stale}`).then(
      places => (places['']?.state === 'unknown' ? 'It has lost its placement map.' : ''),
      error => error.message
    )
    if (shardFault === UNREACHABLE_TEXT) return // That is this shard.
    shardFaults.set(url, shardFault)
    drawOverview()
  }
}

/** @param {() => Promise<void>} poll */
async function repeatWhileVisible(poll) {
  if (pollsRunning.has(poll)) return
  pollsRunning.add(poll)
  try {
    while (isOverviewVisible()) {
      await poll()
      await pause(POLL_MS)
    }
  } finally {
    pollsRunning.delete(poll)
  }
}

function resumeOverview() {
  if (!isOverviewVisible()) return
  drawOverview()
  repeatWhileVisible(pollOverview)
}

/**
 * A phone shows the overview in place of the list only if the address says so.
 * @param {Place & {overview: boolean}} place
 */
function placeOverview({prefix, page, contains, overview}) {
  document.body.toggleAttribute('data-overview', overview)
  const list = linkTo({prefix: prefix || undefined, page, contains})
  part('to-overview').setAttribute('href', list === '#' ? '#overview' : `${list}&overview`)
  resumeOverview()
}

/** @param {PollFetch} fetchWithToken */
function watchAsMonitor(fetchWithToken) {
  pollFetch = fetchWithToken
  earlyUser = undefined
  resumeOverview()
}

document.addEventListener('visibilitychange', resumeOverview)
addEventListener('resize', resumeOverview)
