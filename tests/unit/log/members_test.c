/* SPDX-License-Identifier: MIT */
/* Promise: the members of a cluster are read as they were written. A text that names no nodes, or
 * one that this program does not understand, is refused. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "lib/test.h"
#include "log/members.h"

#define MEMBER(id, address, role) \
	"{\"id\":" id ",\"address\":\"" address "\",\"role\":\"" role "\"}"

static void expect_refused(const char *text)
{
	struct ary_members members;
	struct ary_error err = {.status = ARY_OK};

	memset(&members, 0x5a, sizeof(members));
	const struct ary_members before = members;
	if (ary_members_read(ary_bytes_of(text), &members, &err) != ARY_CORRUPT)
		fail_msg("not refused: %s", text);
	assert_true(err.text[0] != '\0');
	assert_memory_equal(&members, &before, sizeof(before));
}

TEST(member_list_round_trips)
{
	struct ary_members members = {.count = ARY_MEMBERS_MAX};
	struct ary_members back;
	struct ary_buf text = {0};

	for (size_t i = 0; i < ARY_MEMBERS_MAX; i++) {
		struct ary_member *member = &members.all[i];

		member->id = ((uint64_t)1 << 53) - 1 - i;
		member->role = (enum ary_member_role)(i % 4);
		memset(member->address, i % 2 == 0 ? '"' : 'a', 1 + i * 33 % 271);
	}
	memset(members.all[1].address, 'x', ARY_MEMBER_ADDRESS_BYTES - 1);
	assert_true(ary_members_write(&members, &text));
	assert_int_equal(ary_members_read(ary_buf_view(&text), &back, NULL), ARY_OK);
	assert_memory_equal(&back, &members, sizeof(members));
	assert_ptr_equal(ary_members_find(&back, members.all[3].id), &back.all[3]);
	assert_null(ary_members_find(&back, 1));
	ary_buf_release(&text);
}

TEST(member_list_has_the_documented_format)
{
	const struct ary_members members = {.all = {{.id = 17, .address = "a.example:7070"}},
					    .count = 1};
	struct ary_buf text = {0};

	assert_true(ary_members_write(&members, &text));
	assert_true(ary_bytes_equal(ary_buf_view(&text),
				    ary_bytes_of("[" MEMBER("17", "a.example:7070", "voter") "]")));
	ary_buf_release(&text);
}

TEST(member_list_parser_ignores_unknown_fields)
{
	struct ary_members members;

	assert_int_equal(ary_members_read(ary_bytes_of("[ {\"zone\":\"b\", \"role\":\"spare\", "
						       "\"address\":\"a:1\", \"id\":4} ]"),
					  &members, NULL),
			 ARY_OK);
	assert_int_equal(members.all[0].id, 4);
	assert_int_equal(members.all[0].role, ARY_MEMBER_SPARE);
}

TEST(malformed_member_lists_are_refused)
{
	static const char *const texts[] = {
		"",
		"x",
		"[",
		"{}",
		"[]",
		"[1]",
		"[[]]",
		"[{}]",
		"[" MEMBER("0", "a:1", "voter") "]",
		"[" MEMBER("-1", "a:1", "voter") "]",
		"[" MEMBER("9007199254740992", "a:1", "voter") "]",
		"[" MEMBER("\"1\"", "a:1", "voter") "]",
		"[" MEMBER("1", "", "voter") "]",
		"[" MEMBER("1", "a\\n", "voter") "]",
		"[" MEMBER("1", "\xc3\xa9", "voter") "]",
		"[" MEMBER("1", "a:1", "king") "]",
		"[" MEMBER("1", "a:1", "") "]",
		"[{\"id\":1,\"address\":\"a:1\"}]",
		"[{\"id\":1,\"role\":\"voter\"}]",
		"[" MEMBER("1", "a:1", "voter") "," MEMBER("1", "b:1", "voter") "]",
		"[" MEMBER("1", "a:1", "voter"),
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		expect_refused(texts[i]);
}

TEST(overlong_address_or_too_many_members_are_refused)
{
	char address[ARY_MEMBER_ADDRESS_BYTES + 1];
	char text[1000];
	size_t size = 0;

	memset(address, 'a', sizeof(address) - 1);
	address[sizeof(address) - 1] = '\0';
	snprintf(text, sizeof(text), "[{\"id\":1,\"role\":\"voter\",\"address\":\"%s\"}]", address);
	expect_refused(text);
	for (int id = 1; id <= ARY_MEMBERS_MAX + 1; id++)
		size += (size_t)snprintf(text + size, sizeof(text) - size,
					 "%c{\"id\":%d,\"role\":\"voter\",\"address\":\"a:1\"}",
					 id == 1 ? '[' : ',', id);
	snprintf(text + size, sizeof(text) - size, "]");
	expect_refused(text);
}

TEST(out_of_memory_is_not_reported_as_corruption)
{
	const struct ary_bytes text = ary_bytes_of("[" MEMBER("17", "a:1", "voter") "]");
	struct ary_members members;
	bool is_done = false;

	for (unsigned long n = 1; !is_done; n++) {
		ary_alloc_fail_at(n, 1);
		enum ary_status status = ary_members_read(text, &members, NULL);

		is_done = !ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_int_equal(status, is_done ? ARY_OK : ARY_NO_MEMORY);
	}
}
