/* SPDX-License-Identifier: MIT */
#include "app/options/address_set.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"

static void pack(struct ary_address_set *set)
{
	size_t size = 0;

	free(set->packed);
	set->packed = ary_alloc(set->packed_bytes);
	for (size_t i = 0; i < set->count; i++) {
		size_t bytes = strlen(set->urls[i].base) + 1;

		memcpy(set->packed + size, set->urls[i].base, bytes);
		size += bytes;
	}
}

size_t ary_address_set_find(const struct ary_address_set *set, const char *base)
{
	size_t i = 0;

	while (i < set->count && strcmp(set->urls[i].base, base) != 0)
		i++;
	return i;
}

void ary_address_set_add_base(struct ary_address_set *set, const char *base)
{
	if (ary_address_set_has(set, base))
		return;
	struct ary_server_url *urls = ary_alloc((set->count + 1) * sizeof(*urls));

	for (size_t i = 0; i < set->count; i++)
		urls[i] = set->urls[i];
	urls[set->count++].base = ary_strdup(base);
	free(set->urls);
	set->urls = urls;
	set->packed_bytes += strlen(base) + 1;
	pack(set);
}

void ary_address_set_add(struct ary_address_set *set, const struct ary_server_url *url)
{
	size_t count = set->count;

	ary_address_set_add_base(set, url->base);
	if (set->count > count)
		ary_server_url_copy_credentials(url, &set->urls[count]);
}

void ary_address_set_add_route(struct ary_address_set *set, const struct ary_placement *route)
{
	struct ary_bytes url;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++)
		ary_address_set_add_base(set, (const char *)url.data);
}

struct ary_address_set ary_address_set_copy(const struct ary_address_set *set)
{
	struct ary_address_set copy = {.count = 0};

	for (size_t i = 0; i < set->count; i++)
		ary_address_set_add(&copy, &set->urls[i]);
	return copy;
}

void ary_address_set_demote(struct ary_address_set *set, size_t i)
{
	struct ary_server_url url = set->urls[i];

	memmove(set->urls + i, set->urls + i + 1, (set->count - i - 1) * sizeof(url));
	set->urls[set->count - 1] = url;
	pack(set);
}

void ary_address_set_release(struct ary_address_set *set)
{
	for (size_t i = 0; i < set->count; i++)
		ary_server_url_release(&set->urls[i]);
	free(set->urls);
	free(set->packed);
	*set = (struct ary_address_set){.count = 0};
}

enum ary_status ary_address_set_check_route(const struct ary_address_set *set,
					    struct ary_error *err)
{
	bool fits = set->count <= ARY_PLACEMENT_URLS_MAX;

	for (size_t i = 0; fits && i < set->count; i++)
		fits = strlen(set->urls[i].base) <= ARY_PLACEMENT_URL_BYTES_MAX;
	return fits ? ARY_OK
		    : ary_fail(err, ARY_INVALID,
			       "a shard can have at most %d addresses of %d bytes each",
			       ARY_PLACEMENT_URLS_MAX, ARY_PLACEMENT_URL_BYTES_MAX);
}

struct ary_placement ary_address_set_route(const struct ary_address_set *set, uint64_t store)
{
	const struct ary_bytes packed = {(const uint8_t *)set->packed, set->packed_bytes};
	struct ary_placement route = {.state = ARY_PLACEMENT_AWAY, .store = store};

	route.at = ary_bytes_cut(packed, '\0', &route.also);
	return route;
}

/* ---- Text ---- */

char *ary_address_set_join(const struct ary_address_set *set)
{
	char *text = ary_alloc(set->packed_bytes + 1);

	for (size_t i = 0; i + 1 < set->packed_bytes; i++)
		text[i] = (char)(set->packed[i] != '\0' ? set->packed[i] : ',');
	return text;
}

/* Returns the comma that ends the first address in TEXT, or NULL if TEXT is one address. IS_PLAIN:
 * every comma divides. */
static char *find_divider(char *text, bool is_plain)
{
	char *comma = strchr(text, ',');

	while (comma != NULL && !is_plain && strncasecmp(comma, ",http://", 8) != 0 &&
	       strncasecmp(comma, ",https://", 9) != 0)
		comma = strchr(comma + 1, ',');
	return comma;
}

static void share_credentials(struct ary_address_set *set)
{
	size_t first = 0;

	while (first < set->count && set->urls[first].password == NULL)
		first++;
	for (size_t i = 0; first < set->count && i < set->count; i++)
		ary_server_url_copy_credentials(&set->urls[first], &set->urls[i]);
}

enum ary_status ary_address_set_parse(const char *text, struct ary_address_set *out,
				      struct ary_error *err)
{
	bool is_plain = strpbrk(text, "@/") == NULL;
	char *copy = ary_strdup(text);
	struct ary_address_set set = {.count = 0};
	enum ary_status status = ARY_OK;

	for (char *at = copy, *next; status == ARY_OK && at != NULL; at = next) {
		struct ary_server_url url = {.base = NULL};

		next = find_divider(at, is_plain);
		if (next != NULL)
			*next++ = '\0';
		status = ary_server_url_parse(at, &url, err);
		if (status == ARY_OK) {
			ary_address_set_add(&set, &url);
			ary_server_url_release(&url);
		}
	}
	free(copy);
	if (status != ARY_OK) {
		ary_address_set_release(&set);
		return status;
	}
	share_credentials(&set);
	*out = set;
	return ARY_OK;
}
