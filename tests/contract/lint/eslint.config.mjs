// SPDX-License-Identifier: MIT
// ESLint's rules for every JavaScript file that `ignores` does not name. `.ci/run description`
// copies this file beside the locked packages, and runs ESLint in the root of the repository.
import js from '@eslint/js'
import globals from 'globals'

const pages = ['aryavarth', 'try']
const browse = [
  'compare', 'editor', 'files', 'list', 'main', 'names', 'parts', 'place', 'server', 'stored',
  'text', 'undo', 'value', 'versions'
]
const tests = ['lib', 'module', 'past', 'places', 'test']

export default [
  {
    ignores: [
      'build/',
      'src/api/module.js',
      ...pages.map(name => `src/web/${name}.js`),
      ...browse.map(name => `src/web/browse/${name}.js`),
      ...tests.map(name => `tests/clients/browse/${name}.mjs`),
      'tests/clients/events.mjs',
      'tests/clients/generated.mjs',
      'tests/clients/node-fetch.mjs'
    ]
  },
  js.configs.recommended,
  {
    languageOptions: {globals: globals.browser},
    rules: {eqeqeq: 'error', 'max-len': ['error', 100], 'max-lines': ['error', 600]}
  },
  {files: ['src/web/**/*.js'], languageOptions: {sourceType: 'script'}},
  {files: ['tests/**'], languageOptions: {globals: globals.node}}
]
