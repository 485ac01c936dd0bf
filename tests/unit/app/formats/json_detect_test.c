/* SPDX-License-Identifier: MIT */
/* Promise: the start of a JSON text chooses a reader only where that cannot store wrong values. */
/* Tier: asan */
#include "app/formats/json_detect.h"
#include "unit/app/formats/json_cases.h"

static const char *detect(const char *text, bool has_key)
{
	const struct ary_format *format = NULL;

	assert_int_equal(ary_json_detect_format(ary_bytes_of(quoted(text)), has_key, &format, NULL),
			 ARY_OK);
	return format != NULL ? format->name : "none";
}

#define EXPECT(name, text) assert_string_equal(detect(text, false), name)

static void expect_hint(const char *text, const char *hint)
{
	const struct ary_format *format = NULL;
	struct ary_error err;

	assert_int_equal(ary_json_detect_format(ary_bytes_of(quoted(text)), false, &format, &err),
			 ARY_INVALID);
	assert_non_null(strstr(err.text, hint));
}

TEST(ordinary_object_is_detected_as_plain_json)
{
	EXPECT("json", "// settings\n{`port`:80,`db`:{`key`:1,`value`:2},`name`:`cu");
	EXPECT("json", "{`cmd`:`ls`,`header`:{`color`:1},`kvs`:[1]}");
	EXPECT("json", "{`type`:`module`,`title`:`Shop`,`status`:`live`,`error`:`Fehler`}");
	EXPECT("json", "{`a`:{`value`:1},`b`:2}");
	EXPECT("json", "{'a':1}");
}

TEST(key_option_selects_the_json_reader_for_json_input)
{
	assert_string_equal(detect("{`key`:`a`,`value`:`b`}", true), "json");
	assert_string_equal(detect("[{`id`:", true), "json");
	assert_string_equal(detect("id,name", true), "none");
}

TEST(etcd_consul_and_cloudflare_exports_are_detected_even_if_truncated)
{
	EXPECT("etcd", "{`header`:{`revision`:1,`raft_term`:2}}");
	EXPECT("etcd", "{`kvs`:[{`key`:`YQ==`,`mod_revision`:2,`value`:`Y");
	EXPECT("consul", "[{`key`:`a`,`flags`:0,`value`:`Y");
	EXPECT("consul", "[{`LockIndex`:0,`Key`:`a`,`Flags`:0,`Value`:null},{`Flags`:");
	EXPECT("cloudflare", "[{`key`:`a`,`value`:`b`},{`key`:`c`,`base64`:tr");
	EXPECT("cloudflare", "[{`name`:`a`,`expiration`:1}]");
	EXPECT("cloudflare", "{`a`:`b`}\n\nSuccess!\n");
}

TEST(ambiguous_input_is_refused_with_a_hint)
{
	expect_hint("[{`key`:`a`,`value`:`test`}]", "--format consul for values in base64");
	expect_hint("[{`key`:`a`,`value`:`test`,`flags`:[]}]", "--key key --value value");
	expect_hint("[{`key`:`a`,`value`:`test`,`flags`:0,`owner`:1}]", "--key key --value value");
	expect_hint("{`a`:{`value`:`b`},`c`:{`va", "--format cloudflare");
	expect_hint("[{`id`:1}]", "--key FIELD");
	expect_hint("{`id`:1}\n{", "--key FIELD");
}

TEST(detection_reports_a_syntax_error_but_not_a_truncated_sample)
{
	expect_hint("[{`key`:`a`,\n`flags`:NaN,`value`:``}]", "line 2: not JSON at column 9");
	expect_hint("[{`id`:tr", "--key FIELD");
}

TEST(one_telling_name_does_not_make_an_object_a_change)
{
	EXPECT("json", "{`de`:`German`,`rm`:`Romansh`}");
	EXPECT("json", "{`set`:`Set`}");
	EXPECT("json", "{`set`:{`title`:`Set`},`cancel`:`Cancel`}");
	EXPECT("json", "{`CRC`:512.3,`EUR`:0.9}");
	EXPECT("json", "{`key`:`Key`,`value`:`Value`,`cancel`:`Cancel`}");
	expect_hint("[{`id`:1,`set`:`a`,`crc`:2}]", "--key FIELD");
}

TEST(misspelled_change_record_is_left_to_the_parser_of_change_lines)
{
	EXPECT("changes", "{`CMD`:`Put`,`key`:`a`}");
	EXPECT("changes", "{`cmd`:`Rm`,`kye`:`a`}");
	EXPECT("changes", "{`Set`:{`k`:`a`}}");
	EXPECT("changes", "{`Rm`:{`key`:`a`},`note`:1}");
	EXPECT("changes", "{`seq`:1,`crc`:`0`}");
	EXPECT("changes", "[{`cmd`:`Put`,`key`:`a`,`value`:`b`,`base64`:true}]");
}

TEST(change_without_its_command_is_refused_with_a_hint)
{
	expect_hint("{`key`:`a`,`value`:`b`,`ttl`:1,`type`:`c`}", "--key key --value value");
	expect_hint("{`key`:`a`,`value`:`b`,`note`:1}\n{", "--key key --value value");
}

TEST(error_response_or_non_json_text_is_not_detected_as_any_import_format)
{
	expect_hint("{`type`:`/problems/x`,`title`:`Unauthorized`,`status`:401,`id`:`1`}",
		    "error response");
	expect_hint("{`error`:`denied`,`code`:7,`message`:`denied`}", "error response");
	expect_hint("{`detail`:`Not Found`}", "error response");
	EXPECT("none", "[section]\na=1");
	EXPECT("none", "/a,b");
	EXPECT("none", "");
}
