// SPDX-License-Identifier: MIT
// The fields above the list: prefix, search text, delimiter and values. The address has their
// state, so that reload, Back and bookmarks keep it.
/// <reference path="page.d.ts" />
/* global linkTo, nameOfText, part, place, replacePlace, showInField */
/* exported showControls */

const TYPING_PAUSE_MS = 250

/** @param {string} id */
const listControl = id => /** @type {HTMLInputElement} */ (part(id))

// A field with the id `contains` would shadow that method of its form.
const filterFields = {prefix: listControl('prefix'), contains: listControl('search-text')}

/**
 * A field cannot hold all bytes. So a field that the user has not changed stands for the old bytes.
 * @param {'prefix' | 'contains'} filter
 */
function typedName(filter) {
  const {value} = filterFields[filter]
  return value === showInField(place[filter]) ? place[filter] : nameOfText(value)
}

const typedFilter = () => ({prefix: typedName('prefix'), contains: typedName('contains')})

/** @param {Place} asked */
function showControls(asked) {
  for (const filter of /** @type {const} */ (['prefix', 'contains']))
    if (typedName(filter) !== asked[filter]) filterFields[filter].value = showInField(asked[filter])
  listControl('delimiter').value = asked.delimiter
  listControl('delimiter').disabled = asked.contains !== ''
  listControl('show-values').checked = asked.values
}

let typingTimer = 0

part('prefix').oninput = part('search-text').oninput = () => {
  clearTimeout(typingTimer)
  typingTimer = setTimeout(() => replacePlace(linkTo(typedFilter())), TYPING_PAUSE_MS)
}
part('delimiter').onchange = () => {
  const delimiter = listControl('delimiter').value
  replacePlace(linkTo({...place, ...typedFilter(), page: '', delimiter}))
}
part('show-values').onchange = () =>
  replacePlace(linkTo({...place, ...typedFilter(), values: listControl('show-values').checked}))
part('find').onsubmit = event => event.preventDefault()
