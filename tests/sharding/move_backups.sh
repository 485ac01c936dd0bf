#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: backup.sh and the backup lines work on every shard. A backup or an export of one shard
# says that it lacks the other shards' keys, and a store restored from it does not claim them.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1
cp "$top/examples/backup/backup.sh" .

# The first page calls backup.sh. The second has the lines that users' crontabs have without it.
pages='tests/data/backup-script.md tests/data/backup-lines.md'

# begin_backup URL NAME: begins a backup as each page says, in a folder of its own.
begin_backup() {
	for page in $pages; do
		folder=$work/$2-${page##*/}
		mkdir "$folder"
		sed -n '/^KV=/,/^```/p' "$top/$page" | sed '1d; /^```/,$d' |
			sed "s|/backup|$folder|" | KV=$1 sh >/dev/null
		check "the backup in $folder has a store ID" grep -q '^[0-9][0-9]*$' "$folder/store"
	done
}

# cron URL NAME PATTERN: runs the crontab line of each page that matches PATTERN.
cron() {
	for page in $pages; do
		folder=$work/$2-${page##*/}
		grep -e "$3" "$top/$page" | grep ' /backup ' | cut -d ' ' -f 6- |
			sed "s|/backup|$folder|; s/\\\\%/%/" >job
		check "$page has the job" test -s job
		check "the job of $page succeeds" env KV="$1" sh job >said 2>&1
		[ ! -s said ] || fail "cron in $folder says: $(cat said)"
	done
}

start a
start b
for key in cars/1 cars/2 pens/1; do
	ask 201 -X PUT -d "$key" "$url_a/keys/$key"
done

# ---- The crontab lines ----
begin_backup "$url_a" backup_a
move cars/ "$url_a" "$url_b"
begin_backup "$url_b" backup_b
for hour in '^30 ' '^0 3 ' '^30 '; do
	cron "$url_a" backup_a "$hour"
	cron "$url_b" backup_b "$hour"
done
for file in backup_b-*/[1-7].jsonl; do
	check "$file has the moved keys" grep -q '"key":"cars/2"' "$file"
done
ask 200 "$url_b/changes"
check "the Mark says that keys are missing" grep -q '"elsewhere":true,"cmd":"Mark"' body

# ---- Earlier versions wrote `elsewhere` last ----
printf '%s%s\n' '{"seq":7,"time":1798241489152,"cmd":"Mark",' \
	'"store":3908445281033208,"elsewhere":true,"crc":"21266d45"}' >old
expect 0 import --dir from_old old
sed 's/,"/, "/g' old >spaced
expect 0 import --dir from_old spaced
sed 's/true/false/' old >changed
expect 3 import --dir from_old changed
assert_stderr 'checksum does not match'

# ---- An export has one shard ----
# is_ready STATUS GAUGE: what /readyz and the metrics of store c say.
is_ready() {
	ask 200 "$url_c/metrics"
	check "aryavarth_ready is $2" grep -q "^aryavarth_ready $2\$" body
	ask "$1" "$url_c/readyz"
}

# is_shard FILE: a store that imports FILE serves no key, until it is told which ones it owns.
is_shard() {
	rm -rf storec
	expect 0 import --dir storec "$1"
	start c
	ask 503 "$url_c/keys/cars/1"
	is_problem place-unknown
	ask 503 -X PUT -d second "$url_c/keys/cars/1"
	is_ready 503 0
	check "readiness says what to do" grep -q 'places failed: .*PUT /places' body
	check "the log has places_needed" grep -q event=places_needed logc
	expect 1 health --server "$url_c"
	assert_stderr 'PUT /places'
	ask 200 "$url_c/livez"
	ask 204 -X PUT -d "{\"cars/\":{\"state\":\"away\",\"at\":\"$url_b\"}}" "$url_c/places"
	for key in cars/1 pens/1; do
		ask 200 "$url_c/keys/$key"
		is_body $key
	done
	is_ready 200 1
	check "the log has places_known" grep -q event=places_known logc
	stop TERM c
}

# exports FILE OPTION...: an export with these options warns.
exports() {
	exports_file=$1
	shift
	expect 0 export "$@"
	assert_stderr 'other shards'
	mv out "$exports_file"
}

# The lost store's placement map may name revisions that the restored one has not reached.
exports of_target --server "$url_b"
ask 200 "$url_b/places"
mv body places
expect 0 import --dir storec of_target
start c
ask 204 -T places "$url_c/places"
ask 201 -X PUT -d new "$url_c/keys/cars/3"
ask 200 "$url_c/keys/cars/3?at=$(sed -n 's/^ETag: "\([0-9]*\).*/\1/p' head)"
is_body new
stop TERM c

ask 200 "$url_a/changes?after=now"
now=$(cut -d , -f 1 body | cut -d : -f 2)
exports of_server --server "$url_a"
is_shard of_server
exports of_past --server "$url_a" --at "$now"
is_shard of_past
ask 200 "$url_a/changes?at=$now"
mv body state
is_shard state

# ---- Exports are merged ----
# serves_all: store c has the keys of both shards.
serves_all() {
	for key in cars/1 pens/1; do
		ask 200 "$url_c/keys/$key"
		is_body $key
	done
	stop TERM c
	rm -r storec
}

rm -r storec
expect 0 import --dir storec of_server of_target
assert_stderr 'PUT /places.*"state":"here"'
start c
ask 204 -X PUT -d '{"":{"state":"here"}}' "$url_c/places"
serves_all
# A key that precedes the placement map does not count as the store's own.
echo '{"cmd":"Set","key":"a","value":"1"}' >early
start c
expect 0 import --server "$url_c" early of_server of_target
assert_stderr 'PUT /places.*"state":"here"'
ask 503 "$url_c/keys/a"
ask 204 -X PUT -d '{"":{"state":"here"}}' "$url_c/places"
serves_all
start c
ask 201 -X PUT -d mine "$url_c/keys/mine"
expect 0 import --server "$url_c" of_server of_target
assert_stderr 'was merged'
ask 200 "$url_c/keys/mine"
serves_all

expect 0 export --server "$url_a" --prefix cars/
check "the export of a moved prefix is complete" [ "$(count cars/ out)$(cat err)" = 2 ]
expect 0 export --server "$url_a" --prefix a
assert_stdout ''
stop TERM a
exports of_directory --dir storea
check "the directory has the same export" cmp of_server of_directory
exports of_directory --dir storea --at "$now"
check "the directory has the same point-in-time export" cmp of_past of_directory
exports changes --dir storea --changes
check "the Mark of a directory says that keys are missing" grep -q '"elsewhere":true' changes
expect 0 export --dir storea --prefix a
assert_stdout ''
expect 0 list --dir storea
assert_stderr 'other shards'
finish
