// SPDX-License-Identifier: MIT
// Writes the generated files that package.json names: the module for web pages with its types, and
// in commonjs/ a copy of that module and of the client, for `require`.
// package.json gives `require` that copy only where the loader takes no ES module, as in Jest:
// its conditions `module` and `module-sync` come first. So the client still loads in a new Node if
// a package manager has blocked this script.
// npm runs this when it installs from git, so it needs no shell and no dependency.
import {mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync} from 'node:fs'
import {toCommonJs} from './commonjs.js'

/** @param {string} path */
const read = path => readFileSync(path, 'utf8')

/**
 * @param {string} folder
 * @param {string} ending
 * @returns {[string, string][]} the names and texts of these files
 */
const filesIn = (folder, ending) => readdirSync(folder).filter(name => name.endsWith(ending)).sort()
  .map(name => [name, read(`${folder}/${name}`)])

const parts = filesIn('src/web/module', '.js').map(([, text]) => text)
const pageModule = [read('src/web/aryavarth.js'), read('src/web/values.js'), ...parts].join('')
const pageTypes = read('src/web/aryavarth.d.ts')
writeFileSync('aryavarth.js', pageModule)
writeFileSync('aryavarth.d.ts', pageTypes)

// The folder's own package.json makes its files CommonJS, for Node and for TypeScript. So the files
// keep their names, and the types their text.
const copies = [
  ['package.json', '{"type": "commonjs"}\n'],
  ...toCommonJs(new Map([['aryavarth.js', pageModule], ...filesIn('clients/javascript', '.js')])),
  ['aryavarth.d.ts', pageTypes],
  ...filesIn('clients/javascript', '.d.ts')
]
rmSync('commonjs', {recursive: true, force: true})
mkdirSync('commonjs')
for (const [name, text] of copies) writeFileSync(`commonjs/${name}`, text)
