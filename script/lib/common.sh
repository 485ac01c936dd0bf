# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What the scripts share, above all how to build a tree. They begin with this, because
# `sh script/test` starts a shell that may know nothing of what follows.
[ -n "${BASH_VERSION-}" ] || exec bash "$0" "$@"
set +o posix

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# What all clones of a user share.
# shellcheck disable=SC2034 # for the scripts
caches=${XDG_CACHE_HOME:-${HOME:-$root/build}/.cache}/aryavarth
configure_lock=$root/script/lib/common.sh
# shellcheck source=script/lib/progress.sh
. "$root/script/lib/progress.sh"
# shellcheck source=script/lib/packages.sh
. "$root/script/lib/packages.sh"
# shellcheck source=script/lib/suite.sh
. "$root/script/lib/suite.sh"
# shellcheck source=script/lib/failures.sh
. "$root/script/lib/failures.sh"

# Prints how many processors there are for us. A container may see all those of its host, and have
# the time of only a few (docker run --cpus).
count_processors() {
	local count quota period
	count=$(nproc 2>/dev/null || echo 2)
	if read -r quota period 2>/dev/null </sys/fs/cgroup/cpu.max && [[ $quota != max ]] &&
		((quota < count * period)); then
		count=$(((quota + period - 1) / period))
	fi
	echo "$count"
}
jobs=$(count_processors)

say() {
	printf '==> %s\n' "$*"
}

die() {
	printf '%s: %s\n' "${0##*/}" "$*" >&2
	exit 1
}

# check WHAT COMMAND...: one promise. Counts it in $passed or $failed.
check() {
	if "${@:2}"; then
		say "ok: $1"
		passed=$((passed + 1))
	else
		say "NOT OK: $1"
		failed=$((failed + 1))
	fi
}

# set_dir NAME: sets $dir to where script/NAME builds: $BUILD_DIR, or build/NAME.
set_dir() {
	dir=${BUILD_DIR:-build/$1}
	[[ $dir = /* ]] || dir=$root/$dir
}

# set_port DEFAULT MAX: sets $port to the PORT of the environment.
set_port() {
	port=${PORT:-$1}
	if [[ ! $port =~ ^[1-9][0-9]{0,4}$ ]] || ((port > $2)); then
		die "PORT must be a number from 1 to $2, not $port"
	fi
}

# need_folder FOLDER: makes it, or ends the script if nothing can be written there.
need_folder() {
	if ! mkdir -p "$1" 2>/dev/null || [[ ! -w $1 ]]; then
		die "cannot write to $1; copy the project to a folder of yours, and run this there"
	fi
}

# in_turn FILE COMMAND...: runs it while no other script does something in turn with FILE, which may
# be a folder.
in_turn() {
	(
		if ! flock -n 9; then
			say "waiting for another script that builds or installs the same"
			flock 9
		fi
		"${@:2}" 9>&-
	) 9<"$1"
}

# Makes ./configure when it is missing, or older than what it is made from.
make_configure() {
	[[ ! -e $root/config.status ]] ||
		die "the source folder itself is configured; run 'make distclean' in it first"
	if [[ -w $root && -e $root/build-aux/update-file-lists ]]; then
		"$root/build-aux/update-file-lists" >/dev/null || return
	fi
	if [[ ! -x $root/configure || -n $(find "$root/configure.ac" "$root/Makefile.am" \
		"$root/m4" "$root/build-aux/dist.mk" "$root/src/local.mk" "$root/src/sources.mk" \
		"$root/tests/local.mk" "$root/tests/sources.mk" \
		-newer "$root/configure" -print -quit) ]]; then
		need_folder "$root"
		say "making configure"
		(cd "$root" && autoreconf -i 2>&1 | { grep -v ": installing '" || :; } >&2 &&
			exit "${PIPESTATUS[0]}") || return
		touch "$root/configure"
	fi
}

# Runs configure in this folder, with a dot for every few checks: it takes a while. It refuses
# blanks in its own path, but not in that of this folder.
run_configure() {
	local source=$root
	[[ $root != *[[:blank:]]* ]] || source=$(realpath --relative-to=. "$root")
	"$source/configure" "$@" | awk 'NR % 10 == 0 { printf "."; fflush() } END { print "" }'
	return "${PIPESTATUS[0]}"
}

# Configures folder $1 with the other arguments, when something changed.
configure_folder() {
	local dir=$1
	shift
	if [[ ! -e $dir/config.status || $root/configure -nt $dir/config.status ||
		$(cat "$dir/configured-with" 2>/dev/null) != "$*" ]]; then
		say "configuring $dir $*"
		# Options that only change flags leave config.h as it is, and with it the objects.
		[[ ! -e $dir/configured-with || $(<"$dir/configured-with") = "$*" ]] ||
			rm -f "$dir/config.h"
		(cd "$dir" && run_configure "$@") || return
		printf '%s\n' "$*" >"$dir/configured-with"
	fi
}

# configure_tree DIR CONFIGURE-ARGUMENT...: makes DIR ready for make. Answers failures by itself, as
# `set -e` is off wherever somebody looks at the answer.
configure_tree() {
	need_folder "$1"
	in_turn "$configure_lock" make_configure && in_turn "$1" configure_folder "$@"
}

# run_make DIR MAKE-ARGUMENT...: runs make in DIR, and shows its progress instead of each file.
run_make() (
	set -o pipefail
	# Without -r, make tries its built-in rules on thousands of files.
	make=(make -rs -C "$@")
	# Without -o, a dry run takes config.h for new, and with it every object.
	total=$("${make[@]}" -n -o config.h 2>/dev/null |
		grep -cE '^echo "  (CC|CCLD|AR|GEN) ') || :
	"${make[@]}" -j"$jobs" 2>&1 | follow_make "$total"
)

# build_tree DIR CONFIGURE-ARGUMENT...: builds in DIR, configuring only when something changed.
build_tree() {
	configure_tree "$@" || return
	say "building $1"
	in_turn "$1" run_make "$1"
}

# build_tests DIR CONFIGURE-ARGUMENT...: as build_tree, with the debug checks, and with the flags
# that build and run the tests in the least time.
build_tests() {
	build_tree "$1" "CFLAGS=${CFLAGS:--O1}" --enable-dchecks "${@:2}"
}

# build_commit COMMIT DIR CFLAGS: builds DIR/aryavarth from the history of git, unless it is there.
build_commit() {
	[[ ! -x $2/aryavarth ]] || return 0
	git -C "$root" cat-file -e "$1^{commit}" ||
		die "this clone lacks commit $1; run 'git fetch --unshallow' first"
	say "building commit $1"
	mkdir -p "$2" && git -C "$root" archive "$1" | tar -xC "$2" || return
	# shellcheck disable=SC2016 # for that shell
	with_dots "$2/build.log" sh -ec 'cd "$0"; autoreconf -i
		./configure --disable-tests --disable-dependency-tracking CFLAGS="$1"
		make -j"$2"' "$2" "$3" "$jobs"
}

# Says which features the program in folder $1 lacks. The scripts do so last, where it is seen.
tell_omissions() {
	grep -qs '^#define ARY_HAS_CLUSTER' "$1/config.h" ||
		say "built without clusters, which need libraft 0.22.1 (docs/operate/INSTALL.md)"
	grep -qs '^#define HAVE_JOSE' "$1/config.h" ||
		say "built without JWTs, which need libjose 11 or later (docs/operate/INSTALL.md)"
}
