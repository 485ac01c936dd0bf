#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/lint runs ShellCheck again for a script if the script or a library that it sources
# has changed, and for no other script. It remembers no finding.
# Tier: plain
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

cd "$work" || exit 1
mkdir -p bin script build-aux/lint lib
cp -R "$top/script/lib" "$top/script/lint" script
touch build-aux/lint/exempt
export XDG_CACHE_HOME=$work/cache PATH=$work/bin:$PATH

# Stand-ins. The linter notes the files that it gets, and refuses those with a `cd`.
cat >bin/shellcheck <<END
#!/usr/bin/env bash
[[ \$1 != --version ]] || exec cat "$work/version"
echo "\${*: -1}" >>"$work/checked"
grep -q '^cd ' "\${*: -1}" && exit 1 || exit 0
END
printf '#!/bin/sh\necho installed\n' >bin/dpkg-query
printf '#!/bin/sh\nls alone.sh direct.sh literal.sh nested.sh\n' >bin/git
chmod +x bin/*
echo 1 >version

directive='# shellcheck'
echo : >alone.sh
echo "$directive source=lib/inner.sh" >direct.sh
echo "$directive source=lib/outer.sh" >nested.sh
echo '[ -z "$1" ] || . "$root/lib/other.sh"' >literal.sh
echo "$directive source=lib/inner.sh" >lib/outer.sh
echo "$directive source=lib/inner.sh" >lib/inner.sh
echo : >lib/other.sh

# checks WHEN STATUS FILES: script/lint exits with STATUS, and gives ShellCheck these files.
checks() {
	: >checked
	exits "$2" bash script/lint shellcheck >out 2>&1
	equals "what is checked $1" "$(grep -v mistake checked | sort | xargs)" "$3"
}

checks 'at first' 0 'alone.sh direct.sh literal.sh nested.sh'
checks 'without a change' 0 ''
echo : >>lib/outer.sh
checks 'after a change of one library' 0 nested.sh
echo : >>lib/inner.sh
checks "after a change of a library's library" 0 'direct.sh nested.sh'
echo : >>lib/other.sh
checks 'after a change of a library without a directive' 0 literal.sh
rm lib/outer.sh
checks 'after the removal of a library' 0 nested.sh
echo 2 >version
checks 'by another version' 0 'alone.sh direct.sh literal.sh nested.sh'
echo 'cd nowhere' >>alone.sh
checks 'after a mistake' 1 alone.sh
checks 'after a finding' 1 alone.sh
finish
