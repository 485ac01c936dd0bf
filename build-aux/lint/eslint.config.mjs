// SPDX-License-Identifier: MIT
// ESLint's rules. script/lint copies this file beside the locked packages, and names the files.
import js from '@eslint/js'
import typescript from '@typescript-eslint/parser'
import globals from 'globals'

export default [
  js.configs.recommended,
  {
    languageOptions: {globals: globals.browser},
    rules: {eqeqeq: 'error', 'max-len': ['error', 100], 'max-lines': ['error', 600]}
  },
  {files: ['src/web/**/*.js'], languageOptions: {sourceType: 'script'}},
  // tsc finds undefined names. ESLint takes types for such, and their parameters for unused.
  {
    files: ['clients/**/*.ts', 'examples/**/*.ts'],
    languageOptions: {parser: typescript},
    rules: {'no-undef': 'off', 'no-unused-vars': ['error', {args: 'none'}]}
  },
  {files: ['clients/**'], rules: {'max-lines-per-function': ['error', 70]}},
  {files: ['tests/**', 'examples/node/**'], languageOptions: {globals: globals.node}}
]
