// SPDX-License-Identifier: MIT
// Warns before invalid JSON replaces valid JSON. The type does not tell which values are JSON:
// `curl -d` stores them as plain text.
/// <reference path="page.d.ts" />
/* global confirmThat, faultOf, isJsonType, looksLikeJson */
/* exported newJsonFault, confirmJsonFault */

/**
 * The syntax error of DRAFT, if the value that it replaces is valid JSON. Plain text such as `42`
 * does not count as JSON.
 * @param {Draft} draft
 */
function newJsonFault({base, fields}) {
  /** @param {string} text */
  const faultAfterBom = text => faultOf(text.replace(/^\ufeff/, ''))
  const {text, type = ''} = base.value ?? {}
  const wasValid = text && (isJsonType(type) || looksLikeJson(text)) && !faultAfterBom(text)
  return wasValid ? faultAfterBom(fields.text) : undefined
}

/**
 * Whether to go on saving DRAFT.
 * @param {Draft} draft
 */
async function confirmJsonFault(draft) {
  const fault = newJsonFault(draft)
  if (!fault) return true
  const {other} = draft
  const question = `The stored value is valid JSON, but yours is not: ${fault}.`
  // The user must first see a concurrent write that has arrived behind the dialog.
  return (await confirmThat(question, 'Save anyway')) && draft.other === other
}
