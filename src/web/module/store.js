// SPDX-License-Identifier: MIT
// A part of /aryavarth.js: the object that open() gives. Each user has a Replica, with a cache and
// a queue of writes. The Store shows the current user's, and lets none use the token of another.
/// <reference path="replica.d.ts" />
/* global Replica, askToken, newName, encodeValue, readValue, isFile, within, errorOfReply */
/* global ANONYMOUS, PATIENCE_MS, SessionCredentials, AppCredentials, fetchWithToken, NoAnswer */
/* global isOpaqueBytes, fileOfBytes */
/* exported Store */

/** @param {WriteTarget} target */
const keyOfTarget = target => (typeof target === 'string' ? target : target.key)

/** @param {string} reason */
function signInWithoutPage(reason) {
  throw new Error(`${reason}. Give open() the option \`token\`.`)
}

class Store {
  /** @type {string | null} */
  user = null
  /** @type {string | null} */
  sub = null
  copy = true
  /** @type {NonNullable<import('../aryavarth.js').Options['signIn']>} */
  signIn = globalThis.document ? askToken : /** @type {() => never} */ (signInWithoutPage)
  /** @param {string} key */
  encodeKey = key => key.split('/').map(encodeURIComponent).join('/')
  encode = encodeValue
  decode = readValue

  #credentials
  /** The prefix as it was given, perhaps with {sub}. */
  #pattern
  /** @type {Map<string, Replica>} by the label of the owner */
  #replicas = new Map()
  /** The current user's, from enter() on. */
  #replica = /** @type {Replica} */ (/** @type {unknown} */ (undefined))
  /** @type {Replica | undefined} of the last user who was not anonymous */
  #named
  /** Questions for the token are numbered, so that a late answer brings no earlier user back. */
  #questions = {asked: 0, answered: 0}
  /** @type {Set<Promise<Identity>>} */
  #openQuestions = new Set()
  /** @type {Promise<unknown>} the anonymous writes are on their way to the user who signed in */
  #handover = Promise.resolve()
  /** @type {Set<() => void>} */
  #draws = new Set()
  #isDrawDue = false
  #isDrawing = false
  #closing = new AbortController()
  /** @type {BroadcastChannel | undefined} tells the other stores of this origin of a new user */
  #users

  /** @param {import('../aryavarth.js').Options & {url: string | URL}} options */
  constructor({url, prefix = '', token, ...options}) {
    this.url = new URL(url, globalThis.location?.href).href.replace(/\/?$/, '/')
    if (!/^https?:/.test(this.url)) throw new TypeError('open() needs the `url` of the server')
    this.prefix = this.#pattern = prefix
    this.#credentials = token
      ? new AppCredentials(this.url, token)
      : new SessionCredentials(this.url)
    Object.assign(this, options)
  }

