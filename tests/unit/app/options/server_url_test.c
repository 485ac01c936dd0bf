/* SPDX-License-Identifier: MIT */
/* Promise: a server URL may have a path, a port, an IPv6 address and credentials, and nothing else.
 * Its printable form has no credentials. The path of a key encodes every byte of the key. */
/* Tier: asan */
#include <string.h>

#include "api/message/uri.h"
#include "app/options/server_url.h"
#include "app/options/address_set.h"
#include "lib/test.h"

static void expect_base(const char *text, const char *base)
{
	struct ary_server_url url;

	assert_int_equal(ary_server_url_parse(text, &url, NULL), ARY_OK);
	assert_string_equal(url.base, base);
	assert_null(url.user);
	assert_null(url.password);
	ary_server_url_release(&url);
}

TEST(trailing_slashes_are_stripped)
{
	expect_base("http://127.0.0.1:8080", "http://127.0.0.1:8080");
	expect_base("http://127.0.0.1:8080/", "http://127.0.0.1:8080");
	expect_base("http://127.0.0.1:8080///", "http://127.0.0.1:8080");
	expect_base("HTTP://localhost", "http://localhost");
	expect_base("https://kv.example.com/stores/one/", "https://kv.example.com/stores/one");
	expect_base("https://kv.example.com/a/../b", "https://kv.example.com/a/../b");
	expect_base("http://[::1]:8080/", "http://[::1]:8080");
	expect_base("http://[::1]", "http://[::1]");
	expect_base("http://host:65535/a%20b", "http://host:65535/a%20b");
}

TEST(address_without_a_scheme_or_host_defaults_to_http_and_loopback)
{
	expect_base("127.0.0.1:8080", "http://127.0.0.1:8080");
	expect_base("localhost:8080/", "http://localhost:8080");
	expect_base("host:8080/kv/", "http://host:8080/kv");
	expect_base("[::1]:8080", "http://[::1]:8080");
	expect_base(":8080", "http://127.0.0.1:8080");
	expect_base("8080", "http://127.0.0.1:8080");
}

TEST(credentials_are_split_from_the_base_url)
{
	struct ary_server_url url;

	assert_int_equal(ary_server_url_parse("https://me:s%40crE%3at@host:1/p/", &url, NULL),
			 ARY_OK);
	assert_string_equal(url.base, "https://host:1/p");
	assert_string_equal(url.user, "me");
	assert_string_equal(url.password, "s@crE:t");
	ary_server_url_release(&url);
	assert_int_equal(ary_server_url_parse("http://token@host", &url, NULL), ARY_OK);
	assert_string_equal(url.base, "http://host");
	assert_string_equal(url.user, "token");
	assert_null(url.password);
	ary_server_url_release(&url);
}

TEST(invalid_urls_are_refused_without_echoing_secrets)
{
	static const char *const texts[] = {
		"",
		"/",
		"host",
		"host/a:80",
		"host:",
		":",
		"http:host",
		"65536",
		"://host",
		"http://",
		"me:secret@host",
		"http:///",
		"ftp://secret@host",
		"file:///secret",
		"unix:///secret",
		"http://host:65536",
		"http://host:secret",
		"http://host:-1",
		"http://ho st",
		"http://host/secret?a=b",
		"http://host?",
		"http://host/#secret",
		"http://[::1",
		"http://[secret]",
		"http://a%00secret@host",
		"http://a:secret%0a@host",
		"http://host\nsecret",
	};
	struct ary_server_url url;
	struct ary_error err;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		if (ary_server_url_parse(texts[i], &url, &err) != ARY_INVALID)
			fail_msg("taken: '%s'", texts[i]);
		assert_null(strstr(err.text, "secret"));
	}
}

static void expect_path(struct ary_bytes key, const char *path)
{
	struct ary_buf out = {.size = 0};
	struct ary_buf storage = {.size = 0};
	struct ary_bytes back;

	assert_int_equal(ary_server_url_key_path(key, &out, NULL), ARY_OK);
	assert_string_equal((const char *)out.data, path);
	assert_int_equal(out.size, strlen(path) + 1);
	/* What the server makes of it. */
	assert_int_equal(ary_percent_decode(ary_bytes_of(path + strlen("/keys/")), &storage, &back),
			 ARY_OK);
	assert_true(ary_bytes_equal(back, key));
	ary_buf_release(&storage);
	ary_buf_release(&out);
}

