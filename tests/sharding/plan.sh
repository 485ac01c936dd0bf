#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: after the lines of `places --plan`, the fullest of three shards has at most 1.2 times the
# mean, and no key is lost. A shell reads any prefix back. `places` shows each shard's bytes.
# ARYAVARTH_PLAN_KEYS is the size, and ARYAVARTH_PLAN_CASES has some of: skewed uuids times.
# Tier: tsan_soak
keys=${ARYAVARTH_PLAN_KEYS:-2000}
cases=${ARYAVARTH_PLAN_CASES:-skewed}
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
cd "$work" || exit 1
mkdir bin
ln -s "$aryavarth" bin/aryavarth
PATH=$work/bin:$PATH
"$aryavarth" token root admin >tokens 2>"the token's file"
"$aryavarth" token watcher stats >>tokens 2>monitor
token=$(cat "the token's file")

# says PATTERN: the last run has printed a line like this.
says() {
	grep -q -- "$1" out || fail "no '$1' in: $(cat out)"
}

# expect_topology STATUS ARGUMENT...
expect_topology() {
	topology_status=$1
	shift
	expect "$topology_status" places --server "$url_a" --token-file "the token's file" "$@"
}

# refuses PATTERN ARGUMENT...: there is no plan, for this reason.
refuses() {
	reason=$1
	shift
	expect_topology 1 --plan "$@"
	assert_stderr "$reason"
	assert_stdout ''
}

# Skewed: five folders with odd names have most keys. In each, few users have most keys.
print_keys() {
	awk -v shape="$1" -v keys="$keys" '
	# The same numbers in every awk.
	function random() { seed = seed * 16807 % 2147483647; return seed / 2147483647 }
	BEGIN {
		seed = 64
		names = "\\n\\u001b%s\\n/|\\u00e9/|-it'\''s $(x) \\\"/|\\u00e8/|photos/"
		split(names, folders, "|")
		for (i = 0; i < keys; i++) {
			if (shape == "uuids")
				key = sprintf("%04x%04x-5b1d-4c6e-9f2a-%012x", random() * 65536,
					random() * 65536, i)
			else if (shape == "times")
				key = sprintf("events/eu-west-1/shop/%012d", 1700000000 + 7 * i)
			else if (i % 100 == 0)
				key = sprintf("%c/%d", 65 + random() * 26, i)
			else
				key = sprintf("%s%d/%d", folders[1 + int(5 * random() ^ 1.3)],
					1000 * random() ^ 4, i)
			printf "{\"cmd\":\"Set\",\"key\":\"%s\",\"value\":\"%0" \
				(key ~ /^photos/ ? 10 : 60) "d\"}\n", key, i
		}
	}'
}

# balance ARGUMENT...: makes a plan, and runs it.
balance() {
	began=$(date +%s%N)
	expect_topology 0 --plan "$@"
	echo "$shape: $keys keys, $(count -v '^#' out) lines," \
		"planned in $((($(date +%s%N) - began) / 1000000)) ms"
	cat out >>plans
	sh -e <out >moved 2>&1 || fail "the plan fails: $(cat out moved)"
}

start_three() {
	rm -rf storea storeb storec
	for each in a b c; do
		start $each --tokens tokens --durability never
	done
}

for shape in $cases; do
	start_three
	print_keys "$shape" >lines
	expect 0 import --server "$url_a" --token-file "the token's file" lines
	balance --to "$url_b"
	balance --to "$url_c"
	expect_topology 0
	mv out table
	check "$shape: all keys are there" [ "$(awk '/^ +[0-9]+  http/ { sum += $1 }
		END { print sum }' table)" -eq $((keys + 1)) ]
	ask 200 -u ":$token" -H 'Accept: text/plain' "$url_a/keys?count&include=bytes&shards=all"
	awk -v shape="$shape" -v all="$(cut -d ' ' -f 2 body)" '
		/^http/ && $3 > 0 { shards++; sum += $2; if ($2 > most) most = $2 }
		END {
			ratio = 3 * most / sum
			printf "%s: the fullest shard has %.3f times the mean\n", shape, ratio
			exit !(shards == 3 && sum == all && ratio <= 1.2)
		}' table || fail "$shape: the sizes are wrong: $(cat body table plans)"
	expect_topology 0 --plan --to "$url_c"
	says 'balanced already'
	for each in a b c; do stop TERM $each; done
done
case $cases in *skewed*)
	check "a prefix has a quote" grep -q "'-it'" plans
	check "a prefix has newlines" grep -q 'printf .\\012\\033.045s\\012/' plans
	;;
