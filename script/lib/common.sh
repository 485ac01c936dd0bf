# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What the scripts share: how to build a tree and how to run its tests. They begin with this,
# because `sh script/test` starts a shell that may know nothing of what follows.
[ -n "${BASH_VERSION-}" ] || exec bash "$0" "$@"
set +o posix

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
configure_lock=$root/script/lib/common.sh
jobs=$(nproc 2>/dev/null || echo 2)

# Of the shell tests, those that look at the sources alone: they find the same in each build.
# shellcheck disable=SC2034 # used by the scripts that begin with this
source_tests='tests/tools/tidy_test.sh tests/tools/reach_test.sh tests/contract/generated.sh'
source_tests+=' tests/contract/lint.sh tests/tools/calls_test.sh tests/tools/file_lists_test.sh'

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

# Installs those of the Debian packages that are missing.
need_packages() {
	local missing=() as_root=() package
	for package; do
		dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null |
			grep -qx installed || missing+=("$package")
	done
	((${#missing[@]} > 0)) || return 0
	command -v apt-get >/dev/null || die "please install ${missing[*]}"
	(($(id -u) == 0)) || as_root=(sudo)
	say "installing ${missing[*]}"
	in_turn "$root/script/bootstrap" install_packages "${missing[@]}"
}

# For need_packages, which sets $as_root.
install_packages() {
	"${as_root[@]}" apt-get -qq update
	"${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o=Dpkg::Use-Pty=0 \
		install -y --no-install-recommends "$@"
}

# Makes ./configure when it is missing, or older than what it is made from.
make_configure() {
	[[ ! -e $root/config.status ]] ||
		die "the source folder itself is configured; run 'make distclean' in it first"
	# script/bench also builds old commits, which have their lists in git.
	if [[ -w $root && -e $root/build-aux/update-file-lists ]]; then
		"$root/build-aux/update-file-lists" >/dev/null || return
	fi
	if [[ ! -x $root/configure || -n $(find "$root/configure.ac" "$root/Makefile.am" \
		"$root/m4" "$root/build-aux/dist.mk" "$root/src/local.mk" "$root/src/sources.mk" \
		"$root/tests/local.mk" "$root/tests/sources.mk" \
		-newer "$root/configure" -print -quit) ]]; then
		need_folder "$root"
		say "making configure"
		(cd "$root" && autoreconf -i) || return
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

# build_tree DIR CONFIGURE-ARGUMENT...: builds in DIR, configuring only when something changed.
build_tree() {
	configure_tree "$@" || return
	say "building $1"
	in_turn "$1" make -C "$1" -j"$jobs"
}

# Sums up the lines "# WORD: N" of file $1, for each WORD that follows.
count_results() {
	local file=$1 word
	shift
	for word; do
		sed -n "s/^# $word: *\([0-9][0-9]*\).*/\1/p" "$file"
	done | awk '{ sum += $1 } END { print sum + 0 }'
}

# Prints how many tests of log $1 were skipped, passed and failed. $2 is 0 when make was content;
# if it was not, and no test failed, then something else did, and counts as one. Answers whether
# all went well; the last line is always "N passed, N failed".
print_verdict() {
	local log=$1 status=$2 passed=0 failed=0 skipped=0
	if [[ -f $log ]]; then
		passed=$(count_results "$log" PASS XFAIL)
		failed=$(count_results "$log" FAIL XPASS ERROR)
		skipped=$(count_results "$log" SKIP)
	fi
	if ((status != 0 && failed == 0)); then
		failed=1
	fi
	if ((failed > 0)); then
		say "FAILED"
	elif ((passed == 0)); then
		say "FAILED: no test ran"
		failed=1
	else
		say "all tests passed"
	fi
	((skipped == 0)) || say "$skipped skipped"
	printf '%d passed, %d failed\n' "$passed" "$failed"
	((failed == 0))
}

# Ends a script whose tree could not be built.
end_unbuilt() {
	say "the build failed"
	print_verdict /dev/null 1 || exit 1
}

# Prints which programs the tests of DIR need, with the MAKE-ARGUMENTs of check_tree.
wanted_programs() {
	local dir=$1
	shift
	# shellcheck disable=SC2016 # variables of make
	make -s -C "$dir" --eval='wanted: ; @: $(info $(filter $(check_PROGRAMS),$(TESTS)))' \
		wanted "$@"
}

# in_memory COMMAND...: the tests keep their files in memory, if there is room for them and TMPDIR
# does not say otherwise. On a disk they would spend most of their time waiting for syncs.
in_memory() {
	local free_mib
	free_mib=$(df --output=avail -BM /dev/shm 2>/dev/null | tail -n 1 | tr -dc 0-9)
	if ((${free_mib:-0} >= 4096)); then
		TMPDIR=${TMPDIR:-/dev/shm} "$@"
	else
		"$@"
	fi
}

# check_tree DIR MAKE-ARGUMENT...: builds and runs the tests of DIR, or those that an argument
# TESTS=... names. Shows the logs of those that fail, and ends with the verdict. It runs one more
# at a time than there are processors, because some wait for deadlines, slow clients or syncs.
check_tree() {
	local dir=$1 status=0 programs
	shift
	programs=$(wanted_programs "$dir" "$@") || return
	rm -f "$dir/test-suite.log" "$dir/tests/contract/recorded.log"
	say "testing $dir"
	in_memory make -C "$dir" -j"$((jobs + 1))" check VERBOSE=1 CONTRACT=required \
		check_PROGRAMS="$programs" "$@" || status=$?
	grep -s 'held against the description' "$dir/tests/contract/recorded.log" || :
	print_verdict "$dir/test-suite.log" "$status"
}
