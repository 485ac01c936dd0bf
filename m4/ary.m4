# SPDX-License-Identifier: MIT

# ARY_ENABLE(NAME, HELP): a switch --enable-NAME that is off by default; sets enable_NAME.
AC_DEFUN([ARY_ENABLE],
[AC_ARG_ENABLE([$1], [AS_HELP_STRING([--enable-$1], [$2])], [], [enable_$1=no])])

# ARY_ADD_CFLAGS(FLAG...): appends each FLAG to ARY_CFLAGS when the compiler takes it.
# Checked with -Werror, as clang only warns about flags that it does not know.
AC_DEFUN([ARY_ADD_CFLAGS],
[for ary_flag in $1; do
	AC_MSG_CHECKING([whether $CC takes $ary_flag])
	ary_save_cflags=$CFLAGS
	CFLAGS="$CFLAGS -Werror $ary_flag"
	AC_COMPILE_IFELSE([AC_LANG_PROGRAM([], [])],
		[AC_MSG_RESULT([yes])
		ARY_CFLAGS="$ARY_CFLAGS $ary_flag"],
		[AC_MSG_RESULT([no])])
	CFLAGS=$ary_save_cflags
done])

# ARY_ADD_LDFLAGS(FLAG...): appends each FLAG to ARY_LDFLAGS when a program links with it.
AC_DEFUN([ARY_ADD_LDFLAGS],
[for ary_flag in $1; do
	AC_MSG_CHECKING([whether $CC links with $ary_flag])
	ary_save_cflags=$CFLAGS
	ary_save_ldflags=$LDFLAGS
	CFLAGS="$CFLAGS $ARY_CFLAGS -Werror"
	LDFLAGS="$LDFLAGS $ARY_LDFLAGS $ary_flag"
	AC_LINK_IFELSE([AC_LANG_PROGRAM([], [])],
		[AC_MSG_RESULT([yes])
		ARY_LDFLAGS="$ARY_LDFLAGS $ary_flag"],
		[AC_MSG_RESULT([no])])
	CFLAGS=$ary_save_cflags
	LDFLAGS=$ary_save_ldflags
done])

# The sources are C23. Debian 12's compilers know that standard only by its draft name.
AC_DEFUN([ARY_C23],
[ary_flags_before=$ARY_CFLAGS
ARY_ADD_CFLAGS([-std=gnu23])
AS_IF([test "$ARY_CFLAGS" = "$ary_flags_before"], [ARY_ADD_CFLAGS([-std=gnu2x])])
AS_IF([test "$ARY_CFLAGS" = "$ary_flags_before"],
	[AC_MSG_ERROR([$CC does not compile C23: use GCC 16])])])

AC_DEFUN([ARY_WARNINGS],
[ARY_ADD_CFLAGS([-Wall -Wextra -Wconversion -Wshadow])
ARY_ADD_CFLAGS([-Wstrict-prototypes -Wmissing-prototypes -Wthread-safety])])

# ARY_INSTRUMENT(NAME, FLAGS): what the user asked for must work, or configure says so.
AC_DEFUN([ARY_INSTRUMENT],
[AS_IF([test "$enable_$1" = yes],
	[AC_MSG_CHECKING([whether --enable-$1 links])
	ary_save_cflags=$CFLAGS
	CFLAGS="$CFLAGS $2"
	AC_LINK_IFELSE([AC_LANG_PROGRAM([], [])],
		[AC_MSG_RESULT([yes])],
		[AC_MSG_RESULT([no])
		AC_MSG_ERROR([$CC cannot build with $2])])
	CFLAGS=$ary_save_cflags
	ARY_CFLAGS="$ARY_CFLAGS $2"
	ARY_LDFLAGS="$ARY_LDFLAGS $2"])])

# Sets ary_instrumented. A finding ends the program: a report that scrolls by is no report.
AC_DEFUN([ARY_INSTRUMENTATION],
[ARY_INSTRUMENT([asan], [-fsanitize=address -fno-omit-frame-pointer])
ARY_INSTRUMENT([ubsan], [-fsanitize=undefined -fno-sanitize-recover=all])
ARY_INSTRUMENT([tsan], [-fsanitize=thread -fno-omit-frame-pointer])
ARY_INSTRUMENT([coverage], [--coverage -fprofile-update=atomic])
ARY_INSTRUMENT([fuzzing], [-fsanitize=fuzzer-no-link])
AS_IF([test "$enable_asan$enable_ubsan$enable_tsan$enable_coverage" = nononono],
	[ary_instrumented=no], [ary_instrumented=yes])
dnl Reports name lines, also if CFLAGS has no -g.
AS_IF([test "$ary_instrumented" = yes], [ARY_ADD_CFLAGS([-g1])])])

# The tests start the program thousands of times. The sanitizers add megabytes of pointers, which a
# position-independent program relocates at each start. gcc's shared runtimes each have megabytes
# of variables, which the leak check reads at each exit. Static runtimes share these variables.
AC_DEFUN([ARY_QUICK_ASAN_START],
[ARY_ADD_LDFLAGS([-no-pie -static-libasan -static-libubsan])])

