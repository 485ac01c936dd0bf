// SPDX-License-Identifier: MIT
// Selects keys of the list, by mouse and keyboard. Only keys of the shown page can be selected, and
// no folders, so that a delete reaches only what the user has seen.
/// <reference path="../page.d.ts" />
/* global attempt, deleteRows, make, may, part, show */
/* exported checkboxOfRow, offerRows */

/** @type {Row[]} the rows of the page that the user may delete */
let selectableRows = []
/** @type {Map<string, Row>} by name; each row as it was when the user selected it */
const selectedRows = new Map()
let rangeAnchor = '' // the name of the row at which a range begins

const selectAllBox = /** @type {HTMLInputElement} */ (part('select-all'))

/** @param {Row} row */
const isSelectable = ({name, seq}) => seq !== 0 && may('write', name)

/** @param {Row} row */
function checkboxOfRow(row) {
  if (!isSelectable(row)) return []
  const box = make('input', {type: 'checkbox', 'aria-label': `Select ${show(row.name)}`})
  return [make('label', {}, box)]
}

function showSelection() {
  const {size} = selectedRows
  for (const box of part('list').querySelectorAll('input'))
    box.checked = selectedRows.has(box.closest('li')?.dataset.name ?? '')
  selectAllBox.checked = size > 0 && size === selectableRows.length
  selectAllBox.indeterminate = size > 0 && size < selectableRows.length
  part('selection').hidden = selectableRows.length === 0
  part('delete-selected').hidden = size === 0
  const text = size ? `${size} selected` : ''
  if (part('selected').textContent !== text) part('selected').textContent = text
}

/**
 * Call this when the list has been drawn with ROWS. Other keys lose their selection.
 * @param {Row[]} rows
 */
function offerRows(rows) {
  selectableRows = rows.filter(isSelectable)
  for (const name of selectedRows.keys())
    if (!selectableRows.some(row => row.name === name)) selectedRows.delete(name)
  showSelection()
}

/**
 * @param {Row[]} rows
 * @param {boolean} isSelected
 */
function selectRows(rows, isSelected) {
  for (const row of rows)
    if (!isSelected) selectedRows.delete(row.name)
    else if (!selectedRows.has(row.name)) selectedRows.set(row.name, row)
  showSelection()
}

/** @param {EventTarget | null | undefined} target in a row of the list */
function selectableIndex(target) {
  const name = target instanceof Element && target.closest('li')?.dataset.name
  return selectableRows.findIndex(row => row.name === name)
}

/**
 * Toggles a row. With IS_RANGE, the rows from the last toggled one on get the same state.
 * @param {number} index
 * @param {boolean} isRange
 */
function toggleRow(index, isRange) {
  const {name} = selectableRows[index]
  const anchor = isRange ? selectableRows.findIndex(row => row.name === rangeAnchor) : -1
  const ends = [index, anchor < 0 ? index : anchor]
  rangeAnchor = name
  const rows = selectableRows.slice(Math.min(...ends), Math.max(...ends) + 1)
  selectRows(rows, !selectedRows.has(name))
}

const deleteSelected = () =>
  attempt(async () => {
    const rows = selectableRows.flatMap(({name}) => selectedRows.get(name) ?? [])
    selectRows(await deleteRows(rows), false)
  })

/**
 * Moves the focus to the next row, up or down. With Shift, selects both rows. If the next row is
 * selected already, the user is going back, and the row that is left loses its selection.
 * @param {KeyboardEvent} event
 */
function stepThroughRows({target, key, shiftKey}) {
  const item = target instanceof Element ? target.closest('li') : null
  const next = key === 'ArrowDown' ? item?.nextElementSibling : item?.previousElementSibling
  const box = target instanceof HTMLInputElement ? next?.querySelector('input') : null
  const control = box ?? next?.querySelector('a')
  control?.focus()
  if (!shiftKey || !next) return
  const [from, to] = [item, next].map(row => selectableRows[selectableIndex(row)])
  const isBack = from && to && selectedRows.has(from.name) && selectedRows.has(to.name)
  selectRows(isBack ? [from] : [from, to].filter(Boolean), !isBack)
  rangeAnchor = to?.name ?? rangeAnchor
}

/**
 * Returns whether EVENT has a meaning in the list.
 * @param {KeyboardEvent} event
 */
function handleListKey(event) {
  const {key, target, shiftKey, ctrlKey, metaKey} = event
  const index = selectableIndex(target)
  const isAll = key === 'a' && (ctrlKey || metaKey) && selectableRows.length > 0
  if (key === 'ArrowDown' || key === 'ArrowUp') stepThroughRows(event)
  else if (key === ' ' && index >= 0 && target instanceof HTMLAnchorElement)
    toggleRow(index, shiftKey)
  else if (isAll) selectRows(selectableRows, true)
  else if (selectedRows.size === 0) return false
  else if (key === 'Escape') selectRows(selectableRows, false)
  else if (key === 'Delete' || key === 'Backspace') deleteSelected()
  else return false
  return true
}

for (const id of ['list', 'selection'])
  part(id).onkeydown = event => {
    if (!handleListKey(event)) return
    event.preventDefault()
    event.stopPropagation()
  }
part('list').onclick = event => {
  const {target, shiftKey} = event
  const index = selectableIndex(target)
  const isBox = target instanceof HTMLInputElement
  if (index < 0 || !(isBox || shiftKey)) return
  if (!isBox) event.preventDefault() // It would open the key in a new window.
  toggleRow(index, shiftKey)
}
selectAllBox.onchange = () => selectRows(selectableRows, selectAllBox.checked)
part('delete-selected').onclick = deleteSelected
