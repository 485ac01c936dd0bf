// SPDX-License-Identifier: MIT
// Promise: `require` and `import` give the same names and the same classes of errors.
const assert = require('node:assert/strict')

async function main() {
  for (const part of ['', '/client', '/express-session', '/keyv']) {
    const [required, imported] = [require(`aryavarth${part}`), await import(`aryavarth${part}`)]
    assert.match(require.resolve(`aryavarth${part}`), /commonjs/)
    assert.deepEqual(Object.keys(required).sort(), Object.keys(imported))
    for (const [name, value] of Object.entries(imported)) {
      assert.equal(typeof required[name], typeof value, name)
      if (value.prototype instanceof Error) assert.equal(required[name], value, name)
    }
  }
  await assert.rejects(require('aryavarth').open(), /needs the `url`/)

  // An adapter takes a client that was loaded the other way, and the app catches its errors.
  const {connect, NotAllowed} = await import('aryavarth/client')
  const {KeyvAryavarth} = require('aryavarth/keyv')
  const client = connect({fetch: async () => new Response('', {status: 403})})
  await assert.rejects(new KeyvAryavarth({client}).setMany([{key: 'a', value: 'b'}]), NotAllowed)
}

main()
