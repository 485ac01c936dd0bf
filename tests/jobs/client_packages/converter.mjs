// SPDX-License-Identifier: MIT
// Promise: build-aux/commonjs.js keeps each line's number, and refuses what it cannot convert.
//   node converter.mjs ROOT
import assert from 'node:assert/strict'
import {pathToFileURL} from 'node:url'
import {compileFunction} from 'node:vm'

const {toCommonJs} = await import(pathToFileURL(`${process.argv[2]}/build-aux/commonjs.js`))
const convert = (a, b = 'export const b = 1, hidden = 2\n') =>
  toCommonJs(new Map([['a.js', `${a}\n`], ['b.js', b]])).get('a.js')

const source = `import {
  b as c
} from './b.js'
export {
  b as d
} from './b.js'
/** @type {import('./b.js').T} */
export const {
  e
} = {e: c}
export async function* f() {}
const where = () => new Error().stack
export {where}`
const exported = {}
const load = compileFunction(convert(source), ['exports', 'require'], {filename: 'a.js'})
load(exported, () => ({b: 1}))
assert.deepEqual({...exported}, {d: 1, e: 1, f: exported.f, where: exported.where})
assert.match(exported.where(), /a\.js:12:/)

const refused = [
  "import * as all from './b.js'",
  "import './b.js'",
  "import b from './b.js'",
  "import {default as b} from 'b'",
  "import {missing} from './b.js'",
  "import {hidden} from './b.js'",
  "export * from './b.js'",
  'export default 1',
  'export let a = 1',
  'export const {a: b} = {}',
  "const load = () => import('./b.js')",
  'import.meta.dirname',
  'await Promise.resolve()',
  'const exports = {}'
]
for (const text of refused) assert.throws(() => convert(text), SyntaxError, text)
const importing = (a, b) => `import {${b}} from './${b}.js'\nexport const ${a} = 1\n`
assert.throws(() => convert(importing('a', 'b'), importing('b', 'a')), /cycle/)
