# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Checks the manual of an installation. Source this after common.sh.
# shellcheck disable=SC2154 # root is from there
# shellcheck source=tests/lib/links.sh
. "$root/tests/lib/links.sh"

# cited_paths PAGE...: prints the paths below examples/ and docker/ that the pages name.
# docker/check builds the sources, so only a clone has it.
cited_paths() {
	grep -ohP '(?<![\w./-])(examples|docker)/[\w./*-]*(?<!\.)' "$@" |
		sort -u | grep -vx docker/check
}

# has_whole_manual PREFIX: whether the manual that is installed there has each file that it links to
# or names, and the scripts at their released paths. Prints those that it lacks.
has_whole_manual() (
	cd "$1/share/doc/aryavarth" || exit
	mapfile -t pages < <(find . -name '*.md')
	mapfile -t paths < <(cited_paths "${pages[@]}" </dev/null)
	lacking=$(
		broken_links "${pages[@]}" 2>&1
		for path in "${paths[@]}"; do
			compgen -G "${path%/}" >/dev/null || echo "the manual names $path in vain"
		done
		for path in {backup,archive,worker,redis-export}.sh redis-export.lua \
			nginx.conf haproxy.cfg \
			monitoring-{dashboard.json,fail2ban.conf,goaccess.conf,rules.yaml}; do
			[[ -s $path ]] || echo "$path is not at its released path"
		done
	)
	[[ -z $lacking ]] || echo "$lacking"
	[[ -z $lacking && ${#paths[@]} -gt 0 ]]
)
