#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the lines of each provider in PROVIDERS.md parse, and give a token with that
# provider's claims the prefixes of its groups. A file stands in for the JWK set's URL, so the
# server contacts nobody.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../lib/recipe.sh"

need_jwts
cd "$work" || exit 1

# A provider, the claims of its token, and the prefixes that they give.
cat >cases <<'END'
Auth0|"iss":"https://DOMAIN/","aud":["API_IDENTIFIER","https://DOMAIN/userinfo"],
	"https://example.com/groups":["a"]|"teams/a/"
Better Auth|"iss":"https://HOST","aud":"https://HOST","groups":["a"]|"teams/a/"
Clerk|"iss":"https://FRONTEND_API","azp":"https://PAGE_HOST","o":{"id":"org_1"}|"teams/org_1/"
Cognito|"iss":"https://cognito-idp.REGION.amazonaws.com/POOL_ID","client_id":"CLIENT_ID",
	"cognito:groups":["POOL_ID_Google","a"],"groups":["a"]|"teams/a/"
Entra|"iss":"https://login.microsoftonline.com/TENANT_ID/v2.0","aud":"API_CLIENT_ID",
	"groups":["0a-1b"]|"teams/0a-1b/"
Firebase|"iss":"https://securetoken.google.com/PROJECT_ID","aud":"PROJECT_ID",
	"groups":["a"]|"teams/a/"
Google|"iss":"https://accounts.google.com","aud":"CLIENT_ID",
	"hd":"example.com"|"teams/example~2Ecom/"
Keycloak|"iss":"https://HOST/realms/REALM","aud":["AUDIENCE","account"],"groups":["/a/b"],
	"realm_access":{"roles":["offline_access"]},
	"resource_access":{"CLIENT_ID":{"roles":["r"]},"account":{"roles":["view-profile"]}}
	|"roles/r/","teams/~2Fa~2Fb/"
oidc-provider|"iss":"https://HOST","aud":"aryavarth","groups":["a"]|"teams/a/"
Supabase|"iss":"https://PROJECT.supabase.co/auth/v1","aud":"authenticated",
	"groups":["a"]|"teams/a/"
END
sed -z -i 's/\n\t//g' cases
check "each provider has a case" \
	[ "$(sed -n 's/^## //p' "$top/docs/use/PROVIDERS.md")" = "$(cut -d '|' -f 1 cases)" ]

# One token file has them all. Each issuer gets the number of its case as its name.
n=0
while IFS='|' read -r provider _; do
	n=$((n + 1))
	recipe use/PROVIDERS.md "$provider" text >lines
	read -r _ _ iss _ url _ <lines
	case $url in
	*/openid-configuration)
		check "$provider: the discovery document is that of the issuer" \
			[ "$url" = "${iss%/}/.well-known/openid-configuration" ]
		;;
	https://*) ;;
	*) fail "$provider: the JWK set has no HTTPS URL" ;;
	esac
	awk -v name="p$n" '
		$1 == "issuer" { $2 = name; $5 = "app.jwks" }
		$1 == "app" { $1 = name }
		{ print }' lines >>tokens
done <cases
python3 "$top/tests/lib/jwt_sign.py" jwks >app.jwks
serve --dir store --tokens tokens

# sign CLAIMS: unlike `jwt_sign.py token`, this adds no `aud`.
sign() {
	PYTHONPATH=$top/tests/lib python3 -B - "{\"sub\":\"ann\",\"exp\":4102444800,$1}" <<'END'
import hmac, sys
from jwt_sign import SECRET, encode
signed = encode(b'{"alg":"HS256"}') + '.' + encode(sys.argv[1].encode())
print(signed + '.' + encode(hmac.digest(SECRET.encode(), signed.encode(), 'sha256')))
END
}

while IFS='|' read -r provider claims prefixes; do
	curl -sS --oauth2-bearer "$(sign "$claims")" "$server_url/whoami" >out
	check "$provider gives $prefixes: $(cat out)" grep -qF "\"write\":[$prefixes]" out
done <cases

if has_command node; then
	recipe use/PROVIDERS.md Cognito js 2 >trigger.mjs
	cat >>trigger.mjs <<'END'
for (const groupsToOverride of [['POOL_ID_Google', 'a'], null]) {
  const request = {groupConfiguration: {groupsToOverride}}
  const {response} = await handler({userPoolId: 'POOL_ID', request, response: {}})
  const {accessTokenGeneration} = response.claimsAndScopeOverrideDetails
  console.log(JSON.stringify(accessTokenGeneration.claimsToAddOrOverride))
}
END
	node trigger.mjs >out || fail "Cognito's trigger fails"
	assert_stdout '{"groups":["a"]}\n{"groups":[]}\n'
fi
finish
