/* SPDX-License-Identifier: MIT */
/* Promise: the file of tokens is read as documented. A wrong line is refused with its number, and
 * nothing of it is repeated. When the file changes, only the grants that differ are revoked. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "api/auth/tokens.h"
#include "base/alloc.h"
#include "lib/test.h"

/* A digest, and that of nothing. */
#define WEB "5ee0edd3fcff46a85d0e51a3d2dfee9d9bdb15a34e4aefb1d6a4e1f3e5a4a2a0"
#define EMPTY "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

/* Appends a line for the token TOKEN. */
static void add_line(struct ary_buf *text, const char *name, enum ary_permission permission,
		     const char *token, const char *prefix)
{
	uint8_t digest[ARY_SHA256_BYTES];

	if (token != NULL)
		ary_sha256(ary_bytes_of(token), digest);
	assert_true(
		ary_tokens_append_line(text, &(struct ary_new_line){ary_bytes_of(name), permission,
								    token != NULL ? digest : NULL,
								    ary_bytes_of(prefix), 0}));
}

static struct ary_tokens *parse(const struct ary_buf *text)
{
	struct ary_tokens *tokens = NULL;
	struct ary_error err = {0};

	if (ary_tokens_parse(ary_buf_view(text), &tokens, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return tokens;
}

static struct ary_grant *find(const struct ary_tokens *tokens, const char *token)
{
	uint8_t digest[ARY_SHA256_BYTES];

	ary_sha256(ary_bytes_of(token), digest);
	return ary_tokens_find(tokens, digest);
}

static bool may(const struct ary_grant *grant, enum ary_permission permission, const char *key)
{
	return ary_prefixes_contain(&grant->keys[permission], ary_bytes_of(key));
}

TEST(permissions_of_several_lines_are_combined)
{
	struct ary_buf text = {0};
	struct ary_tokens *tokens;
	const struct ary_grant *web;

	assert_true(ary_buf_append(&text, ary_bytes_of("\xef\xbb\xbf# who\r\n\n \t\n")));
	add_line(&text, "web", ARY_PERMISSION_WRITE, "w", "shop/");
	add_line(&text, "anyone", ARY_PERMISSION_READ, NULL, "public/");
	add_line(&text, "prom", ARY_PERMISSION_STATS, "p", "");
	add_line(&text, "again", ARY_PERMISSION_READ, "w", "two words/#");
	add_line(&text, "again", ARY_PERMISSION_READ, "w", "-");
	tokens = parse(&text);
	web = find(tokens, "w");
	assert_int_equal(ary_tokens_count(tokens), 2);
	assert_true(ary_bytes_equal(ary_buf_view(&web->name), ary_bytes_of("web")));
	assert_true(may(web, ARY_PERMISSION_WRITE, "shop/1"));
	assert_true(may(web, ARY_PERMISSION_READ, "shop/1"));
	assert_true(may(web, ARY_PERMISSION_STATS, "shop/1"));
	assert_false(may(web, ARY_PERMISSION_ADMIN, "shop/1"));
	assert_true(may(web, ARY_PERMISSION_READ, "two words/#1"));
	assert_false(may(web, ARY_PERMISSION_WRITE, "two words/#1"));
	assert_true(may(web, ARY_PERMISSION_READ, "-1"));
	assert_true(may(web, ARY_PERMISSION_READ, "public/a"));
	assert_false(may(web, ARY_PERMISSION_READ, "sho"));
	assert_true(may(find(tokens, "p"), ARY_PERMISSION_STATS, ""));
	assert_false(may(find(tokens, "p"), ARY_PERMISSION_READ, "shop/1"));
	assert_true(may(ary_tokens_find(tokens, NULL), ARY_PERMISSION_READ, "public/a"));
	assert_int_equal(ary_grant_name(ary_tokens_find(tokens, NULL)).size, 0);
	assert_null(find(tokens, "x"));
	assert_null(find(tokens, ""));
	ary_tokens_destroy(tokens);
	ary_buf_release(&text);
}

TEST(token_file_accepts_lf_cr_and_crlf_line_breaks)
{
	static const char *const ends[] = {"\n", "\r\n", "\r"};

	for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
		struct ary_buf text = {0};
		struct ary_error err = {0};
		struct ary_tokens *tokens;

		assert_true(ary_buf_printf(&text, "# who%sweb read " WEB "%sanyone get - a/%s",
					   ends[i], ends[i], ends[i]));
		tokens = parse(&text);
		assert_int_equal(ary_tokens_count(tokens), 1);
		assert_true(may(ary_tokens_find(tokens, NULL), ARY_PERMISSION_GET, "a/1"));
		ary_tokens_destroy(tokens);
		assert_true(ary_buf_printf(&text, "wrong%s", ends[i]));
		assert_int_equal(ary_tokens_parse(ary_buf_view(&text), &tokens, &err), ARY_INVALID);
		assert_non_null(strstr(err.text, "line 4:"));
		ary_buf_release(&text);
	}
}

TEST(invalid_lines_are_refused_without_echoing_secrets)
{
	static const char *const lines[] = {
		"SECRET",
		"SECRET read",
		"web SECRET " WEB,
		"web read SECRET",
		"web read " WEB "0",
		"web read -",
		"web read " EMPTY,
		"web read " WEB " SECRET more",
		"web read " WEB " SECRET%2",
		"web read " WEB " #SECRET",
		"anyone read " WEB,
		"anyone read",
		"web read",
		"w\x01"
		"b read " WEB,
		"web Read " WEB,
		"web read g" WEB,
		"web read " WEB "  -",
	};

	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		struct ary_tokens *tokens;
		struct ary_buf text = {0};
		struct ary_error err;

		assert_true(ary_buf_printf(&text, "\n# a comment\n%s\n", lines[i]));
		if (ary_tokens_parse(ary_buf_view(&text), &tokens, &err) != ARY_INVALID)
			fail_msg("'%s' is taken", lines[i]);
		assert_memory_equal(err.text, "line 3: ", 8);
		assert_null(strstr(err.text, "SECRET"));
		assert_null(strstr(err.text, WEB));
		ary_buf_release(&text);
	}
}

