/* SPDX-License-Identifier: MIT */
#include "app/options/shell_words.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

bool ary_shell_is_plain(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       (c != '\0' && strchr("/:.,_", c) != NULL);
}

void ary_shell_print_word(FILE *out, struct ary_bytes text)
{
	bool needs_quotes = text.size == 0;

	for (size_t i = 0; i < text.size; i++)
		needs_quotes = needs_quotes ||
			       (!ary_shell_is_plain(text.data[i]) && text.data[i] != '-');
	fputs(needs_quotes ? " '" : " ", out);
	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] == '\'')
			fprintf(out, "'\\''");
		else
			fputc(text.data[i], out);
	if (needs_quotes)
		fputc('\'', out);
}

void ary_shell_print_addresses(FILE *out, const struct ary_address_set *addresses)
{
	char *urls = ary_address_set_join(addresses);

	ary_shell_print_word(out, ary_bytes_of(urls));
	free(urls);
}

void ary_shell_print_connection_flags(FILE *out, const struct ary_config *config)
{
	const struct {
		enum ary_option_id id;
		const char *file;
	} files[] = {
		{ARY_OPTION_token_file, config->token_file},
		{ARY_OPTION_tls_ca, config->tls_ca},
		{ARY_OPTION_client_cert, config->client_cert},
		{ARY_OPTION_client_key, config->client_key},
	};
	size_t count;
	const struct ary_option *options = ary_options(&count);

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		if (!config->is_set[files[i].id] || config->variables[files[i].id] != NULL)
			continue;
		fprintf(out, " --%s", options[files[i].id].flag);
		ary_shell_print_word(out, ary_bytes_of(files[i].file));
	}
	if (config->is_set[ARY_OPTION_timeout_ms])
		fprintf(out, " --timeout-ms %" PRIu64, config->timeout_ms);
}
