# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# A small project with our scripts, for the tests of those scripts. Source it after assert.sh.
# shellcheck disable=SC2154 # assert.sh sets $top

# make_project TEST...: makes it in the current folder. It builds nothing, and runs these tests.
make_project() {
	unset MAKEFLAGS MAKELEVEL MFLAGS TESTS BUILD_DIR CFLAGS BUSY_LOOPS
	mkdir -p script build-aux m4 src tests
	cp -R "$top"/script/{lib,test,repeat} script
	cp "$top"/build-aux/{run-test,test-*} build-aux
	touch build-aux/dist.mk {src,tests}/{local,sources}.mk tests/seconds
	echo 'exit 0' >script/bootstrap
	chmod -R u+w . && chmod +x script/bootstrap
	cat >configure.ac <<-'END'
		AC_INIT([small], [1])
		AC_CONFIG_AUX_DIR([build-aux])
		AM_INIT_AUTOMAKE([foreign])
		AC_CONFIG_FILES([Makefile])
		AC_OUTPUT
	END
	{
		grep '^TEST_\|LOG_COMPILER' "$top/Makefile.am"
		echo "TESTS = $*"
		echo 'libtestary.a: ; @echo "  AR       $@"; touch $@'
	} >Makefile.am
}
