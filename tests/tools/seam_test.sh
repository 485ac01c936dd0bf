#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: only the permitted layer (build-aux/LAYERS: `call LAYER NAME...`) calls a system
# function, even through a macro, a header or the compiler. The test reads each layer's archive, and
# knows the C library's aliases (open64, __open_2, __read_chk). It also finds planted calls.
# Tier: plain
set -euo pipefail
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

built=${abs_top_builddir:-$PWD}

command -v nm >/dev/null || { echo "skipped: no nm here"; exit 77; }

# What the archives of the layers in folder $1 need from elsewhere: LAYER OBJECT SYMBOL.
needed() {
	(
		cd "$1"
		for layer in $(sed -n 's/^layers //p' "$top/build-aux/LAYERS"); do
			[[ -e libary_$layer.a ]] || continue
			nm -A -u "libary_$layer.a" 2>/dev/null |
				sed -n "s/^[^:]*:\\([^:]*\\):.* \\([^ ]*\\)\$/$layer \\1 \\2/p"
		done
	)
}

# Says which of them, in folder $1, are calls that belong to another layer.
strangers() {
	needed "$1" >"$work/needed"
	awk '
		NR == FNR {
			if ($1 == "call")
				for (i = 3; i <= NF; i++)
					owner[$i] = $2
			next
		}
		# The name in the source: without what fortification, large files, a sanitizer or a
		# newer kind of time add to it.
		function plain(name) {
			sub(/@.*/, "", name)
			sub(/^_*(interceptor_|(asan|tsan|msan)_)?/, "", name)
			while (!(name in owner) && sub(/(_chk|_2|_time64|64)$/, "", name))
				;
			return name
		}
		{
			name = plain($3)
			if (name in owner && index("," owner[name] ",", "," $1 ",") == 0)
				print "libary_" $1 ".a: " $2 " calls " $3 ", which belongs to " \
				    owner[name] "/"
		}' "$top/build-aux/LAYERS" "$work/needed"
}

# The archives say what they need: those of the link-time optimizer, for one, would not.
for layer in $(sed -n 's/^layers //p' "$top/build-aux/LAYERS"); do
	if [[ ! -e $built/libary_$layer.a ]]; then
		fail "there is no libary_$layer.a in $built"
	fi
done
strangers "$built" >"$work/found"
for name in fdatasync renameat pthread_create; do
	if ! grep -q "^env .* $name" "$work/needed"; then
		fail "nothing in libary_env.a calls $name, so this test is blind"
	fi
done

if [[ -s $work/found ]]; then
	fail "these calls belong to another layer: $(<"$work/found")"
else
	echo "ok: $(wc -l <"$work/needed") needs of the archives, no stranger among them"
fi

# plant LAYER NAME...: an object of that layer, in $work/planted, calls each NAME.
plant() {
	local layer=$1 name count=0 sum=0
	shift
	rm -rf "$work/planted"
	mkdir "$work/planted"
	(
		cd "$work/planted"
		for name; do
			count=$((count + 1))
			sum+=" + called$count()"
			echo "extern int called$count(void) __asm__(\"$name\");"
		done >planted.c
		printf '%s\n' 'int planted(void);' 'int planted(void)' '{' "	return $sum;" '}' \
			>>planted.c
		${CC:-cc} -c planted.c
		ar -cr "libary_$layer.a" planted.o
	)
	strangers "$work/planted" >"$work/found"
}

# LAYER must not call any of the other arguments.
must_find() {
	local layer=$1 name
	plant "$@"
	shift
	for name; do
		if grep -qx "libary_$layer.a: planted.o calls $name, which belongs to .*/" \
			"$work/found"; then
			echo "ok: $name in $layer/ is found"
		else
			fail "$name in $layer/ is not found"
		fi
	done
}

# LAYER may call all of the other arguments.
must_pass() {
	plant "$@"
	if [[ -s $work/found ]]; then
		fail "these calls are allowed: $(<"$work/found")"
	fi
}

must_find base open open64 __open_2 __open64_2 openat64 read __read_chk pread64 __pread64_chk \
	fopen fopen64 write close fsync fdatasync rename unlinkat ftruncate64 clock_gettime \
	__clock_gettime64 __fstat64_time64 __interceptor_read pthread_create
must_find store openat pwrite64 fdatasync renameat malloc __interceptor_malloc realloc strdup
must_find http recv __recv_chk poll __poll_chk epoll_wait
must_find app open64 fopen
must_find env malloc
must_find store sigaction
must_pass env open64 __read_chk sigaction
must_pass base malloc
must_pass app sigaction
must_pass store ary_file_read_at memcpy
finish
