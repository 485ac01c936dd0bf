/* SPDX-License-Identifier: MIT */
#include "api/message/call.h"

#include "base/alloc.h"
#include "base/charclass.h"
#include "net/socket.h"

/* A call whose client seems to have disconnected is given up only after this long. The client may
 * only have half-closed its connection, which looks the same. It then still gets a response that is
 * ready within this time. */
enum { HALF_CLOSED_MS = 250 };

enum { SPARE_TEXT_BYTES_MAX = 1024 };

void ary_call_init(struct ary_call *call)
{
	/* The response's header array, a quarter of the struct, need not be cleared, because
	 * `field_count` is 0. */
	ary_block_clear(call, offsetof(struct ary_call, response.fields));
}

void ary_call_use_spare_text(struct ary_call *call)
{
	if (call->spares != NULL && call->response.text.data == NULL)
		call->response.text = ary_buf_take(&call->spares->text);
}

void ary_call_keep_spares(struct ary_call *call)
{
	struct ary_call_spares *spares = call->spares;
	struct ary_response *response = &call->response;

	if (spares == NULL)
		return;
	if (response->has_value)
		ary_read_buffers_keep(&spares->value, &response->value);
	if (spares->text.data == NULL && response->text.capacity <= SPARE_TEXT_BYTES_MAX)
		spares->text = ary_buf_take(&response->text);
}

void ary_call_spares_release(struct ary_call_spares *spares)
{
	ary_read_buffers_release(&spares->value);
	ary_buf_release(&spares->text);
}

void ary_call_wake(void *context)
{
	struct ary_call *call = context;

	call->wake(call);
}

void ary_call_wake_on_write(struct ary_write *write)
{
	ary_call_wake(write->context);
}

bool ary_call_is_abandoned(const struct ary_call *call, uint64_t waited_ms)
{
	int fd = call->client_fd;

	return fd < 0 || (fd > 0 && waited_ms > HALF_CLOSED_MS && ary_net_is_at_eof(fd));
}

_Static_assert((int)ARY_FIELD_ID_COUNT <= 64, "a bit for each");

void ary_call_note_fields(struct ary_call *call)
{
	call->fields_seen = 0;
	for (size_t i = 0; i < call->request.field_count; i++)
		call->fields_seen |= ARY_FIELD_BIT(call->request.fields[i].id);
}

const struct ary_bytes *ary_call_field(const struct ary_call *call, enum ary_field_id id)
{
	const struct ary_field *field =
		ary_field_find(call->request.fields, call->request.field_count, id);

	return field != NULL ? &field->value : NULL;
}

size_t ary_call_field_count(const struct ary_call *call, enum ary_field_id id)
{
	size_t count = 0;

	for (size_t i = 0; i < call->request.field_count; i++)
		count += call->request.fields[i].id == id;
	return count;
}

static const char *const known[ARY_FIELD_NAMED_COUNT] = {
	[ARY_FIELD_ACCEPT] = "Accept",
	[ARY_FIELD_ACCEPT_ENCODING] = "Accept-Encoding",
	[ARY_FIELD_ACCESS_CONTROL_REQUEST_HEADERS] = "Access-Control-Request-Headers",
	[ARY_FIELD_ACCESS_CONTROL_REQUEST_METHOD] = "Access-Control-Request-Method",
	[ARY_FIELD_ARYAVARTH_DURABILITY] = "Aryavarth-Durability",
	[ARY_FIELD_ARYAVARTH_PASSES] = "Aryavarth-Passes",
	[ARY_FIELD_ARYAVARTH_PERMISSIONS] = "Aryavarth-Permissions",
	[ARY_FIELD_ARYAVARTH_RATE] = "Aryavarth-Rate",
	[ARY_FIELD_ARYAVARTH_STORE] = "Aryavarth-Store",
	[ARY_FIELD_ARYAVARTH_STORE_PASSES] = "Aryavarth-Store-Passes",
	[ARY_FIELD_AUTHORIZATION] = "Authorization",
	[ARY_FIELD_CONTENT_DIGEST] = "Content-Digest",
	[ARY_FIELD_CONTENT_ENCODING] = "Content-Encoding",
	[ARY_FIELD_CONTENT_LENGTH] = "Content-Length",
	[ARY_FIELD_CONTENT_RANGE] = "Content-Range",
	[ARY_FIELD_CONTENT_TYPE] = "Content-Type",
	[ARY_FIELD_EXPECT] = "Expect",
	[ARY_FIELD_FORWARDED] = "Forwarded",
	[ARY_FIELD_HOST] = "Host",
	[ARY_FIELD_IF_MATCH] = "If-Match",
	[ARY_FIELD_IF_MODIFIED_SINCE] = "If-Modified-Since",
	[ARY_FIELD_IF_NONE_MATCH] = "If-None-Match",
	[ARY_FIELD_IF_RANGE] = "If-Range",
	[ARY_FIELD_IF_UNMODIFIED_SINCE] = "If-Unmodified-Since",
	[ARY_FIELD_LAST_EVENT_ID] = "Last-Event-ID",
	[ARY_FIELD_ORIGIN] = "Origin",
	[ARY_FIELD_PREFER] = "Prefer",
	[ARY_FIELD_RANGE] = "Range",
	[ARY_FIELD_REPR_DIGEST] = "Repr-Digest",
	[ARY_FIELD_SEC_FETCH_MODE] = "Sec-Fetch-Mode",
	[ARY_FIELD_SEC_FETCH_SITE] = "Sec-Fetch-Site",
	[ARY_FIELD_TRANSFER_ENCODING] = "Transfer-Encoding",
	[ARY_FIELD_TTL] = "Aryavarth-TTL",
	[ARY_FIELD_VIA] = "Via",
	[ARY_FIELD_WANT_CONTENT_DIGEST] = "Want-Content-Digest",
	[ARY_FIELD_WANT_REPR_DIGEST] = "Want-Repr-Digest",
	[ARY_FIELD_X_FORWARDED_FOR] = "X-Forwarded-For",
	[ARY_FIELD_X_FORWARDED_HOST] = "X-Forwarded-Host",
	[ARY_FIELD_X_FORWARDED_PREFIX] = "X-Forwarded-Prefix",
	[ARY_FIELD_X_FORWARDED_PROTO] = "X-Forwarded-Proto",
	[ARY_FIELD_X_REAL_IP] = "X-Real-IP",
	[ARY_FIELD_X_REQUEST_ID] = "X-Request-Id",
};

