/* SPDX-License-Identifier: MIT */
#include "app/client/address_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

bool ary_address_list_has(const struct ary_buf *list, const char *url)
{
	struct ary_bytes rest = {list->data, list->size - (list->size > 0)};

	while (rest.size > 0)
		if (ary_bytes_equal(ary_bytes_cut(rest, ',', &rest), ary_bytes_of(url)))
			return true;
	return false;
}

bool ary_address_list_add(struct ary_buf *list, const char *url)
{
	if (ary_address_list_has(list, url))
		return true;
	if (!ary_buf_reserve(list, strlen(url) + 1))
		return false;
	if (list->size > 0)
		list->data[list->size - 1] = ',';
	return ary_buf_append(list, ary_bytes_of(url)) && ary_buf_append_nul(list);
}

/* Without memory, an address is not noted, and only costs another timeout. */
void ary_address_list_note(struct ary_buf *failed, const struct ary_endpoint *server,
			   const char *first)
{
	const char *url = server->url.base;

	if (server->has_failed)
		(void)ary_address_list_add(failed, url);
	/* The ring has the address that was left last at its end. */
	for (size_t i = server->others.count; i > 0 && strcmp(url, first) != 0; i--) {
		url = server->others.urls[i - 1].base;
		(void)ary_address_list_add(failed, url);
	}
}

void ary_address_list_skip(const struct ary_buf *failed, struct ary_endpoint *server)
{
	for (size_t i = 0;
	     i <= server->others.count && ary_address_list_has(failed, server->url.base); i++)
		ary_endpoint_advance(server);
}

char *ary_address_list_reorder(const char *urls, const struct ary_buf *failed)
{
	struct ary_server_list list;
	size_t commas = 0;
	size_t size = 0;

	if (ary_server_list_parse(urls, &list, NULL) != ARY_OK)
		return ary_strdup(urls);
	char *out = ary_strdup(urls);
	for (const char *at = urls; *at != '\0'; at++)
		commas += *at == ',';
	/* A comma may be part of a password. Such a list keeps its order. */
	for (int pass = 0; pass < 2 && commas + 1 == list.count; pass++) {
		struct ary_bytes rest = ary_bytes_of(urls);

		for (size_t i = 0; i < list.count; i++) {
			struct ary_bytes url = ary_bytes_cut(rest, ',', &rest);

			if (ary_address_list_has(failed, list.urls[i].base) != (pass == 1))
				continue;
			if (size > 0)
				out[size++] = ',';
			memcpy(out + size, url.data, url.size);
			size += url.size;
		}
	}
	ary_server_list_release(&list);
	return out;
}
