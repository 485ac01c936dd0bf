#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `token --add` adds all lines of a token or none, and prints the token only once the file
# has it. The file stays the same file. Another user cannot redirect root's write by a link.
# Tier: asan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

digest_of() {
	tr -d '\n' <"$1" | sha256sum | cut -d' ' -f1
}

# is_refused STATUS PATTERN FILE ARGUMENT...: `token --add` prints no token, and leaves FILE alone.
is_refused() {
	cp "$3" before
	expect "$1" token --add "${@:3}"
	assert_stderr "$2"
	assert_stdout ''
	check "$3 is unchanged after '$2'" cmp -s before "$3"
}

# A new file, whatever the umask.
umask 077
expect 0 token --add tokens web read app/ prod:
umask 022
cp out web.token
digest=$(digest_of out)
equals "the lines" "$(tr -s ' ' <tokens)" "web read $digest app/
web read $digest prod%3A"
check "only the token is printed" [ "$(wc -l <out) $(wc -c <err)" = '1 0' ]
equals "the mode of a new file" "$(stat -c %a tokens)" 640
equals "temporary files" "$(find . -name '.aryavarth-*')" ''

# Owner, mode, ACL and bind mounts belong to the inode.
chmod 604 tokens
inode=$(stat -c '%i %a' tokens)
expect 0 token --add tokens anyone read public/
assert_stdout ''
expect 0 token --add tokens anyone get photos/
equals "the inode and its mode" "$(stat -c '%i %a' tokens)" "$inode"
serve --dir data --tokens tokens
equals "the prefixes" "$(curl -s -u "web:$(cat web.token)" "$server_url/whoami" | jq -c .read)" \
	'["app/","prod%3A","public/"]'
stop_server TERM

# No doubtful word becomes a grant.
is_refused 2 'needs quotes' tokens new write my files/
is_refused 2 'needs quotes' tokens new write files/ mine
is_refused 2 'is no PREFIX' tokens new write shop/ keys=1
is_refused 2 'is no PREFIX' tokens new write value=1k
is_refused 2 'is empty' tokens new write shop/ ''
is_refused 2 'is empty' tokens new write ''

is_refused 2 'line 1: this NAME is taken' tokens web write other/
printf 'anyone read - pub' >wrong
is_refused 2 'echo >> *wrong' wrong new read
echo 'app write jwt users/' >wrong
is_refused 2 'wrong: line 1: no issuer' wrong new read
iconv -t UTF-16 tokens >wrong
is_refused 2 'UTF-16' wrong new read
head -c $((4 * 1024 * 1024 - 10)) /dev/zero | tr '\0' '#' >wrong
is_refused 3 'at most 4194304 bytes' wrong new read
mkfifo pipe
expect 2 token --add pipe new read
expect 3 token --add missing/tokens new read
expect 3 token --add data/ new read

# print_to FILE ARGUMENT...: runs `token --add`, with standard output appended to FILE.
print_to() {
	"$aryavarth" token --add "${@:2}" >>"$1" 2>err
}
cp tokens before
exits 2 print_to tokens tokens new read
check "the token itself does not get into the file" cmp -s before tokens
assert_stderr 'standard output goes to tokens'
exits 3 print_to /dev/full tokens lost read
assert_stderr 'delete the lines of lost'

printf '# no newline' >comment
expect 0 token --add comment new read
equals "the line after a comment" "$(sed -n '2s/.* //p' comment)" "$(digest_of out)"

# A write fails halfway, as on a full disk.
printf '#%1000s\n' '' >short
cp short before
for file in short absent; do
	exits 3 bash -c 'ulimit -f 1 && exec "$@" >out 2>err' - \
		"$aryavarth" token --add $file new read {1..20}/
	assert_stdout ''
done
if has_command strace && strace -o trace true 2>/dev/null; then
	for file in short absent; do
		LSAN_OPTIONS=detect_leaks=0 exits 3 strace -o trace -e inject=fsync:error=EIO \
			"$aryavarth" token --add $file new read >out 2>err
		assert_stdout ''
	done
fi
check "a failed write is taken back" cmp -s before short
equals "the files of a failed creation" "$(find . -name absent -o -name '.aryavarth-*')" ''

# A kill can cut a write only between two pages.
printf '#%4000s\n' '' >long
expect 0 token --add long new read a/ b/
equals "the offset of lines that would span two pages" "$(grep -b -m 1 -o ^new long)" 4096:new
expect 0 token --add long many read {1..100}/
equals "the lines of a token that needs several pages" "$(grep -c ^many long)" 100
equals "the last bytes of its pages" "$(od -An -v -w4096 -tx1 long | awk '{ print $NF }' | uniq)" 0a

# Commands at once lose no line, and only one of them gets a name.
for i in {1..8}; do
	"$aryavarth" token --add shared "name$i" read >"$i.token" &
	"$aryavarth" token --add shared same read >>same.token 2>/dev/null || : &
done
wait
for file in {1..8}.token same.token; do
	has shared "$(digest_of "$file")"
done
equals "the lines of 16 commands with 9 names" "$(wc -l <shared)" 9

# An editor replaces the file while the command waits for the lock.
has_opened() {
	grep -q -e --add "/proc/$1/cmdline" && [ -n "$(find "/proc/$1/fd" -lname '*/edited')" ]
}
echo '# old' >edited
exec {lock}<edited
flock "$lock"
"$aryavarth" token --add edited new read >out {lock}<&- &
check "the command opens the file" wait_for has_opened $!
sed -i s/old/new/ edited
exec {lock}<&-
wait $!
has edited "$(digest_of out)"

# Links stay links.
mkdir real
ln -s "$work/real" folder
ln -s folder/../real/tokens link
expect 0 token --add link first read
expect 0 token --add link second read
check "the link stays" [ -L link ]
equals "the lines behind the link" "$(wc -l <real/tokens)" 2
ln -s loop loop
expect 3 token --add loop new read

mkdir theirs
if [ "$(id -u)" -eq 0 ] && chown 1234:5678 theirs 2>/dev/null; then
	expect 0 token --add theirs/tokens new read
	equals "the owner of a new file" "$(stat -c %u:%g:%a theirs/tokens)" 1234:5678:640
	ln -s ../real/tokens theirs/soft
	ln -s ../real theirs/folder
	ln real/tokens theirs/hard
	for file in soft folder/tokens hard; do
		is_refused 3 'root does not follow' theirs/$file new read
	done
	expect 3 token --add theirs/folder/other new read
	check "no file is created behind their link" [ ! -e real/other ]
else
	echo "skipped: only root can work in a directory of another owner"
fi

finish
