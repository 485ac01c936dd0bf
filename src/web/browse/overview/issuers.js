// SPDX-License-Identifier: MIT
// The issuers of JWTs, and the JWTs that this node has refused in the last five minutes.
/* global note, countText, groupedText, spanText, badgeElement, cardElement, tableElement */
/* exported issuerFindings, issuersCard, refusalsCard */

// So many suspect refusals, with no accepted JWT between them, mean that nobody gets in.
const LOCKOUT_REFUSALS = 5

/** @type {Record<string, string>} */
const REASON_TEXTS = {
  opaque: 'The token is not in the token file, and is not a JWT.',
  malformed: 'The form of the JWT, or a required claim, is wrong.',
  type: 'The JWT is a logout token or a security event.',
  issuer: 'No issuer line has the iss of the JWT.',
  audience: 'No issuer line has the audience of the JWT.',
  algorithm: 'The alg of the JWT is not supported, or is not that of its key.',
  unknown_key: 'The JWK set lacks the key of the JWT. Has the provider rotated its keys?',
  signature: 'The signature is wrong. Has the provider replaced a key?',
  expired: 'The JWT has expired. That is routine.',
  not_yet_valid: 'The JWT is not valid yet. Check the clocks.',
  keys_unavailable: 'The JWK set cannot be fetched.',
  too_many_waiting: 'Too many requests wait for the next fetch of the JWK set.'
}

/**
 * The limits are those of the alerts, but apply at once.
 * @type {(requests: JwtRequests, share: number) => boolean}
 */
const refusesMany = ({suspect, accepted}, share) => suspect > share * (accepted + 100)

/** @param {JwtRequests} requests */
const refusalsText = ({suspect, accepted}) =>
  `in the last 5 minutes, ${groupedText(suspect)} refused and ${groupedText(accepted)} accepted.` +
  ' "Refused JWTs" has the reasons.'

/**
 * @param {Issuer} issuer
 * @returns {Finding[]}
 */
function findingsOfIssuer({name, keys, age_ms, error, requests}) {
  /** @type {(text: string) => Finding} */
  const lockout = text => ({severity: 'bad', label: 'Users locked out', text})
  /** @type {(text: string) => Finding} */
  const warning = text => ({severity: 'warn', label: 'Degraded', text})
  const cause = error ? ` Last failure: ${error}.` : ''
  if (keys === 0) return [lockout(`The issuer ${name} has no keys, so no JWT passes.${cause}`)]
  const findings = []
  if (requests.suspect_in_a_row >= LOCKOUT_REFUSALS)
    findings.push(lockout(`The issuer ${name}'s latest JWTs all fail: ${refusalsText(requests)}`))
  else if (refusesMany(requests, 0.1))
    findings.push(warning(`Many JWTs of the issuer ${name} fail: ${refusalsText(requests)}`))
  const age = spanText(age_ms ?? 0)
  const stale = `The keys of the issuer ${name} cannot be renewed, and are ${age} old.`
  if (error) findings.push(warning(stale + cause))
  return findings
}

/**
 * @param {JwtStats} jwt
 * @returns {Finding[]}
 */
function issuerFindings({issuers, unmatched}) {
  const findings = issuers.flatMap(findingsOfIssuer)
  const text = `Many JWTs fit no issuer line: ${refusalsText(unmatched)}`
  if (unmatched.suspect_in_a_row >= LOCKOUT_REFUSALS || refusesMany(unmatched, 1))
    findings.push({severity: 'warn', label: 'Degraded', text})
  return findings
}

/** @param {JwtStats} jwt */
function issuersCard({issuers}) {
  const rows = issuers.map(({name, jwks, keys, age_ms, error}) => [
    name,
    badgeElement(keys === 0 ? 'bad' : error ? 'warn' : 'good', countText(keys, 'key')),
    age_ms === null ? 'not fetched' : spanText(age_ms),
    jwks,
    error ?? 'none'
  ])
  const table = tableElement(['Name', 'Keys', 'Age', 'JWK set', 'Last failure'], rows)
  return cardElement('issuers', 'Issuers', countText(issuers.length, 'issuer'), table)
}

/** @param {JwtStats} jwt */
function refusalsCard({issuers, unmatched}) {
  const rows = [...issuers, {name: 'none', requests: unmatched}].flatMap(({name, requests}) =>
    Object.entries(requests.refused).map(([reason, count]) => [
      reason,
      name,
      groupedText(count),
      REASON_TEXTS[reason] ?? ''
    ])
  )
  const table = tableElement(['Reason', 'Issuer', 'Requests', 'Meaning'], rows)
  const aside = `last 5 minutes, ${groupedText(unmatched.accepted)} accepted`
  return cardElement('refusals', 'Refused JWTs', aside, rows.length > 0 ? table : note('None.'))
}
