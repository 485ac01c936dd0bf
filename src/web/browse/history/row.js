// SPDX-License-Identifier: MIT
// One row of a folder's log. It opens to its differences, and from there to the undo plan.
/// <reference path="types.d.ts" />
/* global Pager, button, changesInEntry, contentOfPlan, countText, elementOfKeyDiff, make,
   nameOfListed, nameOfText, note, readDifferences, show, timeElement */
/* exported elementOfEntry, summaryOfEntry */

const CHANGE_VERBS = {Set: 'set', Rm: 'delete', Expire: 'expire'}

/** @param {LogEntry} entry */
function countsText({counts}) {
  const expiries = `${counts.Expire.toLocaleString('en')} expired`
  const texts = [
    counts.Set && countText(counts.Set, 'set'),
    counts.Rm && countText(counts.Rm, 'delete'),
    counts.Expire && expiries
  ]
  return texts.filter(Boolean).join(', ')
}

/** @param {LoggedChange} change */
function lineOfChange(change) {
  const verb = make('span', {className: `verb ${change.cmd}`}, CHANGE_VERBS[change.cmd])
  const name = make('span', {className: 'name'}, show(nameOfListed(change)))
  return make('span', {className: 'change'}, verb, ' ', name)
}

/**
 * When, who and what.
 * @param {LogEntry} entry
 * @param {boolean} isComplete whether the entry's oldest change is known
 */
function summaryOfEntry(entry, isComplete) {
  const {oldest, newest, samples} = entry
  const time = newest.modified ? timeElement(newest.modified) : make('span', {}, 'Time unknown')
  const writer = newest.by ? [make('b', {className: 'name'}, show(nameOfText(newest.by))), ' '] : []
  const counts = make('span', {}, `${isComplete ? '' : 'at least '}${countsText(entry)}`)
  const range =
    oldest === newest ? `revision ${oldest.seq}` : `revisions ${oldest.seq}-${newest.seq}`
  const revisions = make('span', {className: 'revisions faint'}, range)
  // The line that counts the other changes takes the place of a sample.
  const listed = changesInEntry(entry) > samples.length ? samples.slice(0, -1) : samples
  const rest = changesInEntry(entry) - listed.length
  const more = make('span', {className: 'change faint'}, `and ${countText(rest, 'more change')}`)
  return [
    make('span', {className: 'headline'}, time, ' ', ...writer, counts, ' ', revisions),
    ...listed.map(lineOfChange),
    ...(rest > 0 ? [more] : [])
  ]
}

/**
 * What an open entry shows first.
 * @param {string} prefix
 * @param {LogEntry} entry
 * @param {AbortSignal} signal
 * @param {HTMLElement} goBack the button that shows the undo plan
 */
function viewOfDifferences(prefix, entry, signal, goBack) {
  const list = make('div', {})
  const warnings = make('p', {className: 'bad'})
  let next = ''
  const step = async () => {
    const page = await readDifferences(prefix, entry, next, signal).catch(error => {
      goBack.hidden = error.status === 410
      throw error
    })
    list.append(...page.diffs.map(diff => elementOfKeyDiff(prefix, diff)))
    warnings.textContent = page.warning
    next = page.next ?? ''
    if (next) return {more: 'Show more keys'}
    const isSame = list.children.length === 0 && !page.warning
    return {text: isSame ? 'No value differs from just before these changes.' : ''}
  }
  const pager = new Pager(list, step, signal)
  pager.advance()
  return make('div', {}, make('p', {className: 'buttons'}, goBack), warnings, list, pager.element)
}

/**
 * @param {string} prefix
 * @param {LogEntry} entry
 * @param {AbortSignal} signal
 * @param {HTMLElement} cancel the button that leaves the plan
 */
function viewOfPlan(prefix, {oldest}, signal, cancel) {
  const time = oldest.modified ? timeElement(oldest.modified) : `revision ${oldest.seq}`
  const keys = prefix ? `the keys under ${show(prefix)}` : 'all keys'
  const effect = `This puts ${keys} back as they were then. `
  const warning = make('b', {}, 'It also reverts all later entries, whoever wrote them.')
  const choice = 'Only checked keys change, and only when you choose "Restore".'
  const plan = make('div', {})
  const step = async () => {
    plan.append(...(await contentOfPlan(prefix, `${oldest.seq}~`, signal)))
    plan.querySelector('.buttons')?.append(cancel)
    return {}
  }
  const pager = new Pager(plan, step, signal)
  pager.advance()
  const title = make('h3', {tabIndex: -1}, 'Go back to before ', time)
  const explanation = [title, make('p', {}, effect, warning), note(choice)]
  return make('div', {}, ...explanation, plan, pager.element, cancel)
}

/**
 * Fills BODY with the differences of ENTRY, for which the user can swap the undo plan.
 * @param {HTMLElement} body
 * @param {string} prefix
 * @param {LogEntry} entry
 * @param {AbortSignal} signal
 */
function fillEntry(body, prefix, entry, signal) {
  const goBack = button('Go back to before this', () => {
    const stopper = new AbortController()
    const cancel = button('Cancel', () => {
      stopper.abort()
      body.replaceChildren(differences)
      goBack.focus()
    })
    const untilCancel = AbortSignal.any([signal, stopper.signal])
    body.replaceChildren(viewOfPlan(prefix, entry, untilCancel, cancel))
    body.querySelector('h3')?.focus()
  })
  const differences = viewOfDifferences(prefix, entry, signal, goBack)
  body.replaceChildren(differences)
}

/**
 * The row of a finished entry. Only one row is open at a time, and a closed row holds no content.
 * @param {string} prefix
 * @param {LogEntry} entry
 * @param {AbortSignal} signal tells that the user has left the log
 */
function elementOfEntry(prefix, entry, signal) {
  const summary = make('summary', {}, ...summaryOfEntry(entry, !entry.isBeforeHistory))
  const body = make('div', {className: 'entry-body'})
  const row = make('details', {name: 'entry'}, summary, body)
  let stopper = new AbortController()
  row.ontoggle = () => {
    stopper.abort()
    stopper = new AbortController()
    if (!row.hasAttribute('open')) return body.replaceChildren()
    summary.scrollIntoView({block: 'nearest'}) // A long row above it may have just closed.
    if (!entry.isBeforeHistory)
      return fillEntry(body, prefix, entry, AbortSignal.any([signal, stopper.signal]))
    const reason = 'This entry is older than the start of the history. '
    body.replaceChildren(note(reason, 'It may lack changes, and you cannot go back to before it.'))
  }
  return make('li', {}, row)
}
