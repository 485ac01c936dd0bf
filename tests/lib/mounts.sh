# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# For tests that mount: source it first. It starts the test again in a namespace of its own, where
# what is mounted goes away with the test, whatever happens. Ends it with 77 (skipped) where nothing
# can be mounted. The test's arguments then follow the word `inside`.
if [ "${1-}" != inside ]; then
	probe=$(mktemp -d "${TMPDIR:-/tmp}/aryavarth-mount.XXXXXX") || exit 1
	for how in -m -rm; do
		unshare $how mount -t tmpfs -o size=1m tmpfs "$probe" 2>/dev/null || continue
		rmdir "$probe"
		# shellcheck disable=SC2093 # what follows is for where it cannot be mounted
		exec unshare $how bash "$0" inside "$@"
	done
	rmdir "$probe"
	echo "skipped: a tmpfs cannot be mounted here, neither as root nor in a user namespace"
	exit 77
fi

# fill_disk FILE: appends to it until its disk is full.
fill_disk() {
	cat /dev/zero 2>&1 >>"$1" | grep -q 'No space left'
}
