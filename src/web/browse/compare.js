// SPDX-License-Identifier: MIT
// How two texts differ, line by line.

const LINES_AROUND = 3 // are shown before the first difference, and after the last one
const PAIRS_MAX = 4e6 // of lines are compared; in longer texts all lines between count as changed

// Says what turns lines A into B: '-' removes a line, '+' adds one, and ' ' keeps one.
function compareAll(a, b) {
  const mark = (sign, lines) => lines.map(line => `${sign} ${line}`)
  if (a.length * b.length > PAIRS_MAX) return [...mark('-', a), ...mark('+', b)]
  // How many lines A from I on and B from J on have in common, in the same order.
  const common = Array.from({length: a.length + 1}, () => new Uint32Array(b.length + 1))
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--)
      common[i][j] =
        a[i] === b[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1])
  const lines = []
  let j = 0
  a.forEach((line, i) => {
    while (line !== b[j] && common[i][j + 1] > common[i + 1][j]) lines.push(`+ ${b[j++]}`)
    lines.push(line === b[j] ? `  ${b[j++]}` : `- ${line}`)
  })
  return [...lines, ...mark('+', b.slice(j))]
}

// The same, without the lines that are far from any difference.
function compareLines(a, b) {
  const shorter = Math.min(a.length, b.length)
  let start = 0
  while (start < shorter && a[start] === b[start]) start++
  let end = 0
  while (end < shorter - start && a.at(-1 - end) === b.at(-1 - end)) end++
  const from = Math.max(0, start - LINES_AROUND)
  const cut = lines => lines.slice(from, lines.length - Math.max(0, end - LINES_AROUND))
  return compareAll(cut(a), cut(b))
}
