// SPDX-License-Identifier: MIT
// Draws a diff. Unchanged lines that are far from a change are folded, and a button unfolds them.
/// <reference path="../page.d.ts" />
/* global TURNING, button, countText, make, showCodes */
/* exported diffElement */

const CONTEXT_LINES = 3

/** @param {string[]} lines */
const textOfDiff = lines => showCodes(lines.map(line => line + '\n').join(''), TURNING)

/** @param {string[]} lines */
function foldButton(lines) {
  const unfold = () => {
    fold.parentElement?.focus({preventScroll: true})
    fold.replaceWith(textOfDiff(lines))
  }
  const label = `Show ${countText(lines.length, 'unchanged line')}`
  const fold = button(label, unfold, {className: 'fold'})
  return fold
}

/**
 * @param {string[]} run adjacent lines with the same sign
 * @param {number} index
 * @param {string[][]} runs
 */
function nodesOfRun(run, index, runs) {
  const [[sign]] = run
  if (sign !== ' ') return [make(sign === '-' ? 'del' : 'ins', {}, textOfDiff(run))]
  const start = index === 0 ? 0 : CONTEXT_LINES
  const end = run.length - (index === runs.length - 1 ? 0 : CONTEXT_LINES)
  if (end - start < 2) return [textOfDiff(run)] // The button would take as much room.
  const fold = foldButton(run.slice(start, end))
  return [textOfDiff(run.slice(0, start)), fold, textOfDiff(run.slice(end))]
}

/**
 * @param {string[]} lines each begins with its sign: `-`, `+` or a space
 * @param {string} [label] for screen readers
 */
function diffElement(lines, label = 'Differences') {
  /** @type {string[][]} */
  const runs = []
  lines.forEach((line, index) => {
    if (line[0] === lines[index - 1]?.[0]) runs[runs.length - 1].push(line)
    else runs.push([line])
  })
  const properties = {tabIndex: 0, role: 'region', 'aria-label': label}
  return make('pre', properties, ...runs.flatMap(nodesOfRun))
}
