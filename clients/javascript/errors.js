// SPDX-License-Identifier: MIT
// The errors of the client, and which response becomes which. client.d.ts says what each means.

/** @typedef {Partial<import('./client.js').AryavarthError>} Problem */
/** @typedef {import('./client.js').AryavarthError} AryavarthError */
/** @typedef {import('./client.js').OutcomeUnknown} OutcomeUnknown */

function defineClasses() {
  class AryavarthError extends Error {
    /**
     * @param {string} message
     * @param {Problem} [from]
     */
    constructor(message, {status, problem, details, retryAfter, expires} = {}) {
      super(message)
      this.name = new.target.name
      this.status = status
      this.problem = problem
      this.details = details
      this.retryAfter = retryAfter
      this.expires = expires
    }
  }
  return {
    AryavarthError,
    DecodeError: class extends AryavarthError {},
    LivesElsewhere: class extends AryavarthError {},
    Locked: class extends AryavarthError {},
    LockLost: class extends AryavarthError {},
    NotAllowed: class extends AryavarthError {},
    OutcomeUnknown: class extends AryavarthError {},
    PreconditionFailed: class extends AryavarthError {},
    RateLimited: class extends AryavarthError {},
    StorageFull: class extends AryavarthError {},
    TooLarge: class extends AryavarthError {},
    Unavailable: class extends AryavarthError {}
  }
}

/**
 * A program may load this file twice, by `import` and by `require`. Both copies take the classes of
 * the first, so that `instanceof` holds. Raise the number with each change of `defineClasses`:
 * another version of the package may be loaded too.
 */
const REGISTRY = Symbol.for('aryavarth.errors.1')

/** @returns {ReturnType<typeof defineClasses>} With a frozen globalThis, each copy has its own. */
function sharedClasses() {
  const value = Reflect.get(globalThis, REGISTRY) ?? Object.freeze(defineClasses())
  Reflect.defineProperty(globalThis, REGISTRY, {value})
  return value
}

export const {
  AryavarthError, DecodeError, LivesElsewhere, LockLost, Locked, NotAllowed, OutcomeUnknown,
  PreconditionFailed, RateLimited, StorageFull, TooLarge, Unavailable
} = sharedClasses()

/** @type {Record<string, typeof AryavarthError>} by the problem's type, or else by status */
const CLASSES = {
  '/problems/lives-elsewhere': LivesElsewhere,
  '/problems/lock-lost': LockLost,
  '/problems/quota-exceeded': StorageFull,
  401: NotAllowed,
  403: NotAllowed,
  412: PreconditionFailed,
  413: TooLarge,
  414: TooLarge,
  423: Locked,
  429: RateLimited,
  502: Unavailable,
  503: Unavailable,
  504: Unavailable,
  507: StorageFull
}

/**
 * The problem in a response of Aryavarth. A gateway's page is left out: it may repeat the token.
 * @param {import('./attempt.js').Reply} reply
 * @returns {Problem}
 */
export function problemOf({headers, bytes}) {
  if (!headers.get('content-type')?.startsWith('application/problem+json')) return {}
  try {
    const details = JSON.parse(new TextDecoder().decode(bytes))
    const problem = /^(?:\/.*)?\/problems\/([\w-]+)$/.exec(details.type)?.[1]
    return problem ? {problem, details} : {}
  } catch {
    return {}
  }
}

/** @param {string | number | null | undefined} time Returns undefined unless a Date holds it. */
export function dateOf(time) {
  const date = new Date(time || NaN)
  return Number.isNaN(date.getTime()) ? undefined : date
}

/** @param {string} header Retry-After, as seconds or as a date. Returns seconds. */
function retryAfterOf(header) {
  const seconds = /^\d+$/.test(header) ? Number(header) : (Date.parse(header) - Date.now()) / 1000
  return Number.isNaN(seconds) ? undefined : Math.max(0, seconds)
}

/**
 * @param {string} url the server's address
 * @param {import('./attempt.js').Reply} reply
 */
export function errorOf(url, reply) {
  const {status} = reply
  const {problem, details} = problemOf(reply)
  const retryAfter = retryAfterOf(reply.headers.get('retry-after') ?? '')
  const expires = dateOf(reply.headers.get('aryavarth-expires'))
  const title = status === 423 ? 'another client holds the lock' : details?.title
  const message = [url, `status ${status}`, title, details?.detail].filter(Boolean).join(': ')
  const Class = CLASSES[`/problems/${problem}`] ?? CLASSES[status] ?? AryavarthError
  return new Class(message, {status, problem, details, retryAfter, expires})
}

/**
 * Whether a watch or a lock should try again after ERROR.
 * @param {unknown} error
 * @returns {error is AryavarthError}
 */
export const isTransient = error =>
  [Unavailable, OutcomeUnknown, RateLimited].some(Class => error instanceof Class)
