#!/bin/sh
# SPDX-License-Identifier: MIT
# Backs up and restores a running server with curl alone. Where the program is installed, prefer
# `aryavarth backup` and `aryavarth restore` (BACKUP.md).
#
#   sh backup.sh begin|full|add|restore FOLDER URL [CURL-OPTION...]
#
# begin    saves all keys as FOLDER/DATE-TIME.jsonl, and the store ID as FOLDER/store.
# full     saves all keys of that store as FOLDER/WEEKDAY.jsonl: 1.jsonl on Monday.
# add      appends the changes of that store to the newest file.
# restore  sends the newest file to the server. FOLDER may also be one file.
#
# For a token, write the line user = "NAME:TOKEN" into a private file, and add -K FILE.
#
# Each run builds its file in a folder of its own, checks it, fsyncs it, and then renames it. So
# every FOLDER/*.jsonl is a complete backup, even if a run is killed or two runs overlap.
set -eu
# A backup has every value in clear text.
umask 077

fail() {
	printf 'backup.sh: %s\n' "$*" >&2
	exit 1
}

# Sets $seq, $time and $id from the Mark that ends file $1. Fails if the file ends with another
# line, or with the Mark of a token that may not read all keys.
read_mark() {
	n='\([0-9]*\)'
	mark='^{"seq":'$n',"time":'$n',.*"Mark","store":'$n',"crc":"[0-9a-f]*"}$'
	# shellcheck disable=SC2046 # three numbers
	set -- $(tail -n 1 "$1" | sed -n "s/$mark/\1 \2 \3/p")
	[ $# -eq 3 ] && seq=$1 time=$2 id=$3
}

# Sets $file to the newest of these files. That is decided by their Marks, because a copied file
# may have lost its date. Fails at an incomplete file, which could be the newest.
find_newest() {
	newest=-1
	for each; do
		[ -f "$each" ] || fail "there is no backup $each"
		read_mark "$each" || fail "$each is incomplete; name another file, or move it away"
		[ "$time" -le "$newest" ] || file=$each newest=$time
	done
}

usage() {
	echo 'usage: sh backup.sh begin|full|add|restore FOLDER URL [CURL-OPTION...]' >&2
	exit 2
}

[ $# -ge 3 ] || usage
case $1 in begin | full | add | restore) ;; *) usage ;; esac
action=$1
folder=$2
url=${3%/}/changes
shift 3

if [ "$action" = restore ]; then
	if [ -d "$folder" ]; then find_newest "$folder"/*.jsonl; else find_newest "$folder"; fi
	echo "restoring $file"
	curl -sS --fail-with-body --globoff -X POST -T "$file" "$@" "$url" ||
		fail "the restore failed; a part of $file may have been applied"
	exit
fi

# The folder is not created: it may be missing because its disk is not mounted.
[ -d "$folder" ] || fail "there is no folder $folder"
if [ "$action" != begin ]; then
	[ -s "$folder/store" ] || fail "$folder/store has no store ID; run 'begin' first"
	store=$(cat "$folder/store") || fail "cannot read $folder/store"
	url="$url?store=$store"
fi

# Remove what killed runs left behind more than a day ago.
find "$folder"/.part.* -prune -mtime +0 -exec rm -rf {} + 2>/dev/null || :
tmp=$(mktemp -d "$folder/.part.XXXXXX") || fail "cannot write to $folder"
trap 'rm -rf "$tmp"' EXIT
trap 'fail interrupted' HUP INT TERM

timeline=
case $action in
begin) file=$folder/$(date +%Y-%m-%d-%H%M%S).jsonl ;;
full) file=$folder/$(date +%u).jsonl ;;
add)
	# shellcheck disable=SC2012 # POSIX find cannot sort by time
	file=$(ls -t "$folder"/*.jsonl 2>/dev/null | head -n 1)
	[ -n "$file" ] || fail "$folder has no backup; run 'full'"
	# The revision comes from the copy, because another run may replace the file.
	cp "$file" "$tmp/all" || fail "cannot copy $file"
	read_mark "$tmp/all" || fail "$file is incomplete; run 'full'"
	[ "$id" = "$store" ] || fail "$file is from store $id, not $store; see BACKUP.md"
	url="$url&after=$seq"
	timeline=$(tail -n 1 "$tmp/all" | sed -n 's/.*,"timeline":\([0-9]*\),.*/\&timeline=\1/p')
	;;
esac

# A transfer that stalls for ten minutes fails.
download() {
	status=$(curl -sS --speed-limit 1 --speed-time 600 -o "$tmp/new" -w '%{http_code}' "$@") ||
		fail "the download failed; nothing was saved"
}

download "$@" "$url$timeline"
# An older server refuses the parameter timeline.
[ "$status" != 400 ] || [ -z "$timeline" ] || download "$@" "$url"
[ "$status" = 200 ] || fail "status $status; nothing was saved: $(head -n 1 "$tmp/new")"
read_mark "$tmp/new" ||
	fail "the response is incomplete, or the token may not read all keys; nothing was saved"

if [ "$action" = add ]; then
	cat "$tmp/new" >>"$tmp/all" || fail "cannot write to $folder"
else
	mv "$tmp/new" "$tmp/all" || fail "cannot write to $folder"
fi
{ sync "$tmp/all" && mv -f "$tmp/all" "$file"; } || fail "cannot save $file"
if [ "$action" = begin ]; then
	{ echo "$id" >"$tmp/store" && sync "$tmp/store" && mv -f "$tmp/store" "$folder/store"; } ||
		fail "cannot save $folder/store; run 'begin' again"
fi
sync "$folder" || fail "cannot fsync $folder"
