/* SPDX-License-Identifier: MIT */
/* Promise: the lines and batches that common programs write take the fast path. Whatever that path
 * accepts, jansson accepts too, as the same change. So only jansson's path refuses a change.
 *
 * ARYAVARTH_SEED draws the random lines. In the texts below, ' stands for ". */
/* Tier: asan */
#include <time.h>

#include "base/alloc.h"
#include "change/array.h"
#include "lib/change_paths.h"
#include "lib/settings.h"
#include "lib/test.h"
#include "log/meta.h"

#define COUNT(array) (sizeof(array) / sizeof(*(array)))
#define DIGITS "123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static void add(struct ary_buf *line, const char *text)
{
	assert_true(ary_buf_reserve(line, strlen(text)));
	for (; *text != '\0'; text++)
		line->data[line->size++] = (uint8_t)(*text == '\'' ? '"' : *text);
}

TEST(common_set_and_delete_lines_are_decoded_by_the_fast_parser)
{
	static const char *const texts[] = {
		"{'cmd':'Set','key':'k','value':''}\n",
		"{'cmd': 'set', 'key': '\\u00e4', 'value': '\\ud83d\\ude00\\n', 'ttl': 60}\r\n",
		"{'value':'{\\'a\\':1}','type':'application\\/json','key':'ä','cmd':'Set'}\n",
		"{'cmd':'Set','key_b64':'gIE=','expires':1800000000000,'value_b64':''}\n",
		"{'cmd':'Set','key':'k','encoding':'br','meta':{'a':'b'},'value':'v'}\n",
		("{'cmd':'Set','key':'k','sha256':'0" DIGITS "','value':'v'}\n"),
		" { 'cmd' : 'Rm' ,\t'key' : 'k' , 'if_seq' : 0 } \n",
		"{'cmd': 'Set', 'key': 'k', 'meta': {'b': '', 'A': ''}, 'value': 'v'}\n",
		"{'cmd':'Set','key':'k','ttl':'15m','if_seq':'\\'7\\'','value':'v'}\n",
	};
	struct ary_buf line = {0};

	for (size_t i = 0; i < COUNT(texts); i++) {
		line.size = 0;
		add(&line, texts[i]);
		if (!change_paths_check(ary_buf_view(&line)))
			fail_msg("this line is slow: %s", texts[i]);
	}
	ary_buf_release(&line);
}

/* jansson cannot parse without memory, so a batch that needs none has taken the fast path. */
TEST(batches_of_common_clients_are_parsed_without_an_allocation)
{
	static const char *const texts[] = {
		/* Our clients for JavaScript and Python. */
		("[{'cmd':'Set','key':'ä','if_seq':0,'ttl':'24h','type':'application/json',"
		 "'meta':{},'value':'{\\'a\\':1}'},{'cmd':'Check','key_b64':'gIE=','if_seq':17}]"),
		("[{'key':'\\u00e4','cmd':'Set','type':'text/plain; charset=utf-8','value_b64':"
		 "'AAAA','meta':{'to':'x','From':'y'},'ttl':60},{'key':'b','cmd':'Rm'}]"),
		/* json.dumps, jq on Windows, and a script that copies ETags. */
		("[{'cmd': 'Set', 'key': 'a', 'value': '\\ud83d\\ude00', 'meta': {'a': '\\/'}}, "
		 "{'cmd': 'Set', 'key': 'b', 'value': '', 'expires': 1800000000000}]"),
		("[\r\n  {\r\n    'cmd': 'Set',\r\n    'key': 'a',\r\n    'meta': {\r\n      'a': "
		 "'b'\r\n    },\r\n    'value': 'v'\r\n  },\r\n  {'cmd':'Rm','key':'b'}\r\n]\r\n"),
		("[{'cmd':'Check','key':'a','if_seq':'W/\\'7\\''},"
		 "{'cmd':'Rm','key':'b','if_seq':'7'}]"),
	};
	struct ary_buf text = {0}, scratch = {0};

	for (size_t i = 0; i < COUNT(texts); i++) {
		text.size = scratch.size = 0;
		add(&text, texts[i]);
		assert_true(ary_buf_reserve(&scratch, text.size));
		struct ary_change_array array = {.rest = ary_buf_view(&text), .scratch = &scratch};
		struct ary_change change;
		unsigned count = 0;
		bool has_ended = false;

		ary_alloc_fail_at(1, true);
		while (ary_change_array_next(&array, &change, &has_ended, NULL) == ARY_OK &&
		       !has_ended)
			count++;
		ary_alloc_fail_at(0, false);
		if (!has_ended || count != 2)
			fail_msg("element %u is slow: %s", count, texts[i]);
	}
	ary_buf_release(&text);
	ary_buf_release(&scratch);
}

static unsigned discards;

static void discard_unused(struct ary_buf *scratch)
{
	memset(scratch->data + scratch->size, 0, scratch->capacity - scratch->size);
	discards++;
}

