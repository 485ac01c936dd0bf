/* SPDX-License-Identifier: MIT */
/* Reads the reply that a transfer has got. */
#include <string.h>

#include "app/transfer/transfer.h"
#include "base/etag.h"
#include "base/number.h"

const char *ary_transfer_header(const struct ary_transfer *transfer, const char *name)
{
	struct curl_header *header;

	if (transfer->curl == NULL ||
	    curl_easy_header(transfer->curl, name, 0, CURLH_HEADER, -1, &header) != CURLHE_OK)
		return "";
	return header->value;
}

/* Whether the reply's ETag has our format, a quoted number. Sets *NUMBER_OUT to that number, or to
 * 0. */
static bool read_etag(const struct ary_transfer *transfer, uint64_t *number_out)
{
	struct ary_bytes tag = ary_bytes_of(ary_transfer_header(transfer, "ETag"));
	struct ary_bytes suffix;

	*number_out = 0;
	return ary_etag_unquote(&tag) && ary_parse_u64(ary_cut_digits(tag, &suffix), number_out) &&
	       suffix.size == 0;
}

bool ary_transfer_is_ours(const struct ary_transfer *transfer)
{
	uint64_t number;

	if (transfer->server->connect != NULL || read_etag(transfer, &number))
		return true;
	/* Aryavarth sends this header with values, and it survives a proxy that strips the ETag. */
	if (strcmp(ary_transfer_header(transfer, "Content-Security-Policy"), "sandbox") == 0)
		return true;
	return transfer->reply.is_problem;
}

uint64_t ary_transfer_etag(const struct ary_transfer *transfer)
{
	uint64_t number;

	(void)read_etag(transfer, &number);
	return number;
}

bool ary_transfer_is_from_cluster(const struct ary_transfer *transfer)
{
	return *ary_transfer_header(transfer, "Aryavarth-Seq") != '\0';
}

bool ary_transfer_note_foreign(const struct ary_transfer *transfer, struct ary_error *err)
{
	unsigned status = transfer->status;
	bool is_odd = (status == 200 && err->status == ARY_CORRUPT) || status == 404 ||
		      status == 405 || status == 501;

	if (!is_odd || ary_transfer_is_ours(transfer))
		return false;
	(void)ary_fail(err, err->status, "%s; " ARY_OTHER_SERVER, err->text);
	return true;
}
