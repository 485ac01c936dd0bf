# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# The steps, and parts of steps, that both .ci/run and script/soak know. steps.sh sources this.
# shellcheck disable=SC2154 # common.sh sets root and jobs, and run_steps sets logs

# Builds build/test/aryavarth, as script/test does, once in a run. Even if there is nothing to do,
# make needs seconds to find that out.
build_program() {
	[[ ! -e $logs/program-is-built ]] || return 0
	"$root/script/bootstrap" && build_tests "$root/build/test" && touch "$logs/program-is-built"
}

# build_in NAME TIER: builds the program and the tests of a tier in build/NAME, with its sanitizers.
build_in() {
	local dir=$root/build/$1 options=(--enable-asan --enable-ubsan) programs
	if [[ $2 = tsan* ]]; then
		# clang's runtime for TSan needs a quarter less time than that of gcc 12.
		options=(--enable-tsan CC=clang)
		need_packages clang libclang-rt-dev || return
	fi
	"$root/script/bootstrap" && build_tests "$dir" --enable-werror "${options[@]}" || return
	mapfile -t programs < <(print_make "$dir" "\$($2_tests)" | keep_programs)
	say "building the tests of the tier $2"
	in_turn "$dir" run_make "$dir" "${programs[@]}"
}

# test_in NAME TIER MAKE-ARGUMENT...: as build_in, and runs those tests. The replies are not
# recorded, as the step `test` has checked them.
test_in() {
	# These builds compute much longer. With more tests at once, the server's timeouts expire. A
	# leader that sends a megabyte can miss a short election timeout, in one term after another.
	build_in "$1" "$2" &&
		LARGE_TEST_MIB=6 ARYAVARTH_CRASH_STATES=200 TESTS_PER_PROCESSOR=2 \
			TEST_ELECTION_MS_MIN=600 check_tree "$root/build/$1" TESTS="\$($2_tests)" \
			TESTS_ENVIRONMENT='EXCHANGES=; export EXCHANGES;' "${@:3}"
}

# build_release COMMIT: builds build/release-COMMIT/aryavarth, which several steps need.
build_release() {
	local dir=$root/build/release-$1
	mkdir -p "$dir" && in_turn "$dir" build_commit "$1" "$dir" -O0
}

# compare_in_boxes CASES: runs the test `same-box` against 0.4.0 and 0.5.0.
compare_in_boxes() {
	build_program && build_release a52d0da0 && build_release 35a7331b &&
		ARYAVARTH=$root/build/test/aryavarth "$root/tests/jobs/same-box" "$1" \
			"$root"/build/release-{a52d0da0,35a7331b}/aryavarth
}

# may_skip COMMAND...: runs a test that exits with 77 where the host lacks what it needs.
may_skip() {
	"$@" || (($? == 77))
}

# fill_unequal_boxes ARGUMENTS...: runs the test `unequal` with each of these lists of arguments.
fill_unequal_boxes() (
	passed=0 failed=0
	need_packages e2fsprogs && build_program || exit
	export ARYAVARTH=$root/build/test/aryavarth
	for list; do
		read -ra words <<<"$list"
		check "unequal $list" may_skip in_memory "$root/tests/cluster/unequal" "${words[@]}"
	done
	printf '%d passed, %d failed\n' "$passed" "$failed"
	((failed == 0))
)

# Upgrades clusters of each commit in ARYAVARTH_RELEASE while clients write. The shards of 3133ebc
# lack shard IDs and the entry Jump, and have tests of their own. Every later release has backup
# folders, which both versions must read and continue. From 0.4.0 on, a full cluster is upgraded
# too. From 0.5.0 on, command lines with --dir are compared.
upgrade_from_releases() (
	new=$root/build/test/aryavarth passed=0 failed=0
	need_packages iproute2 nftables python3 && build_program || exit
	for commit in $ARYAVARTH_RELEASE; do
		old=$root/build/release-$commit/aryavarth
		build_release "$commit" || exit
		check "a cluster of $commit is upgraded" \
			in_memory "$root/tests/cluster/upgrade" "$old" "$new"
		case $commit in
		c6c1f75*) ;;
		3133ebc*)
			ARYAVARTH=$new check "the routes of $commit are repaired" \
				in_memory "$root/tests/sharding/repair-released" "$old"
			check "shards of $commit are upgraded" \
				in_memory "$root/tests/sharding/clusters/upgrade.py" "$old" "$new"
			;;
		*)
			check "the backups of $commit go on" \
				in_memory "$root/tests/cli/backup/released" "$old" "$new" "$commit"
			;;
		esac
		if git -C "$root" merge-base --is-ancestor a52d0da0 "$commit"; then
			ARYAVARTH=$new check "a full cluster of $commit is upgraded" \
				may_skip "$root/tests/cluster/upgrade-full" "$old"
		fi
		if git -C "$root" merge-base --is-ancestor 35a7331b "$commit"; then
			check "command lines do what they did in $commit" \
				may_skip in_memory "$root/tests/cli/same-as-release" "$old" "$new"
		fi
	done
	check "the record of 0.4.0 has its schemas" is_record_of a52d0da0
	printf '%d passed, %d failed\n' "$passed" "$failed"
	((failed == 0))
)

# is_record_of COMMIT: whether the schemas that script/test holds responses against are unedited.
is_record_of() {
	git -C "$root" show "$1:openapi/aryavarth.json" |
		python3 "$root/tests/contract/make_record.py" |
		cmp - "$root/tests/data/api-0.4.0.json"
}

# Does users' whole jobs with the installed program and the packed clients.
# It has its own build folder, so that the logs of the step `test` stay. Only .ci/run sets one_in.
step_jobs() {
	# shellcheck disable=SC2016 # a variable of make
	TESTS='$(job_tests) tests/contract/recorded.sh' ARYAVARTH_ONE_IN=${one_in:-1} \
		BUILD_DIR=build/jobs "$root/script/test"
}

# Builds and installs the source archive, with the files that its manual names.
step_archive() {
	"$root/script/check-dist"
}

# Drives the server's pages and the JavaScript module in Chromium.
step_pages() {
	build_program && in_memory "$root/script/check-pages" "$root/build/test/aryavarth"
}

# cross_links ARGUMENT...: runs the liveness test on slow links.
cross_links() {
	need_packages iproute2 nftables python3 && build_program &&
		in_memory "$root/tests/cluster/links" --program "$root/build/test/aryavarth" "$@"
}

# age_servers SCALE: runs the ageing test, with SCALE times its steps.
age_servers() {
	build_program &&
		ARYAVARTH=$root/build/test/aryavarth in_memory "$root/tests/ageing/run" "$1"
}

# fill_containers ROUNDS CASE...: runs the small-container test, whose stores must be on a disk.
fill_containers() {
	build_program && ARYAVARTH=$root/build/test/aryavarth "$root/tests/small/run" "$@"
}

# grow_stores SCALE: runs the growth test, with SCALE times its sizes. Only the smallest stores are
# sure to fit into memory.
grow_stores() {
	local place=()
	(($1 > 1)) || place=(in_memory)
	need_packages valgrind && build_program &&
		ARYAVARTH=$root/build/test/aryavarth "${place[@]}" "$root/tests/growth/run" "$1"
}
