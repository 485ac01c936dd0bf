/* SPDX-License-Identifier: MIT */
/* Promise: nested claims, whole numbers and a substitute for `aud` give a user exactly the prefixes
 * that the token file asks for, and a file without them means what it always did. Each refusal of a
 * JWT, and each claim that gives no prefix, has its reason. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "api/auth/user.h"
#include "api/auth/user_cache.h"
#include "base/alloc.h"
#include "lib/jwt.h"
#include "lib/test.h"

#if !defined(HAVE_JOSE)
SKIP_FILE("built without libjose");
#endif

#define ISSUER "issuer app " JWT_ISSUER " " JWT_AUDIENCE " app.jwks"
#define ISS "'iss':'" JWT_ISSUER "'"
#define ANN ISS ",'aud':'" JWT_AUDIENCE "','sub':'ann'"
#define VALID ANN ",'exp':4102444800"
#define HS256 "{'alg':'HS256'}"
#define KEY_A "{'kty':'oct','kid':'a','k':'YSBzZWNyZXQgb2YgMzIgYnl0ZXMsIGZvciB0ZXN0cy4'}"

enum { TEXT_BYTES = 2048, ACCEPTED = ARY_JWT_REASON_COUNT };

/* Writes TEXT to OUT, with " in place of '. */
static const char *to_json(const char *text, char out[TEXT_BYTES])
{
	assert_true(snprintf(out, TEXT_BYTES, "%s", text) < TEXT_BYTES);
	for (char *at = strchr(out, '\''); at != NULL; at = strchr(at, '\''))
		*at = '"';
	return out;
}

static struct ary_tokens *parse(const char *text)
{
	struct ary_tokens *tokens = NULL;
	char jwks[TEXT_BYTES];

	assert_int_equal(jwt_parse_tokens(text, to_json("{'keys':[" KEY_A "]}", jwks), &tokens,
					  NULL),
			 ARY_OK);
	return tokens;
}

static char *sign(const char *header, const char *claims, const char *secret)
{
	char first[TEXT_BYTES], second[TEXT_BYTES];

	return jwt_sign(to_json(header, first), to_json(claims, second), secret);
}

/* Verifies TOKEN (taken) with the token file LINES. Returns ACCEPTED and a reference, or the
 * reason. */
static int verify(const char *lines, char *token, struct ary_grant **out)
{
	struct ary_tokens *tokens = parse(lines);
	struct ary_user_verdict verdict;
	enum ary_status status = ary_user_verify(ary_tokens_issuers(tokens), ary_bytes_of(token),
						 ary_env_posix(), &verdict, NULL);

	assert_true(status == ARY_OK || status == ARY_DENIED);
	*out = verdict.grant;
	ary_tokens_destroy(tokens);
	free(token);
	return status == ARY_OK ? ACCEPTED : (int)verdict.reason;
}

static int reason_of(const char *lines, char *token)
{
	struct ary_grant *grant;
	int reason = verify(lines, token, &grant);

	ary_grant_unref(grant);
	return reason;
}

struct row {
	const char *claim;    /* as in the token file */
	const char *members;  /* of the JWT, besides the required ones */
	const char *prefixes; /* joined, in their order */
	enum ary_claim_fault fault;
};

/* Checks ROW with the line {CLAIM}/, for an issuer with OPTIONS. */
static void expect_row(const char *options, const struct row *row)
{
	char lines[TEXT_BYTES], claims[TEXT_BYTES];
	struct ary_buf joined = {0};
	struct ary_grant *grant;

	(void)snprintf(lines, sizeof(lines), ISSUER " %s\napp read jwt {%s}/\napp get jwt {%s}/\n",
		       options, row->claim, row->claim);
	(void)snprintf(claims, sizeof(claims), "{" VALID ",%s}", row->members);
	assert_int_equal(verify(lines, sign(HS256, claims, JWT_SECRET), &grant), ACCEPTED);
	for (size_t i = 0; i < grant->keys[ARY_PERMISSION_READ].count; i++)
		assert_true(ary_buf_append(
			&joined, ary_buf_view(&grant->keys[ARY_PERMISSION_READ].items[i].text)));
	assert_true(ary_buf_append_nul(&joined));
	if (strcmp((const char *)joined.data, row->prefixes) != 0 ||
	    (grant->unused_claims != NULL ? grant->unused_claims->fault : ARY_CLAIM_USABLE) !=
		    row->fault)
		fail_msg("{%s} of %s gives '%s'", row->claim, row->members, joined.data);
	assert_true(grant->unused_claims == NULL || grant->unused_claims->next == NULL);
	ary_buf_release(&joined);
	ary_grant_unref(grant);
}

