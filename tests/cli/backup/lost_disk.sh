#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the manual's backups and mirror restore all keys after the server has lost its disk.
# Until then no job damages them, even if it is interrupted.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck disable=SC2154 # set by shell.sh

cd "$work" || exit 1
PATH=$(dirname "$aryavarth"):$PATH
cp "$top/examples/backup/backup.sh" .

# A server that begins anew has the same address.
address=$host:7080
url=http://$address
copy_url=http://$host:7081

serve_at_address() {
	serve --listen "$address" --threads 1 --dir source "$@"
}

# Ends the server, and takes its disk away.
lose_disk() {
	stop_server KILL
	rm -r source
	serve_at_address
}

# block PAGE SECTION KIND N: the N-th block of KIND there, for this server.
block() {
	awk -v section="## $2" -v kind="\`\`\`$3" -v n="$4" '
		/^## / { is_here = $0 == section }
		/^```/ { is_wanted = is_here && $0 == kind && ++count == n; next }
		is_wanted' "$top/$1" |
		sed -e "s|127.0.0.1:8080|$address|g" -e "s|/backup|$work/backup|g" \
			-e "s|http://127.0.0.1:8081|$copy_url|g"
}

# page_lines SECTION: runs the first shell block of that section of $page.
page_lines() {
	block "$page" "$1" sh 1 >lines
	check "$page has lines in $1" [ -s lines ]
	check "$page: the lines in $1 succeed" env KV="$url" sh -e lines >said 2>&1
}

begin() {
	page_lines 'Online backup'
}

restore() {
	page_lines Restore
}

# cron N: prints the N-th command of the crontab of $page, as cron gives it to the shell.
cron() {
	block "$page" 'Online backup' crontab 1 | sed '/^[A-Z]*=/d' | sed -n "$1p" |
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
	curl -sf -X PUT -d "value $keys" "$url/keys/$keys" || fail "the PUT of key $keys failed"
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

# use PAGE: the backup is made as PAGE says.
use() {
	page=$1
	night=$(cron 1)
	hour=$(cron 2)
	check "$page has a nightly job" [ -n "$night" ]
	check "$page has an hourly job" [ -n "$hour" ]
}

# lose_disk_after STEPS: what was saved by then comes back.
lose_disk_after() {
	steps="$page: $1"
	rm -rf source backup
	mkdir backup
	serve_at_address
	for step in $1; do
		write
		case $step in
		begin) begin ;;
		night) as_cron "$night" ;;
		hour) as_cron "$hour" ;;
		esac
		[ "$step" = begin ] || check "$steps: cron mails nothing" [ ! -s mail ]
	done
	contents "$url" >wanted
	before=$(saved)
	lose_disk
	write
	for command in "$hour" "$night" "$hour" "$night"; do
		as_cron "$command" || :
		check "$steps: cron reports the lost disk" grep -q 409 mail
	done
	check "$steps: the backup is untouched" [ "$(saved)" = "$before" ]
	lose_disk
	restore
	contents "$url" >got
	check "$steps: all keys are restored" cmp wanted got
	as_cron "$hour" || :
	check "$steps: the old backup gets no increment" grep -q 409 mail
	[ "$page" = "$script_page" ] || sleep 1 # the lines overwrite a file of the same second
	begin
	write
	as_cron "$hour"
	check "$steps: the new backup gets an increment" [ ! -s mail ]
	contents "$url" >wanted
	lose_disk
	restore
	contents "$url" >got
	check "$steps: the new backup restores the later keys" cmp wanted got
	stop_server TERM
}

# The first page calls backup.sh. The second has the lines that users' crontabs have without it.
script_page=tests/data/backup-script.md
lines_page=tests/data/backup-lines.md
for each in $script_page $lines_page; do
	use "$each"
	! is_sampled || lose_disk_after begin
	! is_sampled || lose_disk_after 'begin hour'
	lose_disk_after 'begin hour night hour'
done

# The manual's own lines. The server is killed between them, with and without its disk.
page=docs/operate/BACKUP.md
rm -r source backup
serve_at_address
for _ in 1 2; do
	write
	check "the manual's job works" as_cron "$(cron 1)"
	check "the manual's job is silent" [ ! -s mail ]
	stop_server KILL
	exits 3 as_cron "$(cron 1)"
	check "cron reports that the server is down" [ -s mail ]
	serve_at_address
done
contents "$url" >wanted
lose_disk
exits 3 as_cron "$(cron 1)"
check "cron tells the loss, as TROUBLESHOOTING.md says" grep -q 'Store ID mismatch' mail
restore
aryavarth export --dir restored >got
check "the manual's restore brings all back" cmp wanted got
stop_server TERM
rm -r backup
mkdir backup

# The lines are interrupted after each of their steps, and the server is away now and then.
use $lines_page
serve_at_address
sleep 1
begin
for command in "$night" "$hour"; do
	rest=$command
	begun=
	while [ "$rest" != "${rest#* && }" ]; do
		begun="${begun:+$begun && }${rest%% && *}"
		rest=${rest#* && }
		is_sampled || continue
		write
		as_cron "$begun"
		check "the newest backup is complete after: $begun" newest_is_complete
		stop_server KILL
		as_cron "$command"
		check "cron reports that the server is down" [ -s mail ]
		check "the newest backup stays complete without a server" newest_is_complete
		serve_at_address
		as_cron "$command"
		check "the job succeeds once the server is back" [ ! -s mail ]
	done
done
contents "$url" >wanted
lose_disk
restore
contents "$url" >got
check "all keys are restored after interruptions" cmp wanted got

# newest: prints the keys and values that the newest file restores.
newest() {
	rm -rf restored
	# shellcheck disable=SC2012 # as the page does
	aryavarth import --dir restored "$(ls -t backup/*.jsonl | head -n 1)" >/dev/null &&
		aryavarth export --dir restored
}
is_current() {
	contents "$url" >wanted && newest >got && cmp -s wanted got
}

restores_current() {
	rm -rf restored
	contents "$url" >wanted && aryavarth restore --dir restored backup >/dev/null &&
		aryavarth export --dir restored >got && cmp wanted got
}

# The script and the lines continue each other's files.
for first in $script_page $lines_page; do
	[ "$first" = $lines_page ] || is_sampled || continue
	rm -r backup
	mkdir backup
	use "$first"
	begin
	for job in 2 1 2; do
		for each in $script_page $lines_page; do
			use "$each"
			write
			as_cron "$(cron $job)"
			check "$each continues $first: $(cat mail)" [ ! -s mail ]
			check "$each saves all after $first" is_current
		done
	done
	# So do the commands, which change none of these files.
	check "restore reads the folder of $first" restores_current
	before=$(cat backup/[0-9]*.jsonl | cksum)
	expect 3 backup --dir restored backup
	assert_stderr 'not store'
	write
	expect 0 backup --server "$url" --keep 1 backup
	check "backup continues $first" restores_current
	check "backup keeps the files of $first" \
		[ "$(cat backup/[0-9]*.jsonl | cksum)" = "$before" ]
	write
	as_cron "$night"
	check "restore notices a later file of the lines" restores_current
done

# The script has an accident before each of its steps. These stand-ins for its tools count the
# steps. At step $PAUSE_AT they wait for a word: "go" runs the tool, and any other word fails.
mkdir tools
mkfifo word
for tool in mktemp cp curl cat sync mv; do
	cat >tools/$tool <<-END
		#!/bin/sh
		read -r count <"$work/count"
		echo \$((count + 1)) >"$work/count"
		if [ "\$count" -eq "\$PAUSE_AT" ]; then
			: >"$work/paused"
			read -r word <"$work/word"
			[ "\$word" = go ] || exit 1
		fi
		exec "$(env sh -c "command -v $tool")" "\$@"
	END
	chmod +x tools/$tool
done

# script ACTION [CURL-OPTION...]: runs backup.sh; what it prints goes to `mail`.
script() {
	script_action=$1
	shift
	sh backup.sh "$script_action" backup "$url" "$@" >mail 2>&1
}

# pause ACTION N: starts backup.sh, and waits until it is at step N. Sets $script_pid.
pause() {
	echo 0 >count
	rm -f paused
	PAUSE_AT=$2 PATH=$work/tools:$PATH sh backup.sh "$1" backup "$url" >told 2>&1 &
	script_pid=$!
	wait_for test -e paused || { fail "$1 does not reach step $2"; exit 1; }
}

# resume WORD: ends the pause; $status is the exit status of the script.
resume() {
	echo "$1" >word
	status=0
	wait "$script_pid" 2>/dev/null || status=$?
}

# accident KIND ACTION N: afterwards the newest file has the keys from before or from after the run.
accident() {
	what="$2 with '$1' at step $3"
	cp wanted before # is_current has left it
	write
	contents "$url" >after
	pause "$2" "$3"
	case $1 in
	kill)
		kill -9 "$script_pid"
		resume no
		;;
	error)
		resume no
		check "$what fails" [ "$status" -eq 1 ]
		check "$what prints an error" grep -q '^backup.sh: ' told
		;;
	overlap)
		check "$what: another 'full' works" script full
		check "$what: another 'add' works" script add
		resume go
		check "$what works" [ "$status" -eq 0 ]
		cp after before
		;;
	lost_disk)
		lose_disk
		resume go
		[ "$status" -eq 0 ] || check "$what tells the loss" grep -q 409 told
		;;
	esac
	check "$what leaves a complete file" newest_is_complete
	newest >got
	cmp -s before got || check "$what keeps all keys" cmp after got
	if [ "$1" = lost_disk ]; then
		restore
		begin
	fi
	write
	check "$what: the next run works" script add
	check "$what: the next run saves all keys" is_current
}

use $script_page
for action in begin full add; do
	echo 0 >count
	PAUSE_AT=-1 PATH=$work/tools:$PATH sh backup.sh $action backup "$url"
	step_count=$(cat count)
	check "$action has steps" [ "$step_count" -ge 6 ]
	for step in $(seq 0 $((step_count - 1))); do
		for kind in kill error overlap lost_disk; do
			# `begin` takes whichever store it finds.
			[ $action:$kind != begin:lost_disk ] || continue
			! is_sampled || accident $kind $action "$step"
		done
	done
done
accident kill full 2
check "killed runs leave folders" ls -d backup/.part.* >/dev/null
touch -t 200001010000 backup/.part.*
script add
check "a later run removes the leftover folders" [ -z "$(find backup -name '.part.*')" ]

# refused ACTION PATTERN [CURL-OPTION...]: the script fails, says why, and changes no file.
refused() {
	refused_action=$1
	refused_why=$2
	shift 2
	before=$(saved)
	script "$refused_action" "$@" && fail "$refused_action succeeds despite '$refused_why'"
	check "$refused_action says '$refused_why', not $(cat mail)" grep -q "$refused_why" mail
	check "$refused_action changes nothing after '$refused_why'" [ "$(saved)" = "$before" ]
}
refused all usage
mv backup/store id
: >backup/store
refused full "run 'begin'"
echo 1 >backup/store
refused add 'is from store'
mv id backup/store
echo '{"seq":1,' >backup/torn.jsonl
refused add 'is incomplete'
rm backup/torn.jsonl

# A restore finds the newest file in a copy without dates, and refuses one that was cut off.
write
check "a last full backup succeeds" script full
contents "$url" >wanted
lose_disk
mkdir 'my [copy]'
cp backup/*.jsonl 'my [copy]'
# shellcheck disable=SC2012 # plain names
last="my [copy]/$(cd backup && ls -t -- *.jsonl | head -n 1)"
touch -t 200001010000 "$last"
sed '$d' "$last" >'my [copy]/cut.jsonl'
sh backup.sh restore 'my [copy]' "$url" >mail 2>&1 && fail "a restore takes a cut file"
check "the restore names the truncated file" grep -q 'cut.jsonl is incomplete' mail
check "the refused restore writes no key" [ -z "$(contents "$url")" ]
rm 'my [copy]/cut.jsonl'
for source in 'my [copy]' "$last"; do
	lose_disk
	check "a restore from $source succeeds" sh backup.sh restore "$source" "$url" >mail
	contents "$url" >got
	check "the restore has the newest keys" cmp wanted got
done
rm backup/*
umask 022
for action in begin full add; do
	check "$action works in a new folder" script $action
	check "$action lets nobody else read" [ -z "$(find backup -type f -perm /044)" ]
done
stop_server KILL
refused restore 'restore failed'
for action in begin full add; do
	refused $action 'download failed'
done

# With tokens. A token for one prefix gets no complete backup.
aryavarth token all read >tokens 2>all.token
aryavarth token some read 1 >>tokens 2>some.token
for name in all some; do
	echo "user = \"$name:$(cat $name.token)\"" >$name.curl
done
serve_at_address --tokens tokens
for action in begin full add; do
	refused $action 'status 401'
	refused $action 'may not read all keys' -K some.curl
	check "$action works with a token" script $action -K all.curl
done
stop_server TERM
serve_at_address

# The mirror.
start copy --listen "${copy_url#http://}" --threads 1 --dir copy

recipe() {
	block examples/backup/README.md 'A mirror' sh "$1"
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
check "the mirror catches up" wait_for is_copied
lose_disk
write
wait "$watch_pid"
check "the mirror reports the lost disk" grep -q 'was its disk lost' told
(eval "$command") >told 2>&1
check "the restarted mirror reports the lost disk again" grep -q 'was its disk lost' told
contents "$copy_url" >got
check "the mirror keeps all keys" cmp wanted got
lose_disk
(eval "$(recipe 3)") >told 2>&1 || fail "the restore from the mirror failed"
contents "$url" >got
check "all keys are restored from the mirror" cmp wanted got
recipe 1 >lines
# shellcheck disable=SC1091 # made above
. ./lines
(eval "$command") >told 2>&1 &
watch_pid=$!
write
check "the mirror catches up again" wait_for is_copied
kill "$watch_pid"

# A watch with a store ID breaks off where a Reset would come. Here the restore of another store
# causes the Reset.
command curl -sN -o plain "$url/changes?after=now&follow" &
plain_pid=$!
command curl -sN -o sure "$url/changes?after=now&follow&store=$(cat store)" &
sure_pid=$!
check "the watch without a store ID begins" wait_for grep -q Mark plain
check "the watch with a store ID begins" wait_for grep -q Mark sure
curl -s "$copy_url/changes" | curl -sf -o /dev/null -X POST -T - "$url/changes" ||
	fail "the import of the other store failed"
check "the watch without a store ID gets a Reset" wait_for grep -q Reset plain
kill "$plain_pid"
wait "$sure_pid" && fail "the watch with a store ID ends without an error"
check "the watch with a store ID gets no Reset" [ "$(count Reset sure)" -eq 0 ]
stop_server TERM
expect 3 export --changes --dir source --store 1
check "the export names the store ID mismatch" grep -q 'and not store 1' err
expect 2 export --dir source --store 1
finish
