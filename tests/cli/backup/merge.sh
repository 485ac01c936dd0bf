#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: restore --merge leaves the locks alone that are held, and no interrupted restore leaves a
# released lock behind. It hides no key of another shard, unless --force is given; the manual's
# lines then save that key.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

# holds_text URL KEY TEXT: the key has this value.
holds_text() {
	ask 200 "$1/keys/$2"
	is_body "$3"
}

# ---- Locks ----
head -c 1500000 /dev/zero | tr '\0' x >large
start a
for name in released replaced kept; do
	ask 200 -X PUT -d earlier "$url_a/keys/$name?lock"
done
ask 201 -T large "$url_a/keys/Cargo.lock"
put Gemfile.lock old
put state.lock '{"ID":"earlier"}'
expect 0 backup --server "$url_a" f
ask 200 -X DELETE "$url_a/keys/released?lock"
ask 204 -T large "$url_a/keys/Cargo.lock"
expect 0 backup --server "$url_a" f

# This store refuses the large value, which comes between the lock and its release.
start b --max-value-bytes 1MiB
expect 3 restore --server "$url_b" f
expect 0 rm --server "$url_b" aryavarth:restoring
holds_text "$url_b" kept.lock earlier
stop TERM b
expect 0 restore --dir storeb --merge f
assert_stderr 'held, and stays: kept.lock'
expect 0 list --dir storeb
assert_stdout 'Cargo.lock\nGemfile.lock\nkept.lock\nreplaced.lock\nstate.lock\n'
rm -r storeb

ask 200 -X DELETE "$url_a/keys/replaced?lock"
ask 200 -X DELETE "$url_a/keys/kept?lock"
ask 200 -X PUT -d holder "$url_a/keys/replaced?lock"
ask 200 -X PUT -d holder "$url_a/keys/released?lock"
put Gemfile.lock new
put state.lock '{"ID":"holder"}' # as version 0.2.0 stores a lock, without a mark
put Cargo.lock new
expect 0 restore --server "$url_a" --merge f
assert_stderr 'held, and stays: released.lock'
holds_text "$url_a" released.lock holder
holds_text "$url_a" replaced.lock holder
holds_text "$url_a" state.lock '{"ID":"holder"}'
holds_text "$url_a" kept.lock earlier
holds_text "$url_a" Gemfile.lock old
ask 200 "$url_a/keys/Cargo.lock"
check "the large value is back" cmp body large

# ---- The keys of other shards ----
put own old
put p/1 old
start b
move p/ "$url_a" "$url_b"
id_b=$(id_of "$url_b")
expect 0 backup --server "$url_a" f
destroy_stores b
start b --listen "${url_b#http://}"
ask 201 -X PUT -d new "$url_b/keys/own"
ask 201 -X PUT -d new "$url_b/keys/p/2"
expect 2 restore f "$url_b" --force
expect 3 restore f "$url_b" --merge
assert_stderr 'Another shard owns this key: own$'
assert_stderr '(1 in all); nothing was restored'
expect 3 restore "f/shard-$id_b" --server "$url_b" --merge
assert_stderr 'Another shard owns this key: own$'
stop TERM b
expect 3 restore "f/shard-$id_b" --dir storeb --merge
assert_stderr 'Another shard owns this key: own$'
start b --listen "${url_b#http://}"
holds_text "$url_b" own new

# The manual's lines. The target is killed after the second one, and all are repeated.
ask 200 -X PUT -d right "$url_a/keys/job?lock"
ask 200 -X PUT -d stray "$url_b/keys/job?lock"
mkdir bin
ln -s "$aryavarth" bin/aryavarth
sed -e ':join' -e '/\\$/{N; s/\\\n *//; b join' -e '}' "$top/docs/operate/SHARD-RECOVERY.md" |
	grep '^    .*saved.jsonl' |
	sed -E "s|(http://)?b.example:8080|$url_b|; s|/backup|f|" >recipe
head -n 2 recipe | PATH=$work/bin:$PATH sh -e >out 2>err || fail "the recipe: $(cat err)"
stop KILL b
start b --listen "${url_b#http://}"
PATH=$work/bin:$PATH sh -e recipe >out 2>err || fail "the repeated recipe: $(cat err)"
holds_text "$url_a" job.lock right
holds_text "$url_a" own new
holds_text "$url_a" p/1 old
holds_text "$url_a" p/2 new
expect 0 places --server "$url_a"
# The hidden copy does not come back when its prefix does.
expect 0 rm --server "$url_a" own
move own "$url_a" "$url_b"
ask 404 "$url_b/keys/own"
finish
