#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: who has backups or a copy as the pages say gets all keys back after the server has lost
# its disk. Until then nothing touches them, whatever runs, and whatever was interrupted.
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck disable=SC2154 # set by shell.sh

cd "$work" || exit 1
PATH=$(dirname "$aryavarth"):$PATH

# A server that begins anew has the same address. No other test has its ports.
host=$(own_host)
address=$host:7080
url=http://$address
copy_url=http://$host:7081

start() {
	: >serve
	"$aryavarth" serve --listen "$address" --threads 1 --dir source 2>serve >/dev/null \
		</dev/null &
	server_pid=$!
	wait_for grep -q 'event=serving' serve || fail "the server does not serve"
}

# Ends the server, and takes its disk away.
lose_disk() {
	stop_server KILL
	rm -r source
	start
}

# block PAGE SECTION KIND N: the N-th block of KIND there, for this server.
block() {
	awk -v section="## $2" -v kind="\`\`\`$3" -v n="$4" '
		/^## / { is_here = $0 == section }
		/^```/ { is_wanted = is_here && $0 == kind && ++count == n; next }
		is_wanted' "$top/docs/$1" |
		sed -e "s|127.0.0.1:8080|$address|g" -e "s|/backup|$work/backup|g" \
			-e "s|http://127.0.0.1:8081|$copy_url|g"
}

# page_lines N: runs the lines of block N of the backup page.
page_lines() {
	block BACKUP.md 'Backup and restore' sh "$1" >lines
	check "the page has block $1" [ -s lines ]
	check "the lines of block $1" env KV="$url" sh -e lines >said 2>&1
}

# cron N: prints the N-th command of the crontab, as cron gives it to the shell.
cron() {
	block BACKUP.md 'Backup and restore' crontab 1 | sed '/^[A-Z]*=/d' | sed -n "$1p" |
		sed -e 's/^\([^ ]* \)\{5\}//' -e 's/\([^\\]\)%.*/\1 ; unescaped/' -e 's/\\%/%/g'
}

# as_cron COMMAND: runs it; what it prints goes to `mail`.
as_cron() {
	KV=$url sh -c "$1" >mail 2>&1
}

# write KEY: stores one more key, which `wanted` lists.
keys=0
write() {
	keys=$((keys + 1))
	curl -sf -X PUT -d "value $keys" "$url/keys/$keys" || fail "key $keys"
}

# The keys and values of the server at $1.
contents() {
	aryavarth export --server "$1"
}

saved() {
	cat backup/*.jsonl backup/store | cksum
}

newest_is_complete() {
	# shellcheck disable=SC2012 # as the page does
	tail -n 1 "$(ls -t backup/*.jsonl | head -n 1)" | grep -q '"Mark","store":[0-9]*,"crc"'
}

night=$(cron 1)
hour=$(cron 2)
check "the page has a line for the night" [ -n "$night" ]
check "and one for each hour" [ -n "$hour" ]

# The disk is lost after each of these steps. What was saved by then comes back.
for steps in begin 'begin hour' 'begin hour night hour'; do
	rm -rf source backup
	mkdir backup
	start
	night=$(cron 1)
	hour=$(cron 2)
	for step in $steps; do
		write
		case $step in
		begin) page_lines 1 ;;
		night) as_cron "$night" ;;
		hour) as_cron "$hour" ;;
		esac
		[ "$step" = begin ] || check "$steps: nothing to tell" [ ! -s mail ]
	done
	contents "$url" >wanted
	before=$(saved)
	lose_disk
	write
	for command in "$hour" "$night" "$hour" "$night"; do
		as_cron "$command"
		check "$steps: cron tells the loss" grep -q 409 mail
	done
	check "$steps: the backup is untouched" [ "$(saved)" = "$before" ]
	lose_disk
	page_lines 2
	contents "$url" >got
	check "$steps: all is back" cmp wanted got
	as_cron "$hour"
	check "$steps: the old backup does not go on" grep -q 409 mail
	sleep 1 # a name has its second
	page_lines 1
	write
	as_cron "$hour"
	check "$steps: the new one does" [ ! -s mail ]
	contents "$url" >wanted
	lose_disk
	page_lines 2
	contents "$url" >got
	check "$steps: and brings back the rest" cmp wanted got
	stop_server TERM
done

# The commands are interrupted after each of their steps, and the server is away now and then.
start
sleep 1
page_lines 1
for command in "$night" "$hour"; do
	rest=$command
	begun=
	while [ "$rest" != "${rest#* && }" ]; do
		begun="${begun:+$begun && }${rest%% && *}"
		rest=${rest#* && }
		write
		as_cron "$begun"
		check "complete after: $begun" newest_is_complete
		stop_server KILL
		as_cron "$command"
		check "cron tells that the server is away" [ -s mail ]
		check "complete without a server" newest_is_complete
		start
		as_cron "$command"
		check "it goes on" [ ! -s mail ]
	done
done
contents "$url" >wanted
lose_disk
page_lines 2
contents "$url" >got
check "all is back after interruptions" cmp wanted got

# The copy.
"$aryavarth" serve --listen "${copy_url#http://}" --threads 1 --dir copy 2>copied >/dev/null \
	</dev/null &
copy_pid=$!
trap 'kill "$copy_pid" 2>/dev/null; stop_all' EXIT
wait_for grep -q 'event=serving' copied || fail "the copy does not serve"

recipe() {
	block RECIPES.md 'A copy on another machine' sh "$1"
}
command=$(recipe 2 | sed -n 's/ &$//p')
check "the recipe has a command" [ -n "$command" ]
is_copied() {
	contents "$url" >wanted && contents "$copy_url" >got && cmp -s wanted got
}
recipe 1 >lines
# shellcheck disable=SC1091 # made above
. ./lines
(eval "$command") >told 2>&1 &
watch_pid=$!
write
check "the copy follows" wait_for is_copied
lose_disk
write
wait "$watch_pid"
check "it says what has happened" grep -q 'was its disk lost' told
(eval "$command") >told 2>&1
check "and again when it is started again" grep -q 'was its disk lost' told
contents "$copy_url" >got
check "the copy is whole" cmp wanted got
lose_disk
(eval "$(recipe 3)") >told 2>&1 || fail "the copy does not come back"
contents "$url" >got
check "all is back from the copy" cmp wanted got
recipe 1 >lines
# shellcheck disable=SC1091 # made above
. ./lines
(eval "$command") >told 2>&1 &
watch_pid=$!
write
check "the copy follows again" wait_for is_copied
kill "$watch_pid"

# With the number of the store, a reply that goes on breaks off where a Reset would come. Here the
# restore of another store makes one necessary.
command curl -sN -o plain "$url/changes?after=now&follow" &
plain_pid=$!
command curl -sN -o sure "$url/changes?after=now&follow&store=$(cat store)" &
sure_pid=$!
check "both follow" wait_for grep -q Mark plain
check "both follow" wait_for grep -q Mark sure
curl -s "$copy_url/changes" | curl -sf -o /dev/null -X POST -T - "$url/changes" ||
	fail "the other store is not taken in"
check "one gets the Reset" wait_for grep -q Reset plain
kill "$plain_pid"
wait "$sure_pid" && fail "the other reply ends as if it were complete"
check "the other gets none" [ "$(grep -c Reset sure)" -eq 0 ]
stop_server TERM
expect 3 export --changes --dir source --store 1
check "the export says why" grep -q 'and not store 1' err
expect 2 export --dir source --store 1
kill "$copy_pid"
finish
