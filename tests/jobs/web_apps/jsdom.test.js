/** @jest-environment jsdom */
// SPDX-License-Identifier: MIT
// jsdom lacks fetch, so the client can make no call there. But a test must be able to load a file
// that uses the package.
/* global expect, test */

test('the package loads in jsdom', () => {
  expect(require('aryavarth').open).toBeInstanceOf(Function)
  expect(require('aryavarth/client').connect().get).toBeInstanceOf(Function)
  expect(new (require('aryavarth/keyv').KeyvAryavarth)().get).toBeInstanceOf(Function)
})
