// SPDX-License-Identifier: MIT
// An app that watches its settings, and prints them as a JSON line after each change.
//     node app.mjs PREFIX
import {connect} from 'aryavarth/client'

const prefix = process.argv[2]
let settings = {}
for await (const {event, key, value} of connect().watch(prefix)) {
  if (event === 'reset') settings = {}
  else if (event === 'set') settings[key.slice(prefix.length)] = value
  else delete settings[key.slice(prefix.length)]
  console.log(JSON.stringify(settings))
}
