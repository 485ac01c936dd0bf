// SPDX-License-Identifier: MIT
// The driver of the JavaScript client, on its standard input and output.
import {createInterface} from 'node:readline'
import {drive} from './drive.mjs'

await drive(createInterface({input: process.stdin}), line => process.stdout.write(line))