TEST(key_path_percent_encodes_special_bytes)
{
	static const char odd[] = "a\0b%\xff\xc3\xa4+ ?#&=\n";

	expect_path(ary_bytes_of("plain"), "/keys/plain");
	expect_path(ary_bytes_of("a/b//c/"), "/keys/a/b//c/");
	expect_path(ary_bytes_of("/"), "/keys//");
	expect_path(ary_bytes_of("%2F%00"), "/keys/%252F%2500");
	expect_path(ary_bytes_of("..."), "/keys/...");
	expect_path(ary_bytes_of(".a/a./..b"), "/keys/.a/a./..b");
	expect_path((struct ary_bytes){(const uint8_t *)odd, sizeof(odd) - 1},
		    "/keys/a%00b%25%FF%C3%A4%2B%20%3F%23%26%3D%0A");
}

TEST(keys_with_dot_segments_use_the_base64_path)
{
	static const char *const cases[][2] = {
		{".", "/keys-b64/Lg"},
		{"..", "/keys-b64/Li4"},
		{"./a", "/keys-b64/Li9h"},
		{"a/../b", "/keys-b64/YS8uLi9i"},
	};
	struct ary_buf out = {.size = 0};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(ary_server_url_key_path(ary_bytes_of(cases[i][0]), &out, NULL),
				 ARY_OK);
		assert_string_equal((const char *)out.data, cases[i][1]);
	}
	ary_buf_release(&out);
}

/* TEXT is a list whose addresses are WANTED: each with its password, and a space after it. */
static void expect_list(const char *text, const char *wanted)
{
	struct ary_address_set list;
	struct ary_buf got = {.size = 0};

	assert_int_equal(ary_address_set_parse(text, &list, NULL), ARY_OK);
	for (size_t i = 0; i < list.count; i++)
		assert_true(
			ary_buf_printf(&got, "%s=%s ", list.urls[i].base,
				       list.urls[i].password != NULL ? list.urls[i].password : ""));
	assert_true(ary_buf_append_nul(&got));
	assert_string_equal((const char *)got.data, wanted);
	ary_buf_release(&got);
	ary_address_set_release(&list);
}

TEST(comma_splits_addresses_but_not_paths_or_passwords)
{
	static const char *const refused[] = {
		"",
		",",
		"a:1,",
		",a:1",
		"a:1,,b:2",
		"a:1,b",
		"http://a:1,b:2",
		"a:1,b:2,http://c",
		"http://a:1,",
	};
	struct ary_address_set list;

	expect_list("a:1,2,[::1]:3", "http://a:1= http://127.0.0.1:2= http://[::1]:3= ");
	expect_list("a:1,http://b/p,HTTPS://c", "http://a:1= http://b/p= https://c= ");
	expect_list("http://a/x,y:1", "http://a/x,y:1= ");
	expect_list("me:x,y@a:1", "http://a:1=x,y ");
	for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
		if (ary_address_set_parse(refused[i], &list, NULL) != ARY_INVALID)
			fail_msg("'%s' is taken", refused[i]);
}

TEST(an_address_without_credentials_gets_the_first_password_of_its_list)
{
	expect_list("http://a,http://me:x,y@b,http://me:z@c,http://d",
		    "http://a=x,y http://b=x,y http://c=z http://d=x,y ");
}

TEST(password_in_a_url_overrides_the_default_token)
{
	struct ary_server_url own;
	struct ary_server_url other;

	assert_int_equal(ary_server_url_parse("http://me:own@a", &own, NULL), ARY_OK);
	assert_int_equal(ary_server_url_parse("http://b", &other, NULL), ARY_OK);
	ary_server_url_default_token(&own, "default");
	ary_server_url_default_token(&other, "default");
	assert_string_equal(own.password, "own");
	assert_string_equal(other.password, "default");
	ary_server_url_copy_credentials(&own, &other);
	assert_string_equal(other.password, "own");
	ary_server_url_release(&own);
	ary_server_url_release(&other);
}