TEST(json_pointer_selects_a_nested_jwt_claim_for_a_key_prefix)
{
	static const struct row rows[] = {
		{"/o/id", "'o':{'i':'x','idx':'y','id':'a'}", "a/", ARY_CLAIM_USABLE},
		{"/o/roles", "'o':{'roles':['b','a/','b']}", "a~2F/b/", ARY_CLAIM_USABLE},
		{"/o/1/id", "'o':[{'id':'a'},{'id':'b'}]", "b/", ARY_CLAIM_USABLE},
		{"/o/0", "'o':{'0':'a'}", "a/", ARY_CLAIM_USABLE},
		{"/a~1b/~0", "'a/b':{'~':'a'}", "a/", ARY_CLAIM_USABLE},
		{"/o/~01", "'o':{'/':'wrong','~1':'a'}", "a/", ARY_CLAIM_USABLE},
		{"/o/", "'o':{'':'a'}", "a/", ARY_CLAIM_USABLE},
		{"/o/a%20b", "'o':{'a b':'a'}", "a/", ARY_CLAIM_USABLE},
		{"/o/", "'o':'a'", "", ARY_CLAIM_MISSING},
		{"/o/~", "'o':{'~':'a'}", "", ARY_CLAIM_MISSING},
		{"/o/~2", "'o':{'~2':'a','/':'b'}", "", ARY_CLAIM_MISSING},
		{"/o/id%00", "'o':{'id':'a'}", "", ARY_CLAIM_MISSING},
		{"/o/01", "'o':['a','b']", "", ARY_CLAIM_MISSING},
		{"/o/+1", "'o':['a','b']", "", ARY_CLAIM_MISSING},
		{"/o/-", "'o':['a','b']", "", ARY_CLAIM_MISSING},
		{"/o/2", "'o':['a','b']", "", ARY_CLAIM_MISSING},
		{"/o/4294967296", "'o':['a']", "", ARY_CLAIM_MISSING},
		{"/o/id", "'o':[{'id':'a'}]", "", ARY_CLAIM_MISSING},
		/* A top-level claim wins, even an unusable one. */
		{"/o/id", "'o':{'id':'a'},'/o/id':'top'", "top/", ARY_CLAIM_USABLE},
		{"/o/id", "'o':{'id':'a'},'/o/id':null", "", ARY_CLAIM_WRONG_TYPE},
		{"/o/id", "'o':{'id':'a'},'/o/id':[]", "", ARY_CLAIM_EMPTY},
		/* Other names are not paths. */
		{"o.id", "'o':{'id':'a'}", "", ARY_CLAIM_MISSING},
		{"o/id", "'o':{'id':'a'},'':{'id':'b'}", "", ARY_CLAIM_MISSING},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_row("", &rows[i]);
}

TEST(unusable_claim_is_reported_with_its_reason)
{
	static const struct row rows[] = {
		{"n", "'n':''", "", ARY_CLAIM_EMPTY},
		{"n", "'n':['','']", "", ARY_CLAIM_EMPTY},
		{"n", "'n':7", "", ARY_CLAIM_NUMBER},
		{"n", "'n':['a',7]", "", ARY_CLAIM_NUMBER},
		{"n", "'n':{'a':'b'}", "", ARY_CLAIM_OBJECT},
		{"n", "'n':[{'a':'b'}]", "", ARY_CLAIM_OBJECT},
		{"n", "'n':true", "", ARY_CLAIM_WRONG_TYPE},
		{"n", "'n':[['a']]", "", ARY_CLAIM_WRONG_TYPE},
		{"groups", "'_claim_names':{'groups':'src1'}", "", ARY_CLAIM_OVERAGE},
		{"groups", "'hasgroups':true", "", ARY_CLAIM_OVERAGE},
		{"roles", "'hasgroups':true,'_claim_names':{'groups':'src1'}", "",
		 ARY_CLAIM_MISSING},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		expect_row("", &rows[i]);
		expect_row("numbers=false", &rows[i]);
	}
}

TEST(integer_claims_become_key_prefixes_without_rounding)
{
	static const struct row rows[] = {
		{"n", "'n':42", "42/", ARY_CLAIM_USABLE},
		{"n", "'n' : [ 0 ,-7,'a',42,'42' ]", "-7/0/42/a/", ARY_CLAIM_USABLE},
		{"n", "'n':[9007199254740992,9007199254740993]",
		 "9007199254740992/9007199254740993/", ARY_CLAIM_USABLE},
		{"n", "'n':123456789012345678901234567890", "123456789012345678901234567890/",
		 ARY_CLAIM_USABLE},
		{"n", "'n':-0", "-0/", ARY_CLAIM_USABLE},
		{"/o/id", "'x':[1e300,-1.5E-7,true,false,null],'o':{'id':5}", "5/",
		 ARY_CLAIM_USABLE},
		{"n", "'x':'\\\\','n':['\\'1',2]", "2/~221/", ARY_CLAIM_USABLE},
		{"n", "'n':1.0", "", ARY_CLAIM_NUMBER},
		{"n", "'n':1e3", "", ARY_CLAIM_NUMBER},
		{"n", "'n':[1,1E+3]", "", ARY_CLAIM_NUMBER},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_row("numbers=true", &rows[i]);
}

static char *sign_for(const char *subject)
{
	return jwt_with(JWT_FAR_EXP ",\"sub\":%s", subject);
}

TEST(integer_sub_claim_is_accepted_only_if_the_issuer_sets_numbers_true)
{
	struct ary_grant *grant;

	assert_int_equal(verify(ISSUER " numbers=true\n", sign_for("9007199254740993"), &grant),
			 ACCEPTED);
	assert_true(ary_bytes_equal(ary_grant_name(grant), ary_bytes_of("app.9007199254740993")));
	ary_grant_unref(grant);
	assert_int_equal(reason_of(ISSUER " numbers=true\n", sign_for("7.0")), ARY_JWT_MALFORMED);
	assert_int_equal(reason_of(ISSUER "\n", sign_for("7")), ARY_JWT_MALFORMED);
}

TEST(audience_claim_option_is_used_only_if_the_jwt_has_no_aud)
{
	static const struct {
		const char *options, *members;
		int reason;
	} rows[] = {
		{"audience-claim=azp", "'azp':'my-audience'", ACCEPTED},
		{"audience-claim=azp", "'azp':['other','my-audience']", ACCEPTED},
		{"audience-claim=azp", "'azp':'other','aud':'my-audience'", ACCEPTED},
		{"audience-claim=/o/app", "'o':{'app':'my-audience'}", ACCEPTED},
		{"audience-claim=azp", "'azp':'other'", ARY_JWT_AUDIENCE},
		{"audience-claim=azp", "'client_id':'my-audience'", ARY_JWT_AUDIENCE},
		{"audience-claim=azp", "'azp':'my-audience','aud':'other'", ARY_JWT_AUDIENCE},
		{"audience-claim=azp", "'azp':'my-audience','aud':[]", ARY_JWT_AUDIENCE},
		{"audience-claim=azp", "'azp':'my-audience','aud':null", ARY_JWT_AUDIENCE},
		{"", "'azp':'my-audience','':'my-audience'", ARY_JWT_AUDIENCE},
	};
	char lines[TEXT_BYTES], claims[TEXT_BYTES];

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		(void)snprintf(lines, sizeof(lines), ISSUER " %s\n", rows[i].options);
		(void)snprintf(claims, sizeof(claims), "{" ISS ",'sub':'ann','exp':4102444800,%s}",
			       rows[i].members);
		if (reason_of(lines, sign(HS256, claims, JWT_SECRET)) != rows[i].reason)
			fail_msg("%s with '%s'", rows[i].members, rows[i].options);
	}
}

TEST(jwt_is_refused_only_if_its_events_claim_has_a_uri_as_a_name)
{
	static const struct {
		const char *events;
		int reason;
	} rows[] = {
		{"{'http://schemas.openid.net/event/backchannel-logout':{}}", ARY_JWT_TYPE},
		{"{'http:\\/\\/schemas.openid.net\\/event\\/backchannel-logout':{}}", ARY_JWT_TYPE},
		{"{'\\u0075rn\\u003aexample':{}}", ARY_JWT_TYPE},
		{"{'URN:ietf:params:scim:event:create':{}}", ARY_JWT_TYPE},
		{"{'gala':'host','x-a.b+2://me@[::1]/a%2Fb?c=d#e':null,'z':1}", ARY_JWT_TYPE},
		{"{}", ACCEPTED},
		{"{'gala':'https://example.com/','fair':{'urn:a':1}}", ACCEPTED},
		{"{'10:30':1,'2026-05-01T10:30':1,':a':1,'':1}", ACCEPTED},
		{"{'gala: vip':1,'my gala:vip':1,'my_gala:vip':1,'a/b:c':1}", ACCEPTED},
		{"{'sale:50%':1,'sale:5%a':1,'gala:\\u00e9':1,'gala:\\n':1}", ACCEPTED},
		{"['urn:a']", ACCEPTED},
		{"'urn:a'", ACCEPTED},
	};
	char claims[300];

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		(void)snprintf(claims, sizeof(claims), "{" VALID ",'events':%s}", rows[i].events);
		if (reason_of(ISSUER "\n", sign(HS256, claims, JWT_SECRET)) != rows[i].reason)
			fail_msg("%s", rows[i].events);
	}
}

