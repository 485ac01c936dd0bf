#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: build-aux/tidy accepts a clean tree, and reports each kind of violation.
# Tier: plain
set -euo pipefail
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

unset ARYAVARTH_ONE_IN
sins=0
wanted=()
spdx='/* SPDX-License-Identifier: MIT */'

# A small tidy tree in $work/seed.
make_seed() {
	mkdir -p "$work/seed/src/base" "$work/seed/src/env" "$work/seed/src/app" \
		"$work/seed/tests/unit/base" "$work/seed/build-aux"
	cd "$work/seed"
	cp "$top/build-aux/LAYERS" build-aux/
	printf '%s\n' "$spdx" '#ifndef ARY_BASE_ROOM_H' '#define ARY_BASE_ROOM_H' '' \
		'#include <stddef.h>' '' 'size_t ary_room_size(void);' '' '#endif' >src/base/room.h
	printf '%s\n' "$spdx" '#include "base/room.h"' '' \
		'/* open("x") is only talk, and so is a string. */' \
		'size_t ary_room_size(void)' '{' '	return sizeof("strcpy(a, b)");' '}' \
		>src/base/room.c
	printf '%s\n' "$spdx" '#ifndef ARY_ENV_DOOR_H' '#define ARY_ENV_DOOR_H' '#endif' \
		>src/env/door.h
	printf '%s\n' "$spdx" '#include <unistd.h>' '' 'int ary_door_sync(int fd)' '{' \
		'	return fsync(fd);' '}' >src/env/door.c
	printf '%s\n' "$spdx" '/* Promise: a room has a size. */' '/* Tier: asan */' \
		'#include "base/room.h"' '' \
		'static size_t (*const size)(void) = ary_room_size;' >tests/unit/base/room_test.c
}

plant_tree() {
	cd "$work"
	rm -rf tree
	cp -R seed tree
	cd tree
}