esac
check "no plan has the token" [ "$(count -- "$token" plans)" -eq 0 ]
check "no plan has a control character" [ "$(count '[[:cntrl:]]' plans)" -eq 0 ]

# ---- What cannot be balanced, and refusals ----

start_three
expect_topology 0 --plan
says 'only one shard'
expect_topology 2 --to "$url_b"
expect_topology 2 --plan --repair
head -c 1500000 /dev/zero >large
for key in large large2 %00 %FF%FF %C3; do
	ask 201 -u ":$token" -T large "$url_a/keys/$key"
done
ask 201 -u ":$token" -X PUT -d 1 "$url_c/keys/own"
refuses 'has keys of its own' --to "$url_c"
start d --tokens tokens --disk-reserve-bytes 1PiB
expect_topology 0 --plan --to "$url_d"
assert_stderr "$url_d would get [0-9]* bytes, but has only 0 free beyond its reserve"
stop TERM d
expect 0 places --plan --server "http://:$token@${url_a#*//}" --to "$url_b"
says "^aryavarth move --server $url_a --to $url_b -- l "
says 'Set ARYAVARTH_TOKEN'
says 'cannot be balanced further'
check "the plan lacks the password" [ "$(count -- "$token" out)" -eq 0 ]
ARYAVARTH_TOKEN=$token sh -e <out >moved 2>&1 || fail "the plan fails: $(cat moved)"
expect_topology 0 --plan
says 'cannot be balanced:'

expect 0 places --server "$url_a" --token-file monitor
says "^$url_b  *-  *[0-9][0-9]*$"
expect 1 places --plan --server "$url_a" --token-file monitor
assert_stderr 'needs the permission admin'

ask 204 -u ":$token" -X PUT "$url_b/places" \
	-d "{\"x/\":{\"state\":\"copying\",\"at\":\"$url_a\",\"move\":999999}}"
refuses "'x/' is moving"
stop TERM b
refuses 'has not replied'

# ---- A placement map has at most 1,000 entries ----

# plan_beside COUNT: makes a plan for COUNT prefixes. Two of them are x/ and the empty one.
plan_beside() {
	ask 200 -u ":$token" "$url_a/places"
	etag=$(sed -n 's/^etag: \(".*"\).*/\1/ip' head)
	awk -v count="$1" '{
		sub(/}$/, "")
		printf "%s", $0
		for (i = 2; i < count; i++) printf ",\"y/%d/\":{\"state\":\"here\"}", i
		print "}"
	}' first_map >map
	ask 204 -u ":$token" -H "If-Match: $etag" -T map "$url_a/places"
	expect_topology 0 --plan
}
stop TERM a
stop TERM c
start_three
expect 0 move x/ --server "$url_a" --to "$url_b" --token-file "the token's file"
ask 200 -u ":$token" "$url_a/places"
mv body first_map
for key in 1 2 3 4 5 6; do
	ask 201 -u ":$token" -X PUT -d "$(printf %050000d 0)" "$url_a/keys/$key"
done
plan_beside 999
check "one move is left" [ "$(count -v '^#' out)" -eq 1 ]
says 'cannot be balanced further: the placement maps have no room'
plan_beside 1000
says 'cannot be balanced: the placement maps have no room'
finish
