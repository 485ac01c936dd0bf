// SPDX-License-Identifier: MIT
// Elements, messages, questions, and how sizes and times look.

const part = id => document.getElementById(id)

const note = (...children) => make('p', {className: 'faint'}, ...children)
const button = (text, onclick, properties) =>
  make('button', {type: 'button', onclick: () => attempt(onclick), ...properties}, text)

// KIND is error, or away if it only holds until the server answers. The same message again stays as
// it is, so that screen readers say it once. An outage does not replace an error, which would
// vanish with it.
function notify(message, remedy = '', kind = '', ...buttons) {
  if (kind === 'away' && part('notice').className === 'error' && !part('notice').hidden) return
  const text = `${message} ${remedy}`
  const isSame = !part('notice').hidden && part('notice').firstChild?.textContent === text
  part('notice').className = kind
  part('notice').hidden = false
  if (isSame && buttons.length === 0) return
  part('notice').replaceChildren(make('span', {}, text), ...buttons, button('Close', hush))
}

const offerUndo = (message, undo) => notify(message, '', '', button('Undo', undo))

function hush() {
  part('notice').hidden = true
}

// Does WORK, and shows why if it fails.
async function attempt(work) {
  try {
    return await work()
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    const isSilent = error instanceof Outage && error.status !== 503
    const remedy = isSilent ? 'The outcome is unknown. Check when the server is back.' : null
    notify(error.message, remedy ?? error.remedy, 'error')
  }
}

// Whether the user agrees. VERB is on the button that does it.
function confirmThat(question, verb) {
  const dialog = part('question')
  part('question-text').textContent = question
  part('yes').textContent = verb
  dialog.returnValue = ''
  dialog.showModal()
  return new Promise(resolve => {
    // The event of an earlier question may come only now.
    dialog.onclose = () => dialog.open || resolve(dialog.returnValue === 'yes')
  })
}

// Resolves when no button of the mouse is down. If an element is replaced while it is, the click
// gets lost.
let isPressed = false
async function released() {
  while (isPressed) await pause(50)
}
addEventListener('pointerdown', () => (isPressed = true), true)
for (const name of ['pointerup', 'pointercancel', 'blur'])
  addEventListener(name, () => setTimeout(() => (isPressed = false)))

let lastTurn = 0
/** @type {Map<string, number>} for each area of the page, the latest turn that has claimed it */
const claimedTurns = new Map()

/**
 * A live update overlaps the refresh that opens a place, and either may end first. So each takes a
 * turn before it reads, and claims an area before it draws there.
 * @returns {(area: string) => boolean} claims the area, unless a later turn has done so
 */
function takeTurn() {
  const turn = ++lastTurn
  return area => {
    if (turn < (claimedTurns.get(area) ?? 0)) return false
    claimedTurns.set(area, turn)
    return true
  }
}

const countText = (count, thing) =>
  `${count.toLocaleString('en')} ${thing}${count === 1 ? '' : 's'}`

function sizeText(bytes) {
  if (bytes < 1024) return countText(bytes, 'byte')
  const units = ['bytes', 'KiB', 'MiB', 'GiB']
  let unit = 0
  for (; bytes >= 1024 && unit < 3; unit++) bytes /= 1024
  return `${bytes < 10 ? bytes.toFixed(1) : Math.round(bytes)} ${units[unit]}`
}

const dates = new Intl.DateTimeFormat('en-GB', {dateStyle: 'medium', timeStyle: 'medium'})

const timeElement = date => make('time', {dateTime: date}, dates.format(new Date(date)))

// How long until DATE.
function remainingText(date) {
  const left = Math.max(0, Math.ceil((Date.parse(date) - serverNow()) / 1000))
  const units = {day: 86400, hour: 3600, minute: 60, second: 1}
  const unit = Object.keys(units).find(name => left >= 2 * units[name]) ?? 'second'
  return new Intl.RelativeTimeFormat('en').format(Math.floor(left / units[unit]), unit)
}

setInterval(() => {
  for (const element of document.querySelectorAll('[data-until]'))
    element.textContent = remainingText(element.dataset.until)
}, 1000)
