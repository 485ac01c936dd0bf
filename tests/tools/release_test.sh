#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/release puts the files of a commit into one folder, with their checksums. It
# refuses what would make a wrong release, and a failed run leaves no folder. Stand-ins replace the
# builds and the host's tools; `script/soak release` runs the real ones.
# Tier: plain
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

command -v git >/dev/null || { echo "skipped: git is not installed"; exit 77; }
export GIT_CONFIG_GLOBAL=$work/gitconfig GIT_CONFIG_NOSYSTEM=1 CALLS=$work/calls
git config --global user.name test
git config --global user.email test@example.com
mkdir -p "$work"/{bin,project/script}
PATH=$work/bin:$PATH
cd "$work/project" || exit 1

# stand_in FILE LINE...
stand_in() {
	printf '%s\n' '#!/bin/bash' 'echo "${0##*/} $*" >>"$CALLS"' "${@:2}" >"$1"
	chmod +x "$1"
}

stand_in ../bin/id 'echo "${USER_ID:-0}"'
stand_in ../bin/dpkg 'echo "${ARCHITECTURE:-amd64}"'
stand_in ../bin/dpkg-query '[[ $* = *base-files ]] && echo "${DEBIAN:-12.4}" || echo installed'
stand_in ../bin/autoreconf 'echo "#!/bin/sh" >configure && chmod +x configure'
stand_in ../bin/make 'echo source >"$3/aryavarth-1.2.3.tar.gz"'
stand_in ../bin/docker '[[ -z ${NO_DOCKER-} ]] || exit 1' '[[ $1 != save ]] || echo "$4" >"$3"'
stand_in ../bin/buildah 'IFS=: read -r _ file image <<<"$4"' \
	'[[ $1 != push ]] || echo "$image" >"$file"'
stand_in script/bootstrap
# Each package lists the folder that it was built from.
stand_in script/package 'cd "${0%/*}/.." && dir=build/package${1:+-$1} && mkdir "$dir"' \
	'declare -A types=([host]=deb [arm64]=deb [tar]=tar.gz [npm]=tgz [python]=whl)' \
	'kind=${1:-host} && ls | tee "$dir/log" >"$dir/aryavarth-$kind.${types[$kind]}"' \
	'[[ $kind != "${FAILING-}" ]]'
cp -R "$top"/script/{lib,release} script
chmod -R u+w script
echo 'AC_INIT([Aryavarth], [1.2.3], [], [aryavarth])' >configure.ac
printf '%s\n' /build/ /ignored >.gitignore
touch ignored
git init -q && git add . && git commit -qm first && git commit -qm second --allow-empty

# refuses REASON [VARIABLE=VALUE...]: script/release fails before it builds anything.
refuses() {
	: >"$CALLS"
	exits 1 env "${@:2}" script/release >"$work/out" 2>"$work/err"
	has err "$1"
	fails grep '^bootstrap' "$work/calls"
}

# releases FOLDER IMAGE [VARIABLE=VALUE...]
releases() {
	: >"$CALLS"
	exits 0 env "${@:3}" script/release >"$work/out"
	equals "the last line" "$(tail -n 1 "$work/out")" "$PWD/$1"
	check "the checksums are right" env -C "$1" sha256sum --quiet --check SHA256SUMS
	equals "the files with a checksum" "$(cut -c 67- "$1/SHA256SUMS")" \
		"$(cd "$1" && printf '%s\n' aryavarth*)"
	equals "the image" "$(gzip -dc "$1"/*-image-*)" "$2"
}

git tag not-a-version
releases build/release-trial aryavarth:1.2.3-trial DEBIAN=13.8
equals "the folders after a trial" "$(ls build)" release-trial
fails grep 'build .*--pull' "$work/calls"

git tag -a -m wrong v1.2.4
refuses 'the tag v1.2.4, but .* 1.2.3'
git tag -a -m right v1.2.3
refuses 'the tag v1.2.3 v1.2.4'
git tag -d v1.2.4 >/dev/null
refuses 'on Debian 12' DEBIAN=13.8
refuses 'as root' USER_ID=1000
touch new
refuses '?? new'
rm new
echo >>configure.ac
refuses 'M configure.ac'
git checkout -q configure.ac

releases build/release aryavarth:1.2.3
equals "the files" "$(LC_ALL=C ls build/release)" "$(printf '%s\n' SHA256SUMS \
	aryavarth-{1.2.3{-image-amd64,}.tar.gz,{arm64,host}.deb,npm.tgz,python.whl,tar.tar.gz})"
has calls '^docker build .*--pull '
has project/build/release/aryavarth-host.deb configure.ac
fails grep ignored "$work/project/build/release/aryavarth-host.deb"

# A workflow checks out the tag, and the branch may be ahead of it.
touch later && git add later && git commit -qm later && git checkout -q v1.2.3
releases build/release aryavarth:1.2.3 NO_DOCKER=1 ARCHITECTURE=arm64
has calls '^buildah bud .*--pull-always '
fails grep '^package arm64' "$work/calls"
fails grep later "$work/project/build/release/aryavarth-host.deb"

exits 1 env FAILING=arm64 script/release >"$work/out"
check "a failed run leaves no release" [ ! -e build/release ]

git clone -q --depth 1 "file://$PWD" ../shallow 2>/dev/null
cd ../shallow || exit 1
refuses 'git fetch --unshallow'
finish
