/* SPDX-License-Identifier: MIT */
#include "app/commands/placement_json.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/options/console.h"
#include "app/shards/desired_map.h"
#include "app/shards/sizes.h"
#include "log/json_string.h"

/* Appends a comma and the member NAME, which is null if NUMBER is NULL. */
static bool append_number(struct ary_buf *out, const char *name, const uint64_t *number)
{
	return number != NULL ? ary_buf_printf(out, ",\"%s\":%" PRIu64, name, *number)
			      : ary_buf_printf(out, ",\"%s\":null", name);
}

/* As append_number, for a TEXT. */
static bool append_text(struct ary_buf *out, const char *name, const char *text)
{
	if (text == NULL)
		return append_number(out, name, NULL);
	return ary_buf_printf(out, ",") &&
	       ary_json_string_append_member(out, name, ary_bytes_of(text));
}

void ary_placement_json_add_prefix(struct ary_placement_json *json, struct ary_bytes prefix,
				   const struct ary_shard_client *owner, const uint64_t *keys)
{
	const struct ary_placement *placement = ary_shard_lookup(owner, prefix);
	bool is_moving = placement != NULL && placement->to.size > 0;
	struct ary_buf *out = &json->prefixes;
	bool fits =
		ary_buf_printf(out, "%s{", out->size > 0 ? "," : "") &&
		ary_json_string_append_member(out, "prefix", prefix) &&
		append_number(out, "shard", &owner->id) &&
		append_text(out, "server", owner->server.url.base) &&
		append_number(out, "keys", keys) &&
		append_text(out, "moves_to", is_moving ? (const char *)placement->to.data : NULL) &&
		ary_buf_printf(out, "}");

	json->lacks_memory = json->lacks_memory || !fits;
}

static bool append_addresses(struct ary_buf *out, const struct ary_address_set *addresses)
{
	bool fits = ary_buf_printf(out, ",\"addresses\":[");

	for (size_t i = 0; i < addresses->count && fits; i++)
		fits = (i == 0 || ary_buf_printf(out, ",")) &&
		       ary_json_string_append(out, ary_bytes_of(addresses->urls[i].base));
	return fits && ary_buf_printf(out, "]");
}

void ary_placement_json_add_shard(struct ary_placement_json *json,
				  const struct ary_topology *topology, size_t i,
				  const uint64_t *bytes, bool is_spare)
{
	struct ary_shard_client *shard = topology->shards[i];
	struct ary_address_set addresses = {.count = 0};
	struct ary_disk_space space = {.free_bytes = 0};
	struct ary_buf *out = &json->shards;

	ary_desired_map_collect_addresses(topology, i, &addresses);
	bool knows_disk = ary_sizes_free_disk(shard, &addresses, &space);
	bool fits =
		ary_buf_printf(out, "%s{\"id\":%" PRIu64, out->size > 0 ? "," : "", shard->id) &&
		append_text(out, "server", shard->server.url.base) &&
		append_addresses(out, &addresses) && append_number(out, "bytes", bytes) &&
		append_number(out, "free_bytes", knows_disk ? &space.free_bytes : NULL) &&
		ary_buf_printf(out, ",\"spare\":%s}", is_spare ? "true" : "false");

	json->lacks_memory = json->lacks_memory || !fits;
	ary_address_set_release(&addresses);
}

enum ary_exit ary_placement_json_finish(struct ary_placement_json *json, bool is_fine)
{
	enum ary_exit code = is_fine ? ARY_EXIT_OK : ARY_EXIT_MISS;

	if (json->lacks_memory) {
		code = ary_complain(ARY_EXIT_STORE, "out of memory");
	} else {
		printf("{\"ok\":%s,\"prefixes\":[", is_fine ? "true" : "false");
		ary_console_write(ary_buf_view(&json->prefixes));
		printf("],\"shards\":[");
		ary_console_write(ary_buf_view(&json->shards));
		printf("]}\n");
	}
	ary_buf_release(&json->prefixes);
	ary_buf_release(&json->shards);
	return code;
}
