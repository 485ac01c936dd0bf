// SPDX-License-Identifier: MIT
// An Express app in CommonJS, with sessions and a cache. The job writes sessions.js from the
// manual.
const express = require('express')
const {Keyv} = require('keyv')
const {KeyvAryavarth} = require('aryavarth/keyv')
const useSessions = require('./sessions.js')

const app = express()
const cache = new Keyv(new KeyvAryavarth(), {namespace: 'pages', throwOnErrors: true})
useSessions(app, 'a secret')

app.post('/login/:user', (request, response) => {
  Object.assign(request.session, {user: request.params.user, visits: 0})
  response.json({})
})

app.post('/logout', (request, response, next) =>
  request.session.destroy(error => (error ? next(error) : response.json({}))))

app.use((request, response, next) => (request.session.user ? next() : response.sendStatus(401)))

app.post('/visit', async ({session}, response) => {
  await cache.set(session.user, ++session.visits, 600_000)
  response.json({})
})

app.get('/me', async ({session: {user, visits}}, response) =>
  response.json({user, visits, cached: await cache.get(user)}))

module.exports = app
