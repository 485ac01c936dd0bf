/* SPDX-License-Identifier: MIT */
/* Promise: a token with expires= works until that time, and never after it, whatever the clock and
 * reloads do. Metrics and the log tell of it a week before. Older files keep their meaning. */
/* Tier: asan */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "api/auth/tokens.h"
#include "api/message/date.h"
#include "base/number.h"
#include "lib/http/api_rows.h"
#include "lib/settings.h"
#include "lib/test.h"

/* The token is "secret". */
#define DIGEST "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b"
#define ANN "ann read " DIGEST
#define AS_ANN "Authorization", "Bearer secret"
#define EXPIRES " expires=2100-01-01\n"
#define EXPIRES_MS UINT64_C(4102444800000)

GROUP(test_print_errors_only, NULL);

static struct ary_tokens *parse(const char *text)
{
	struct ary_tokens *tokens = NULL;
	struct ary_error err = {0};

	if (ary_tokens_parse(ary_bytes_of(text), &tokens, &err) != ARY_OK)
		fail_msg("%s: %s", text, err.text);
	return tokens;
}

/* Returns the new tokens, borrowed until the next call. */
static struct ary_tokens *reload(struct api_fixture *fixture, const char *text)
{
	struct ary_tokens *tokens = parse(text);

	ary_api_set_tokens(fixture->api, tokens);
	return tokens;
}

static struct ary_grant *find_ann(const struct ary_tokens *tokens)
{
	uint8_t digest[ARY_SHA256_BYTES];

	ary_sha256(ary_bytes_of("secret"), digest);
	return ary_tokens_find(tokens, digest);
}

static void set_clock(struct api_fixture *fixture, uint64_t wall_ms)
{
	fault_env_set_wall_ms(fixture->faults, wall_ms);
}

TEST_WITH(expired_token_gets_401_until_its_expiry_changes, api_fixture_setup_without_syncs,
	  api_fixture_teardown)
{
	struct ary_grant *grant = find_ann(reload(*state, ANN " a/" EXPIRES));

	set_clock(*state, EXPIRES_MS - 1);
	API_EXPECT(*state, {"GET", "/keys/a/1", 404, NULL, AS_ANN});
	assert_false(ary_grant_is_revoked(grant));
	set_clock(*state, EXPIRES_MS);
	API_EXPECT(*state, {"GET", "/keys/a/1", 401, "expired at 2100-01-01T00:00:00", AS_ANN});
	set_clock(*state, EXPIRES_MS - ARY_DAY_MS);
	assert_true(ary_grant_is_revoked(grant));
	(void)reload(*state, "# the same grant\n" ANN " a/" EXPIRES);
	API_EXPECT(*state, {"GET", "/keys/a/1", 401, "expired", AS_ANN});
	(void)reload(*state, "anyone read - b/\n" ANN " a/" EXPIRES);
	API_EXPECT(*state, {"GET", "/keys/b/1", 401, "expired", AS_ANN},
		   {"GET", "/keys/b/1", 404, NULL, API_PLAIN});
	(void)reload(*state, "anyone read - b/\n" ANN " a/ expires=2100-01-02\n");
	API_EXPECT(*state, {"GET", "/keys/a/1", 404, NULL, AS_ANN});
	(void)reload(*state, "anyone read - b/\n" ANN " a/ expires=1970-01-01\n");
	API_EXPECT(*state, {"GET", "/keys/a/1", 401, "expired", AS_ANN});
}

TEST_WITH(metrics_warn_a_week_before_and_an_expiry_is_reported_once,
	  api_fixture_setup_without_syncs, api_fixture_teardown)
{
	const struct ary_tokens *tokens = reload(*state, "anyone stats -\n" ANN " -" EXPIRES);

	set_clock(*state, EXPIRES_MS - 7 * ARY_DAY_MS - 1);
	API_EXPECT(*state, {"GET", "/metrics", 200, "\naryavarth_tokens_expiring 0", API_PLAIN});
	set_clock(*state, EXPIRES_MS - 7 * ARY_DAY_MS);
	API_EXPECT(*state, {"GET", "/metrics", 200, "\naryavarth_tokens_expiring 1", API_PLAIN},
		   {"GET", "/metrics", 200, "\naryavarth_tokens_expired 0", API_PLAIN});
	assert_false(ary_tokens_log_expiries(tokens));
	set_clock(*state, EXPIRES_MS);
	API_EXPECT(*state, {"GET", "/metrics", 200, "\naryavarth_tokens_expiring 0", API_PLAIN},
		   {"GET", "/metrics", 200, "\naryavarth_tokens_expired 1", API_PLAIN});
	assert_true(ary_tokens_log_expiries(tokens));
	assert_false(ary_tokens_log_expiries(tokens));
	assert_false(ary_tokens_log_expiries(reload(*state, ANN " a/" EXPIRES)));
}

