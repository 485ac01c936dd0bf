/* SPDX-License-Identifier: MIT */
/* Promise: the lines that common programs write take the fast path. Whatever that path accepts,
 * jansson accepts too, as the same change.
 *
 * ARYAVARTH_SEED draws the random lines. In the texts below, ' stands for ". */
/* Tier: asan */
#include <time.h>

#include "lib/change_paths.h"
#include "lib/settings.h"
#include "lib/test.h"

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

/* clang-format off */
/* The first three of each list are valid, and are drawn most often. */
static const char *const spaces[] = {"", "", " ", "\t", "\r", "\n", "\f", " \t"};
static const char *const commands[] = {
	"'Set'", "'set'", "'Rm'", "'rm'", "'Expire'", "'Get'", "'Mark'", "'Part'", "'Reset'",
	"'Check'", "'SET'", "'S\\u0065t'", "''",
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
	"18446744073709551617", "01", "-1", "1.5", "1e3", "'15m'", "null", "",
};
static const char *const base64s[] = {
	"'gIE='", "'AAAA'", ("'0" DIGITS "'"), "''", "'gIF='", "'gIE'", "'\\/AAA'", "'AA A'",
};
static const char *const metas[] = {
	"{'a':'b'}", "{'a':'','b':'\\''}", "{'a':'\\\\'}", "{}", "{'b':'','a':''}", "{'A':'b'}",
	"{'a':'','a':''}", "{'a':' '}", "{'a': 'b'}", "{'a':1}", "{'a':'\\/'}", "{'':''}",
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
	{"'TTL'", ONE_OF(numbers)}, {"'k\\u0065y'", NULL, 0},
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

TEST(fast_path_and_jansson_agree_on_random_lines)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	const unsigned lines = sample_of(900000);
	struct ary_buf line = {0};
	unsigned fast = 0;

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	for (unsigned i = 0; i < lines; i++) {
		line.size = 0;
		/* Most lines have `cmd`, `key` and `value`, with other members between them. */
		for (unsigned j = 0; j < 3; j++) {
			if (draw(&seed, 8) > 0)
				add_member(&line, &seed, &members[(i + j) % 3]);
			if (draw(&seed, 3) == 0)
				add_member(&line, &seed, &members[draw(&seed, COUNT(members))]);
		}
		add_spaced(&line, &seed, "}");
		add(&line, "\n");
		fast += change_paths_check(ary_buf_view(&line));
		size_t at = draw(&seed, line.size);
		line.data[at] = (uint8_t)draw(&seed, 256);
		(void)change_paths_check(ary_buf_view(&line));
	}
	assert_in_range(fast, lines / 20, lines / 2);
	ary_buf_release(&line);
}
