// SPDX-License-Identifier: MIT
// The overview for users with the permission `stats`: health, figures, charts and tables.
/* global make, sizeText, timeElement, badgeElement, spanText, groupedText, clockFormat,
   trafficCards, nodesCard, nodeFindings, ownRole, shardsCard, shardFindings, shardsOf,
   shardFaults, issuerFindings, issuersCard, refusalsCard */
/* exported serverOverview, overviewHead */

// Polls are more frequent. So older figures are from before the overview was hidden.
const FIGURES_FRESH_MS = 15000

// As in the alert AryavarthMemoryFillsUp.
const MEMORY_WARNING_PERCENT = 80

/** @type {Record<string, string>} what a failed check of /readyz means */
const CHECK_LABELS = {
  replay: 'Starting',
  log: 'Read-only',
  disk: 'Disk full',
  places: 'No placement map',
  data: 'Awaits data',
  drain: 'Stopping'
}

/** @param {string} text of the server, which may begin with an address */
const sentenceOf = text => text.replace(/^[a-z]+ /, word => word[0].toUpperCase() + word.slice(1))

/**
 * @param {string} check of /readyz
 * @param {string} reason why it fails
 * @returns {Finding}
 */
function failedCheck(check, reason) {
  const text = `${sentenceOf(check === 'replay' ? `the store is opening: ${reason}` : reason)}.`
  if (!reason.startsWith('no leader'))
    return {severity: 'bad', label: CHECK_LABELS[check] ?? 'Not ready', text}
  const effect = 'Writes and linearizable reads fail until a quorum elects one.'
  return {severity: 'bad', label: 'No leader', text: `${text} ${effect}`}
}

/**
 * @param {ServerFigures} figures
 * @returns {Finding[]}
 */
function historyFindings({stats, time}) {
  if (!stats.history_dropped_early || !stats.history_since) return []
  const reach = spanText(time - Date.parse(stats.history_since))
  const text =
    `History was dropped early: undo reaches back only ${reach}. ` +
    'Give it more space, or name busy prefixes in --history-except.'
  return [{severity: 'info', label: 'Short history', text}]
}

/**
 * How much of their memory the keys take. NaN without a limit.
 * @param {ServerFigures['stats']} stats
 */
const memoryPercent = ({memory_keys_bytes = 0, memory_keys_bytes_max}) =>
  Math.round((100 * memory_keys_bytes) / (memory_keys_bytes_max || NaN))

/**
 * @param {ServerFigures} figures
 * @returns {Finding[]}
 */
function memoryFindings({stats}) {
  const percent = memoryPercent(stats)
  const label = percent < 100 ? 'Low memory' : 'Memory full'
  const text =
    `The keys take ${percent} % of their memory. At 100 %, new keys are refused. ` +
    'Delete keys, move some to another shard, or raise the memory limit.'
  const isShort = percent >= MEMORY_WARNING_PERCENT && !stats.cache_bytes
  return isShort ? [{severity: percent < 100 ? 'warn' : 'bad', label, text}] : []
}

/** @param {ServerFigures['stats']} stats */
function memoryGauge(stats) {
  if (!stats.memory_keys_bytes_max) return []
  const value = memoryPercent(stats)
  const colours = stats.cache_bytes ? {} : {optimum: 0, low: MEMORY_WARNING_PERCENT - 1, high: 99}
  const meter = make('meter', {max: 100, value, ...colours, 'aria-label': 'Memory of the keys'})
  return [meter, `${value} % of ${sizeText(stats.memory_keys_bytes_max)} of memory`]
}

/**
 * What is wrong or under way, the worst first.
 * @param {ServerView} view
 * @returns {Finding[]}
 */
function findingsOf({readiness, cluster, figures, fault}) {
  if (fault) return [{severity: 'bad', label: 'No status', text: fault}]
  /** @type {Finding[]} */
  const findings = []
  for (const [check, reason] of Object.entries(readiness?.checks ?? {}))
    if (reason) findings.push(failedCheck(check, reason))
  for (const warning of readiness?.warnings ?? [])
    findings.push({severity: 'warn', label: 'Degraded', text: `The ${warning}.`})
  findings.push(...(cluster ? nodeFindings(cluster) : []), ...shardFindings(figures?.places ?? {}))
  if (figures?.stats.jwt) findings.push(...issuerFindings(figures.stats.jwt))
  if (figures) findings.push(...memoryFindings(figures), ...historyFindings(figures))
  const order = ['bad', 'warn', 'info']
  return findings.sort((a, b) => order.indexOf(a.severity) - order.indexOf(b.severity))
}

/**
 * @param {string[]} facts
 * @param {...Node} badges
 */
