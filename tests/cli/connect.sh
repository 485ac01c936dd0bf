#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: each command that talks to a server takes its token from a file or a variable, shows it
# in no message, and skips an address that is down. `--after reset` gives a Reset and all keys.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
"$aryavarth" token root admin >tokens 2>good
token=$(cat good)
echo ary_wrong >wrong
serve --dir other --tokens tokens
other=$server_url
mv serve log1
serve --dir data --tokens tokens
down=http://$host:1

# each ARGUMENT...: runs the commands with these options.
each() {
	expect 0 set a/1 one "$@"
	expect 0 get a/1 "$@"
	assert_stdout one
	for command in list stats export compact health places 'watch --after 0 --limit 1' \
		'undo --at 0s --dry-run'; do
		# shellcheck disable=SC2086 # these are words
		expect 0 $command "$@"
	done
	expect 0 lock "$@" job -- "$aryavarth" rm a/1
}
each --token-file good --server "$down,$server_url"
export ARYAVARTH_TOKEN="$token"
each --server "${down#*//},${server_url#*//}"

# A stream that no node has read yet goes to the next address, whole.
head -c 3000000 /dev/urandom >large
check "set from a pipe skips a dead address" \
	sh -c "cat large | '$aryavarth' set b/large - --server $down,$server_url"
expect 0 get b/large --server "$down,$server_url"
check "the value is whole" cmp large out
expect 3 get b/large --server "$down,${down%1}2"
assert_stderr "$down: .*; also failed: ${down%1}2\$"
expect 0 move b/ --server "$down,$server_url" --to "$other"
expect 0 places --server "$down,$server_url"
check "places has asked the other shard" grep -q " 1  $other .*b/" out

# The password counts most, the variable least. The password also goes to the other shards.
export ARYAVARTH_SERVER="$server_url"
expect 3 stats --token-file wrong
ARYAVARTH_TOKEN=ary_wrong
expect 3 stats
expect 0 stats --token-file good
expect 0 places --token-file wrong --server "http://me:$token@${down#*//},$server_url"
unset ARYAVARTH_TOKEN
expect 3 stats

# Files as people save them. A pipe can be read only once, yet commands of --exec get the token.
for format in '%s' '%s\r\n' '\357\273\277%s\r\n' '\n %s \n\n'; do
	# shellcheck disable=SC2059
	printf "$format" "$token" >saved
	expect 0 stats --token-file saved
done
for encoding in UTF-16LE UTF-16BE; do
	printf '%16382s\r\n' "$token" | iconv -t $encoding >saved
	expect 0 stats --token-file saved
done
printf '%16385s' "$token" | iconv -t UTF-16 >saved
expect 2 stats --token-file saved
iconv -t UTF-16 good >saved
expect 0 set a/2 two --token-file saved
got=$(echo "$token" | ARYAVARTH_TOKEN_FILE=/dev/stdin "$aryavarth" watch a/2 --after 0 --limit 1 \
	--exec "'$aryavarth' get a/2")
check "the command of --exec has the token" [ "$got" = two ]
printf '%16384s' "$token" >saved
expect 0 stats --token-file saved

echo >>saved
: >empty
cat good good >twice
for file in saved empty twice missing . - "$token"; do
	expect 2 stats --token-file "$file"
	check "the message for $file has no token" [ "$(count -F "$token" err)" -eq 0 ]
done
export ARYAVARTH_TOKEN_FILE=missing
expect 0 set k v --dir local
ARYAVARTH_TOKEN_FILE=good

# --after reset
expect 0 watch a/ --after reset --limit 2
assert_stdout 'reset a/\nset a/2\n'
expect 0 watch a/ --after 9007199254740991 --limit 2
assert_stdout 'reset a/\nset a/2\n'
expect 3 watch a/ --after reset --exec false
assert_stderr 'to begin again: --after reset'
for store in "--server=$server_url" --dir=local; do
	expect 0 export --changes --after now "$store"
	id=$(jq .store out)
	expect 0 export --changes --after reset --store "$id" "$store"
	check "$store: Reset, keys, Mark" [ "$(jq -r .cmd out | uniq | xargs)" = 'Reset Set Mark' ]
	expect 3 export --changes --after reset --store $((id + 1)) "$store"
	assert_stdout ''
done
finish
