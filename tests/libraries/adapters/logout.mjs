// SPDX-License-Identifier: MIT
// Promise: in a real Express app, a slow request that changes its session does not undo a logout.
// Tier: a real server, from adapters.py.
import assert from 'node:assert/strict'
import {once} from 'node:events'
import {test} from 'node:test'
import {promisify} from 'node:util'
import {connect} from 'aryavarth/client'
import {AryavarthStore} from 'aryavarth/express-session'
import express from 'express'
import session from 'express-session'

const kv = connect({timeout: 120})
const newStore = () => new AryavarthStore({client: kv, prefix: 'logout'})
const call = (object, name, ...rest) => promisify(object[name]).apply(object, rest)
const stored = async () => {
  const users = []
  for await (const {value} of kv.list('logout/')) users.push(value.user)
  return users
}

/** Logs in as `old`. A second request takes STEPS, and sets the user `new`. Returns the users. */
async function usersAfter(steps) {
  await kv.deletePrefix('logout/')
  const app = express()
  app.use(session({store: newStore(), secret: 's', resave: false, saveUninitialized: false}))
  app.get('/:user', async (request, response) => {
    for (const step of request.params.user === 'new' ? steps : []) {
      // The logout comes from another process.
      if (step === 'logout') await call(newStore(), 'destroy', request.sessionID)
      else await call(request.session, step)
    }
    request.session.user = request.params.user
    response.send('done')
  })
  const server = app.listen(0, '127.0.0.1')
  await once(server, 'listening')
  try {
    let cookie = ''
    for (const user of ['old', 'new']) {
      const url = `http://127.0.0.1:${server.address().port}/${user}`
      const response = await fetch(url, {headers: {cookie}})
      assert.equal(await response.text(), 'done')
      cookie = response.headers.get('set-cookie')?.split(';')[0]
    }
    return await stored()
  } finally {
    server.close()
    server.closeAllConnections()
  }
}

for (const [steps, users] of [
  ['save reload', ['new']],
  ['regenerate save', ['new']],
  ['logout regenerate', ['new']],
  ['logout', []],
  ['reload logout', []],
  ['logout save', []],
  ['regenerate save logout', []]
]) {
  test(`${steps}, and a change`, async () => {
    assert.deepEqual(await usersAfter(steps.split(' ')), users)
  })
}
