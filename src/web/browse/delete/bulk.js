// SPDX-License-Identifier: MIT
// Deletes several keys, undoes that, and reports on both below the list. Each key has its own
// requests, so the keys may have different shards, and one that fails does not stop the others.
/// <reference path="../page.d.ts" />
/* global Refusal, button, confirmThat, countText, deleteUnchanged, isLargeRow, isLockRow,
   keepForUndo, make, part, refreshSoon, restoreKept, show, throwIfStopped */
/* exported confirmDeletion, deleteRows */

// Browsers open six connections to a server. The watch and the list need the other two.
const BULK_REQUESTS = 4

const bulkButton = /** @type {HTMLButtonElement} */ (part('delete-selected'))
let isBulkRunning = false

/**
 * Unlike a notice, the report stays while the user looks at keys, so Undo does too.
 * @param {string} message
 * @param {HTMLElement[]} buttons
 * @param {HTMLElement[]} details
 */
function showBulkReport(message, buttons, ...details) {
  const head = make('p', {className: 'buttons'}, make('span', {}, message), ...buttons)
  const isFocusFree = document.activeElement?.matches('body, #report *')
  part('report').replaceChildren(head, ...details)
  if (isFocusFree) buttons[0].focus()
}

/**
 * Does WORK for each of ITEMS, until the user stops it. Returns the items that have failed.
 * @template {{row: Row}} Item
 * @param {string} verb
 * @param {Item[]} items
 * @param {(item: Item, stop: AbortSignal) => Promise<void>} work
 */
async function runBulk(verb, items, work) {
  const stopper = new AbortController()
  /** @type {Map<Item, Refusal>} */
  const errors = new Map()
  const progress = make('progress', {max: items.length, value: 0, 'aria-label': verb})
  const stop = button('Stop', () => stopper.abort())
  showBulkReport(`${verb} ${countText(items.length, 'key')}...`, [stop], progress)
  stop.focus()
  const queue = items.values()
  let done = 0
  const drain = async () => {
    for (const item of queue) {
      try {
        throwIfStopped(stopper.signal)
        await work(item, stopper.signal)
      } catch (error) {
        errors.set(item, error instanceof Refusal ? error : new Refusal(0, String(error)))
      }
      progress.setAttribute('value', String(++done))
    }
  }
  isBulkRunning = bulkButton.disabled = true
  await Promise.all(Array.from({length: BULK_REQUESTS}, drain))
  isBulkRunning = bulkButton.disabled = false
  refreshSoon()
  return items.flatMap(item => {
    const error = errors.get(item)
    return error ? [{item, error}] : []
  })
}

/**
 * Whether the server may have done what has failed with ERROR.
 * @param {Refusal} error
 */
const isOutcomeUnknown = ({status}) =>
  status === 0 || (status >= 500 && ![503, 507].includes(status))

/**
 * Reports how many of COUNT keys are DONE, and names the others by cause.
 * @param {'deleted' | 'restored'} done
 * @param {number} count
 * @param {{item: {row: Row}, error: Refusal}[]} failures
 * @param {Kept[]} undoable
 */
function reportBulk(done, count, failures, undoable) {
  /** @type {Map<string, string[]>} */
  const causes = new Map()
  for (const {item, error} of failures) {
    const cause = `${isOutcomeUnknown(error) ? 'Perhaps not' : 'Not'} ${done}: ${error.message}`
    causes.set(cause, [...(causes.get(cause) ?? []), item.row.name])
  }
  const lists = [...causes].flatMap(([cause, names]) => [
    make('p', {className: 'bad'}, cause),
    make('ul', {}, ...names.map(name => make('li', {}, show(name))))
  ])
  const properties = {tabIndex: 0, role: 'group', 'aria-label': `Keys that were not ${done}`}
  const undo = button(done === 'deleted' ? 'Undo' : 'Try again', () => restoreRows(undoable))
  const close = button('Close', () => {
    part('report').replaceChildren()
    part('list').querySelector('a')?.focus({preventScroll: true})
  })
  showBulkReport(
    `${failures.length ? `${count - failures.length} of ` : ''}${countText(count, 'key')} ${done}.`,
    undoable.length ? [undo, close] : [close],
    ...(lists.length ? [make('div', properties, ...lists)] : [])
  )
}

/** @param {Kept[]} kept */
async function restoreRows(kept) {
  const failures = await runBulk('Restoring', kept, restoreKept)
  const left = failures.filter(({error}) => ![410, 412].includes(error.status))
  reportBulk('restored', kept.length, failures, left.map(({item}) => item))
}

/**
 * What the user must know about the undo before ROWS are deleted, after a space; or nothing.
 * @param {Row[]} rows
 */
function undoWarnings(rows) {
  const locks = rows.filter(isLockRow).length
  const large = rows.filter(isLargeRow).length
  return (
    (locks ? ` This releases ${countText(locks, 'lock')}, which Undo does not restore.` : '') +
    (large ? ` Undo needs the server's history for ${countText(large, 'value')} over 1 MiB.` : '')
  )
}

/** @param {Row[]} rows */
function confirmDeletion(rows) {
  const what = rows.length === 1 ? show(rows[0].name) : countText(rows.length, 'key')
  return confirmThat(`Delete ${what}?${undoWarnings(rows)}`, 'Delete')
}

/**
 * Deletes the keys that are still as ROWS have them, if the user agrees.
 * @param {Row[]} rows
 * @returns {Promise<Row[]>} the rows that are gone or outdated, so that a retry makes no sense
 */
async function deleteRows(rows) {
  if (isBulkRunning || rows.length === 0 || !(await confirmDeletion(rows))) return []
  /** @type {{row: Row, kept?: Kept}[]} */
  const items = rows.map(row => ({row}))
  const failures = await runBulk('Deleting', items, async (item, stop) => {
    const kept = await keepForUndo(item.row)
    await deleteUnchanged(item.row, stop).catch(error => {
      if (isOutcomeUnknown(error)) item.kept = kept
      throw error
    })
    item.kept = kept
  })
  reportBulk('deleted', rows.length, failures, items.flatMap(({kept}) => kept ?? []))
  const left = failures.filter(({error}) => error.status !== 412).map(({item}) => item.row)
  return rows.filter(row => !left.includes(row))
}

addEventListener('beforeunload', event => {
  if (isBulkRunning) event.preventDefault()
})
