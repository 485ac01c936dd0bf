// SPDX-License-Identifier: MIT
// Promise: the adapters' declarations fit those of their frameworks.
// Tier: compiled by adapters.py.
import {connect} from 'aryavarth/client'
import {AryavarthStore} from 'aryavarth/express-session'
import {KeyvAryavarth} from 'aryavarth/keyv'
import session from 'express-session'
import type {IEventEmitter} from 'hookified'
import Keyv5 from 'keyv'
import Keyv6, {type KeyvStorageAdapter} from 'keyv6'

session({secret: 's', store: new AryavarthStore({client: connect(), prefix: 'a/', ttl: 1})})
new Keyv5(new KeyvAryavarth({client: connect(), prefix: 'a/'}))
// The constructor of Keyv 6 takes any type. Of an event emitter, it calls only on().
new Keyv6(new KeyvAryavarth() satisfies Omit<KeyvStorageAdapter, keyof IEventEmitter>)
// @ts-expect-error a TTL is a number
new AryavarthStore({ttl: '1h'})
// @ts-expect-error the client has the servers
new KeyvAryavarth({servers: []})
