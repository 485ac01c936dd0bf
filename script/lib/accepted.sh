# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# A result cache for slow linters. A file in it says that a linter has accepted an input. The file's
# name is a hash of all that the linter has read, so every clone can use it.
# shellcheck disable=SC2154 # common.sh sets caches

# open_cache NAME: chooses the cache of unless_accepted, also for child processes. Removes the
# entries that were not used for a month.
open_cache() {
	export cache=$caches/$1
	export -f unless_accepted
	! mkdir -p "$cache" 2>/dev/null || find "$cache" -type f -mtime +30 -delete || :
}

# unless_accepted COMMAND...: runs a linter, unless it has accepted the same input before. Standard
# input must have everything that the result depends on.
unless_accepted() {
	local key
	key=$(sha256sum) || return 1
	key=$cache/${key%% *}
	[[ -e $key ]] || "$@" || return 1
	touch "$key" 2>/dev/null || :
}
