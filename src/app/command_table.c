/* SPDX-License-Identifier: MIT */
#include <stdint.h>
#include <string.h>

#include "app/command.h"

#define DIR_IS_AN_OPTION "Type --dir before the name of a directory"

/* clang-format off */
static const struct ary_command commands[] = {
	{ .name = "serve", .bit = ARY_FOR_SERVE, .arguments = "", .run = ary_cmd_serve,
	  .group = ARY_GROUP_SERVER,
	  .help = "serve the store over HTTP, with a web console",
	  .more = "The web console is at /browse, by default http://127.0.0.1:8080/browse, and "
	    "the API reference at /docs. The server answers /livez as soon as it runs, and "
	    "/readyz with 200 once it has read its log and serves requests.\n"
	    "SIGTERM or SIGINT (Ctrl-C) starts a graceful shutdown: the server finishes its "
	    "requests, fsyncs all writes, and exits with 0. A second signal stops it at once. "
	    "For a rolling update, start the new server with --wait-lock, then stop the old one.",
	  .examples = "aryavarth serve --dir /srv/store --listen 8081\n"
		      "aryavarth serve --dir /srv/store --wait-lock 60s\n"
		      "curl -T picture.png http://127.0.0.1:8080/keys/picture\n",
	  .if_too_many = DIR_IS_AN_OPTION ": aryavarth serve --dir DIR",
	  .on_ok = "the server has shut down gracefully",
	  .on_miss = "a second signal has stopped the server",
	  .on_failure = "the server cannot open the store or listen, or the store has failed" },
	{ .name = "set", .bit = ARY_FOR_SET, .arguments = "KEY VALUE", .run = ary_cmd_set,
	  .arguments_min = 2, .arguments_max = 2,
	  .group = ARY_GROUP_KEYS,
	  .usage = "KEY VALUE\n"
		   "KEY - <FILE\n",
	  .help = "store VALUE under KEY",
	  .more = "If VALUE is -, the value is read from standard input. Before a KEY that "
	    "begins with a dash, type --. Also type it before a VALUE that begins with a dash "
	    "and is not a number. The command creates the directory if there is none, and "
	    "prints nothing.\n"
	    "When it exits with 0, the value is on disk, unless --durability says otherwise. If "
	    "the response of a server gets lost, the command says that it is unknown whether "
	    "the value was stored, and does not send it again.",
	  .examples = "aryavarth set greeting 'hello, world'\n"
		      "aryavarth set --json maintenance false\n"
		      "aryavarth set offset -5\n"
		      "aryavarth set picture - <picture.png\n"
		      "aryavarth set --ttl 12h --if-absent lock me\n"
		      "aryavarth set --if-match 7 greeting 'hello again'\n",
	  .if_missing = "To store standard input, type - as the value: aryavarth set KEY -",
	  .if_too_many = "A value with spaces needs quotes: aryavarth set KEY 'two words'",
	  .on_ok = "the value is stored",
	  .on_miss = "the precondition of --if-absent or --if-match fails",
	  .on_usage = "the command line is wrong, or the key or the value is too long" },
	{ .name = "get", .bit = ARY_FOR_GET, .arguments = "KEY...", .run = ary_cmd_get,
	  .arguments_min = 1, .arguments_max = SIZE_MAX,
	  .group = ARY_GROUP_KEYS,
	  .usage = "KEY [--at WHEN | --versions]\n"
		   "KEY... [--json]\n",
	  .help = "print the value of KEY, or of several keys as JSON lines",
	  .more = "For one key, prints the bytes of the value and nothing else. On a terminal "
	    "it adds a newline.\n"
	    "For up to 1000 keys, or with --json, it is a multi-get: it reads all keys as one "
	    "snapshot, and prints a JSON line for each, in their order. A missing key has no "
	    "line, and the line of a value above 1 MiB lacks the value. Standard error names "
	    "each such key.\n"
	    "The lines before the last one must have less than 1 MiB. With --server, all keys "
	    "must also fit the URL limit (the server's --max-target-bytes, 8 KiB by default).",
	  .examples = "aryavarth get greeting\n"
		      "aryavarth get picture >picture.png\n"
		      "aryavarth get account/1 account/2 | jq -r .value\n"
		      "aryavarth get --at 2h greeting\n"
		      "aryavarth get --versions greeting\n"
		      "aryavarth get --server 127.0.0.1:8080 greeting\n",
	  .if_missing = "'aryavarth list' prints the existing keys",
	  .on_ok = "the values are printed",
	  .on_miss = "a key does not exist",
	  .on_usage = "the command line is wrong, or a multi-get is too large; nothing is printed",
	  .on_failure = "a multi-get has left out a value, or the store or the server has failed "
	    "or refused" },
	{ .name = "stat", .bit = ARY_FOR_STAT, .arguments = "KEY", .run = ary_cmd_stat,
	  .arguments_min = 1, .arguments_max = 1,
	  .group = ARY_GROUP_KEYS,
	  .help = "print the revision, size, type and expiry of KEY",
	  .more = "Prints one name and its value per line: seq (the revision, for --if-match), "
	    "size, type, encoding, modified and expires. Times are in UTC. An attribute that the "
	    "value lacks is 'none'.\n"
	    "A last line, by, names the writer. It needs the permission write, and a value that "
	    "was written with a token.",
	  .examples = "aryavarth stat greeting\n"
		      "aryavarth stat --json greeting | jq .seq\n",
	  .if_missing = "For the statistics of the whole store: aryavarth stats",
	  .if_too_many = "stat takes one key. A key with spaces needs quotes: "
			 "aryavarth stat 'two words'",
	  .on_ok = "the key exists",
	  .on_miss = "the key does not exist" },
	{ .name = "rm", .bit = ARY_FOR_RM, .arguments = "[KEY...]", .run = ary_cmd_rm,
	  .arguments_max = SIZE_MAX,
	  .group = ARY_GROUP_KEYS,
	  .usage = "KEY...\n"
		   "KEY --if-match SEQ\n"
		   "--prefix PREFIX\n"
		   "--all\n",
	  .help = "delete keys, by name or by prefix",
	  .more = "Deletes each KEY in turn, and prints nothing. It names a missing key on "
	    "standard error, and continues. At a failure it stops, and names the key.\n"
	    "With --prefix instead of KEY, prints 'deleted' and the number of keys, and exits "
	    "with 0 even if there was none.\n"
	    "A delete of several keys is not atomic: if it fails, run it again. If the token "
	    "may write only a part of the prefix, that part is deleted, and the exit status is "
	    "3. 'aryavarth undo' brings deleted keys back.",
	  .examples = "aryavarth rm greeting picture\n"
		      "aryavarth rm --prefix session/ --dry-run\n"
		      "aryavarth rm --prefix session/\n",
	  .on_ok = "the keys are deleted, or with --dry-run would be",
	  .on_miss = "a KEY does not exist, or the precondition of --if-match fails" },
	{ .name = "incr", .bit = ARY_FOR_INCR, .arguments = "KEY [N]", .run = ary_cmd_incr,
	  .arguments_min = 1, .arguments_max = 2,
	  .group = ARY_GROUP_KEYS,
	  .help = "add N or 1 to the counter KEY, atomically",
	  .more = "Prints the new number. N may be negative. A counter is a signed 64-bit "
	    "decimal integer, and a missing key counts as 0.\n"
	    "If the response of a server gets lost, the command says that the outcome is "
	    "unknown, and does not send the increment again. --if-match makes it safe to retry.",
	  .examples = "aryavarth incr visits\n"
		      "aryavarth incr stock/tea -5 --min 0\n"
		      "aryavarth incr rate/ann --max 100 --ttl 1m || echo 'too many requests'\n",
	  .if_missing = "Give the key of the counter: aryavarth incr KEY",
	  .if_too_many = "incr changes one counter: aryavarth incr KEY N",
	  .on_ok = "the counter is changed",
	  .on_miss = "the value is not a counter, the result is out of range, or the "
	    "precondition of --if-match fails; nothing was changed" },
	{ .name = "expire", .bit = ARY_FOR_EXPIRE, .arguments = "KEY TIME", .run = ary_cmd_expire,
	  .arguments_min = 2, .arguments_max = 2,
	  .group = ARY_GROUP_KEYS,
	  .help = "give KEY a new TTL, and keep its value",
	  .more = "TIME is seconds, a duration such as 15m or 1h30m, or none, which removes "
	    "the TTL. Prints nothing. The store writes the value again, with a new revision. So "
	    "the value may have at most 1 MiB; for a longer one, use 'aryavarth set --ttl'.",
	  .examples = "aryavarth expire session/7 30m\n"
		      "aryavarth expire session/7 none\n",
	  .if_missing = "Give the key and its new TTL; 'aryavarth stat KEY' prints the expiry",
	  .if_too_many = "Type the unit right after the number: aryavarth expire KEY 30m",
	  .on_ok = "the key has the new TTL",
	  .on_miss = "the key does not exist, or the precondition of --if-match fails" },
	{ .name = "patch", .bit = ARY_FOR_PATCH, .arguments = "KEY JSON", .run = ary_cmd_patch,
	  .arguments_min = 2, .arguments_max = 2,
	  .group = ARY_GROUP_KEYS,
	  .usage = "KEY JSON\n"
		   "KEY - <FILE\n",
	  .help = "change members of the JSON value of KEY, atomically",
	  .more = "JSON is a merge patch (RFC 7396): an object whose members replace those of "
	    "the value, and in which null removes a member. If JSON is -, the patch is read "
	    "from standard input. Prints the new value, as get does.\n"
	    "A value that is JSON but no object, such as an array or a number, is replaced: the "
	    "patch applies to an empty object. The patch, the value and the result may have 1 "
	    "MiB each.",
	  .examples = "aryavarth patch user/7 '{\"plan\":\"pro\",\"trial\":null}'\n"
		      "aryavarth patch --ttl 30m session/7 - <patch.json\n",
	  .if_missing = "To read the patch from standard input, type -: aryavarth patch KEY -",
	  .if_too_many = "JSON needs quotes: aryavarth patch KEY '{\"plan\": \"pro\"}'",
	  .on_ok = "the value is changed",
	  .on_miss = "the key does not exist, its value is not JSON, or the precondition of "
	    "--if-match fails; nothing was changed" },
	{ .name = "list", .bit = ARY_FOR_LIST, .arguments = "[PREFIX]", .run = ary_cmd_list,
	  .arguments_max = 1,
	  .group = ARY_GROUP_KEYS,
	  .help = "print the keys, in byte order",
	  .more = "Prints one key a line, byte for byte. A key may contain a newline itself; "
	    "--json shows such keys unambiguously.\n"
	    "--values is for people: it shows control characters as \\xNN, and only the size of "
	    "a value that is binary or above 1 MiB. For scripts, add --json. That output is not "
	    "a snapshot. 'aryavarth export' prints values of any size.",
	  .examples = "aryavarth list user/ --limit 10\n"
		      "aryavarth list --contains port\n"
		      "aryavarth list app/ --values\n",
	  .if_too_many = "list takes one prefix. One with spaces needs quotes: aryavarth list 'two "
	    "words'",
	  .on_ok = "the keys are printed, or there is none",
	  .on_failure = "--values --json has left out a value above 1 MiB, or the store or the "
	    "server has failed or refused" },
	{ .name = "compact", .bit = ARY_FOR_COMPACT, .arguments = "", .run = ary_cmd_compact,
	  .group = ARY_GROUP_SERVER,
	  .help = "free the disk space of old values",
	  .more = "Rewrites the segments (the files in DIR/logs) that have much stale data: values "
	    "that were overwritten or deleted, or have expired. Prints a summary, with one name "
	    "and its number per line. If the server is compacting already, the command waits for "
	    "that. The server continues even if you stop the command.",
	  .examples = "aryavarth compact\n", .if_too_many = DIR_IS_AN_OPTION,
	  .on_ok = "the compaction has ended" },
	{ .name = "verify", .bit = ARY_FOR_VERIFY, .arguments = "", .run = ary_cmd_verify,
	  .group = ARY_GROUP_DATA,
	  .help = "check every record of the store, and change nothing",
	  .more = "Prints a line for each segment: its name, bytes, lines, values set, keys "
	    "deleted, and ok or what is wrong with it. Then come totals, and the verdict: ok, "
	    "damaged, or incomplete after an interrupted restore.\n"
	    "An incomplete last line (a torn tail) is normal after a crash: it was never "
	    "acknowledged, and is cut off when the store is opened.",
	  .examples = "aryavarth verify --dir /srv/store\n", .if_too_many = DIR_IS_AN_OPTION,
	  .on_ok = "the store is intact",
	  .on_failure = "a segment is damaged or missing, a restore has not finished, or the store "
	    "cannot be read" },
	{ .name = "salvage", .bit = ARY_FOR_SALVAGE, .arguments = "DIR NEW-DIR",
	  .run = ary_cmd_salvage, .arguments_min = 2, .arguments_max = 2,
	  .group = ARY_GROUP_DATA,
	  .help = "copy what is intact in a damaged store to a new one",
	  .more = "Never changes DIR. Creates NEW-DIR, which must be empty or missing, as a "
	    "store with the newest intact value of each key. Prints a list of what is lost: the "
	    "damaged ranges, and what can still be read there. Then comes a summary, with one "
	    "name and its number per line.\n"
	    "If the last write of a key is lost, the key may have an older value in NEW-DIR, or "
	    "be back although it was deleted. If you have a good backup, restore that instead.",
	  .examples = "aryavarth salvage /srv/store /srv/new-store >lost.txt\n",
	  .if_missing = "Give the damaged directory and a new one: aryavarth salvage DIR NEW-DIR",
	  .on_ok = "nothing is lost",
	  .on_miss = "some data is lost, and the rest is in NEW-DIR",
	  .on_failure = "DIR cannot be read, or NEW-DIR cannot be written" },
	{ .name = "export", .bit = ARY_FOR_EXPORT, .arguments = "", .run = ary_cmd_export,
	  .group = ARY_GROUP_DATA,
	  .usage = "[--prefix PREFIX] [--at WHEN]\n"
		   "--format env|docker|json [--prefix PREFIX] [--at WHEN]\n"
		   "--changes [--after N]\n",
	  .help = "print keys and values as JSON lines, or as a .env file",
	  .more = "Prints one line a key, in byte order: "
	    "{\"cmd\":\"Set\",\"key\":K,\"value\":V}, with \"type\" if the value has one. Keys "
	    "and values that are not valid UTF-8 are in base64, as key_b64 and value_b64. "
	    "'aryavarth import' reads these lines, and so does jq.\n"
	    "With --server, the command keeps the values in a temporary file in TMPDIR until "
	    "all have arrived. With --changes or --format it needs no such file.",
	  .examples = "aryavarth export --prefix user/ >users.jsonl\n"
		      "aryavarth export --prefix app/ --format env >app.env\n"
		      "aryavarth export --at 2026-12-15 >then.jsonl\n"
		      "aryavarth export --server 127.0.0.1:8080 --changes >backup.jsonl\n",
	  .if_too_many = "To write to a file: aryavarth export >FILE",
	  .on_miss = "with --format: the prefix has no variables",
	  .on_ok = "the keys are printed, or there is none" },
	{ .name = "import", .bit = ARY_FOR_IMPORT, .arguments = "FILE...", .run = ary_cmd_import,
	  .arguments_min = 1, .arguments_max = SIZE_MAX,
	  .group = ARY_GROUP_DATA,
	  .usage = "FILE... [--prefix PREFIX] [--format FORMAT]\n"
		   "FOLDER [--prefix PREFIX]\n"
		   "FILE... --prefix PREFIX/ --sync [--dry-run [--values]]\n",
	  .help = "load .env, CSV or JSON files, a folder, or an export",
	  .more = "Also reads change lines: exports, backups, and segments.\n"
	    "Checks all files first, and applies nothing if one is malformed. FILE - is "
	    "standard input; give it a --format, unless it has change lines, which are applied "
	    "as they arrive.\n"
	    "An import is not atomic: if a write fails, the earlier ones stay. $NAME in a value "
	    "is expanded only with --format compose. Standard error names what is not "
	    "imported.\n"
	    "--sync also deletes the keys that the files lack, in one transaction if that fits.",
	  .examples = "aryavarth import .env --prefix app/ --server 127.0.0.1:8080\n"
		      "aryavarth import .env --prefix app/ --sync --dry-run\n"
		      "aryavarth import users.csv --key id --prefix user/ --dry-run\n"
		      "aryavarth import export.jsonl --strip-prefix prod/ --prefix test/\n",
	  .if_missing = "To read standard input, type - as the file: aryavarth import -",
	  .on_ok = "the files are imported",
	  .on_miss = "a key has changed during --sync, or a shard has not got its changes",
	  .on_failure = "a file is unreadable or malformed, or the store or the server has failed "
	    "or refused" },
	{ .name = "backup", .bit = ARY_FOR_BACKUP, .arguments = "FOLDER", .run = ary_cmd_backup,
	  .arguments_min = 1, .arguments_max = 1,
	  .group = ARY_GROUP_DATA,
	  .help = "back the store up into FOLDER, fully or incrementally",
	  .more = "The first call makes a full backup, and later calls add what has changed. A "
	    "new full backup begins daily. The files are the JSON lines of 'aryavarth export "
	    "--changes'.\n"
	    "A call that is killed damages no backup, and neither does a second call at the "
	    "same time. The command fails and keeps all files if the server has another store, "
	    "or if the token may read only some keys. After 'restore --continue', the backups "
	    "go on in the same FOLDER.\n"
	    "Of a store with shards, it backs up each shard into a subfolder, and last writes a "
	    "manifest, which names states that together have each key once. A FOLDER that "
	    "already has the backups of one shard stays that shard's folder.",
	  .examples = "aryavarth backup --server 127.0.0.1:8080 /srv/backups\n",
	  .if_missing = "Give the folder for the backups: aryavarth backup FOLDER",
	  .on_ok = "the backup is complete",
	  .on_failure = "the server has another store, the token may read only some keys, FOLDER "
	    "cannot be written, or the store or the server has failed or refused" },
	{ .name = "restore", .bit = ARY_FOR_RESTORE, .arguments = "FOLDER [[OLD=]URLS...]",
	  .run = ary_cmd_restore, .arguments_min = 1, .arguments_max = SIZE_MAX,
	  .group = ARY_GROUP_DATA,
	  .usage = "FOLDER [--continue] [--at WHEN] [--merge]\n"
		   "FOLDER [OLD=]URLS...\n",
	  .help = "restore the newest backup in FOLDER",
	  .more = "FOLDER may also be one backup file, but not a pipe. Verifies the checksum of "
	    "each line before it changes anything.\n"
	    "Refuses a store that has keys, unless --merge is given. A merge stops if it would "
	    "hide keys that other shards own, unless --force is given. Prints a summary, with "
	    "one name and its number per line.\n"
	    "With --continue, the restored store takes FOLDER over, and gets its first backup "
	    "there. The old store's backups rotate with the new ones, but those with later "
	    "writes stay, and are named. Without --continue, nothing in FOLDER changes.\n"
	    "An empty store serves no keys until its restore has finished. If the command is "
	    "interrupted, run it again.\n"
	    "To restore shards, give the addresses URLS of an empty store for each lost shard, "
	    "in place of --server. OLD is the shard's ID or an old address; leave it out if "
	    "URLS has an old address. The command names the shards that are missing, ends with "
	    "a repair of the routes, and can be repeated. It needs the permission admin.",
	  .examples = "aryavarth restore /srv/backups a:8080 b:8080=c1:8080,c2:8080,c3:8080\n"
		      "aryavarth restore --continue --server 127.0.0.1:8080 /srv/backups\n"
		      "aryavarth restore --dir /srv/store --at 2h /srv/backups\n",
	  .if_missing = "Give the folder of 'aryavarth backup': aryavarth restore FOLDER",
	  .on_ok = "the backup is restored",
	  .on_failure = "the backup is missing or damaged, or the store or the server has failed "
	    "or refused" },
	{ .name = "log", .bit = ARY_FOR_LOG, .arguments = "[PREFIX]", .run = ary_cmd_log,
	  .arguments_max = 1,
	  .group = ARY_GROUP_DATA,
	  .usage = "[PREFIX] [--since WHEN] [--until WHEN] [--by NAME]\n",
	  .help = "print who has changed which key and when, newest first",
	  .more = "Prints a line for each change: its revision, its time in UTC, the writer or -, "
	    "set, delete or expire, and the key. Standard error says where the history begins, "
	    "and what it lacks. Needs the permission write.\n"
	    "To take an accident back, find its oldest line. If that has the revision 42, give "
	    "diff and undo --at 42~, which means just before it.",
	  .examples = "aryavarth log prod/ --since 1d\n"
		      "aryavarth diff prod/ --at 42~ --values\n"
		      "aryavarth undo --prefix prod/ --at 42~\n",
	  .if_too_many = "log takes one prefix. For a range of time, type --since 1d",
	  .on_ok = "the changes are printed, or there is none",
	  .on_miss = "of a store with shards, a shard has failed or was not reached" },
	{ .name = "diff", .bit = ARY_FOR_DIFF, .arguments = "[PREFIX]", .run = ary_cmd_diff,
	  .arguments_max = 1,
	  .group = ARY_GROUP_DATA,
	  .usage = "[PREFIX] --at WHEN [--values]\n",
	  .help = "print which keys differ from an earlier point in time",
	  .more = "Prints 'added', 'changed' or 'deleted' and the key, for each key that differs "
	    "between --at and now. Needs the permission write.\n"
	    "'aryavarth log' shows the revisions, and 'aryavarth undo' with the same --at takes "
	    "the changes back.",
	  .examples = "aryavarth diff prod/ --at 1d\n"
		      "aryavarth diff prod/ --at 42~ --values\n"
		      "aryavarth undo --prefix prod/ --at 42~\n",
	  .if_too_many = "diff takes one prefix. Type --at before the time or the revision",
	  .on_ok = "the differences are printed, or there is none",
	  .on_miss = "of a store with shards, a shard has failed or was not reached" },
	{ .name = "undo", .bit = ARY_FOR_UNDO, .arguments = "", .run = ary_cmd_undo,
	  .group = ARY_GROUP_DATA,
	  .usage = "--at WHEN [--prefix PREFIX] [--deleted] [--dry-run]\n",
	  .help = "restore keys to an earlier point in time",
	  .more = "Gives each key below --prefix the value that it had at --at, and deletes the "
	    "keys that did not exist then. A value whose TTL is over by now counts as missing.\n"
	    "If somebody writes a key while the command runs, that write stays, and counts in "
	    "'conflicts'. An undo makes new changes, so you can undo it, too. Prints a summary, "
	    "with one name and its number per line.\n"
	    "Find the first wrong change with 'aryavarth log PREFIX'. If it has the revision 42, "
	    "--at 42~ is just before it. All later changes below the prefix are undone, too, and "
	    "'aryavarth diff' shows them. To choose single keys, use Folder history in the "
	    "console. The store's --history limits how far back --at can go.",
	  .examples = "aryavarth log prod/ --since 1d\n"
		      "aryavarth diff prod/ --at 42~ --values\n"
		      "aryavarth undo --prefix prod/ --at 42~\n"
		      "aryavarth undo --prefix notes/ --at 2h --deleted --dry-run\n",
	  .if_too_many = "Type --prefix before the prefix: aryavarth undo --at 2h --prefix "
			 "PREFIX",
	  .on_ok = "the changes are undone, except for conflicts",
	  .on_miss = "of a store with shards, a shard has failed or was not reached" },
	{ .name = "watch", .bit = ARY_FOR_WATCH, .arguments = "[PREFIX]", .run = ary_cmd_watch,
	  .arguments_max = 1,
	  .group = ARY_GROUP_PROGRAMS,
	  .help = "print a server's change feed as changes happen",
	  .more = "Prints a line for each change of a key that begins with PREFIX: 'set KEY', "
	    "'rm KEY' or 'expire KEY'. 'reset PREFIX' means: discard every key that you have "
	    "with this prefix. Then comes a 'set' line for each key that still exists.\n"
	    "If the connection is lost, the command resumes as soon as it can, and misses "
	    "nothing. Several quick changes of one key may be one line.\n"
	    "COMMAND of --exec gets the value as its standard input, and the variables "
	    "ARYAVARTH_CHANGE (set, rm, expire or reset), ARYAVARTH_KEY, ARYAVARTH_KEY_B64, "
	    "ARYAVARTH_SEQ, ARYAVARTH_TYPE, ARYAVARTH_ENCODING, ARYAVARTH_EXPIRES and "
	    "ARYAVARTH_META. If COMMAND fails, watch exits with 3 and says where to resume.",
	  .examples = "aryavarth watch user/\n"
		      "aryavarth watch --exec 'echo \"$ARYAVARTH_KEY: $(cat)\"' user/\n",
	  .if_too_many = "watch takes one prefix. One with spaces needs quotes: "
			 "aryavarth watch 'two words'",
	  .on_ok = "--limit is reached",
	  .on_failure = "COMMAND has failed, the output is closed, or the server has refused or "
	    "was never reached" },
	{ .name = "run", .bit = ARY_FOR_RUN, .arguments = "PREFIX... -- COMMAND...",
	  .run = ary_cmd_run, .arguments_min = 2, .arguments_max = SIZE_MAX,
	  .group = ARY_GROUP_PROGRAMS,
	  .help = "run COMMAND with keys as environment variables",
	  .more = "With the PREFIX app/, the key app/PORT becomes the variable PORT. A later "
	    "PREFIX wins, and the store wins over the environment. A key whose name is not that "
	    "of a shell variable is skipped and named. Nothing is started unless each PREFIX is "
	    "read whole.\n"
	    "Whoever can write to a PREFIX controls COMMAND, for example through PATH.",
	  .examples = "aryavarth run app/ -- printenv PORT\n"
		      "aryavarth run --server 127.0.0.1:8080 app/ prod/ -- node server.js\n"
		      "aryavarth run --flatten app/ --optional local/ -- printenv PORT\n",
	  .if_missing = "Give a prefix and the command: aryavarth run PREFIX -- COMMAND",
	  .on_ok = "COMMAND has succeeded; if it has failed, run exits with the status of "
	    "COMMAND, with 126 if it cannot be executed, and with 127 if it is not found",
	  .on_miss = "a PREFIX without --optional has no variables",
	  .on_failure = "a PREFIX cannot be read whole, a value cannot be a variable, or two keys "
	    "get one name" },
	{ .name = "lock", .bit = ARY_FOR_LOCK, .arguments = "KEY -- COMMAND...",
	  .run = ary_cmd_lock, .arguments_min = 2, .arguments_max = SIZE_MAX,
	  .group = ARY_GROUP_PROGRAMS,
	  .usage = "KEY [--ttl TIME] [--wait TIME] -- COMMAND...\n",
	  .help = "run COMMAND while holding the lock KEY of a server",
	  .more = "Waits for the lock, takes it, renews it while COMMAND runs, and releases it. "
	    "Passes signals on, and exits as COMMAND did.\n"
	    "If the server says that the lock is lost, or has confirmed no renewal for 90 % of "
	    "--ttl, COMMAND and its descendants get SIGTERM, and the exit status is 3. They "
	    "also get SIGTERM if this program is killed. SIGKILL follows at 98 % of --ttl, "
	    "before the lock expires.\n"
	    "COMMAND gets the variables ARYAVARTH_LOCK_ID, for fenced writes (?ID=...&fence), "
	    "ARYAVARTH_LOCK_SEQ, a fencing token that grows with each holder, ARYAVARTH_SERVER "
	    "and ARYAVARTH_TOKEN.",
	  .examples = "aryavarth lock jobs/report -- ./make-report\n"
		      "aryavarth lock --wait 0 jobs/report -- ./make-report\n",
	  .if_missing = "Give the key and the command: aryavarth lock KEY -- COMMAND",
	  .on_ok = "COMMAND has succeeded; if it has failed, lock exits with the status of COMMAND",
	  .on_miss = "--wait has passed, and another client holds the lock",
	  .on_failure = "the lock was lost, or the server has failed or refused" },
	{ .name = "stats", .bit = ARY_FOR_STATS, .arguments = "", .run = ary_cmd_stats,
	  .group = ARY_GROUP_SERVER,
	  .help = "print the number of keys, the size of the log, and more",
	  .more = "Prints one name and its value per line.",
	  .examples = "aryavarth stats --json | jq .keys\n",
	  .if_too_many = DIR_IS_AN_OPTION ". For one key: aryavarth stat KEY" },
	{ .name = "health", .bit = ARY_FOR_HEALTH, .arguments = "", .run = ary_cmd_health,
	  .group = ARY_GROUP_SERVER,
	  .help = "ask a running server whether it is ready",
	  .more = "Asks for /readyz. Prints nothing if the server is ready, and otherwise the "
	    "reason.",
	  .examples = "aryavarth health --server 127.0.0.1:8080\n",
	  .if_too_many = "Type --server before the address of a server",
	  .on_ok = "the server is ready",
	  .on_miss = "the server is not ready, or does not respond",
	  .on_failure = "" },
	{ .name = "cluster", .bit = ARY_FOR_CLUSTER, .arguments = "[CHANGE ADDRESS...]",
	  .run = ary_cmd_cluster, .arguments_max = 3,
	  .choices = "add remove replace lead recover",
	  .group = ARY_GROUP_CLUSTER,
	  .usage = "[--check] [--json]\n"
		   "add ADDRESS [--copy]\n"
		   "remove ADDRESS\n"
		   "replace ADDRESS NEW-ADDRESS\n"
		   "lead ADDRESS\n"
		   "recover DIR\n",
	  .help = "print or change the members of a cluster",
	  .more = "A cluster replicates one store with Raft. You can ask any node. seq is the "
	    "revision of the last record that a node has, and lag is how many records it lacks. "
	    "'self' marks the node that has responded.\n"
	    "To add a node, start it with an empty directory, the same --peer-key, and the "
	    "cluster's addresses and its own in --peers. Then run 'add ADDRESS', with --copy "
	    "for a read replica.\n"
	    "'remove ADDRESS' removes a node. 'replace ADDRESS NEW-ADDRESS' adds the new node, "
	    "and then removes the old one. If a node has lost its disk, give its address "
	    "twice.\n"
	    "'add' and 'replace' return while the new node still copies the store: stop no "
	    "other node until --check succeeds.\n"
	    "'lead ADDRESS' transfers leadership to that node, for example before maintenance "
	    "of the leader.\n"
	    "If the quorum is lost for good, 'recover DIR' prepares the directory of a "
	    "surviving node to start a new cluster. See CLUSTER.md and RECOVERY.md in the docs.",
	  .examples = "aryavarth cluster --server 127.0.0.1:8080\n"
		      "aryavarth cluster --check >/dev/null || echo 'not healthy'\n"
		      "aryavarth cluster --json | jq -r .leader\n",
	  .if_too_many = "Type --server before the address of a server",
	  .on_ok = "done; with --check, the cluster is healthy",
	  .on_miss = "with --check: the cluster is unhealthy, or the server does not respond" },
	{ .name = "cluster-key", .bit = ARY_FOR_CLUSTER_KEY, .arguments = "",
	  .run = ary_cmd_cluster_key,
	  .group = ARY_GROUP_CLUSTER,
	  .help = "make the shared secret of a cluster",
	  .more = "Prints a new secret for 'serve --peer-key'. All nodes need the same secret, and "
	    "nobody else may read it.",
	  .examples = "(umask 077; aryavarth cluster-key >peer.key)\n",
	  .if_too_many = "Type > before the name of a file: aryavarth cluster-key >FILE",
	  .on_failure = "the system has no random bytes, or the output has failed" },
	{ .name = "move", .bit = ARY_FOR_MOVE, .arguments = "PREFIX", .run = ary_cmd_move,
	  .arguments_min = 1, .arguments_max = 1,
	  .group = ARY_GROUP_CLUSTER,
	  .usage = "PREFIX --to URL\n"
		   "PREFIX --cancel\n"
		   "PREFIX --take-back\n",
	  .help = "move the keys that begin with PREFIX to another shard",
	  .more = "Sharding by prefix: both shards keep serving during the move, and each "
	    "proxies requests to the owner of the key. Run the command on the target's host, "
	    "because the command copies the values. If anything interrupts it, run it again.\n"
	    "A store must be empty when it gets its first prefix. For a cluster, give the URLs "
	    "of all nodes, so that routes and the move outlive one of them. Progress goes to "
	    "standard error each second. The move ends with a repair of the routes. See "
	    "SHARDING.md in the docs.",
	  .examples = "aryavarth move photos/ --server a.example:8080 --to b.example:8080\n"
		      "aryavarth move photos/ --server a1:8080,a2:8080 --to b1:8080,b2:8080\n",
	  .if_missing = "Give the prefix: aryavarth move PREFIX --to URL",
	  .if_too_many = "move takes one prefix. One with spaces needs quotes: "
			 "aryavarth move 'two words' --to URL",
	  .on_ok = "the keys are moved, or the move is cancelled or taken back",
	  .on_failure = "a check has failed, or a shard has failed or refused" },
	{ .name = "places", .bit = ARY_FOR_PLACEMENT, .arguments = "[URLS|PREFIX]",
	  .run = ary_cmd_placement, .arguments_max = 1,
	  .group = ARY_GROUP_CLUSTER,
	  .usage = "[--json]\n"
		   "--plan [--to URL]\n"
		   "--repair [--force]\n"
		   "--set ID URLS\n"
		   "--replace ID URLS\n"
		   "PREFIX --winner URL --save FILE\n",
	  .help = "print which shard owns which prefix, or repair the routes",
	  .more = "Reads the placement map of --server, and of every shard that a map names. "
	    "Also prints each shard's bytes and free disk.\n"
	    "--repair gives each shard a direct route to each owner, and a restored shard its "
	    "keys; run it after a restore. --set and --replace check that each of URLS is that "
	    "shard, put URLS into all routes to it, and repair. With --force, a repair accepts "
	    "that a silent shard or a prefix is lost.\n"
	    "--plan prints a shell script of the moves that would balance the bytes, and "
	    "changes nothing.\n"
	    "If PREFIX has two owners, --winner names the one that stays, and --server the "
	    "other, whose keys are saved to the file of --save and then deleted. If that is "
	    "interrupted, run it again.",
	  .examples = "aryavarth places --server http://a.example:8080\n"
	    "aryavarth places --plan --server a:8080 --to b:8080 >plan.sh && sh -e plan.sh\n"
	    "aryavarth places --repair --server http://a.example:8080\n"
	    "aryavarth places --set 8558260066340210 http://b1:8080,http://b2:8080\n"
	    "aryavarth places p/ --winner b:8080 --save lost.jsonl --server a:8080\n",
	  .if_too_many = "Type --server before the address of a server",
	  .on_ok = "each prefix has one owner, or the plan or the repair is complete",
	  .on_miss = "a prefix has no owner or several, a shard does not respond or has no "
	    "placement map, something stays unrepaired, or no plan is possible, as during a move",
	  .on_failure = "the output has failed" },
	{ .name = "token", .bit = ARY_FOR_TOKEN, .arguments = "NAME PERMISSION [PREFIX...]",
	  .run = ary_cmd_token, .arguments_min = 2, .arguments_max = SIZE_MAX,
	  .group = ARY_GROUP_SERVER,
	  .help = "make a token for clients of a server",
	  .more = "The file of 'serve --tokens' gets a line for each PREFIX. A line has only a "
	    "digest of the token. Without --add, the lines go to standard output, and the token "
	    "to standard error.\n"
	    "PERMISSION is stats, get, read, write or admin; each includes those before it. "
	    "With a PREFIX, it covers only keys that begin with PREFIX. Of several prefixes, each "
	    "must end with / or a colon. The NAME 'anyone' stands for all clients, also without "
	    "a token. Limits such as keys=1000 value=64k writes=20 may be added to a line, after "
	    "its prefix.",
	  .examples = "aryavarth token --add tokens web write shop/ cart/ >web.token\n"
		      "aryavarth token --add tokens --expires 90d ci read >ci.token\n"
		      "aryavarth token anyone read public/ >>tokens\n",
	  .if_missing = "Give the token a name and a permission, such as: aryavarth token web "
			"write",
	  .on_usage = "the command line is wrong, or FILE is invalid or already has NAME",
	  .on_failure = "FILE cannot be changed, the system has no random bytes, or the output has "
	    "failed" },
	{ .name = "version", .bit = ARY_FOR_VERSION, .arguments = "", .run = ary_cmd_version,
	  .group = ARY_GROUP_ABOUT,
	  .help = "print the version of the program", .more = "-V and --version do the same.",
	  .examples = "aryavarth version\n",
	  .on_failure = "the output has failed" },
	{ .name = "help", .bit = ARY_FOR_HELP, .arguments = "[COMMAND]", .run = ary_cmd_help,
	  .arguments_max = 1,
	  .group = ARY_GROUP_ABOUT,
	  .usage = "[COMMAND] [--all]\n"
		   "--man | --markdown | --bash | --zsh\n",
	  .help = "explain the program, or one of its commands",
	  .more = "-h and --help do the same, also after a command.",
	  .examples = "aryavarth help set\n"
		      "aryavarth help serve --all\n"
		      "aryavarth help --man | man -l -\n",
	  .on_failure = "the output has failed" },
};
/* clang-format on */

enum { COMMAND_COUNT = sizeof(commands) / sizeof(commands[0]) };

const struct ary_command *ary_commands(size_t *count_out)
{
	*count_out = COMMAND_COUNT;
	return commands;
}

const struct ary_command *ary_command_find(const char *name)
{
	for (size_t i = 0; i < COMMAND_COUNT; i++) {
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
	}
	return NULL;
}
