/* SPDX-License-Identifier: MIT */
/* Promise: the exports of etcd, Consul and Workers KV become Sets with their bytes, expiry and
 * metadata. What cannot be carried over is named, and an incomplete export is refused. */
/* Tier: asan */
#include <stdio.h>

#include "app/formats/cloudflare.h"
#include "app/formats/consul.h"
#include "app/formats/etcd.h"
#include "log/meta.h"
#include "unit/app/formats/json_cases.h"

#define HEADER "{`header`:{`cluster_id`:12399349449422341467,`revision`:5,`raft_term`:2}"
#define PAIR "{`key`:`YQ==`,`create_revision`:2,`mod_revision`:2,`version`:1,`value`:`Yg==`}"
#define PUT(fields) "[{`key`:`a`,`value`:`b`," fields "}]"
#define UNFIT "metadata fields that do not fit an HTTP header: "

static const struct options etcd = {ary_etcd_format, NULL, NULL};
static const struct options consul = {ary_consul_format, NULL, NULL};
static const struct options cloudflare = {ary_cloudflare_format, NULL, NULL};

TEST(etcd_pairs_are_decoded_and_a_missing_value_is_empty)
{
	expect(etcd, HEADER ",`kvs`:[" PAIR ",{`key`:`ZQ==`}],`count`:2}",
	       TEXT("a", "b") TEXT("e", ""), "");
	expect(etcd, HEADER "}", "", "");
	expect(etcd, HEADER "}\n{`more`:false,`kvs`:[" PAIR "]}", TEXT("a", "b"), "");
}

TEST(etcd_import_skips_and_reports_leased_keys_and_unknown_fields)
{
	expect(etcd,
	       "{`kvs`:[{`key`:`bA==`,`lease`:9212573559735750409},{`key`:`bQ==`,`lease`:`7`},"
	       "{`key`:`YQ==`,`value`:`Yg==`,`lease`:`0`,`x`:1}],`y`:2}",
	       TEXT("a", "b"),
	       "keys with a lease: l\nkeys with a lease: m\nunknown fields: x\nunknown fields: "
	       "y\n");
}

TEST(a_partial_or_foreign_etcd_export_is_refused)
{
	expect_refusal(etcd, HEADER ",`kvs`:[" PAIR "],`more`:true}", 1, "without --limit");
	expect_refusal(etcd, "{`kvs`:[" PAIR "]}\n{`kvs`:[{`key`:`ZQ==`}]}", 2, "--keys-only");
	expect_refusal(etcd, HEADER ",`count`:4}", 1, "-w json");
	expect_refusal(etcd, "/a\nb\n", 0, "-w json");
	expect_refusal(etcd, "a\nb\n", 1, "-w json");
	expect_refusal(etcd, "{`error`:`denied`}", 1, "-w json");
	expect_refusal(etcd, "{`kvs`:{}}", 1, "-w json");
	expect_refusal(etcd, "{`kvs`:[{`key`:`a`}]}", 1, "the key is not padded base64");
}

TEST(imported_value_is_typed_as_json_text_or_binary_by_its_content)
{
	expect(consul, "[{`key`:`a`,`value`:`IFsxXQ==`}]", JSON("a", " [1]"), "");
	expect(consul, "[{`key`:`a`,`value`:`W2Fd`}]", TEXT("a", "[a]"), "");
	expect(consul, "[{`key`:`a`,`value`:`ODA=`}]", TEXT("a", "80"), "");
	expect(consul, "[{`key`:`a`,`value`:`\\/wAB`}]",
	       "{`cmd`:`Set`,`key`:`a`,`type`:`application/octet-stream`,`value_b64`:`/wAB`}\n",
	       "");
}

TEST(consul_flags_become_metadata)
{
	expect(consul,
	       "[{`key`:`a`,`flags`:18446744073709551615,`value`:`Yg==`},"
	       "{`key`:`e`,`flags`:0,`value`:``}]",
	       TEXT_WITH("a", "b", "`meta`:{`consul-flags`:`18446744073709551615`}") TEXT("e", ""),
	       "");
	expect_refusal(consul, "[{`key`:`a`,`flags`:18446744073709551616}]", 1, "`flags`");
}

TEST(consul_import_reports_dropped_folders_namespaces_and_locks)
{
	expect(consul, "[{`key`:`a/`,`value`:``},{`key`:`b/`,`value`:`Yg==`}]", TEXT("b/", "b"),
	       "folder entries: a/\n");
	expect(consul, "[{`key`:`a`,`value`:``,`namespace`:`n`,`partition`:`p`}]", TEXT("a", ""),
	       "namespaces of keys: a\npartitions of keys: a\n");
	expect(consul,
	       "[{`LockIndex`:1,`Key`:`a`,`Flags`:0,`Value`:null,`Session`:`adf4`,"
	       "`Namespace`:`default`,`CreateIndex`:5,`ModifyIndex`:6}]",
	       TEXT("a", ""), "locks on keys: a\n");
}