TEST(unused_scratch_is_discarded_only_before_the_slow_path)
{
	struct ary_buf text = {0}, scratch = {0};
	struct ary_change fast, slow;
	bool has_ended;

	add(&text, "[{'cmd':'Rm','key':'a'},{'cmd':'Set','key':'b','value':'\\n','ttl':1.5}]");
	assert_true(ary_buf_reserve(&scratch, text.size));
	struct ary_change_array array = {.rest = ary_buf_view(&text),
					 .scratch = &scratch,
					 .discard_unused = discard_unused};

	assert_int_equal(ary_change_array_next(&array, &fast, &has_ended, NULL), ARY_OK);
	assert_int_equal(discards, 0);
	assert_int_equal(ary_change_array_next(&array, &slow, &has_ended, NULL), ARY_OK);
	assert_int_equal(discards, 1);
	assert_true(ary_bytes_equal(fast.key, ary_bytes_of("a")));
	assert_true(ary_bytes_equal(slow.value, ary_bytes_of("\n")));
	ary_buf_release(&text);
	ary_buf_release(&scratch);
}

static bool is_fast_element(const char *element)
{
	struct ary_buf text = {0};

	add(&text, element);
	bool is_fast = change_paths_check_element(ary_buf_view(&text));
	ary_buf_release(&text);
	return is_fast;
}

TEST(base64_with_the_escapes_of_php_and_dotnet_takes_the_fast_path)
{
	assert_true(is_fast_element("{'cmd':'Set','key_b64':'\\/w==','value_b64':'A\\u002BAA'}"));
}

TEST(commands_that_only_lines_have_are_left_to_jansson_in_a_batch)
{
	assert_false(is_fast_element("{'cmd':'set','key':'k','value':'v'}"));
	assert_false(is_fast_element("{'cmd':'rm','key':'k'}"));
	assert_false(is_fast_element("{'cmd':'Expire','key':'k'}"));
}

TEST(fast_path_and_jansson_agree_on_metadata_around_its_limits)
{
	const size_t frame_bytes = strlen("{'a':''}");
	struct ary_buf text = {0};

	for (size_t size = ARY_META_BYTES_MAX - 16; size < ARY_META_BYTES_MAX + 16; size++) {
		text.size = 0;
		add(&text, "{'cmd':'Set','key':'k','value':'','meta':{'A':'\\/");
		for (size_t i = frame_bytes + 1; i < size; i++)
			add(&text, "x");
		add(&text, "'}}");
		assert_int_equal(change_paths_check_element(ary_buf_view(&text)),
				 size <= ARY_META_BYTES_MAX);
	}
	for (unsigned count = ARY_META_NAMES_MAX; count <= ARY_META_NAMES_MAX + 1; count++) {
		text.size = 0;
		add(&text, "{'cmd':'Set','key':'k','value':'','meta':{'z':''");
		for (unsigned i = 1; i < count; i++)
			assert_true(ary_buf_printf(&text, ",\"%u\":\"\"", i));
		add(&text, "}}");
		assert_int_equal(change_paths_check_element(ary_buf_view(&text)),
				 count == ARY_META_NAMES_MAX);
	}
	ary_buf_release(&text);
}

