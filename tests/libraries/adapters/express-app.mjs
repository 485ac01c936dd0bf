// SPDX-License-Identifier: MIT
// The Express app of failover.py, which puts the manual's lines in place of the marker.
import express from 'express'

const app = express()
export const secret = 'only for tests'
// MANUAL

const show = ({session}, response) => response.json([session?.user, session?.visits])
app.get('/read', show)
app.get('/login', (request, response, next) => request.session.regenerate(error => {
  Object.assign(request.session, {user: request.query.user, visits: 0})
  next(error)
}), show)
app.get('/write', (request, response) => {
  request.session.visits++
  show(request, response)
})
app.get('/logout', (request, response, next) => request.session.destroy(next), show)
const server = app.listen(0, '127.0.0.1', () => console.log(server.address().port))
