// SPDX-License-Identifier: MIT
// How two texts differ, line by line.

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

// The same, but faster if A and B begin or end alike.
function compareLines(a, b) {
  const shorter = Math.min(a.length, b.length)
  let start = 0
  while (start < shorter && a[start] === b[start]) start++
  let end = 0
  while (end < shorter - start && a.at(-1 - end) === b.at(-1 - end)) end++
  const cut = lines => lines.slice(start, lines.length - end)
  const keep = (from, to) => a.slice(from, to).map(line => `  ${line}`)
  return [...keep(0, start), ...compareAll(cut(a), cut(b)), ...keep(a.length - end)]
}
