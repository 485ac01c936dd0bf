/* SPDX-License-Identifier: MIT */
#include "app/help_topics.h"

#include "app/options/config.h"

/* clang-format off */
static const struct ary_help_topic topics[] = {
	{ ARY_FOR_SET | ARY_FOR_RM | ARY_FOR_INCR | ARY_FOR_EXPIRE | ARY_FOR_PATCH |
	  ARY_FOR_IMPORT | ARY_FOR_UNDO,
	  "On a server",
	  "The server sets its own limits and durability. So --server cannot be combined with "
	    "options such as --durability.\n" },
	{ ARY_FOR_RUN | ARY_FOR_EXPORT, "Keys as variables",
	  "These rules are for 'run' and 'export --format'.\n"
	  "Each prefix is one snapshot, and is linearizable on any node. Several prefixes are "
	    "read one after the other.\n"
	  "A variable's name has ASCII letters, digits and _, and does not begin with a digit. "
	    "Other keys are skipped, and named on standard error. --format json takes any name "
	    "in UTF-8.\n" },
	{ ARY_FOR_RUN, "Flattened names",
	  "With --flatten, a name must begin with an ASCII letter or _. It may then also have "
	    "digits, slashes, dots and dashes.\n"
	  "Keys of different prefixes may get the same name. The later prefix wins.\n" },
	{ ARY_FOR_RUN | ARY_FOR_EXPORT,
	  "Cases in which no variable is passed on, with exit status 3",
	  "The server is unreachable or has no quorum, or its response breaks off.\n"
	  "The token may read only a part of a prefix, or a prefix spans shards.\n"
	  "A value has a NUL byte or a Content-Encoding.\n"
	  "The variables are too large. LIMITS.md in the docs has the sizes.\n" },
	{ ARY_FOR_RUN, "The command",
	  "A PATH from the store applies to the search for COMMAND.\n"
	  "COMMAND inherits ARYAVARTH_TOKEN like any variable. A token from --token-file is not "
	    "added to its environment.\n"
	  "A store's directory is closed before COMMAND starts.\n" },
	{ ARY_FOR_EXPORT, "Values that a file cannot hold",
	  "With --format, a value that is not UTF-8 fails the export. Nothing is printed, and "
	    "the exit status is 3.\n"
	  "With env, so does a value for which sh and dotenv share no spelling, such as \"it's "
	    "$x\" or a carriage return.\n"
	  "With env, so does a variable that a shell would evaluate, such as OPTIND, RANDOM or "
	    "PS1.\n"
	  "With docker, so does a value that has a newline, ends with a carriage return, or "
	    "makes a line of 64 KiB.\n"
	  "bash refuses to load its read-only variables, such as UID, from a file.\n" },
	{ ARY_FOR_WATCH | ARY_FOR_EXPORT, "After a rollback",
	  "A disk that was rolled back uses its lost revisions again. --after N cannot notice a "
	    "rollback from before the command's start, if the store has reached revision N "
	    "again.\n" },
	{ ARY_FOR_IMPORT, "What --sync writes and deletes",
	  "A key is written if its value, type, encoding, metadata or expiry differs. So a key "
	    "loses a TTL that the file does not give it.\n"
	  "A key of the type JSON keeps that type if the file has text that is the same kind of "
	    "JSON value, such as a boolean or a number. So a sync of 'export --format' changes no "
	    "such type. Change lines and folders state their types.\n"
	  "A TTL that counts from the import is not renewed, if the key was last written with "
	    "the same TTL.\n"
	  "An entry that has expired is skipped. A lock is neither written nor deleted.\n"
	  "The key of a skipped entry stays. So do the keys below a skipped folder or link.\n"
	  "Several files count as one, and each must have a key. A backup that says that it is "
	    "not complete is refused.\n" },
	{ ARY_FOR_IMPORT, "When --sync is not one transaction",
	  "Standard error says so if the changes are too many or too large, or span shards. Each "
	    "change is then a compare-and-swap by itself. The deletes come last, and only if no "
	    "write has failed. So the store needs room for the old keys and the new ones.\n"
	  "A key that somebody writes meanwhile keeps that value. The other changes are applied, "
	    "and the exit status is 1.\n"
	  "Changes that span shards need the permission stats.\n" },
	{ ARY_FOR_IMPORT, "A .env file",
	  "A line is NAME=VALUE, perhaps after 'export'. A name has ASCII letters, digits, '_', "
	    "'.' and '-'. Of a repeated name, the last value counts.\n"
	  "A value in single quotes, double quotes or backquotes keeps its spaces and #, and "
	    "may have several lines.\n"
	  "In double quotes, \\n is a newline and \\r a carriage return. Every other backslash "
	    "stays, also in \\\".\n"
	  "Where npm's dotenv would drop text or guess, the import fails. That is a line "
	    "without NAME=, an open quote, text after the closing quote, or a # inside a bare "
	    "word, as in PASSWORD=a#b.\n"
	  "Standard error names each variable that Docker Compose reads differently.\n" },
	{ ARY_FOR_IMPORT, "A .env file with --format compose",
	  "$NAME and ${NAME} are the value from an earlier line of the same file. The "
	    "environment is never read. An unset name fails the import. $$ is a dollar sign.\n"
	  "${NAME:-TEXT} is TEXT if NAME is unset or empty. ${NAME:?} fails then. ${NAME:+TEXT} "
	    "is empty then, and TEXT otherwise. Without the colon, an empty value counts as set. "
	    "TEXT may have references.\n"
	  "In single quotes, nothing is expanded, and the only escape is \\'.\n"
	  "In double quotes, the escapes are \\\" \\\\ \\$ \\n \\r \\t \\a \\b \\f \\v, and \\0 "
	    "with three octal digits. Backquotes are ordinary characters.\n"
	  "In a bare value, a comment begins at a space and #, but only after some text. So "
	    "'A= # note' has the value '# note'.\n"
	  "A line with only a name is skipped. Standard error has its number.\n"
	  "Unlike Compose, the import fails at text after a closing quote, and at a name with "
	    "other characters than ASCII letters, digits and _.-[]\n" },
	{ ARY_FOR_IMPORT, "CSV",
	  "The header shows the delimiter: a comma, semicolon or tab. For another one, begin "
	    "the file with a line such as sep=|.\n"
	  "A title above the header, and columns that are not imported, are named on standard "
	    "error. Empty rows are skipped.\n"
	  "Cells keep their spaces. The exception is a header with a space after each "
	    "delimiter, as in 'key, value'. Then only quoted cells keep the spaces at their "
	    "ends.\n"
	  "The import fails at a row with too many or too few cells, an empty or repeated key, "
	    "an unclosed quote or a second header.\n" },
	{ ARY_FOR_IMPORT, "JSON",
	  "The field of --key is a string or a number.\n"
	  "A string is stored as its text, and any other value as compact JSON. Numbers keep "
	    "their digits.\n"
	  "Comments and trailing commas are accepted, and dropped.\n"
	  "For records inside an object, such as {\"users\":[...]}, extract them first with 'jq "
	    ".users'. Before version 1.7, jq rounds integers of over 15 digits.\n"
	  "An object that resembles a change or an HTTP error needs --format json. An example "
	    "is an object with only the members key and value.\n" },
	{ ARY_FOR_IMPORT, "A folder",
	  "Common extensions give the type. Other UTF-8 text is text/plain, and the rest is "
	    "application/octet-stream. So is all text that is not UTF-8.\n"
	  "Symbolic links are followed if they stay inside the folder. A mounted ConfigMap or "
	    "Secret of Kubernetes gives each of its keys once.\n"
	  "These are skipped and named: .git, data directories of Aryavarth, FIFOs, sockets and "
	    "devices. So are links that are broken, leave the folder or could form a cycle.\n"
	  "A file that cannot be read fails the import. So does one above --max-value-bytes.\n" },
	{ ARY_FOR_IMPORT, "etcd, Consul and Workers KV",
	  "These stores have no content types. A JSON object or array gets application/json, "
	    "other text gets text/plain, and the rest application/octet-stream.\n"
	  "etcd: an export that --limit has cut, or that was made with --keys-only, is refused. "
	    "To import one page on purpose, pass it through jq 'del(.more)'.\n"
	  "Consul: the response of GET /v1/kv/?recurse is read too. Flags other than 0 become "
	    "the metadata consul-flags.\n"
	  "Consul: a folder entry, which is an empty value whose key ends with /, is skipped.\n"
	  "Workers KV: expiration_ttl counts from the import, and wins over expiration. Expired "
	    "keys are skipped.\n"
	  "Workers KV: each field of 'metadata' becomes metadata, with its name in lower case. "
	    "Metadata that is not an object gets the name 'metadata'. A field that does not fit "
	    "an HTTP header, such as non-ASCII text, is skipped.\n"
	  "Workers KV: the output of 'wrangler kv key list' is refused, unless you add a value "
	    "to each entry.\n" },
	{ ARY_FOR_IMPORT, "Change lines",
	  "cmd may also be 'set' or 'rm'. A line may have the command as its only member: "
	    "{\"Set\":{\"key\":K,\"value\":V}} or {\"Rm\":{\"key\":K}}.\n"
	  "An object may span lines, as jq formats it. A JSON array of changes is read too, but "
	    "is not a transaction.\n"
	  "With --prefix, --strip-prefix or --if-absent, only values are imported, as ordinary "
	    "writes. An Rm, Expire, Reset or if_seq then fails the import before any write. So "
	    "does a key that lacks the prefix to strip.\n"
	  "Windows PowerShell's > may corrupt non-ASCII text. Save an export with 'curl.exe -o "
	    "FILE'.\n" },
	{ ARY_FOR_IMPORT, "Change lines that take several times as long",
	  "A line with an unknown field, or with the command as its only member.\n"
	  "A JSON number with a fraction or an exponent.\n"
	  "A \\u0000, or an escape in a field's name.\n" },
	{ ARY_FOR_IMPORT, "Files and pipes",
	  "An import of files is idempotent, so it is retried when the server is busy or "
	    "restarts.\n"
	  "With --format, --key, --value, --prefix, --strip-prefix or --if-absent, a pipe is "
	    "read to its end first, and treated as a file.\n"
	  "With --dry-run, standard error names all that would be omitted, however much it is.\n" },
	{ ARY_FOR_IMPORT, "Backups and segments",
	  "Checksums must match. Reformatting with jq keeps them valid. To edit a line, drop "
	    "its checksum: jq -c 'del(.seq, .crc) | .key = \"old/\" + .key'\n"
	  "An older value never replaces a newer one of the same store: a line that is out of "
	    "order is refused. You may name a backup twice.\n"
	  "Name the oldest backup first: aryavarth import $(ls -v backup-*.jsonl)\n"
	  "The segments of one folder, as in DIR/logs/*.log, are sorted by their numbers.\n"
	  "A Reset inside a backup means that the change feed began again there. It is refused "
	    "if it would delete keys that the backup never had. Restore to an empty server "
	    "then, or import only the lines from the Reset on.\n" },
	{ ARY_FOR_IMPORT, "Shards",
	  "Each shard gets its own lines, through temporary files. That needs the permission "
	    "stats, unless one shard owns all keys. The command prints a line for each shard.\n"
	  "A Reset that follows other changes is refused, unless the input began with a Reset "
	    "that covers the same keys.\n"
	  "One shard's backup cannot delete keys in another shard.\n" },
	{ ARY_FOR_LOG | ARY_FOR_DIFF | ARY_FOR_UNDO, "Several shards",
	  "With times, and with the permission stats without a prefix, the command asks each "
	    "shard that owns keys with the prefix.\n"
	  "A revision holds for one shard. With a revision, the command asks only --server, or "
	    "the shard that owns the whole prefix.\n"
	  "log merges the shards by their clocks. Each line then begins with its shard, which "
	    "--json has as the member shard. diff prints one shard after the other.\n" },
	{ ARY_FOR_DIFF, "The output of --values",
	  "Values without any newline are shown as -OLD and +NEW. Other text is shown as a "
	    "unified diff. Control characters other than tabs become \\xNN.\n"
	  "If over 2000 lines of a value differ, all lines from the first difference to the "
	    "last are shown as replaced.\n"
	  "Only the size is shown of a value that is binary, has a Content-Encoding, or is above "
	    "1 MiB. 'aryavarth get --at WHEN KEY' prints it.\n"
	  "A key that has expired counts as deleted. Unlike undo, diff also covers locks.\n" },
	{ ARY_FOR_UNDO, "Reverting an undo",
	  "On a terminal, undo prints the --at that reverts it.\n"
	  "An empty --prefix, as from an unset variable, covers all keys. undo then says so on "
	    "standard error, with the --at that reverts it.\n" },
	{ ARY_FOR_UNDO, "The undo plan",
	  "undo saves its whole plan in TMPDIR (default: /tmp) before its first write. The plan "
	    "has all old values, so choose a volume with room for them, and not that of the "
	    "store.\n"
	  "If undo fails while it writes, it keeps the plan and names the file. Finish with "
	    "'aryavarth import FILE', because the store may have dropped its history to make "
	    "room for those writes.\n"
	  "A killed undo also leaves its file. A complete plan is named aryavarth-*-undo.jsonl. "
	    "Delete the file when you no longer need it.\n" },
	{ ARY_FOR_LOCK, "When the lock is lost",
	  "Percentages are of --ttl, and count from the last renewal that the server has "
	    "confirmed.\n"
	  "No renewal is confirmed, or this program is stopped: SIGTERM at 90 %, and SIGKILL at "
	    "98 %.\n"
	  "This program is killed: SIGTERM at once, and SIGKILL at 98 %.\n"
	  "The server says that the lock is gone: SIGTERM at once. SIGKILL follows after 10 "
	    "seconds, or at 98 % if that is earlier.\n"
	  "The last 2 % must be enough to find and kill the descendants of COMMAND. So avoid a "
	    "TTL of a few seconds on a busy host.\n" },
	{ ARY_FOR_LOCK, "A lost response",
	  "If the response to an acquisition is lost, the request is repeated with the same ID. "
	    "A frozen node may still apply the first request after the release. The lock then "
	    "stays until its TTL ends.\n" },
	{ ARY_FOR_LOCK, "Signals",
	  "COMMAND keeps the terminal and the process group.\n"
	  "COMMAND gets HUP, INT, QUIT, TERM, USR1, USR2 and ALRM exactly once. That holds "
	    "whether the signal was sent to this program, to the process group, or to every "
	    "process of a service.\n"
	  "On a system without /bin/sh, a signal to the group arrives twice.\n"
	  "A signal that must be forwarded arrives 0.1 seconds late.\n"
	  "The program 'timeout' leaves the process group. Ctrl-C still reaches its job, but "
	    "Ctrl-Z does not. If the job reads from the terminal, use 'timeout --foreground'.\n" },
	{ ARY_FOR_RESTORE, "Locks in a merge",
	  "A held lock stays. That includes a .lock value without the lock's metadata, if "
	    "it counts as a lock.\n"
	  "For each key that ends with .lock, only the backup's last change is applied.\n" },
	{ ARY_FOR_CLUSTER, "The table",
	  "It shows what the node that you ask knows. A follower may list a new node a "
	    "moment late.\n"
	  "If that node knows no leader, the other addresses of --server are asked. The table "
	    "is then that of the first node that knows one.\n"
	  "A voter also has the role joining while it copies the store.\n" },
	{ ARY_FOR_CLUSTER, "Several addresses in --server, for all commands",
	  "Each address is tried once, in the order given. A frozen node costs 3 seconds, "
	    "or about 9 if it freezes during a request.\n"
	  "A read goes to the next node after any failure of a node. A write does so only "
	    "if the node is unreachable, or says that nothing was stored.\n"
	  "A read of the past also goes on if a node lacks that history.\n"
	  "A request is never repeated once its output has begun, or its input was read "
	    "from a stream. 'watch' resumes at the next node.\n"
	  "If the list contains @ or /, each address after the first needs http:// or "
	    "https://. An address without a password gets the first password in the list.\n" },
	{ ARY_FOR_PLACEMENT, "The figures",
	  "Keys and bytes need the permission read, and cover what the token may read. "
	    "Otherwise they show as -.\n"
	  "A cluster's free disk is the least among the nodes that its routes name.\n" },
	{ ARY_FOR_PLACEMENT, "The members of --json",
	  "ok is false if the exit status is 1. Standard error has the reasons.\n"
	  "prefixes has, for each owner of a prefix: prefix (empty for all other keys), "
	    "shard, server, keys, and moves_to (null unless the prefix is moving).\n"
	  "shards has, for each shard that has responded: id, server, addresses, bytes, "
	    "free_bytes, and spare (true if it can be switched off).\n"
	  "An unknown number is null.\n" },
	{ ARY_FOR_PLACEMENT, "The plan",
	  "Shards are balanced if each is within 15 % of the mean. The moves aim at 10 %. "
	    "The plan says so if the shards are balanced already, or cannot be.\n"
	  "History counts as free space, and the disk reserve does not.\n"
	  "Each line ends with the bytes of its move. It repeats --token-file and the TLS "
	    "flags, but never a password from a URL.\n"
	  "Each shard counts its keys a few times. Raise --timeout-ms for tens of millions "
	    "of keys.\n"
	  "There is no plan during a move, if keys have two owners or none, or if a shard "
	    "is silent.\n" },
	{ ARY_FOR_PLACEMENT, "A repair",
	  "It also removes the copies of moves that are over, and takes back a route that a "
	    "shard cannot use.\n"
	  "It leaves moving prefixes and silent shards alone.\n" },
	{ ARY_FOR_PLACEMENT, "Two owners",
	  "The first run refuses a file of --save that exists. A repeated run keeps a file "
	    "from before the handover as FILE.NUMBER.\n"
	  "If the loser had no placement map, the routes to its address accept its new "
	    "shard ID.\n" },
	{ ARY_FOR_MOVE, "Checks",
	  "A target that the source cannot reach is refused.\n"
	  "A target with other tokens needs --force. So does a source that is an outdated "
	    "copy of the owner.\n"
	  "A cache can evict moved keys. A prefix above 90 % of its size needs --force.\n" },
	{ ARY_FOR_MOVE, "The admin token",
	  "It may stand in the URL, as in http://NAME:TOKEN@a.example:8080. The shards do "
	    "not store it.\n" },
	{ ARY_FOR_MOVE, "Token files",
	  "When the token files of the two shards are compared, a fetched JWK set counts by its "
	    "URL, and a file by its keys.\n" },
	{ ARY_FOR_TOKEN, "Claims in the prefix of a jwt line (see JWT.md in the docs)",
	  "The NAME in {NAME} is percent-decoded. A NAME that begins with / is a JSON pointer, "
	    "in which ~1 is / and ~0 is ~. audience-claim may be a pointer too.\n"
	  "A top-level claim named /o/id wins over the pointer /o/id, even if it gives no "
	    "prefix.\n"
	  "An array with a value that is not a text gives no prefix at all.\n"
	  "With numbers=true, the digits are taken exactly, so 42 and \"42\" share their keys. "
	    "1.0 and 1e3 do not count.\n" },
	{ ARY_FOR_TOKEN, "The URL in an issuer line",
	  "With ca=FILE, the server trusts only that file, and reads it for each fetch. The "
	    "file must exist whenever the issuer line is new, as at a start.\n"
	  "A request waits for the next fetch if its JWT has an unknown kid, or has no kid and "
	    "fits no key. It then gets 401 if the fresh set lacks the key, and 503 if the fetch "
	    "fails.\n" },
};
/* clang-format on */

const struct ary_help_topic *ary_help_topics_next(uint64_t command,
						  const struct ary_help_topic *after)
{
	const struct ary_help_topic *end = topics + sizeof(topics) / sizeof(topics[0]);

	for (const struct ary_help_topic *at = after != NULL ? after + 1 : topics; at < end; at++) {
		if (at->commands & command)
			return at;
	}
	return NULL;
}
