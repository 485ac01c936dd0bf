// SPDX-License-Identifier: MIT
// Renames a key in one transaction: it deletes the key if that is unchanged, and creates the new
// key if that is absent. Unlike a save, a rename is never queued.
/// <reference path="page.d.ts" />
/* global Refusal, ask, base64OfName, button, drafts, inform, isChanged, isLargeRow, isLockRow,
   isOutcomeUnknown, linkTo, linkToKey, make, may, nameOfText, note, notify, part, place,
   readForCopy, replacePlace, show, showInField, waitingOf */
/* exported askNewName */

/**
 * @param {string} reason
 * @param {string} [remedy]
 */
const notRenamed = (reason, remedy) => new Refusal(400, `Not renamed: ${reason}`, remedy)

/** @param {string} limit */
const tooLargeToRename = limit =>
  notRenamed(`The value is too large for ${limit}.`, 'Download it, and upload it as the new key.')

/**
 * Explains why the server has refused to rename ROW to TARGET.
 * @param {Refusal} error
 * @param {Row} row
 * @param {string} target
 */
async function renameRefusal({status, type, message, remedy}, row, target) {
  const [from, to] = [row.name, target].map(show)
  if (type === '/problems/batch-too-large') return tooLargeToRename('a transaction of this server')
  if (type === '/problems/lives-elsewhere')
    return notRenamed(`Another shard owns ${to}.`, 'Choose a name on the same shard.')
  if (status !== 412) return notRenamed(message, status === 0 ? 'Try again later.' : remedy)
  const [source, existing] = await Promise.all([row.name, target].map(inform))
  if (source?.seq === row.seq) return notRenamed(`${to} already exists.`, 'Choose another name.')
  // After a lost response, the user or the browser itself may send the transaction again.
  if (!source && existing)
    return new Refusal(412, `${from} is gone, and ${to} exists.`, 'Perhaps it is renamed already.')
  return notRenamed(`${from} has changed, or is gone.`, 'Cancel, and check the key.')
}

/**
 * @param {Row} row as the user has seen it
 * @param {string} target
 */
async function renameKey(row, target) {
  if (!may('write', target))
    throw notRenamed(`You may not write ${show(target)}.`, 'Choose a name within your prefixes.')
  if (isLockRow({...row, name: target}))
    throw notRenamed('Its metadata would make the key a lock.', 'Choose a name without .lock.')
  if (waitingOf(target))
    throw notRenamed(`${show(target)} has an unsaved change.`, 'Choose another name.')
  const copy = await readForCopy(row).catch(async error => {
    throw await renameRefusal(error, row, target)
  })
  if (!copy) throw tooLargeToRename('a rename')
  const body = JSON.stringify([
    {cmd: 'Rm', key_b64: base64OfName(row.name), if_seq: row.seq},
    {cmd: 'Set', key_b64: base64OfName(target), if_seq: 0, ...copy}
  ])
  await ask('changes', {method: 'POST', body}).catch(async error => {
    if (!isOutcomeUnknown(error)) throw await renameRefusal(error, row, target)
    const remedy = 'The key has either its old name or the new one. It is safe to try again.'
    throw new Refusal(error.status, `The outcome is unknown: ${error.message}`, remedy)
  })
}

/**
 * @param {string} name
 * @param {string} target
 */
async function showRenamed(name, target) {
  if (place.key === name)
    await replacePlace(target.startsWith(place.prefix) ? linkToKey(target) : linkTo({key: target}))
  notify(`${show(name)} is renamed to ${show(target)}.`)
  if (document.activeElement === document.body) part('title').focus()
}

/** @param {string} name */
function openRenameDialog(name) {
  const value = showInField(name)
  const plain = {autocomplete: 'off', autocapitalize: 'off', spellcheck: false}
  const field = /** @type {HTMLInputElement} */ (make('input', {value, required: true, ...plain}))
  const fault = make('p', {className: 'bad', role: 'alert'})
  const cancel = button('Cancel', () => dialog.close())
  const form = make(
    'form',
    {},
    make('p', {id: 'rename-title'}, `Rename ${show(name)}`),
    make('label', {}, 'New name', field),
    ...(nameOfText(value) === name ? [] : [note('Escape codes in the name become plain text.')]),
    note('The history stays under the old name.'),
    fault,
    make('p', {className: 'buttons'}, make('button', {className: 'main'}, 'Rename'), cancel)
  )
  const properties = {id: 'rename', 'aria-labelledby': 'rename-title'}
  const dialog = /** @type {HTMLDialogElement} */ (make('dialog', properties, form))
  dialog.onclose = () => dialog.remove()
  document.body.append(dialog)
  dialog.showModal()
  return {dialog, field, fault, cancel}
}

/** @param {Row} row */
function askNewName(row) {
  if (isLockRow(row))
    throw notRenamed(`${show(row.name)} is a lock.`, 'Its holder would lose it without notice.')
  const draft = drafts.get(row.name)
  if (draft && isChanged(draft))
    throw notRenamed(`${show(row.name)} has an unsaved edit.`, 'Press Edit, and save or cancel.')
  if (isLargeRow(row)) throw tooLargeToRename('a rename, which takes up to 1 MiB')
  const {dialog, field, fault, cancel} = openRenameDialog(row.name)
  /** @param {boolean} isBusy a transaction that is under way cannot be cancelled */
  const setBusy = isBusy => (field.readOnly = cancel.toggleAttribute('disabled', isBusy))
  dialog.onsubmit = async event => {
    event.preventDefault()
    if (field.readOnly) return
    if (field.value === showInField(row.name)) return dialog.close()
    const target = nameOfText(field.value)
    fault.textContent = ''
    setBusy(true)
    try {
      await renameKey(row, target)
      dialog.close()
      await showRenamed(row.name, target)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      if (!dialog.open) return notify(error.message, error.remedy, 'error')
      fault.textContent = `${error.message} ${error.remedy ?? ''}`
      field.focus()
    } finally {
      setBusy(false)
    }
  }
}