TEST(jwt_verification_gives_each_kind_of_invalid_token_its_reason_code)
{
	static const struct {
		const char *header, *claims;
		int reason;
	} rows[] = {
		{"{'alg':'HS256','typ':'at+jwt'}", "{" VALID "}", ACCEPTED},
		{"{'alg':'HS256','typ':'anything/logout+jwt'}", "{" VALID "}", ACCEPTED},
		{"{'alg':'HS256','typ':7}", "{" VALID ",'events':['concerts']}", ACCEPTED},
		{"{'alg':'HS256','typ':'logout+jwt'}", "{" VALID "}", ARY_JWT_TYPE},
		{"{'alg':'HS256','typ':'Application/Logout+JWT'}", "{" VALID "}", ARY_JWT_TYPE},
		{"{'alg':'HS256','typ':'SECEVENT+jwt','kid':'b'}", "{" ANN "}", ARY_JWT_TYPE},
		{"{'alg':'HS256','typ':'application/secevent+jwt'}", "{" VALID "}", ARY_JWT_TYPE},
		{"{'alg':'HS256','crit':[]}", "{" VALID "}", ARY_JWT_MALFORMED},
		{HS256, "[]", ARY_JWT_MALFORMED},
		{HS256, "{" ANN "}", ARY_JWT_MALFORMED},
		{HS256, "{'iss':'other'}", ARY_JWT_ISSUER},
		{HS256, "{" ISS ",'aud':'other'}", ARY_JWT_AUDIENCE},
		{"{'alg':'none'}", "{" VALID "}", ARY_JWT_ALGORITHM},
		{"{'alg':'HS512','kid':'b'}", "{" VALID "}", ARY_JWT_ALGORITHM},
		{"{'alg':'EdDSA','kid':'a'}", "{" VALID "}", ARY_JWT_ALGORITHM},
		{"{'alg':'EdDSA','kid':'b'}", "{" VALID "}", ARY_JWT_UNKNOWN_KEY},
		{"{'alg':'HS256','kid':'b'}", "{" VALID "}", ARY_JWT_UNKNOWN_KEY},
		{"{'alg':'PS256'}", "{" VALID "}", ARY_JWT_UNKNOWN_KEY},
		{"{'alg':'HS256','kid':'b'}", "{" ANN ",'exp':1}", ARY_JWT_EXPIRED},
		{HS256, "{" VALID ",'nbf':4102444000}", ARY_JWT_NOT_YET_VALID},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (reason_of(ISSUER "\n", sign(rows[i].header, rows[i].claims, JWT_SECRET)) !=
		    rows[i].reason)
			fail_msg("%s %s", rows[i].header, rows[i].claims);
	}
	assert_int_equal(reason_of(ISSUER "\n", sign(HS256, "{" VALID "}", "another secret")),
			 ARY_JWT_SIGNATURE);
}

