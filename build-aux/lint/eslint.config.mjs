// SPDX-License-Identifier: MIT
// ESLint's rules. script/lint copies this file beside the locked packages, and names the files.
import js from '@eslint/js'
import globals from 'globals'

export default [
  js.configs.recommended,
  {
    languageOptions: {globals: globals.browser},
    rules: {eqeqeq: 'error', 'max-len': ['error', 100], 'max-lines': ['error', 600]}
  },
  {files: ['src/web/**/*.js'], languageOptions: {sourceType: 'script'}},
  {files: ['tests/**'], languageOptions: {globals: globals.node}}
]