/* The ids of the known header names, by name length. ARY_FIELD_OTHER, which is 0, ends each row. */
enum { NAME_BYTES_MAX = 30, NAMES_OF_SIZE_MAX = 6 };
static const uint8_t ids_of_size[NAME_BYTES_MAX + 1][NAMES_OF_SIZE_MAX] = {
	[3] = {ARY_FIELD_VIA},
	[4] = {ARY_FIELD_HOST},
	[5] = {ARY_FIELD_RANGE},
	[6] = {ARY_FIELD_ACCEPT, ARY_FIELD_EXPECT, ARY_FIELD_ORIGIN, ARY_FIELD_PREFER},
	[8] = {ARY_FIELD_IF_MATCH, ARY_FIELD_IF_RANGE},
	[9] = {ARY_FIELD_FORWARDED, ARY_FIELD_X_REAL_IP},
	[11] = {ARY_FIELD_REPR_DIGEST},
	[12] = {ARY_FIELD_CONTENT_TYPE, ARY_FIELD_X_REQUEST_ID},
	[13] = {ARY_FIELD_AUTHORIZATION, ARY_FIELD_CONTENT_RANGE, ARY_FIELD_IF_NONE_MATCH,
		ARY_FIELD_LAST_EVENT_ID, ARY_FIELD_TTL},
	[14] = {ARY_FIELD_CONTENT_LENGTH, ARY_FIELD_CONTENT_DIGEST, ARY_FIELD_SEC_FETCH_MODE,
		ARY_FIELD_SEC_FETCH_SITE, ARY_FIELD_ARYAVARTH_RATE},
	[15] = {ARY_FIELD_ACCEPT_ENCODING, ARY_FIELD_ARYAVARTH_STORE, ARY_FIELD_X_FORWARDED_FOR},
	[16] = {ARY_FIELD_ARYAVARTH_PASSES, ARY_FIELD_CONTENT_ENCODING, ARY_FIELD_WANT_REPR_DIGEST,
		ARY_FIELD_X_FORWARDED_HOST},
	[17] = {ARY_FIELD_IF_MODIFIED_SINCE, ARY_FIELD_TRANSFER_ENCODING,
		ARY_FIELD_X_FORWARDED_PROTO},
	[18] = {ARY_FIELD_X_FORWARDED_PREFIX},
	[19] = {ARY_FIELD_IF_UNMODIFIED_SINCE, ARY_FIELD_WANT_CONTENT_DIGEST},
	[20] = {ARY_FIELD_ARYAVARTH_DURABILITY},
	[21] = {ARY_FIELD_ARYAVARTH_PERMISSIONS},
	[22] = {ARY_FIELD_ARYAVARTH_STORE_PASSES},
	[29] = {ARY_FIELD_ACCESS_CONTROL_REQUEST_METHOD},
	[30] = {ARY_FIELD_ACCESS_CONTROL_REQUEST_HEADERS},
};

/* Whether NAME equals NAMED, ignoring case. Both have the same size, and NAMED has only letters and
 * hyphens. */
static bool is_named(struct ary_bytes name, const char *named)
{
	for (size_t i = 0; i < name.size; i++) {
		uint8_t differing = name.data[i] ^ (uint8_t)named[i];

		if (differing != 0 && (differing != 0x20 || named[i] == '-'))
			return false;
	}
	return true;
}

static enum ary_field_id identify(struct ary_bytes name)
{
	const size_t prefix_bytes = sizeof(ARY_META_PREFIX) - 1;
	const uint8_t *id = name.size <= NAME_BYTES_MAX ? ids_of_size[name.size] : NULL;

	for (; id != NULL && *id != ARY_FIELD_OTHER; id++) {
		if (is_named(name, known[*id]))
			return (enum ary_field_id) * id;
	}
	if (name.size > prefix_bytes &&
	    ary_bytes_are_caseless((struct ary_bytes){name.data, prefix_bytes}, ARY_META_PREFIX))
		return ARY_FIELD_META;
	return ARY_FIELD_OTHER;
}

struct ary_field ary_field_of(struct ary_bytes name, struct ary_bytes value)
{
	return (struct ary_field){.name = name, .value = value, .id = identify(name)};
}

bool ary_field_is_token(struct ary_bytes text)
{
	return text.size > 0 && ary_bytes_are_all(text, ARY_BYTE_TOKEN);
}

const struct ary_field *ary_field_find(const struct ary_field *fields, size_t count,
				       enum ary_field_id id)
{
	for (size_t i = 0; i < count; i++) {
		if (fields[i].id == id)
			return &fields[i];
	}
	return NULL;
}
