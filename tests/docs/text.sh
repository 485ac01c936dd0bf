#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the files and headings that the docs name exist. README.md links to each page, and has
# the figures of BENCHMARKS.md. INSTALL.md has the libraries of configure.ac, and the manifests and
# the clients have its version. A search finds the field's words. Prose has at most 100 columns, no
# page has "Details", and no guide names a test or an older version.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/links.sh
. "$(dirname "$0")/../lib/links.sh"

cd "$work" || exit 1
set -- "$top"/README.md "$top"/CONTRIBUTING.md "$top"/docs/{,*/}*.md "$top"/examples/README.md \
	"$top"/examples/backup/README.md

# Files that they name, also without .c; not those that a test leaves, nor NAME for any name. Files
# of src/ are named by their folder there.
grep -oh '`\(tests\|docs\|src\|script\|docker\|examples\)/[A-Za-z0-9_/.-]*`' "$@" | tr -d '`' |
	grep -v -e '\.log$' -e '^tests/exchanges$' -e NAME -e TARGET | sort -u >named
grep -oh '`[a-z]*/[a-z0-9_/]*\.[ch]`' "$@" | tr -d '`' |
	grep -v '^\(src\|tests\)/' | sed 's|^|src/|' | sort -u >sources
check "docs/internals/ARCHITECTURE.md names the files of src/" [ "$(wc -l <sources)" -ge 40 ]
cat sources >>named
while IFS= read -r name; do
	[ -e "$top/$name.c" ] || check "the docs name $name, which is not there" [ -e "$top/$name" ]
done <named

printf '## Here\n[a](#here) [b](#gone) [c](gone.sh) [d](links.md) [e](http://a/b)\n' >links.md
check "broken links are found" [ "$(broken_links links.md | count gone)" -eq 2 ]
broken_links "$@" "$top"/CHANGELOG.md | grep . && fail "links are broken"
for page in "$top"/docs/{,*/}*.md; do
	check "README.md does not lead to ${page##*/}" \
		grep -q "^|.*](${page#"$top/"})" "$top/README.md"
done

# Figures are those of the report, row by row.
sed -n '/<!-- figures: begin -->/,/<!-- figures: end -->/p' "$top/README.md" | grep '^|' >figures
report=$top/docs/reference/BENCHMARKS.md
while IFS='|' read -r _ request rate times; do
	name=$(awk -F'|' -v rate="$rate(" 'index($3, rate) == 1 { print $2; exit }' "$report")
	[ "$rate" != ' - ' ] || name=' idle, [^|]*'
	times=$(grep -o ' [0-9][0-9.,]* ' <<<"$times" | sed 's/$/.*/' | tr -d '\n')
	check "the report has README.md's figures for$request" grep -q "^|$name|$times" "$report"
done < <(tail -n +3 figures)
check "README.md has figures" [ "$(wc -l <figures)" -ge 5 ]

sed -n 's/.*PKG_CHECK_MODULES(.*\[\([a-z]*\) >= \([0-9.]*\)\].*/| \1 | \2 |/p' \
	"$top/configure.ac" >libraries
check "configure.ac asks for libraries" [ "$(wc -l <libraries)" -ge 8 ]
while IFS= read -r row; do
	check "docs/operate/INSTALL.md lacks $row" grep -qF -e "$row" "$top/docs/operate/INSTALL.md"
done <libraries

version=$("$aryavarth" --version | sed -n '1s/.* //p')
check "CHANGELOG.md has no section for $version" grep -q "^## $version" "$top/CHANGELOG.md"
image=$(sed -n 's/^ *image: //p' "$top"/docker/kubernetes*.yaml | uniq)
check "docker/kubernetes*.yaml must name aryavarth:$version" [ "$image" = "aryavarth:$version" ]
check "package.json must have $version" grep -qF "\"version\": \"$version\"" "$top/package.json"
check "pyproject.toml must have $version" \
	grep -qxF "version = \"$version\"" "$top/clients/python/pyproject.toml"

# Each word is in README.md, and in the page that explains it.
while read -r page word; do
	for file in README.md "docs/$page.md"; do
		check "$file lacks the word '$word'" grep -qi -e "$word" "$top/$file"
	done
done <<'END'
operate/CLUSTER Raft
operate/CLUSTER quorum
operate/CLUSTER failover
operate/CLUSTER read replica
GUARANTEES linearizable
GUARANTEES fsync
operate/SHARDING sharding
use/HTTP compare-and-swap
use/HTTP transaction
use/HTTP TTL
use/WATCH watch
use/HISTORY point-in-time
operate/BACKUP backup
use/JWT OpenID Connect
reference/LIMITS quota
END

# layout_faults PAGE...: prints what is wrong. Code, tables and a single word cannot be wrapped.
layout_faults() {
	LC_ALL=C awk '
		FNR == 1 { is_code = 0 }
		/^ *```/ { is_code = !is_code }
		is_code { next }
		/^#+ (Details|More about)/ { print FILENAME ":" FNR ": move these; see STYLE.md" }
		{ gsub(/[\200-\277]/, "") }
		/^(    |[|])/ { next }
		length > 100 && NF > 1 { print FILENAME ":" FNR ": too long" }' "$@"
}
printf '## Details\n## More\n%099d µ\n%098d µ\n| %0100d |\n' 0 0 0 >layout.md
check "faults of the layout are found" [ "$(layout_faults layout.md | wc -l)" -eq 2 ]
layout_faults "$@" "$top"/CHANGELOG.md | grep . && fail "the layout has faults"

for page in "$top"/README.md "$top"/CHANGELOG.md "$top"/docs/{,*/}*.md; do
	case ${page##*/} in
	ARCHITECTURE.md | FORMAT.md | STYLE.md | TESTING.md) ;;
	*) grep -n 'tests/[a-z]' "$page" && fail "${page##*/} is for users, but names a test" ;;
	esac
done

sed -n 's/^## \([0-9.]*[0-9]\).*/\1/p' "$top/CHANGELOG.md" >releases
check "CHANGELOG.md names releases" [ -s releases ]
grep -nwFf releases "$top"/docs/{,use/,operate/}*.md --exclude UPGRADE.md |
	grep -vF "aryavarth:$version" && fail "a guide names a version; use the changelog"

equals "the names that two pages share, although all are installed in one folder" \
	"$(basename -a "$top"/docs/{,*/}*.md | sort | uniq -d)" ''
for script in backup.sh archive.sh; do
	check "docs/$script, which crontabs name, is the script of examples/" \
		cmp "$top/docs/$script" "$top/examples/backup/$script"
done
finish
