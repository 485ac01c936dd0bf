/* SPDX-License-Identifier: MIT */
/* Promise: the server accepts a Host that is an IP address, localhost or a configured name. It
 * refuses every other name. */
/* Tier: asan */
#include "api/message/host.h"
#include "lib/test.h"

static void expect(const char *names, const char *host, bool is_served)
{
	if (ary_host_is_served(names, ary_bytes_of(host)) != is_served)
		fail_msg("'%s' is%s served, with the names '%s'", host, is_served ? " not" : "",
			 names != NULL ? names : "(any)");
}

/* Fails unless each of HOSTS, which NULL ends, is served where no names are given, or is not. */
static void expect_all(const char *const *hosts, bool is_served)
{
	for (; *hosts != NULL; hosts++)
		expect("", *hosts, is_served);
}

TEST(host_check_allows_ip_addresses_and_localhost)
{
	static const char *const hosts[] = {
		"127.0.0.1",
		"127.0.0.1:8080",
		"127.0.0.1:",
		"127.0.0.1.",
		"127.0.0.1.:80",
		"192.168.255.10:8080",
		"0.0.0.0",
		"255.255.255.255",
		"[::1]",
		"[::1]:8080",
		"[::1]:",
		"[FE80::1%25eth0]:1",
		"[::ffff:127.0.0.1]",
		"localhost",
		"localhost:8080",
		"LocalHost",
		"localhost.",
		"localhost.:8080",
		"kv.localhost",
		"a.b.LOCALHOST:1",
		"kv.localhost.",
		"",
		":8080",
		NULL,
	};

	expect_all(hosts, true);
}

TEST(host_check_refuses_unlisted_names_and_malformed_addresses)
{
	static const char *const hosts[] = {
		"evil.example",
		"evil.example:8080",
		"h",
		"e",
		"evil.example.",
		"EVIL.EXAMPLE",
		"127.0.0.1.evil.example",
		"127.0.0.1.evil.example:127",
		"evil.127.0.0.1",
		"localhost.evil.example",
		"evil-localhost",
		"evillocalhost",
		"localhos",
		"ocalhost",
		"localhost..",
		"localhost:80:80",
		"1.2.3",
		"1.2.3:4",
		"1.2.3.4.5",
		"1.2.3.256",
		"1.2.3.4294967297",
		"1..2.3",
		".1.2.3.4",
		"1.2.3..",
		"1.2.3.a",
		"0x7f.1",
		"0x7f.0.0.1",
		"2130706433",
		"127.1",
		"1",
		"8080",
		"::1",
		"[]",
		"[",
		"]",
		"[evil.example]",
		"[::1]evil.example",
		"[::1].evil.example",
		"evil.example[::1]",
		"*",
		NULL,
	};

	expect_all(hosts, false);
}

TEST(host_check_allows_configured_names_ignoring_case_and_port)
{
	static const char names[] = "kv.example, Other.Example:8080,,last.example.";

	expect(names, "kv.example", true);
	expect(names, "KV.example.:8080", true);
	expect(names, "other.example", true);
	expect(names, "last.example:1", true);
	expect(names, "127.0.0.1", true);
	expect(names, "localhost", true);
	expect(names, "evil.example", false);
	expect(names, "example", false);
	expect(names, "a.kv.example", false);
	expect(names, "kv.example.evil.example", false);
	expect(names, "kv.exampl", false);
	expect(names, "kv.example,", false);
	expect(names, "*", false);
}

TEST(star_or_no_name_list_allows_any_host)
{
	expect("*", "evil.example", true);
	expect("kv.example, *", "evil.example", true);
	expect(NULL, "evil.example", true);
}

TEST(wildcard_in_an_allowed_host_name_matches_any_characters)
{
	static const char names[] = "*.svc.cluster.local, kv-*.example:8080, www.*, *a*b*c";

	expect(names, "kv.default.svc.cluster.local:8080", true);
	expect(names, "KV.SVC.Cluster.Local.", true);
	expect(names, "svc.cluster.local", false);
	expect(names, "kv.svc.cluster.local.evil.example", false);
	expect(names, "kvsvc.cluster.local", false);
	expect(names, "kv-1.example", true);
	expect(names, "kv-.example", true);
	expect(names, "kv.example", false);
	expect(names, "www.example", true);
	expect(names, "ww.example", false);
	expect(names, "abc", true);
	expect(names, "xabxabcxc", true);
	expect(names, "acb", false);
	expect("**", "evil.example", true);
	expect("*.example", "example", false);
}

TEST(leading_dot_matches_a_domain_and_its_subdomains)
{
	static const char names[] = "kv.example, .Corp.Example:80";

	expect(names, "corp.example:8080", true);
	expect(names, "a.b.corp.example", true);
	expect(names, "evilcorp.example", false);
	expect(names, "example", false);
	expect(names, "corp.example.evil.example", false);
	expect(".", "evil.example", false);
}