/* Whoever writes the file may not be done, or the disk may be full. */
TEST(token_line_without_a_final_newline_is_refused)
{
	struct ary_buf text = {0};
	struct ary_tokens *tokens;

	add_line(&text, "web", ARY_PERMISSION_WRITE, "w", "shop/");
	for (size_t size = 1; size < text.size; size++)
		assert_int_equal(ary_tokens_parse((struct ary_bytes){text.data, size}, &tokens,
						  NULL),
				 ARY_INVALID);
	assert_true(ary_buf_append(&text, ary_bytes_of("# a comment")));
	ary_tokens_destroy(parse(&text));
	ary_buf_release(&text);
}

TEST(lookup_finds_each_of_1000_tokens_in_a_token_file)
{
	struct ary_buf text = {0};
	struct ary_tokens *tokens;
	char name[20];

	for (int i = 0; i < 1000; i++) {
		(void)snprintf(name, sizeof(name), "t%d", i);
		add_line(&text, name, ARY_PERMISSION_READ, name, name);
	}
	tokens = parse(&text);
	assert_int_equal(ary_tokens_count(tokens), 1000);
	for (int i = 0; i < 1000; i++) {
		(void)snprintf(name, sizeof(name), "t%d", i);
		assert_true(may(find(tokens, name), ARY_PERMISSION_READ, name));
	}
	assert_null(find(tokens, "t1000"));
	ary_tokens_destroy(tokens);
	ary_buf_release(&text);
}