TEST(a_malformed_consul_entry_is_refused)
{
	expect_refusal(consul, "[\n{`key`:`a`,`value`:`plain text`}]", 2, "--format json");
	expect_refusal(consul, "[{`key`:`a`}]", 1, "the value is missing");
	expect_refusal(consul, "[{`key`:`a`,`Key`:`b`}]", 1, "repeated");
	expect_refusal(consul, "[{`key`:``,`value`:``}]", 1, "the key is empty");
	expect_refusal(consul, "[`a`]", 1, "not a JSON object");
}

TEST(cloudflare_value_is_decoded_only_if_its_base64_flag_is_true)
{
	expect(cloudflare, "[{`key`:`a`,`value`:`Yg==`,`base64`:true},{`name`:`c`,`value`:`Yg==`}]",
	       TEXT("a", "b") TEXT("c", "Yg=="), "");
	expect(cloudflare, PUT("`base64`:false,`x`:1"), TEXT("a", "b"), "unknown fields: x\n");
	expect_refusal(cloudflare, PUT("`base64`:`true`"), 1, "true or false");
}

TEST(cloudflare_import_keeps_expiry_times_and_skips_expired_keys)
{
	expect(cloudflare, PUT("`expiration`:2000000000"), "", "expired keys: a\n");
	expect(cloudflare, PUT("`expiration`:2000000000.125"),
	       TEXT_WITH("a", "b", "`expires`:2000000001000"), "");
	expect(cloudflare, PUT("`expiration`:`99999999999`"),
	       TEXT_WITH("a", "b", "`expires`:99999999999000"), "");
	expect(cloudflare, PUT("`expiration`:1,`expiration_ttl`:3155760000"),
	       "{`cmd`:`Set`,`key`:`a`,`ttl`:3155760000,`type`:`" ARY_READER_TEXT_TYPE
	       "`,`value`:`b`}\n",
	       "");
	expect(cloudflare, PUT("`expiration`:null,`metadata`:null"), TEXT("a", "b"), "");
	expect_refusal(cloudflare, PUT("`expiration`:100000000000"), 1, "seconds since 1970");
	expect_refusal(cloudflare, PUT("`expiration_ttl`:3155760001"), 1, "100 years");
	expect_refusal(cloudflare, PUT("`expiration_ttl`:0"), 1, "above 0");
}

TEST(cloudflare_import_keeps_valid_metadata_and_reports_the_rest)
{
	expect(cloudflare, PUT("`metadata`:{`Z`:`x`,`by`:`Zoë`,`a b`:1,`z`:2,`n`:[1, 2.0]}"),
	       TEXT_WITH("a", "b", "`meta`:{`n`:`[1,2.0]`,`z`:`x`}"),
	       UNFIT "a (by)\n" UNFIT "a (a b)\n" UNFIT "a (z)\n");
	expect(cloudflare, PUT("`metadata`:`x`"), TEXT_WITH("a", "b", "`meta`:{`metadata`:`x`}"),
	       "");
	expect(cloudflare, PUT("`metadata`:`ë`"), TEXT("a", "b"), UNFIT "a (metadata)\n");
}

TEST(cloudflare_metadata_one_byte_over_the_limit_is_dropped_and_reported)
{
	const int digits = ARY_META_BYTES_MAX - (int)strlen("{`m`:``}");
	char text[ARY_META_BYTES_MAX + 128], line[sizeof(text)];

	(void)snprintf(text, sizeof(text), PUT("`metadata`:{`m`:`%0*d`}"), digits, 0);
	(void)snprintf(line, sizeof(line), TEXT_WITH("a", "b", "`meta`:{`m`:`%0*d`}"), digits, 0);
	expect(cloudflare, text, line, "");
	(void)snprintf(text, sizeof(text), PUT("`metadata`:{`m`:`%0*d`}"), digits + 1, 0);
	expect(cloudflare, text, TEXT("a", "b"), UNFIT "a (m)\n");
}

TEST(remote_and_local_output_of_wrangler_bulk_get_is_imported)
{
	expect(cloudflare, "{`a`:`b`,`x`:null}\n\nSuccess!\n{`c`:{`value`:`d`},`y`:{`value`:null}}",
	       TEXT("a", "b") TEXT("c", "d"), "keys without a value: x\nkeys without a value: y\n");
}

TEST(cloudflare_file_without_values_or_with_ambiguous_keys_is_refused)
{
	expect_refusal(cloudflare, "[{`name`:`a`,`expiration`:1}]", 1, "wrangler kv bulk get");
	expect_refusal(cloudflare, "[`a`]", 1, "wrangler kv bulk get");
	expect_refusal(cloudflare, PUT("`name`:`c`"), 1, "both");
	expect_refusal(cloudflare, "{`result`:null,`success`:false}", 1, "not a string");
	expect_refusal(cloudflare, "wrangler 4.0\n{}", 1, "Wrangler's messages");
}

TEST(a_truncated_export_is_refused)
{
	expect_refusal_of_each_cut(etcd, HEADER ",`kvs`:[" PAIR "],`count`:1}");
	expect_refusal_of_each_cut(consul, "[{`key`:`a`,`flags`:0,`value`:`Yg==`}]");
	expect_refusal_of_each_cut(cloudflare, PUT("`expiration_ttl`:60"));
}