# Hardening where the tools know it. _FORTIFY_SOURCE needs an optimising compiler, and hides from
# the sanitizers what they are there to see.
AC_DEFUN([ARY_HARDENING],
[ARY_ADD_CFLAGS([-fstack-protector-strong -fPIE])
AS_IF([test "$enable_asan" = yes], [ARY_QUICK_ASAN_START], [ARY_ADD_LDFLAGS([-pie])])
ARY_ADD_LDFLAGS([-Wl,-z,relro -Wl,-z,now -Wl,--as-needed])
AC_MSG_CHECKING([whether to use _FORTIFY_SOURCE])
ary_fortify=no
AS_IF([test "$ary_instrumented" = no],
	[AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
#ifndef __OPTIMIZE__
#error not optimising
#endif
]])], [ary_fortify=yes])])
AS_IF([test "$ary_fortify" = yes],
	[ARY_CFLAGS="$ARY_CFLAGS -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2"])
AC_MSG_RESULT([$ary_fortify])])

# Sets ARY_TEST_LDFLAGS, which choose a quicker linker than the default one, if there is one.
AC_DEFUN([ARY_TEST_LINKER],
[ary_program_ldflags=$ARY_LDFLAGS
AS_IF([test "$tests_state" = on], [ARY_ADD_LDFLAGS([-fuse-ld=gold])])
ARY_TEST_LDFLAGS=${ARY_LDFLAGS#"$ary_program_ldflags"}
ARY_LDFLAGS=$ary_program_ldflags
AC_SUBST([ARY_TEST_LDFLAGS])])

# Defines HAVE_XXH3_DISPATCH where libxxhash has functions that choose vectors when they run.
AC_DEFUN([ARY_XXHASH_DISPATCH],
[AC_MSG_CHECKING([whether libxxhash chooses vectors at run time])
ary_save_cflags=$CFLAGS
ary_save_libs=$LIBS
CFLAGS="$CFLAGS $XXHASH_CFLAGS"
LIBS="$XXHASH_LIBS $LIBS"
AC_LINK_IFELSE([AC_LANG_PROGRAM([[#include <xxh_x86dispatch.h>]],
		[[char text[256] = {0};
		return (int)XXH3_64bits_withSecret_dispatch(text, sizeof(text), text,
							    sizeof(text))]])],
	[AC_MSG_RESULT([yes])
	AC_DEFINE([HAVE_XXH3_DISPATCH], [1], [functions of libxxhash choose vectors])],
	[AC_MSG_RESULT([no])])
CFLAGS=$ary_save_cflags
LIBS=$ary_save_libs])

# Clusters replicate through libraft, of exactly the version that was tested: Debian's package
# libraft-dev 0.22.1. Later sources also call themselves 0.22.1, but change who frees what, which
# libraft-probe.c notices. A cross build cannot run that probe, and trusts the number.
# --with-cluster fails without it; otherwise the program is built without. libraft is linked
# statically, as its shared object keeps its name when its interface changes.
AC_DEFUN([ARY_CLUSTER],
[AC_ARG_WITH([cluster],
	[AS_HELP_STRING([--without-cluster], [build without Raft replication and libraft])],
	[], [with_cluster=check])
RAFT_LIBS=
cluster_state='off (--without-cluster)'
AS_IF([test "$with_cluster" != no],
	[AC_MSG_CHECKING([for libraft 0.22.1])
	ary_save_libs=$LIBS
	LIBS="-l:libraft.a $LIBS"
	AC_LINK_IFELSE([AC_LANG_PROGRAM([[
#include <raft.h>
#if RAFT_VERSION_NUMBER != 2201
#error another version
#endif
]], [[return raft_step(0, 0, 0);]])], [ary_raft=yes], [ary_raft=no])
	AS_IF([test "$ary_raft" = yes],
		[AC_RUN_IFELSE([AC_LANG_SOURCE([[#include "$srcdir/build-aux/libraft-probe.c"]])],
			[], [ary_raft='no, its rules for memory differ'], [:])])
	LIBS=$ary_save_libs
	AC_MSG_RESULT([$ary_raft])
	AS_IF([test "$ary_raft" = yes],
		[with_cluster=yes
		cluster_state=on
		RAFT_LIBS=-l:libraft.a],
		[test "$with_cluster" = yes],
		[AC_MSG_ERROR([--with-cluster needs Debian's package libraft-dev 0.22.1, \
which is in Debian 13 and in bookworm-backports])],
		[with_cluster=no
		cluster_state='off (it needs libraft 0.22.1)'])])
AS_IF([test "$with_cluster" = yes], [AC_DEFINE([ARY_HAS_CLUSTER], [1], [libraft is linked])])
AC_SUBST([RAFT_LIBS])])

# ARY_JOSE
# libjose verifies JWTs. --with-jose fails without it; otherwise the program is built without, and
# refuses the `issuer` lines of a token file.
AC_DEFUN([ARY_JOSE],
[AC_ARG_WITH([jose], [AS_HELP_STRING([--without-jose], [build without JWTs and libjose])],
	[], [with_jose=check])
AS_IF([test "$with_jose" = no], [jose_state='off (--without-jose)'],
	[PKG_CHECK_MODULES([JOSE], [jose >= 11],
		[jose_state=on
		AC_DEFINE([HAVE_JOSE], [1], [libjose is linked])],
		[jose_state='off (they need libjose 11 or later)'
		AS_IF([test "$with_jose" = yes],
			[AC_MSG_ERROR([--with-jose needs libjose 11 or later])])])])])
