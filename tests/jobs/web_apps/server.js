// SPDX-License-Identifier: MIT
// Serves app.js:   node server.js HOST PORT
const {subscribe} = require('node:diagnostics_channel')
const app = require('./app.js')

// Shows the job that a request has met the outage.
subscribe('undici:client:connectError', () => console.log(`${process.pid} connects`))
app.listen(process.argv[3], process.argv[2])
