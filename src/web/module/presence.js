// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: present(). A heartbeat renews a key with a TTL while a page is visible.
/* exported Presence */

class Presence {
  /** @type {Map<string, AbortController>} by key */
  #heartbeats = new Map()

  /**
   * Replaces an earlier heartbeat of KEY. Resolves after the first beat.
   * @param {string} key
   * @param {Blob} body
   * @param {(query: string, options: RequestInit) => Promise<Response>} ask sends a request for KEY
   * @param {(reply: Response) => unknown} onStored
   */
  start(key, body, ask, onStored) {
    const heartbeat = new AbortController()
    const {signal} = heartbeat
    this.#heartbeats.get(key)?.abort()
    this.#heartbeats.set(key, heartbeat)
    let etag = '*' // Other pages of the same user may write the key, too.
    const beat = async () => {
      if (globalThis.document?.hidden) return
      const reply = await ask('?ttl=60', {method: 'PUT', body, signal}).catch(() => null)
      if (!reply?.ok) return
      etag = reply.headers.get('ETag') ?? etag
      onStored(reply)
    }
    const leave = () =>
      ask('', {method: 'DELETE', headers: {'If-Match': etag}, keepalive: true}).catch(() => {})
    /** @type {any} Node's timer is an object. */
    const timer = setInterval(beat, 30000)
    timer.unref?.()
    signal.addEventListener('abort', () => clearInterval(timer))
    globalThis.document?.addEventListener('visibilitychange', beat, {signal})
    globalThis.addEventListener?.('pagehide', leave, {signal})
    return beat()
  }

  /** The keys then expire. */
  stop() {
    for (const heartbeat of this.#heartbeats.values()) heartbeat.abort()
    this.#heartbeats.clear()
  }
}