  get #hasAppToken() {
    return this.#credentials instanceof AppCredentials
  }

  get #isPrivate() {
    return this.#hasAppToken && this.#pattern.includes('{sub}')
  }

  // ---- Opening and closing ----

  async enter() {
    const credentials = this.#credentials
    try {
      if (credentials instanceof AppCredentials) await this.#enterWithToken(credentials)
      else await this.#enterWithSession(credentials)
    } catch (error) {
      this.close()
      throw error
    }
    return this
  }

  /** @param {AppCredentials} credentials */
  async #enterWithToken(credentials) {
    await this.#identify()
      .catch(error => (error.status === 401 ? this.#identify() : Promise.reject(error)))
      .catch(error => {
        if (!error.isOfApp) throw error.name === 'TypeError' ? this.#unreachable(error) : error
        // A token() that is only slow may yet name another user.
        if (error.cause instanceof NoAnswer || !credentials.lastOwner) throw error.cause
        this.#follow(credentials.lastOwner)
      })
    if (globalThis.document) this.#users = new BroadcastChannel(`aryavarth ${this.url} users`)
    this.#users?.postMessage('changed')
    this.#listen(this.#users, 'message', () => this.#identify().catch(() => {}))
    // Without the server, the store opens empty and queues writes.
    await this.#awaitCopy(({failure}) => !!failure && failure.status !== 429)
    const {failure, hasCopy, queue, host} = this.#replica
    const isRefused = failure?.status === 401 || failure?.status === 403
    if (isRefused && !hasCopy && !queue.length && host.owner.label) throw failure
  }

  /** @param {SessionCredentials} credentials */
  async #enterWithSession(credentials) {
    const failure = await this.#signInToRead(credentials).catch(error => error)
    const {session} = credentials
    if (failure?.isOfApp && !session?.name) throw failure.cause
    if (failure && !session) throw failure.status ? failure : this.#unreachable(failure)
    this.#follow(credentials.owner)
    this.#replica.isOnline = !failure && !this.copy
    this.#listen(globalThis, 'storage', () => {
      const {name = this.user} = credentials.session ?? {name: ''}
      if (name !== this.user) location.reload() // Another page has signed in or out.
    })
    await this.#awaitCopy(() => !!failure?.isOfApp)
    if (failure?.isOfApp && !this.#replica.hasCopy && this.copy) throw failure.cause
  }

  /**
   * Signs in, which needs no leader in a cluster.
   * @param {SessionCredentials} credentials
   */
  async #signInToRead(credentials) {
    const path = 'changes?after=now&consistency=stale&prefix=' + this.encodeKey(this.prefix)
    for (;;) {
      const ms = credentials.session?.name === undefined ? undefined : PATIENCE_MS
      const reply = await within(this.fetch(path, {signal: this.#closing.signal}), ms)
      if (reply.ok) return reply.text().then(() => credentials.refreshName(ms))
      const error = await errorOfReply(reply)
      if (reply.status === 429) return credentials.refreshName(ms) // The watch waits it out.
      if (reply.status !== 401 && reply.status !== 403) throw error
      await this.renewToken(error).catch(cause => Promise.reject({cause, isOfApp: true}))
    }
  }

  /**
   * Browsers do not say why a request failed.
   * @param {Error} cause
   */
  #unreachable(cause) {
    const cors = globalThis.location ? `, or needs --cors-origin ${location.origin}` : ''
    return new Error(`${this.url} cannot be reached${cors}`, {cause})
  }

  /** @param {(replica: Replica) => boolean} isHopeless */
  async #awaitCopy(isHopeless) {
    this.#listen(globalThis, 'online', () => this.#replica.start(true))
    this.#listen(globalThis.document, 'visibilitychange', () => {
      this.#replica.start()
      if (this.#hasAppToken && !document.hidden) this.#identify().catch(() => {})
    })
    await this.#replica.ready
    if (!this.copy || this.#replica.hasCopy) return
    // A 429 may last, if the user has too many streams. The store then opens as if offline.
    const endMs = performance.now() + PATIENCE_MS
    const isBusy = () => this.#replica.failure?.status === 429 && performance.now() > endMs
    await this.#until(() => this.#replica.hasCopy || isHopeless(this.#replica) || isBusy())
    // Save the first copy at once: the page needs one to open while the server is down.
    await this.#replica.saveCopy()
  }

  /**
   * @param {EventTarget | undefined} target
   * @param {string} type
   * @param {() => void} listener is called until close()
   */
  #listen(target, type, listener) {
    target?.addEventListener?.(type, listener, {signal: this.#closing.signal})
  }

  close() {
    this.#closing.abort()
    this.#users?.close()
    this.#users = undefined
    if (this.#credentials instanceof SessionCredentials) this.#credentials.endBackoff()
    for (const replica of this.#replicas.values()) replica.close()
    this.#drawSoon()
  }

  async signOut({loseWrites = false} = {}) {
    const replica = this.#named ?? this.#replica
    const named = [...this.#replicas.values()].filter(({host}) => host.owner.label)
    const known = [...new Set([replica, ...named])]
    /** @param {Replica} one resolves to the error that forbids erasing its tables, if any */
    const findObstacle = one =>
      one.recoverDrafts().then(one.hasSavedWrites).then(
        hasWrites => hasWrites && new Error('Another page has an unsaved write'),
        cause => new Error('Cannot check for unsaved writes; retry, or use loseWrites', {cause})
      )
    // A session ends at once, even if the page leaves.
    const obstacles = this.#hasAppToken ? await Promise.all(known.map(findObstacle)) : []
    const idle = known.filter((one, i) => !obstacles[i] && !one.queue.length)
    if (!idle.includes(replica) && !loseWrites)
      throw replica.queue.length ? new Error(replica.status) : obstacles[0]
    const leaving = new Set([replica, ...idle])
    for (const one of leaving) this.#drop(one)
    await Promise.all([...leaving].map(one => one.erase()))
    if (!this.#hasAppToken) globalThis.location?.reload()
  }

  /** @param {Replica} replica whose user has signed out, here or in another page */
  #drop(replica) {
    replica.close()
    replica.revokeLinks()
    this.#replicas.delete(replica.host.owner.label)
    const isLast = replica === (this.#named ?? this.#replica)
    if (isLast) this.#credentials.forget(this.#replica.host.owner)
    if (isLast) this.#named = undefined
    this.#questions.answered = ++this.#questions.asked
    if (replica === this.#replica && (this.#hasAppToken || !globalThis.location))
      this.#follow(ANONYMOUS)
  }

  // ---- Users and their tokens ----

  /** Resolves to the token and its owner, and shows that owner's keys. */
  async #identify() {
    const number = ++this.#questions.asked
    const question = this.#credentials.identify()
    this.#openQuestions.add(question)
    const identity = await question.finally(() => this.#openQuestions.delete(question))
    if (number < this.#questions.answered) return identity
    this.#questions.answered = number
    if (!this.#closing.signal.aborted) this.#follow(identity.owner)
    return identity
  }

  /** @param {Replica} [replica] The token must be one of its owner. */
  async #identifyAs(replica) {
    const identity = await this.#identify()
    if (replica && identity.owner.label !== replica.host.owner.label)
      throw new Error('The user has changed')
    return identity
  }

  /** @param {Owner} owner */
  #follow(owner) {
    const old = this.#replica
    const next = this.#replicas.get(owner.label) ?? this.#newReplica(owner)
    if (next === old) return
    old?.stop()
    old?.revokeLinks()
    this.#replicas.set(owner.label, (this.#replica = next))
    if (owner.label) this.#named = next
    this.user = owner.name
    this.sub = owner.sub ?? null
    this.prefix = next.host.prefix
    if (this.#credentials instanceof AppCredentials) this.#credentials.lastOwner = owner
    else if (old && !old.host.owner.label && owner.label) this.#handover = old.handOver(next)
    this.#users?.postMessage('changed')
    this.#closing.signal.aborted ? next.close() : next.start(true)
    this.#drawSoon()
  }

  /** @param {Owner} owner */
  #newReplica(owner) {
    if (this.#isPrivate && owner.label && !owner.sub)
      throw new RangeError('The prefix has {sub}, but the token is not a JWT')
    const sub = this.#isPrivate && owner.sub
    /** @type {Replica} */
    const replica = new Replica(this, {
      owner,
      prefix: sub ? this.#pattern.replaceAll('{sub}', sub) : this.#pattern,
      hasPrefix: !this.#isPrivate || !!sub,
      hasAppToken: this.#hasAppToken,
      fetch: (path, options, isOnce) => this.#request(path, options, replica, isOnce),
      confirmTerm: term => this.#confirmTerm(replica, term),
      signInToWrite: error => this.#signInToWrite(error),
      onWatchError: error => this.#signInToWatch(error),
      onName: name => {
        if (!owner.label || !(this.#credentials instanceof AppCredentials)) return
        this.#credentials.remember(Object.assign(owner, {name}))
        if (replica === this.#replica) this.user = name
      },
      onChange: isUrgent => (isUrgent ? this.#draw() : this.#drawSoon()),
      onErased: () => (this.#hasAppToken ? this.#drop(replica) : replica.close())
    })
    return replica
  }

  /**
   * @param {string} path
   * @param {RequestInit} [options]
   * @param {Replica} [replica] The request goes out only with a token of its owner.
   * @param {boolean} [isOnce] Otherwise a 401 makes the store ask the app once more.
   */
  async #request(path, options, replica, isOnce = !this.#hasAppToken) {
    const send = async () => {
      const {token} = await this.#identifyAs(replica)
      if (replica && !replica.host.hasPrefix) throw this.#signedOut()
      return fetchWithToken(this.url, path, token, options)
    }
    if (isOnce) return send()
    const reply = await send().catch(error => (error.status === 401 ? null : Promise.reject(error)))
    if (reply && reply.status !== 401) return reply
    await reply?.body?.cancel()
    return send()
  }

  #signedOut = () => Object.assign(new Error('Nobody is signed in'), {status: 401})

  /**
   * @param {string} path
   * @param {RequestInit} [options]
   * @returns {Promise<Response>}
   */
  fetch(path, options) {
    if (this.#credentials instanceof SessionCredentials)
      return fetchWithToken(this.url, path, this.#credentials.session?.token, options)
    return this.#request(path, options, undefined, options?.body instanceof ReadableStream)
  }

  /** @param {{status?: number, message: string}} error */
  async renewToken(error = {status: 401, message: 'sign in'}) {
    if (error.status !== 401 && error.status !== 403) throw error
    const signIn = () => {
      this.#checkOpen()
      return this.signIn(error.message, this.url)
    }
    if (this.#credentials instanceof SessionCredentials) return this.#credentials.renew(signIn)
    this.#credentials.renew()
    await this.#identify()
    this.#replica.start(true)
    await this.#replica.ready
  }

  /** @param {Failure} error */
  async #signInToWrite(error) {
    const credentials = this.#credentials
    if (credentials instanceof AppCredentials) return false
    return this.renewToken(error).then(() => !!credentials.session?.token, () => false)
  }

  /** @param {Failure} error */
  async #signInToWatch(error) {
    if (this.#hasAppToken) throw error
    await this.renewToken(error)
    await this.#identify()
    await this.#handover
    if (this.#replicas.size > 1) globalThis.location?.reload() // The user is another one.
  }

  // ---- Reading ----

  get isOnline() {
    return this.#replica?.isOnline ?? false
  }

  get status() {
    return this.#replica.status
  }

  list = (prefix = this.prefix) => this.#replica.list(prefix)

  /** @param {string} key */
  get = key => this.#replica.get(key)

  /** @param {string} key */
  link = key => this.#replica.link(key)

  /** @param {string} [prefix] */
  look = prefix => this.#replica.look(prefix)

  /** @param {() => void} draw */
  live = draw => {
    this.#draws.add(draw)
    draw()
    return () => this.#draws.delete(draw)
  }

  #drawSoon() {
    if (this.#isDrawDue) return
    this.#isDrawDue = true
    setTimeout(() => {
      this.#isDrawDue = false
      this.#draw()
    })
  }

  /** A listener that throws is reported, and stops neither the others nor a write. */
  #draw() {
    if (this.#isDrawing) return
    this.#isDrawing = true
    for (const draw of this.#draws) {
      try {
        draw()
      } catch (error) {
        setTimeout(() => {
          throw error
        })
      }
    }
    this.#isDrawing = false
  }

  /** @param {() => boolean} holds */
  #until(holds) {
    return new Promise(resolve => {
      const check = () => holds() && resolve(this.#draws.delete(check))
      this.live(check)
    })
  }

  // ---- Writing ----

  #checkOpen() {
    if (this.#closing.signal.aborted) throw new Error('The store is closed')
  }

  /**
   * @param {WriteTarget} target
   * @param {unknown} value
   */
  async set(target, value) {
    if (isFile(value)) throw new TypeError('A file needs a new key. Use add().')
    if (isOpaqueBytes(value) && this.encode === encodeValue)
      throw new TypeError('JSON cannot hold these bytes. Use add(), or pass a typed array.')
    await this.#write(target, value)
  }

  /** @param {WriteTarget} target */
  remove = target => this.#write(target, undefined)

  /**
   * @param {string} folder
   * @param {unknown} value
   */
  async add(folder, value) {
    const file = isFile(value) ? '/' + (/** @type {File} */ (value).name ?? 'file') : ''
    const key = folder + newName() + file
    // The app has kept the prefix of an earlier user.
    if (this.#replicaOfKey(key) !== this.#replica) throw new Error('The user has changed')
    await this.#write({key}, this.encode === encodeValue ? fileOfBytes(value) : value)
    return key
  }

  /**
   * A key with a user's {sub} is that user's. Any other key is the shown user's.
   * @param {string} key
   */
  #replicaOfKey(key) {
    const replicas = this.#isPrivate ? [this.#replica, ...this.#replicas.values()] : []
    return replicas.find(({host}) => key?.startsWith(host.prefix)) ?? this.#replica
  }

  /**
   * A write for the user who is shown is rejected if the app names another. The app may still save
   * a key of an earlier user, which then waits for that user.
   * @param {WriteTarget} target
   * @param {unknown} value
   */
  async #write(target, value) {
    this.#checkOpen()
    const credentials = this.#credentials
    const replica = this.#replicaOfKey(keyOfTarget(target))
    // A key stands for its cached item. Until a cache has loaded, the app may take a key for
    // missing and set a default, which must not replace the real value.
    const isUnseen = typeof target === 'string' && !replica.hasCopy
    const isBlind = isUnseen && (!this.copy || value === undefined)
    if (replica !== this.#replica) return replica.write(target, value, {isBlind})
    if (credentials instanceof SessionCredentials) {
      const {label} = replica.host.owner
      const hasChanged = label && label !== credentials.owner.label
      const confirm = hasChanged ? () => this.#confirmSession(label) : undefined
      return replica.write(target, value, {isBlind, confirm})
    }
    // All visitors of a browser share the anonymous queue, and no user could send it.
    if (!replica.host.owner.label) {
      this.#identify().catch(() => {}) // Somebody may have signed in.
      throw this.#signedOut()
    }
    const term = credentials.termOf(replica.host.owner)
    /** @param {string} key */
    const confirm = async key => ((await this.#isAuthorNamed(replica, key)) ? undefined : term)
    const options = {isBlind, confirm, term: this.#isPrivate ? term : undefined}
    return replica.write(target, value, options)
  }

  /**
   * Rejects if signIn has given the token of another user than LABEL, or if the server cannot say
   * whose token it is.
   * @param {string} label
   * @returns {Promise<undefined>}
   */
  async #confirmSession(label) {
    const {owner} = await this.#identify().catch(cause => {
      if (cause.status === 401) return {owner: ANONYMOUS}
      throw new Error('The user may have changed, and the server cannot be asked', {cause})
    })
    if (owner.label && owner.label !== label) throw new Error('The user has changed')
  }

  /**
   * Resolves to true if the app names the user of SHOWN, and rejects if it names somebody else or
   * nobody. If token() rejects, the app is offline. The answer is then false, for a key that the
   * user may write and unless an open question names somebody else. With {sub}, it is also false
   * if token() is slow.
   * @param {Replica} shown
   * @param {string} key
   */
  async #isAuthorNamed(shown, key) {
    const earlier = [...this.#openQuestions]
    const {label} = shown.host.owner
    /** @param {Error & {isOfApp?: boolean}} error */
    const expectOffline = async error => {
      if (!error.isOfApp || error.cause instanceof NoAnswer) throw error
      if (!this.#isPrivate && !shown.mayWrite(key)) throw error
      for (const other of await Promise.allSettled(earlier))
        if (other.status === 'fulfilled' && other.value.owner.label !== label) throw error
      if (shown !== this.#replica) throw error
    }
    /** @param {Error} error */
    const expectSlow = error => (error instanceof NoAnswer ? undefined : Promise.reject(error))
    const asking = this.#identify().catch(expectOffline)
    const answer = await (this.#isPrivate ? within(asking, PATIENCE_MS).catch(expectSlow) : asking)
    if (answer && !answer.owner.label) throw this.#signedOut()
    if (answer && answer.owner.label !== label) throw new Error('The user has changed')
    return !!answer
  }

  /**
   * @param {Replica} replica
   * @param {string} term
   */
  async #confirmTerm(replica, term) {
    const {owner} = await this.#identifyAs(replica)
    return this.#credentials instanceof AppCredentials && this.#credentials.termOf(owner) === term
  }

  /** @param {WriteTarget} target */
  undo = target => this.#replica.undo(keyOfTarget(target))

  /** @param {WriteTarget} target */
  incr = async (target, by = 1) => {
    this.#checkOpen()
    return this.#replica.incr(keyOfTarget(target), by)
  }

  /**
   * @param {string} key
   * @param {unknown} value
   */
  present = async (key, value = {}) => {
    this.#checkOpen()
    return this.#replica.present(key, fileOfBytes(value))
  }

  /** @returns {Promise<void>} */
  async flush() {
    const replica = this.#replica
    const isOver = () => this.#closing.signal.aborted || replica !== this.#replica
    await this.#until(() => isOver() || replica.queue.every(({refused}) => refused))
    // The queue of an anonymous page goes to the user who has signed in.
    const isHandedOver = replica !== this.#replica && !replica.host.owner.label
    if (isHandedOver) await this.#handover
    if (replica.queue.length) throw new Error(replica.status)
    if (isHandedOver) await this.flush()
  }
}
