// SPDX-License-Identifier: MIT
// Converts the package's ES modules to CommonJS, line for line, so that stack traces fit both.
// It is no parser: `npm install` from git must run it without a dependency. It rewrites a few forms
// of import and export at the start of a line. Node then compiles the result, and so refuses the
// other forms.
import {compileFunction} from 'node:vm'

const NAME = String.raw`[\w$]+`
const IMPORT_NAMES = /^import \{([^}]*)\} from '(.*?)'$/gm
/** Only of a package. Ours have no default export. */
const IMPORT_DEFAULT = new RegExp(String.raw`^import (${NAME}) from '(\w.*?)'$`, 'gm')
const EXPORT_NAMES = /^export \{([^}]*)\}(?: from '(.*?)')?$/gm
/** Without `let`, because CommonJS has no live bindings. */
const EXPORT_DECLARATION = new RegExp(
  String.raw`^export ((?:class|const|(?:async )?function\*?) (?:(${NAME})|\{([^}]*)\}))`, 'gm')
/** Jest's environment jsdom lacks these globals, and the client needs them while it loads. */
const CODECS = "const {TextDecoder, TextEncoder} = require('node:util'); "

/** @typedef {{text: string, exported: string[], imported: [string, string][]}} Converted */

/**
 * @param {string} list such as `a, b as c`
 * @returns {[string, string][]} each name before and after `as`
 */
function pairsOf(list) {
  return list.split(',').map(item => item.trim()).filter(Boolean).map(item => {
    const match = new RegExp(`^(${NAME})(?: as (${NAME}))?$`).exec(item)
    if (!match || match.includes('default')) throw new SyntaxError(`unknown syntax: ${item}`)
    return [match[1], match[2] ?? match[1]]
  })
}

/**
 * @param {string} source
 * @returns {Converted} `imported` has each name with its module
 */
function convertOne(source) {
  /** @type {Map<string, string>} each export, with its expression */
  const exported = new Map()
  /** @type {[string, string][]} */
  const imported = []
  const body = source
    .replace(IMPORT_NAMES, (_, list, from) => {
      for (const [name] of pairsOf(list)) imported.push([name, from])
      return `const {${list.replaceAll(' as ', ': ')}} = require('${from}');`
    })
    .replace(IMPORT_DEFAULT, "const $1 = require('$2');")
    .replace(EXPORT_NAMES, (statement, list, from) => {
      for (const [name, alias] of pairsOf(list)) {
        exported.set(alias, from ? `require('${from}').${name}` : name)
        if (from) imported.push([name, from])
      }
      return ';' + statement.replace(/.+/g, '')
    })
    .replace(EXPORT_DECLARATION, (_, declaration, name, list) => {
      for (const [one] of pairsOf(name ?? list)) exported.set(one, one)
      return declaration
    })
    .replaceAll('import.meta.url', "require('node:url').pathToFileURL(__filename).href")
    .replaceAll('await import(', 'await require(') // By default, Jest refuses import().
  const assignments = [...exported].map(([name, value]) => `exports.${name} = ${value};\n`)
  const head = `'use strict'; ${/\bText(De|En)coder\b/.test(body) ? CODECS : ''}`
  const text = `${head}${body}Object.defineProperty(exports, '__esModule', {value: true});\n`
  // The reserved word makes any other import() a syntax error, except in a comment or a string.
  compileFunction(text.replaceAll('import(', 'export('), ['exports', 'require', '__filename'])
  return {text: text + assignments.join(''), exported: [...exported.keys()], imported}
}

/**
 * Refuses what `require` would silently make undefined: a missing export, and a cycle of imports.
 * @param {Map<string, Converted>} modules
 * @param {string[]} chain The last file is checked. Each is imported by the one before.
 */
function checkImports(modules, chain) {
  const file = chain[chain.length - 1]
  const others = new Set()
  for (const [name, from] of modules.get(file)?.imported ?? []) {
    if (!from.startsWith('.')) continue
    const other = from.slice('./'.length)
    if (!modules.get(other)?.exported.includes(name))
      throw new SyntaxError(`${file} imports ${name}, but ${from} has no such export`)
    if (chain.includes(other))
      throw new SyntaxError(`the imports form a cycle: ${[...chain, other].join(', ')}`)
    others.add(other)
  }
  for (const other of others) checkImports(modules, [...chain, other])
}

/**
 * @param {Map<string, string>} sources the modules of one folder, by their file names
 * @returns {Map<string, string>} the same in CommonJS
 */
export function toCommonJs(sources) {
  const modules = new Map([...sources].map(([file, source]) => {
    try {
      return [file, convertOne(source)]
    } catch (cause) {
      const message = `${file} has no CommonJS form; use the forms of build-aux/commonjs.js`
      throw new SyntaxError(message, {cause})
    }
  }))
  for (const file of modules.keys()) checkImports(modules, [file])
  return new Map([...modules].map(([file, {text}]) => [file, text]))
}