TEST(token_reload_revokes_only_changed_and_removed_tokens)
{
	struct ary_buf first = {0}, second = {0};
	struct ary_tokens *before, *next;
	struct ary_grant *same, *weaker, *gone;

	add_line(&first, "same", ARY_PERMISSION_READ, "same", "a/");
	add_line(&first, "weaker", ARY_PERMISSION_WRITE, "weaker", "a/");
	add_line(&first, "gone", ARY_PERMISSION_READ, "gone", "a/");
	add_line(&second, "new", ARY_PERMISSION_READ, "new", "a/");
	add_line(&second, "weaker", ARY_PERMISSION_READ, "weaker", "a/");
	add_line(&second, "same", ARY_PERMISSION_READ, "same", "a/");
	before = parse(&first);
	next = parse(&second);
	same = ary_grant_ref(find(before, "same"));
	weaker = ary_grant_ref(find(before, "weaker"));
	gone = ary_grant_ref(find(before, "gone"));
	ary_tokens_replace(before, next);
	ary_tokens_destroy(before);
	assert_ptr_equal(find(next, "same"), same);
	assert_false(ary_grant_is_revoked(same));
	assert_true(ary_grant_is_revoked(weaker));
	assert_true(ary_grant_is_revoked(gone));
	assert_false(ary_grant_is_revoked(find(next, "weaker")));
	assert_null(find(next, "gone"));
	ary_grant_unref(same);
	ary_grant_unref(weaker);
	ary_grant_unref(gone);
	ary_tokens_destroy(next);
	ary_buf_release(&first);
	ary_buf_release(&second);
}

/* Writes the fingerprint of TEXT to OUT, in hexadecimal. */
static const char *fingerprint_of(const char *text, char out[2 * ARY_SHA256_BYTES + 1])
{
	struct ary_tokens *tokens;

	assert_int_equal(ary_tokens_parse(ary_bytes_of(text), &tokens, NULL), ARY_OK);
	for (size_t i = 0; i < ARY_SHA256_BYTES; i++)
		snprintf(out + 2 * i, 3, "%02x", ary_tokens_fingerprint(tokens)[i]);
	ary_tokens_destroy(tokens);
	return out;
}

/* Shards of different releases compare their fingerprints. */
TEST(token_file_hash_matches_older_releases_and_changes_with_a_quota)
{
	static const char released[] =
		"issuer write " WEB " {sub}/\nx read " WEB " keys=1\nanyone get - jwt\n"
		"jwt admin 2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b\n";
	char first[2 * ARY_SHA256_BYTES + 1], second[sizeof(first)];

	assert_string_equal(fingerprint_of(released, first),
			    "b4c8f668eadcd2c99075e3972f68ffb512ad5c9ac1687dfc6cc61030d810a83e");
	(void)fingerprint_of("a write " WEB " a keys=1\nanyone write - b\n", first);
	assert_string_equal(first,
			    fingerprint_of("anyone write - b\nb write " WEB " a keys=1\n", second));
	assert_string_not_equal(
		first, fingerprint_of("a write " WEB " a keys=2\nanyone write - b\n", second));
	assert_string_not_equal(
		first, fingerprint_of("a write " WEB " a\nanyone write - b keys=1\n", second));
}

TEST(parsing_reports_out_of_memory)
{
	struct ary_buf text = {0};
	struct ary_tokens *tokens;
	enum ary_status status = ARY_NO_MEMORY;

	add_line(&text, "web", ARY_PERMISSION_WRITE, "w", "two words/");
	add_line(&text, "anyone", ARY_PERMISSION_READ, NULL, "public/");
	for (unsigned long n = 1; status != ARY_OK; n++) {
		ary_alloc_fail_at(n, 0);
		status = ary_tokens_parse(ary_buf_view(&text), &tokens, NULL);
		ary_alloc_fail_at(0, 0);
		assert_true(status == ARY_OK || status == ARY_NO_MEMORY);
	}
	ary_tokens_destroy(tokens);
	ary_buf_release(&text);
}
