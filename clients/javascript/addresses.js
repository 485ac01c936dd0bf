// SPDX-License-Identifier: MIT
// Parses addresses as the command line does. No error quotes one, because it may have a password.
import {base64OfText} from './keys.js'

/**
 * @param {string} address PORT, HOST:PORT or a URL
 * @param {number} index
 */
function parseAddress(address, index) {
  try {
    const url = new URL(/^\d+$/.test(address) ? `http://127.0.0.1:${address}`
      : /^[^@/]+:\d+$/.test(address) ? `http://${address}` : address)
    const [user, password] = [url.username, url.password].map(decodeURIComponent)
    if (/^https?:$/.test(url.protocol) && !/[?#]/.test(address) && !url.pathname.includes('@'))
      return {url: url.origin + url.pathname.replace(/\/+$/, ''), user, password}
  } catch {
    // The error of `new URL` quotes the address.
  }
  throw new TypeError(`server address ${index + 1} is not PORT, HOST:PORT or an HTTP(S) URL`)
}

/**
 * @param {string | string[]} servers
 * @param {string} [token] gives way to a password in an address
 * @returns {{url: string, headers: Record<string, string>}[]}
 */
export function parseAddresses(servers, token) {
  token = token?.trim()
  if (token && /[^!-~]/.test(token))
    throw new TypeError('the token must be printable ASCII without spaces')
  // A password or a path may have a comma.
  const hasPathOrUser = /[@/]/.test(String(servers).replaceAll('://', ''))
  const texts = Array.isArray(servers) ? servers
    : String(servers).split(hasPathOrUser ? /,(?=\s*https?:\/\/)/i : ',')
  if (texts.length === 0) throw new TypeError('servers must have an address')
  const addresses = texts.map((text, index) => parseAddress(String(text).trim(), index))
  const first = addresses.find(address => address.password)
  return addresses.map(address => {
    const login = address.password ? address : first
    /** @type {Record<string, string>} */
    const headers = {}
    if (login) headers.authorization = `Basic ${base64OfText(`${login.user}:${login.password}`)}`
    else if (token) headers.authorization = `Bearer ${token}`
    return {url: address.url, headers}
  })
}