TEST(jwt_user_with_600_group_prefixes_fits_the_user_cache)
{
	struct ary_user_cache *cache = ary_user_cache_create();
	struct ary_buf groups = {0};
	struct ary_grant *grant;

	for (int i = 0; i < ARY_CLAIM_TEXTS_MAX; i++)
		assert_true(ary_buf_printf(&groups, ",\"%036d\"", i));
	assert_true(ary_buf_append_nul(&groups));
	assert_int_equal(verify(ISSUER "\napp write jwt a/{groups}/\napp write jwt b/{groups}/\n"
				       "app write jwt c/{groups}/\n",
				jwt_with(JWT_FAR_EXP ",\"sub\":\"a\",\"groups\":[%s]",
					 groups.data + 1),
				&grant),
			 ACCEPTED);
	assert_int_equal(grant->quota_count, 600);
	ary_user_cache_add(cache, grant);
	assert_ptr_equal(ary_user_cache_find(cache, grant->cache_key), grant);
	ary_user_cache_destroy(cache);
	ary_grant_unref(grant);
	ary_buf_release(&groups);
}

/* `move` compares the fingerprints of two shards, which may run different releases. This one was
 * computed by the code of commit 1514c444. */
TEST(hash_of_a_token_file_with_a_jwt_issuer_matches_that_of_an_earlier_release)
{
	static const char lines[] = ISSUER "\napp write jwt users/{sub}/ keys=5 writes=3\n"
					   "app read jwt teams/{/o/id}/x\nanyone get - public/\n";
	static const char jwks[] = "{'keys':[" KEY_A ","
				   "{'kty':'RSA','n':'kwulCsLDE36dwEYCPPUFh12nLeEJ94Cc4OMYZC4--j"
				   "JqDHbCpD2fHViJpaY2So9Dm3lwEFpOLJ2bTK6e4OzCO28BXoLuFDv6n5B7Xl"
				   "iz-90aEgz8x0bRqoCEyp6qFdT-2JatnwpSBZBoexlfv7V9v-Z0rPdIjfEJwt"
				   "rjoK1bX1laN8jFB2Uh1q2iIiHkyBFCgGEHAkM0y-OdpRQ7LdZFJw3Ethghel"
				   "9NTWQetV472Y4uso0CQIR7O138cjGWyJOQYVEgVLmq9TUNBPARknZyh_ayQ8"
				   "HxRKO4YwqZVVG-lJNJMCGgLAGVHxdSdCDSFIg-ofJ1JUhIXUDvymARBVhurQ"
				   "','e':'AQAB'},{'kty':'EC','x':'lal1hea837jQP0OYYFErtCQTpFSgN"
				   "21WPSuWsF68NPw','y':'TEM4DGudrPHX9zXSbzO4Q2t27tGpC37sr5qH2Le"
				   "I2tY','crv':'P-256'}"
				   "]}";
	char text[TEXT_BYTES];
	struct ary_tokens *tokens;

	assert_int_equal(jwt_parse_tokens(lines, to_json(jwks, text), &tokens, NULL), ARY_OK);
	for (size_t i = 0; i < ARY_SHA256_BYTES; i++)
		(void)snprintf(&text[2 * i], 3, "%02x", ary_tokens_fingerprint(tokens)[i]);
	assert_string_equal(text,
			    "b33c64085d04105a6b5176b59536d7526ebcaca1c3543a1d58d69f73f01514e1");
	ary_tokens_destroy(tokens);
}

TEST(verification_reports_out_of_memory)
{
	struct ary_tokens *tokens =
		parse(ISSUER " numbers=true\napp write jwt {/o/id}/\napp read jwt {n}/\n");
	char *token = sign(HS256, "{" VALID ",'o':{'id':[1,2]}}", JWT_SECRET);
	bool has_failed = true;

	for (unsigned long n = 1; has_failed; n++) {
		struct ary_user_verdict verdict;
		enum ary_status status;

		ary_alloc_fail_at(n, 0);
		status = ary_user_verify(ary_tokens_issuers(tokens), ary_bytes_of(token),
					 ary_env_posix(), &verdict, NULL);
		has_failed = ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_int_equal(status, has_failed ? ARY_NO_MEMORY : ARY_OK);
		ary_grant_unref(verdict.grant);
	}
	free(token);
	ary_tokens_destroy(tokens);
}
