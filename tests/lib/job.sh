# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What the tests of tests/jobs source in place of shell.sh. It installs the build in $work, as
# `make install` does for a user:
# - $aryavarth is the installed program, which is also first on the PATH.
# - $installed_manual has the pages, examples/ and docker/. `recipe` reads there.
# - `start` and `serve` choose only an address and a directory. All other options are the defaults.
# shellcheck disable=SC2034 # what is set here is used there

# shellcheck source=tests/lib/shell.sh
. "$(dirname "${BASH_SOURCE[0]}")/shell.sh"

make -rs -C "$(dirname "$aryavarth")" install DESTDIR="$work/installed" prefix=/usr \
	>"$work/install.log" 2>&1 || { cat "$work/install.log"; exit 1; }
aryavarth=$work/installed/usr/bin/aryavarth
installed_manual=$work/installed/usr/share/doc/aryavarth
PATH=${aryavarth%/*}:$PATH
server_options=()