const overviewHead = (facts, ...badges) =>
  make(
    'div',
    {id: 'overview-head'},
    make('h2', {}, location.host),
    make('span', {role: 'status'}, ...badges),
    make('p', {className: 'faint'}, facts.join(' · '))
  )

/** @type {(id: string, name: string, figure: string, ...details: (Node | string)[]) => Node} */
const tileElement = (id, name, figure, ...details) =>
  make(
    'div',
    {className: 'card', id: `overview-${id}`},
    make('dt', {}, name),
    make('dd', {className: 'figure'}, figure),
    make('dd', {className: 'faint'}, ...details)
  )

/** @param {ServerFigures} figures */
function tilesElement({stats, places, time}) {
  const isShard = Object.keys(places).length > 0
  const keys = Math.max(stats.keys - Number(isShard), 0) // The placement map is stored as a key.
  const keysName = isShard ? 'Keys on this shard' : 'Keys'
  const expiring = `${groupedText(stats.keys_with_expiry)} with a TTL`
  const beside = stats.cache_bytes
    ? `in a cache of ${sizeText(stats.cache_bytes)}`
    : `${sizeText(stats.index_bytes)} of index`
  const used = sizeText(stats.log_bytes + stats.history_bytes)
  const since = stats.history_since
  const reach = since ? spanText(time - Date.parse(since)) : 'Complete'
  const start = since ? timeElement(since) : 'the first write'
  return make(
    'dl',
    {className: 'tiles'},
    tileElement('keys', keysName, groupedText(keys), expiring, ...memoryGauge(stats)),
    tileElement('data', 'Live data', sizeText(stats.live_bytes), beside),
    tileElement('disk', 'On disk', used, `${sizeText(stats.disk_free_bytes)} free`),
    tileElement('history', 'History', reach, 'since ', start)
  )
}

/** @param {ServerView} view */
function factsOf({figures, cluster}) {
  const {version = '', durability, traffic, seq} = figures?.stats ?? {}
  const facts = [
    `Aryavarth ${version}`,
    cluster ? ownRole(cluster).toLowerCase() : figures && 'single node',
    traffic && `up ${spanText(traffic.uptime_ms)}`,
    seq !== undefined && `revision ${groupedText(seq)}`,
    durability && `durability ${durability}`
  ]
  return facts.filter(fact => typeof fact === 'string')
}

/**
 * Each part has its place even if it is empty, so that morphChildren keeps the others.
 * @param {ServerView} view
 * @param {number} now by the server's clock
 */
function serverOverview(view, now) {
  const {figures, cluster, readiness, fault} = view
  const findings = findingsOf(view)
  const isStarting = readiness?.checks.replay !== ''
  const isOld = !!figures && (!!fault || isStarting || now - figures.time > FIGURES_FRESH_MS)
  const {stats, places = {}, time = now} = figures ?? {}
  const isProbed = shardsOf(places).every(({url}) => !url || shardFaults.has(url))
  const isKnown = findings.length > 0 || (figures && !isOld && isProbed)
  const {severity, label} = findings[0] ?? {severity: 'good', label: 'Healthy'}
  const messages = findings.map(({severity, text}) => make('li', {class: `is-${severity}`}, text))
  const age = isOld ? `Old figures, from ${clockFormat.format(figures.time)}.` : ''
  const isReady = !Object.values(readiness?.checks ?? {}).some(Boolean)
  const hasShards = Object.keys(places).length > 0 && !readiness?.checks.places
  /** @type {(isOld: boolean, className: string, ...cards: Node[]) => HTMLElement} */
  const row = (isOld, className, ...cards) =>
    make('div', {className: `${className} ${isOld ? 'is-old' : ''}`}, ...cards)
  return [
    overviewHead(
      factsOf(isOld ? {} : view),
      isKnown ? badgeElement(severity, label) : badgeElement('plain', 'Checking')
    ),
    make('ul', {id: 'overview-findings'}, ...messages),
    make('p', {id: 'overview-age', hidden: !isOld}, age),
    row(isOld, '', ...(figures ? [tilesElement(figures)] : [])),
    row(isOld, 'charts', ...(stats?.traffic ? trafficCards(stats.traffic, time) : [])),
    row(!!fault || (isOld && !isStarting), '', ...(cluster ? [nodesCard(cluster)] : [])),
    row(isOld, '', ...(hasShards ? [shardsCard(places, isReady)] : [])),
    row(isOld, '', ...(stats?.jwt ? [issuersCard(stats.jwt)] : [])),
    row(isOld, '', ...(stats?.jwt ? [refusalsCard(stats.jwt)] : []))
  ]
}
