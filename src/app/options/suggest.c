/* SPDX-License-Identifier: MIT */
#include "app/options/suggest.h"

#include <string.h>

#include "app/command.h"
#include "app/options/config.h"

/* A `word` that other programs use, and our `name` for the same thing. A command's `name` may
 * include the arguments that make it the same. */
struct synonym {
	const char *word;
	const char *name;
};

/* clang-format off */
static const struct synonym command_synonyms[] = {
	{ "ls", "list" }, { "keys", "list" }, { "scan", "list" },
	{ "del", "rm" }, { "delete", "rm" }, { "remove", "rm" }, { "unset", "rm" },
	{ "put", "set" }, { "add", "set" }, { "store", "set" }, { "write", "set" },
	{ "save", "set" }, { "cas", "set --if-match" }, { "setnx", "set --if-absent" },
	{ "setex", "set --ttl" },
	{ "cat", "get" }, { "read", "get" }, { "fetch", "get" }, { "show", "get" },
	{ "mget", "get" }, { "multiget", "get" },
	{ "ttl", "stat" }, { "exists", "stat" }, { "head", "stat" }, { "type", "stat" },
	{ "strlen", "stat" },
	{ "increment", "incr" }, { "incrby", "incr" }, { "decr", "incr KEY -1" },
	{ "decrement", "incr KEY -1" }, { "decrby", "incr KEY -N" },
	{ "touch", "expire" }, { "renew", "expire" }, { "persist", "expire KEY none" },
	{ "merge", "patch" }, { "update", "patch" }, { "flock", "lock" }, { "mutex", "lock" },
	{ "run", "serve" }, { "start", "serve" }, { "server", "serve" }, { "listen", "serve" },
	{ "info", "stats" }, { "status", "stats" }, { "ping", "health" }, { "ready", "health" },
	{ "check", "verify" }, { "fsck", "verify" },
	{ "repair", "salvage" }, { "recover", "salvage" }, { "rescue", "salvage" },
	{ "dump", "export" }, { "load", "import" }, { "snapshot", "backup" },
	{ "history", "log" }, { "blame", "log" }, { "audit", "log" }, { "changes", "log" },
	{ "compare", "diff" }, { "revert", "undo" }, { "rollback", "undo" },
	{ "undelete", "undo --deleted" },
	{ "gc", "compact" }, { "vacuum", "compact" },
	{ NULL, NULL },
};

static const struct synonym option_synonyms[] = {
	{ "d", "dir" }, { "data", "dir" }, { "data-dir", "dir" }, { "db", "dir" },
	{ "directory", "dir" }, { "folder", "dir" }, { "path", "dir" },
	{ "p", "listen" }, { "port", "listen" }, { "host", "listen" }, { "bind", "listen" },
	{ "addr", "listen" }, { "address", "listen" }, { "l", "listen" },
	{ "s", "server" }, { "u", "server" }, { "url", "server" }, { "remote", "server" },
	{ "host", "server" }, { "address", "server" }, { "p", "server" }, { "port", "server" },
	{ "ex", "ttl" }, { "expire", "ttl" }, { "expires", "ttl" }, { "t", "ttl" },
	{ "nx", "if-absent" }, { "if-not-exists", "if-absent" }, { "if-none-match", "if-absent" },
	{ "cas", "if-match" }, { "if-seq", "if-match" }, { "seq", "if-match" },
	{ "rev", "if-match" }, { "revision", "if-match" }, { "etag", "if-match" },
	{ "r", "prefix" }, { "recursive", "prefix" }, { "recurse", "prefix" },
	{ "consistency", "stale" }, { "token", "token-file" }, { "token-file", "tokens" },
	{ "author", "by" }, { "writer", "by" }, { "user", "by" },
	{ "content-type", "type" }, { "mime", "type" },
	{ "n", "limit" }, { "count", "limit" }, { "max", "limit" }, { "j", "json" },
	{ "v", "log-level" }, { "verbose", "log-level" }, { "debug", "log-level" },
	{ "q", "log-level" }, { "quiet", "log-level" },
	{ "cors", "cors-origin" }, { "origin", "cors-origin" }, { "hosts", "host-names" },
	{ "cert", "tls-cert" }, { "client-ca", "tls-client-ca" }, { "auth", "tokens" },
	{ "ttl", "default-ttl" },
	{ "fsync", "durability" }, { "sync", "durability" }, { "timeout", "timeout-ms" },
	{ NULL, NULL },
};
/* clang-format on */

/* The search for the name that is closest to `word`. */
struct search {
	struct ary_bytes word;
	size_t distance; /* edit distance of `found`; only a smaller one replaces it */
	const char *found;
};

static struct search begin(struct ary_bytes word)
{
	/* Allow fewer typos in a short word, or it would match any other short word. */
	size_t errors_max = word.size < 5 ? word.size > 1 : 2;

	return (struct search){.word = word, .distance = errors_max + 1};
}

/* If WORD is closer to the user's word than any candidate so far, makes NAME the best match of
 * SEARCH. WORD is NAME, or a synonym of NAME. */
static void consider(struct search *search, const char *word, const char *name)
{
	size_t distance;

	if (search->word.size > ARY_EDIT_BYTES_MAX || strlen(word) > ARY_EDIT_BYTES_MAX)
		return;
	distance = ary_bytes_edit_distance(search->word, ary_bytes_of(word));
	/* A prefix counts as one typo: --max-value for --max-value-bytes. */
	if (distance > 1 && search->word.size > 2 &&
	    ary_bytes_start_with(ary_bytes_of(word), search->word))
		distance = 1;
	if (distance >= search->distance)
		return;
	search->distance = distance;
	search->found = name;
}

const char *ary_suggest_command(const char *word, const struct ary_command *commands, size_t count)
{
	struct search search = begin(ary_bytes_of(word));

	for (size_t i = 0; i < count; i++)
		consider(&search, commands[i].name, commands[i].name);
	for (const struct synonym *synonym = command_synonyms; synonym->word != NULL; synonym++)
		consider(&search, synonym->word, synonym->name);
	return search.found;
}

static bool has_option(uint64_t commands, const char *flag)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);

	for (size_t i = 0; i < count; i++)
		if (options[i].commands & commands && strcmp(options[i].flag, flag) == 0)
			return true;
	return false;
}

const char *ary_suggest_option(uint64_t commands, struct ary_bytes name)
{
	struct search search = begin(name);
	size_t count;
	const struct ary_option *options = ary_options(&count);

	for (size_t i = 0; i < count; i++)
		if (options[i].commands & commands)
			consider(&search, options[i].flag, options[i].flag);
	for (const struct synonym *synonym = option_synonyms; synonym->word != NULL; synonym++)
		if (has_option(commands, synonym->name))
			consider(&search, synonym->word, synonym->name);
	return search.found;
}
