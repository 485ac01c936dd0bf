# SPDX-License-Identifier: MIT
AC_PREREQ([2.71])
dnl The lists of files, which automake reads next, are not in git.
m4_syscmd([build-aux/update-file-lists >/dev/null])dnl
m4_assert(m4_sysval == 0)dnl
AC_INIT([Aryavarth], [0.6.0], [], [aryavarth])
AC_CONFIG_SRCDIR([build-aux/LAYERS])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([m4])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects no-define -Wall -Wno-portability])
AM_SILENT_RULES([yes])

# Whoever gives no CFLAGS gets an optimised program with debug information.
: ${CFLAGS="-O2 -g"}

AC_PROG_CC
AC_USE_SYSTEM_EXTENSIONS
AC_SYS_LARGEFILE
AM_PROG_AR
AC_PROG_RANLIB
AC_PROG_AWK
AC_PROG_SED

# "cr" and not "cru": archives are rebuilt whole, and "u" only makes ar complain.
: ${ARFLAGS=cr}
AC_SUBST([ARFLAGS])

ARY_ENABLE([asan], [find memory errors (AddressSanitizer)])
ARY_ENABLE([ubsan], [find undefined behaviour (UndefinedBehaviorSanitizer)])
ARY_ENABLE([tsan], [find data races (ThreadSanitizer)])
ARY_ENABLE([dchecks], [run the debug checks, which cost time; script/test does])
ARY_ENABLE([werror], [make every compiler warning an error])
ARY_ENABLE([coverage], [count which lines run (gcov)])
ARY_ENABLE([fuzzing], [build the fuzz targets for libFuzzer (clang); script/fuzz does])
AM_CONDITIONAL([ENABLE_FUZZING], [test "$enable_fuzzing" = yes])
AS_IF([test "$enable_asan" = yes && test "$enable_tsan" = yes],
      [AC_MSG_ERROR([--enable-asan and --enable-tsan exclude each other])])

AC_ARG_ENABLE([tests],
	[AS_HELP_STRING([--disable-tests], [no tests (the default without cmocka)])],
	[], [enable_tests=check])
AC_ARG_VAR([ARY_EMULATOR], [runs a program for another machine, which then writes its manual page])
AM_CONDITIONAL([CAN_RUN], [test "$cross_compiling" != yes || test -n "$ARY_EMULATOR"])

m4_pattern_forbid([^PKG_CHECK_MODULES$], [pkg.m4 is missing: install pkg-config])
PKG_CHECK_MODULES([MICROHTTPD], [libmicrohttpd >= 0.9.75])
PKG_CHECK_MODULES([JANSSON], [jansson >= 2.14])
PKG_CHECK_MODULES([NETTLE], [nettle >= 3.8])
PKG_CHECK_MODULES([XXHASH], [libxxhash >= 0.8])
PKG_CHECK_MODULES([ZLIB], [zlib >= 1.2.11])
PKG_CHECK_MODULES([GNUTLS], [gnutls >= 3.7])
PKG_CHECK_MODULES([CURL], [libcurl >= 7.88])
# libcsv has no file for pkg-config.
AC_CHECK_LIB([csv], [csv_parse], [AC_SUBST([CSV_LIBS], [-lcsv])],
	[AC_MSG_ERROR([libcsv is missing: install libcsv-dev or libcsv-devel])])
ARY_XXHASH_DISPATCH
ARY_CLUSTER
ARY_JOSE
AS_IF([test "$enable_tests" = no], [tests_state='off (--disable-tests)'],
	[PKG_CHECK_MODULES([CMOCKA], [cmocka >= 1.1.5], [tests_state=on],
		[tests_state='off (they need cmocka 1.1.5 or later)'
		AS_IF([test "$enable_tests" = yes],
			[AC_MSG_ERROR([--enable-tests needs cmocka 1.1.5 or later])])])])
AM_CONDITIONAL([ENABLE_TESTS], [test "$tests_state" = on])
AC_SUBST([tests_state])

# ARY_CFLAGS and ARY_LDFLAGS are ours; CFLAGS and LDFLAGS stay the user's.
ARY_CFLAGS=
ARY_LDFLAGS=
ARY_C23
ARY_ADD_CFLAGS([-pthread])
ARY_ADD_LDFLAGS([-pthread])
ARY_WARNINGS
ARY_INSTRUMENTATION
ARY_HARDENING
ARY_TEST_LINKER
AS_IF([test "$enable_dchecks" = yes], [ARY_CFLAGS="$ARY_CFLAGS -DARY_HAS_DCHECKS=1"])
AS_IF([test "$enable_werror" = yes], [ARY_CFLAGS="$ARY_CFLAGS -Werror"])
AC_SUBST([ARY_CFLAGS])
AC_SUBST([ARY_LDFLAGS])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT

AC_MSG_NOTICE([
  Aryavarth $PACKAGE_VERSION
    compiler        $CC $CFLAGS
    sanitizers      asan=$enable_asan ubsan=$enable_ubsan tsan=$enable_tsan
    debug checks    $enable_dchecks
    coverage        $enable_coverage
    warnings fatal  $enable_werror
    cluster         $cluster_state
    JWTs            $jose_state
    tests           $tests_state
    prefix          $prefix])