# Runs tidy on the tree, which must fail and say each finding in $wanted: "FILE FINDING", where
# FINDING is a basic regular expression.
expect_findings() {
	local file finding
	if abs_top_srcdir='' TIDY_CPPFLAGS='' "$top/build-aux/tidy" "$work/tree" \
		>"$work/out" 2>&1; then
		fail "tidy accepts a tree with ${#wanted[@]} violations"
	fi
	for want in "${wanted[@]}"; do
		file=${want%% *} finding=${want#* }
		if grep -q -e "^$file:[0-9]*: .*$finding" "$work/out"; then
			echo "ok: $finding"
		else
			fail "should say of $file: $finding; it says:"
			grep -F "$file" "$work/out" || :
		fi
	done
	wanted=()
}

# sin FINDING FILE LINE...: adds a file to the tree with these lines, which tidy must find. If the
# seed has FILE, the new one has another name, and begins like FILE.
sin() {
	local finding=$1 file=$2 like=$work/seed/$2
	shift 2
	if [[ -e $like ]]; then
		sins=$((sins + 1))
		file=${file%/*}/sin$sins.c
		cp "$like" "$work/tree/$file"
	fi
	printf '%s\n' "$@" >>"$work/tree/$file"
	wanted+=("$file $finding")
}

many() {
	local i
	for ((i = 0; i < $1; i++)); do
		printf '%s\n' "$2"
	done
}

make_seed
plant_tree
if ! "$top/build-aux/tidy" "$work/tree" >"$work/out" 2>&1; then
	fail "a tidy tree does not pass:"
	cat "$work/out"
fi

plant_tree
sin 'base/ includes env/door.h, of a higher layer' src/base/room.c '#include "env/door.h"'
sin 'a test of base/ includes env/door.h' tests/unit/base/room_test.c '#include "env/door.h"'
sin 'is not "layer/file"' src/base/room.c '#include "room.h"'
sin 'base/ is no door for <unistd.h>' src/base/room.c '#include <unistd.h>'
sin 'base/ is no door for <sys/\*>' src/base/room.c '#include <sys/stat.h>'
sin 'env/ is no door for <jansson.h>' src/env/door.c '#include <jansson.h>'
sin 'no door for <ncurses.h>' src/base/room.c '#include <ncurses.h>'
sin 'function of 71 lines' src/base/room.c 'void f(void)' '{' "$(many 69 '	f();')" '}'
sin 'file of 60[1-9] lines' src/base/room.c "$(many 593 'int x;')"
sin 'line of more than 100 columns' src/base/room.c "	/* $(printf '%090d' 0) */"
sin 'white space at the end' src/base/room.c 'int x; '
sin 'indented by spaces' src/base/room.c 'void f(void)' '{' '        f();' '}'
sin 'the brace of a function' src/base/room.c 'void f(void) {' '}'
sin 'the brace of a function' tests/unit/base/room_test.c 'TEST(room) {' '}'
sin 'a test file has no main' tests/unit/base/main_test.c "$spdx" 'int main(void)' '{' '}'
sin 'leftover' src/base/room.c "/* TO""DO: later */"
sin 'leftover' tests/note.sh '# SPDX-License-Identifier: MIT' "# XX""X"
sin 'the first line is not the SPDX line' src/base/bare.c 'int x;'
sin 'no SPDX line' tests/bare.sh 'true'
sin 'does not begin with the promise' tests/unit/base/silent_test.c "$spdx" 'int x;'
sin 'no header guard' src/base/bare.h "$spdx" 'int x;'
sin 'header guard ARY_WRONG_H should be ARY_BASE_BAD_H' src/base/bad.h "$spdx" \
	'#ifndef ARY_WRONG_H' '#define ARY_WRONG_H' '#endif'
printf '%s\n' "$spdx" '#ifndef ARY_BASE_LEANING_H' '#define ARY_BASE_LEANING_H' \
	'uint64_t ary_leaning(void);' '#endif' >src/base/leaning.h
wanted+=('build-aux/tidy a header does not stand alone')
sin 'ary_cellar_size() has another name than its header' src/base/hall.h "$spdx" \
	'#ifndef ARY_BASE_HALL_H' '#define ARY_BASE_HALL_H' 'int ary_cellar_size(void);' '#endif'
wanted+=('src/base/hall.h no other file calls ary_cellar_size()')
sin 'it includes itself' src/base/mirror.h "$spdx" '#ifndef ARY_BASE_MIRROR_H' \
	'#define ARY_BASE_MIRROR_H' '#include "base/mirror.h"' '#endif'
sin 'ary_errand_count has the retired word errand; say transfer' src/base/room.c \
	'int ary_errand_count;'
sin 'MACHINES_MAX has the retired word machine' tests/unit/base/room_test.c 'int MACHINES_MAX;'
mkdir -p src/store/core src/store/attic src/index
sin 'store/core/ includes store/feed/feed.h, of a higher folder' src/store/core/a.c "$spdx" \
	'#include "store/feed/feed.h"'
sin 'no such folder in LAYERS: store/attic' src/store/attic/a.c "$spdx"
for i in {10..39}; do
	echo "$spdx" >"src/index/$i.c"
done
printf '%s\n' "$spdx" '#ifndef ARY_INDEX_10_H' '#define ARY_INDEX_10_H' '#endif' >src/index/10.h
sin 'more than 30 modules in src/index' src/index/40.c "$spdx"
sin 'there is no ary_attic_size' src/base/room.c '/* As ary_attic_size. */'
for name in strcpy strcat sprintf gets strtok atoi system json_load_file; do
	sin "banned: $name()" src/env/door.c 'void f(void)' '{' "	$name(x);" '}'
done
sin 'banned: atoi()' tests/unit/base/room_test.c 'int x = atoi("1");'
for name in open read write fsync rename unlink clock_gettime pthread_create; do
	sin "$name() belongs to env[/,]" src/base/room.c 'void f(void)' '{' "	$name(x);" '}'
done
for name in malloc realloc strdup; do
	sin "$name() belongs to base/" src/env/door.c 'void f(void)' '{' "	$name(x);" '}'
done

# write_script FILE LINE...
write_script() {
	mkdir -p "${1%/*}"
	printf '%s\n' '#!/bin/sh' '# SPDX-License-Identifier: MIT' '# Promise: none.' "${@:2}" >"$1"
}
write_script tests/cli/forgotten.sh 'tests/cluster/behind'
write_script tests/cluster/behind
write_script tests/cluster/mentioned
write_script tests/cli/odd.sh '# Tier: quick'
write_script tests/cli/negated.sh '# Tier: plain' '! grep -q a file' finish
write_script script/soak '# tests/cluster/mentioned' 'echo mentioned # forgotten.sh' \
	'tests/other/forgotten.sh'
printf '%s\n' "$spdx" '/* Promise: none. */' >tests/unit/base/bare_test.c
printf '%s\n' "$spdx" 'TEST(a)' '{' '}' >tests/unit/base/misnamed_tests.c
wanted+=('tests/cli/forgotten.sh nothing runs it' 'tests/cluster/behind nothing runs it'
	'tests/cluster/mentioned nothing runs it' 'tests/cli/odd.sh its tier is not'
	'tests/cli/negated.sh cannot fail a test' 'tests/unit/base/bare_test.c has no tier'
	'tests/unit/base/misnamed_tests.c nothing runs it')

# The variables get their sigil here, or tidy would find them in this file.
sigil=$
write_script tests/cli/words.sh 'count_machines() { :; }' 'patience=1' \
	"echo ${sigil}fine ${sigil}old_place ${sigil}{#PIECES[@]}"
write_script tests/cluster/words 'errand=1'
wanted+=('tests/cli/words.sh '{count_machines,patience,old_place,PIECES}' has the retired word'
	'tests/cluster/words errand has the retired word errand; say transfer')

write_script tests/cli/and.sh 'f() { has out "a b" && grep -q c err; }'
write_script tests/cli/or.sh 'ask 200 "$url" || retry'
write_script tests/cli/until.sh 'until is_body 1; do :; done'
wanted+=('tests/cli/'{and,or,until}'.sh an assertion is no condition')

mkdir clients
printf '%s\n' 'def long():' '    '{1..600} >clients/long.py
wanted+=('clients/long.py function of more than 70' 'clients/long.py file of more than 600')

expect_findings

plant_tree
write_script tests/cli/listed.sh '# Tier: plain' 'python3 tests/cli/first_test.py' \
	'! grep -q a file || fail' 'lacks() {' '	! grep -q a file' '}' \
	'[ -e out ] || has err "a && b" # if has no out' 'until wait_for has out a; do :; done'
write_script tests/cli/first_test.py 'import second_test'
write_script tests/cli/second_test.py
write_script tests/cluster/long 'replace=machine' 'aryavarth places' "# ${sigil}place"
write_script script/soak '"$root/tests/cluster/long"'
printf '%s\n' 'int f(struct x *x)' '{' '	return x->read(x->open(1));' '}' >>src/base/room.c
echo 'const char *replace = "machine"; /* a place */' >>src/base/room.c
if ! "$top/build-aux/tidy" "$work/tree" >"$work/out" 2>&1; then
	fail "a member is no call of the system, a text or part of a word is no name," \
		"and a test may be run by another one:"
	cat "$work/out"
fi
finish