TEST(expires_directly_after_the_digest_stays_a_prefix)
{
	static const char *const texts[] = {ANN EXPIRES,
					    "ann write " DIGEST " expires=2100-01-01 keys=1\n"};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		struct ary_tokens *tokens = parse(texts[i]);
		const struct ary_prefixes *keys = &find_ann(tokens)->keys[ARY_PERMISSION_READ];

		assert_int_equal(find_ann(tokens)->expires_ms, 0);
		assert_true(ary_prefixes_contain(keys, ary_bytes_of("expires=2100-01-01")));
		assert_false(ary_prefixes_contain(keys, ary_bytes_of("a")));
		ary_tokens_destroy(tokens);
	}
}

TEST(doubtful_expiry_is_refused_with_its_cause)
{
	static const char *const rows[][2] = {
		{ANN " a/ expires=90d\n", "takes a date"},
		{ANN " a/ expires=\n", "takes a date"},
		{ANN " a/ expires=2100-01-01T12:00\n", "takes a date"},
		{ANN " a/ expires=9999-12-31T23:59-01:00\n", "takes a date"},
		{ANN " a/ expires=2100-01-01" EXPIRES, "each once"},
		{ANN " a/ keys=1" EXPIRES, "limits need"},
		{ANN " keys=1" EXPIRES, "a prefix must come before"},
		{"anyone read - a/" EXPIRES, "only a token"},
		{"app read jwt a/" EXPIRES, "only a token"},
		{ANN " a/" EXPIRES ANN " b/\n", "line 2: line 1 has the same token"},
		{ANN " a/ expires=2100-01-02\n" ANN " b/" EXPIRES, "the same expires="},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_error err = {0};
		struct ary_tokens *tokens;

		if (ary_tokens_parse(ary_bytes_of(rows[i][0]), &tokens, &err) != ARY_INVALID ||
		    strstr(err.text, rows[i][1]) == NULL)
			fail_msg("%s: %s", rows[i][0], err.text);
	}
}

/* A move compares the fingerprints of two shards. */
TEST(fingerprint_changes_with_the_expiry)
{
	struct ary_tokens *tokens[] = {parse(ANN " a/\n"), parse(ANN " a/" EXPIRES),
				       parse(ANN " a/ expires=2100-01-02\n")};

	for (size_t i = 0; i < 3; i++)
		assert_memory_not_equal(ary_tokens_fingerprint(tokens[i]),
					ary_tokens_fingerprint(tokens[(i + 1) % 3]),
					ARY_SHA256_BYTES);
	for (size_t i = 0; i < 3; i++)
		ary_tokens_destroy(tokens[i]);
}

TEST(random_line_reads_back_with_its_prefix_and_expiry)
{
	static const char *const parts[] = {"expires=", "2100-01-01", "keys=", "1", "-",
					    " ",	"#",	      "%",     "/", "\n"};
	unsigned seed = (unsigned)number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	uint8_t digest[ARY_SHA256_BYTES];

	print_message("ARYAVARTH_SEED=%u\n", seed);
	ary_sha256(ary_bytes_of("secret"), digest);
	for (int round = 0; round < 1000; round++) {
		struct ary_new_line line = {.name = ary_bytes_of("ann"), .digest = digest};
		struct ary_buf prefix = {0}, text = {0};

		for (int left = rand_r(&seed) % 4; left > 0; left--)
			assert_true(ary_buf_printf(
				&prefix, "%s",
				parts[(size_t)rand_r(&seed) % (sizeof(parts) / sizeof(*parts))]));
		line.prefix = ary_buf_view(&prefix);
		line.permission = (enum ary_permission)(rand_r(&seed) % ARY_PERMISSION_COUNT);
		if (rand_r(&seed) % 4 > 0)
			line.expires_ms = (uint64_t)rand_r(&seed) * 1000003 % ARY_DATE_MS_MAX + 1;
		assert_true(ary_tokens_append_line(&text, &line) && ary_buf_append_nul(&text));
		struct ary_tokens *tokens = parse((const char *)text.data);
		const struct ary_prefixes *keys = &find_ann(tokens)->keys[line.permission];

		assert_int_equal(find_ann(tokens)->expires_ms, line.expires_ms);
		assert_int_equal(keys->count, 1);
		assert_true(ary_bytes_equal(ary_buf_view(&keys->items[0].text), line.prefix));
		ary_tokens_destroy(tokens);
		ary_buf_release(&prefix);
		ary_buf_release(&text);
	}
}
