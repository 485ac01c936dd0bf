// SPDX-License-Identifier: MIT
// Writes the module for web pages and its types into the top folder, where package.json names them.
// npm runs this when it installs from git, so it needs no shell.
import {copyFileSync, readFileSync, readdirSync, writeFileSync} from 'node:fs'

const names = readdirSync('src/web/module').filter(name => name.endsWith('.js')).sort()
const parts = ['aryavarth.js', 'values.js', ...names.map(name => `module/${name}`)]
writeFileSync('aryavarth.js', parts.map(part => readFileSync(`src/web/${part}`, 'utf8')).join(''))
copyFileSync('src/web/aryavarth.d.ts', 'aryavarth.d.ts')
