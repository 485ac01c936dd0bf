// SPDX-License-Identifier: MIT
// A mock OpenID Connect provider on loopback: discovery, the code flow with PKCE, rotating refresh
// tokens and logout. Whoever types a name is that user. npm's jose signs the tokens.
import {createHash, randomUUID} from 'node:crypto'
import {once} from 'node:events'
import http from 'node:http'
import {createRequire} from 'node:module'
import {text} from 'node:stream/consumers'

const jose = await import(createRequire(`${process.env.NPM_DIR}/`).resolve('jose'))
const {privateKey, publicKey} = await jose.generateKeyPair('RS256')
export const jwks = {keys: [{...(await jose.exportJWK(publicKey)), kid: 'first', use: 'sig'}]}

const LOGIN = `<!doctype html><link rel="icon" href="data:,">
  <form method="post"><input name="user" aria-label="User"><button>Continue</button></form>`

export class Provider {
  isDown = false
  lifetime = 3600 // of the next access tokens, in seconds
  lastToken
  reuses = 0 // of refresh tokens; a real provider may end the session at the first one
  #codes = new Map()
  #refreshTokens = new Map()

  // CLIENT has `id`, `redirectUri`, and the `audience` of its access tokens.
  constructor(client) {
    this.client = client
  }

  async start() {
    const server = http.createServer((request, reply) => this.#serve(request, reply))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    this.url = `http://127.0.0.1:${server.address().port}`
    return this
  }

  endSessions = () => this.#refreshTokens.clear()

  sign(sub, aud = this.client.audience, claims = {}) {
    return new jose.SignJWT({iss: this.url, sub, aud, ...claims})
      .setProtectedHeader({alg: 'RS256', kid: 'first'})
      .setIssuedAt()
      .setExpirationTime(`${this.lifetime}s`)
      .sign(privateKey)
  }

  async #serve(request, reply) {
    if (this.isDown) return request.socket.destroy()
    const {pathname, searchParams} = new URL(request.url, this.url)
    const query = Object.fromEntries(searchParams)
    const form = Object.fromEntries(new URLSearchParams(await text(request).catch(() => '')))
    const headers = {'Content-Type': 'application/json', 'Access-Control-Allow-Origin': '*'}
    const json = body =>
      reply.writeHead(body.error ? 400 : 200, headers).end(JSON.stringify(body))
    const {id, redirectUri} = this.client
    const back = rest => reply.writeHead(303, {Location: redirectUri + rest}).end()
    if (pathname === '/.well-known/openid-configuration') return json(this.#metadata())
    if (pathname === '/token' && form.client_id === id) return json(await this.#redeem(form))
    if (pathname === '/logout' && query.post_logout_redirect_uri === redirectUri) return back('')
    if (pathname !== '/login' || query.client_id !== id || query.redirect_uri !== redirectUri)
      return json({error: 'invalid_request'})
    if (!form.user) return reply.writeHead(200, {'Content-Type': 'text/html'}).end(LOGIN)
    const code = randomUUID()
    this.#codes.set(code, {sub: form.user, challenge: query.code_challenge, nonce: query.nonce})
    return back('?' + new URLSearchParams({state: query.state, code}))
  }

  #metadata() {
    return {
      issuer: this.url,
      authorization_endpoint: `${this.url}/login`,
      token_endpoint: `${this.url}/token`,
      end_session_endpoint: `${this.url}/logout`
    }
  }

  #takeCode({code, code_verifier: verifier = ''}) {
    const grant = this.#codes.get(code)
    this.#codes.delete(code)
    return grant?.challenge === createHash('sha256').update(verifier).digest('base64url') && grant
  }

  #takeRefreshToken({refresh_token: token}) {
    const grant = this.#refreshTokens.get(token)
    if (grant?.isUsed) this.reuses++
    return grant && Object.assign(grant, {isUsed: true})
  }

  async #redeem(form) {
    const isRenewal = form.grant_type === 'refresh_token'
    const {sub, nonce} = (isRenewal ? this.#takeRefreshToken(form) : this.#takeCode(form)) || {}
    if (!sub) return {error: 'invalid_grant'}
    const refreshToken = randomUUID()
    this.#refreshTokens.set(refreshToken, {sub})
    return {
      token_type: 'Bearer',
      expires_in: this.lifetime,
      refresh_token: refreshToken,
      access_token: (this.lastToken = await this.sign(sub)),
      id_token: await this.sign(sub, this.client.id, {nonce})
    }
  }
}
