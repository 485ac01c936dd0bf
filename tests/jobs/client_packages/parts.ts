// SPDX-License-Identifier: MIT
// Promise: TypeScript finds the types of each part of the package. It fails if an expected error
// does not come, as with the type `any`.
import {open} from 'aryavarth'
import {connect} from 'aryavarth/client'
import {AryavarthStore} from 'aryavarth/express-session'
import {KeyvAryavarth} from 'aryavarth/keyv'

new AryavarthStore({client: connect()}).on('connect', () => {})
new KeyvAryavarth({client: connect()})
// @ts-expect-error
open({prefix: 1})
// @ts-expect-error
connect({timeout: '1'})
// @ts-expect-error
new AryavarthStore({client: 1})
// @ts-expect-error
new KeyvAryavarth({client: 1})
