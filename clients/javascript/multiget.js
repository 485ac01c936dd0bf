// SPDX-License-Identifier: MIT
// A multi-get: a short list of keys goes in the URL, and a long one in the body of a POST.
import {now} from './clock.js'
import {AryavarthError, TooLarge, Unavailable, isTransient} from './errors.js'
import {checkKey, keyField, queryOf} from './keys.js'
import {jsonOf} from './messages.js'

const KEYS_MAX = 1000
/** Servers and proxies take 8 KiB by default. The rest is for the path of the address. */
const TARGET_BYTES_MAX = 7 * 1024

/**
 * Whether ERROR of the POST comes from an older server or from a gateway, which may take a GET.
 * @param {unknown} error
 */
const isUnsupported = error => error instanceof AryavarthError &&
  (error.status === 404 || !error.problem) && !isTransient(error)

/**
 * A refused POST is not remembered, because the next node or shard may be newer.
 * @param {import('./failover.js').Failover} failover
 * @param {string[]} keys
 * @param {import('./client.js').CallOptions} options
 * @returns {Promise<Record<string, any>[]>} the items of the keys that exist
 */
export async function multiGet(failover, keys, {timeout = failover.timeout, signal}) {
  const key = [...new Set(keys.map(checkKey))]
  if (key.length > KEYS_MAX)
    throw new TooLarge(`a multi-get takes at most ${KEYS_MAX} keys, not ${key.length}; split them`)
  const include = 'meta,value'
  const path = '/keys' + queryOf({key, include})
  if (path.length > TARGET_BYTES_MAX) {
    const deadline = now() + timeout
    const headers = {'content-type': 'application/json'}
    const body = JSON.stringify(key.map(keyField))
    const request = {method: 'POST', path: `/multiget?include=${include}`, headers, body}
    try {
      return jsonOf(await failover.send({...request, isRead: true}, {timeout, signal}), 'keys').keys
    } catch (error) {
      if (!isUnsupported(error)) throw error
    }
    timeout = deadline - now()
    if (timeout <= 0) throw new Unavailable('the multi-get was not done within the timeout')
  }
  return jsonOf(await failover.send({path}, {timeout, signal}), 'keys').keys
}