/* clang-format off */
/* The first three of each list are valid, and are drawn most often. */
static const char *const spaces[] = {"", "", " ", "\t", "\r", "\n", "\f", " \t"};
static const char *const commands[] = {
	"'Set'", "'Set'", "'Rm'", "'set'", "'rm'", "'Expire'", "'Get'", "'Mark'", "'Part'",
	"'Reset'", "'Check'", "'check'", "'Ch\\u0065ck'", "'SET'", "'S\\u0065t'", "''",
};
static const char *const chunks[] = {
	"a", "\\'", DIGITS, "\\\\", "\\/", "\\b\\f\\n\\r\\t", "\\u00E4", "\\u0000", "\\u001f",
	"\\ud83d\\ude00", "\\ud83d", "\\ude00", "\\uffff", "\\u12", "\\x", "\\", "ä", "\x7f", "\t",
	"\xc0\x80", "\xed\xa0\x80", "\xf4\x8f\xbf\xbf", "\xf4\x90\x80\x80", "\xe2\x82", "'", "}",
	(DIGITS DIGITS DIGITS DIGITS "abc"),
};
static const char *const numbers[] = {
	"1", "3155760000", "100000000000", "0", "3155760001", "99999999999", "999999999999999",
	"1000000000000000", "4102444800000000", "9007199254740991", "9007199254740992",
	"18446744073709551617", "01", "-1", "1.5", "1e3", "'15m'", "null", "", "'1h0.5s'", "'0'",
	"'0s'", "'1.5'", "'36526d'", "'\\u0031'", "'7\\u0000'", "''", "'\\'7\\''", "'W\\/7'",
	"'W/\\'7-gzip\\''", "'\\'7'", "'07'", "'18446744073709551615'",
};
static const char *const base64s[] = {
	"'gIE='", "'AAAA'", ("'0" DIGITS "'"), "''", "'gIF='", "'gIE'", "'\\/AAA'", "'AA A'",
	"'A\\u002BA\\u003d'", "'AAA\\n'", "'AAA\\u0000'", "'AAä'",
};
static const char *const metas[] = {
	"{'a':'b'}", "{'a':'','b':'\\''}", "{'a':'\\\\'}", "{}", "{'b':'','a':''}", "{'A':'b'}",
	"{'a':'','a':''}", "{'a':' '}", "{'a': 'b'}", "{'a':1}", "{'a':'\\/'}", "{'':''}",
	"{ }", "{\n'b' : '\\u0041' ,\n'\\u0061' : ''\n}", "{'a':'','A':''}", "{'a':'',}", "{,}",
	"{,'a':''}", "{'b':'' 'a':''}", "{'a' ''}", "{'a':'ä'}", "{'a\\u0000':''}", "{'a':{}}",
	"{'a':'\\n'}", "{'a':'b'", "[]", "null",
};
#define ONE_OF(list) list, COUNT(list)
static const struct member {
	const char *name;
	const char *const *values; /* NULL: a string of `chunks` */
	size_t count;
} members[] = {
	{"'cmd'", ONE_OF(commands)}, {"'key'", NULL, 0}, {"'value'", NULL, 0}, {"'type'", NULL, 0},
	{"'encoding'", NULL, 0}, {"'key_b64'", ONE_OF(base64s)}, {"'value_b64'", ONE_OF(base64s)},
	{"'sha256'", ONE_OF(base64s)}, {"'meta'", ONE_OF(metas)}, {"'ttl'", ONE_OF(numbers)},
	{"'expires'", ONE_OF(numbers)}, {"'if_seq'", ONE_OF(numbers)}, {"'seq'", ONE_OF(numbers)},
	{"'TTL'", ONE_OF(numbers)}, {"'k\\u0065y'", NULL, 0}, {"'key''value'", NULL, 0},
};
/* clang-format on */

static size_t draw(uint64_t *seed, size_t count)
{
	*seed = *seed * 6364136223846793005u + 1442695040888963407u;
	return (size_t)((*seed >> 33) % count);
}

static void add_one(struct ary_buf *line, uint64_t *seed, const char *const *list, size_t count)
{
	add(line, list[draw(seed, draw(seed, list == spaces ? 20 : 3) == 0 ? count : 3)]);
}

static void add_spaced(struct ary_buf *line, uint64_t *seed, const char *punctuation)
{
	add_one(line, seed, ONE_OF(spaces));
	add(line, punctuation);
	add_one(line, seed, ONE_OF(spaces));
}

static void add_member(struct ary_buf *line, uint64_t *seed, const struct member *member)
{
	add_spaced(line, seed, line->size == 0 ? "{" : ",");
	add(line, member->name);
	add_spaced(line, seed, ":");
	if (member->values != NULL) {
		add_one(line, seed, member->values, member->count);
		return;
	}
	add(line, "'");
	for (size_t left = draw(seed, 5); left > 0; left--)
		add_one(line, seed, ONE_OF(chunks));
	add(line, "'");
}

/* Makes TEXT an object. Most have `cmd`, `key` and a third member, with others between them. */
static void draw_object(struct ary_buf *text, uint64_t *seed)
{
	static const char *const check[] = {"'Check'", "'Check'", "'Check'"};
	static const struct member check_members[] = {{"'cmd'", ONE_OF(check)},
						      {"'key'", NULL, 0},
						      {"'if_seq'", ONE_OF(numbers)}};
	const struct member *usual = draw(seed, 5) == 0 ? check_members : members;
	const size_t first = draw(seed, 3);

	text->size = 0;
	for (size_t i = 0; i < 3; i++) {
		if (draw(seed, 8) > 0)
			add_member(text, seed, &usual[(first + i) % 3]);
		if (draw(seed, 3) == 0)
			add_member(text, seed, &members[draw(seed, COUNT(members))]);
	}
	add_spaced(text, seed, "}");
}

/* Gives CHECK random objects that END follows: whole, with one wrong byte, and cut off. */
static void check_random(bool (*check)(struct ary_bytes text), const char *end)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	const unsigned count = sample_of(900000);
	struct ary_buf text = {0};
	unsigned fast = 0;

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	for (unsigned i = 0; i < count; i++) {
		draw_object(&text, &seed);
		add(&text, end);
		fast += check(ary_buf_view(&text));
		size_t at = draw(&seed, text.size);
		text.data[at] = (uint8_t)draw(&seed, 256);
		(void)check(ary_buf_view(&text));
		(void)check((struct ary_bytes){text.data, at + 1});
	}
	assert_in_range(fast, count / 40, count / 2);
	ary_buf_release(&text);
}

TEST(fast_path_and_jansson_agree_on_random_lines)
{
	check_random(change_paths_check, "\n");
}

TEST(fast_path_and_jansson_agree_on_random_elements_of_a_batch)
{
	check_random(change_paths_check_element, ",{'cmd':'Rm','key':'\\n'}]");
}
