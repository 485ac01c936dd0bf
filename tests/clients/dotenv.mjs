#!/usr/bin/env node
// SPDX-License-Identifier: MIT
// Promise: `import` reads seeded random .env files as npm's dotenv does. It reads a damaged file as
// dotenv does too, or refuses it. dotenv, dash, bash and `import` read back what `export` prints.
//   dotenv.mjs PROGRAM FOLDER [SEED]      NPM_MODULES names the folder that has dotenv
import assert from 'node:assert/strict'
import {execFileSync, spawnSync} from 'node:child_process'
import {mkdtempSync, writeFileSync} from 'node:fs'
import {createRequire} from 'node:module'
import {join, resolve} from 'node:path'

const dotenv = createRequire(`${process.env.NPM_MODULES}/`)('dotenv')
const program = resolve(process.argv[2])
process.chdir(mkdtempSync(join(process.argv[3], 'dotenv-')))
let state = Number(process.argv[4] ?? 1)

const PIECES = [...'anr0 \t\n#=:\'"`\\$~!*;(é😀\u00a0', '${A}', '$(exit)', 'export ']

/** @type {(below: number) => number} */
const draw = below => (state = state * 48271 % 2147483647) % below
/** @type {(choices: string[]) => string} */
const pick = choices => choices[draw(choices.length)]
/** @type {(count: number, make: () => string) => string} */
const repeat = (count, make) => Array.from({length: count}, make).join('')
/** @type {(without: string) => string} */
const text = without => repeat(draw(8), () => pick(PIECES.filter(one => !without.includes(one))))
/** @type {(...words: string[]) => import('node:child_process').SpawnSyncReturns<string>} */
const run = (...words) => spawnSync(program, [...words, '--dir', 'store'], {encoding: 'utf8'})

/** @returns {string} an entry of the documented syntax */
function entry() {
  const space = () => pick(['', '', ' ', '\t '])
  const comment = pick(['', '', ` #${text('\n')}`])
  if (draw(6) === 0) return `${space()}${comment}\n`
  const quote = pick(['', "'", '"', '`'])
  const value = quote ? text(quote).replace(/\\$/, `\\${quote}a`) : pick(['', `a${text('#\n')}`])
  return space() + pick(['', 'export ']) + pick(['A', 'b_', 'c.d-', 'export', '']) + draw(99) +
    pick(['=', '=', ' =', ': ']) + `${space()}${quote}${value}${quote}${space()}${comment}\n`
}

/** @type {(file: string, format?: string) => Record<string, string> | null} null: refused */
function imported(file, format = 'env') {
  writeFileSync('input', file)
  const {status, stdout, stderr} = run('import', '--dry-run', '--format', format, 'input')
  assert.ok(status === 0 || status === 3, stderr)
  const sets = stdout.split('\n').filter(Boolean).map(line => JSON.parse(line))
  return status === 0 ? Object.fromEntries(sets.map(set => [set.key, set.value])) : null
}

function compareImports() {
  for (let round = 0; round < 20; round++) {
    const file = repeat(200, entry).replaceAll('\n', pick(['\n', '\r\n', '\r']))
    assert.deepEqual(imported(file), dotenv.parse(file))
  }
  for (let round = 0; round < 100; round++) {
    const characters = [...repeat(3, entry)]
    characters.splice(draw(characters.length), draw(3), pick([...PIECES, "\\'\n", '\\"\n']))
    const file = characters.join('')
    const ours = imported(file)
    if (ours !== null) assert.deepEqual(ours, dotenv.parse(file), JSON.stringify(file))
  }
}

function compareExports() {
  const all = Array.from({length: 2000}, (_, i) =>
    [`V_${i}`, text('') + (draw(9) ? '' : pick([...'\r\x01\x7f\u2028'])) + text("'")])
  /** @type {(prefix: string, pairs: string[][]) => void} */
  const store = (prefix, pairs) => {
    writeFileSync('input', JSON.stringify(Object.fromEntries(pairs)))
    assert.equal(run('import', '--format', 'json', '--prefix', prefix, 'input').status, 0)
  }
  store('all/', all)
  const json = run('export', '--format', 'json', '--prefix', 'all/').stdout
  assert.deepEqual(JSON.parse(json), Object.fromEntries(all))
  assert.deepEqual(imported(json, 'json'), Object.fromEntries(all))

  const {stderr} = run('export', '--format', 'env', '--prefix', 'all/')
  const fitting = all.filter(([name, value]) =>
    !/['\r]/.test(value) || !stderr.includes(`: all/${name}\n`))
  store('fitting/', fitting)
  const wanted = Object.fromEntries(fitting)
  const file = run('export', '--format', 'env', '--prefix', 'fitting/').stdout
  assert.deepEqual(dotenv.parse(file), wanted)
  assert.deepEqual(imported(file), wanted)
  writeFileSync('exported', file)
  for (const shell of ['dash', 'bash']) {
    const output = execFileSync(shell, ['-aec', '. ./exported; env -0'], {encoding: 'utf8'})
    assert.deepEqual(output.split('\0').filter(line => line.startsWith('V_')).sort(),
      fitting.map(pair => pair.join('=')).sort())
  }
}

compareImports()
compareExports()
