# SPDX-License-Identifier: MIT
# The tests. A unit test links its own layer and those below; tests in rest/, cli/ and
# durability/ drive the built program.
check_LIBRARIES += libtestary.a
libtestary_a_SOURCES = $(testlib_sources)

# Flags of single programs would make automake write two rules for each file.
AM_CPPFLAGS += -I$(top_srcdir)/%D%
AM_CFLAGS += $(CMOCKA_CFLAGS)
test_libs = $(JANSSON_LIBS) $(CURL_LIBS) $(CMOCKA_LIBS)

# A test's own file runs once, so optimising it costs more time than it saves. Linking them all
# takes as long as compiling them, so they get the quickest linker there is.
%_test.o: CFLAGS += -O0 -U_FORTIFY_SOURCE
%_test$(EXEEXT): LDFLAGS += $(ARY_TEST_LDFLAGS)

# A fuzz target is a test with a main of ours, or a program of libFuzzer's (script/fuzz).
if ENABLE_FUZZING
fuzz_main =
fuzz_ldflags = -fsanitize=fuzzer
else
fuzz_main = %D%/fuzz/main.c
fuzz_ldflags =
endif

include %D%/sources.mk

TESTS += $(check_PROGRAMS) $(shell_tests) build-aux/tidy

# The program with a low threshold for trimming libraft's trail, for cluster/trail.
EXTRA_PROGRAMS += %D%/cluster/short_trail
CLEANFILES += %D%/cluster/short_trail$(EXEEXT)
%C%_cluster_short_trail_SOURCES = %D%/cluster/short_trail.c $(aryavarth_SOURCES)
%C%_cluster_short_trail_LDADD = $(aryavarth_LDADD)
%C%_cluster_short_trail_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=ary_raft_start,--wrap=raft_step

# Each file of lib/preload is a library for LD_PRELOAD. They get none of the program's flags: a
# sanitizer's runtime calls them before it is ready, and shells load them too. They are built with
# the program, because scripts such as cluster/run are started without make.
noinst_DATA = $(preloads)
CLEANFILES += $(preloads)
$(TEST_LOGS): $(preloads)
%D%/lib/preload/%.so: $(top_srcdir)/%D%/lib/preload/%.c
	$(AM_V_CC)$(MKDIR_P) $(@D) && $(CC) -O2 -Wall -Wextra -shared -fPIC -o $@ $<

# Without its option, ASan refuses to start after a preloaded library.
AM_TESTS_ENVIRONMENT = \
	ASAN_OPTIONS="verify_asan_link_order=0$${ASAN_OPTIONS:+:$$ASAN_OPTIONS}"; \
	export ASAN_OPTIONS; \
	ARYAVARTH='$(abs_top_builddir)/aryavarth$(EXEEXT)'; export ARYAVARTH; \
	srcdir='$(srcdir)'; export srcdir; \
	abs_top_srcdir='$(abs_top_srcdir)'; export abs_top_srcdir; \
	abs_top_builddir='$(abs_top_builddir)'; export abs_top_builddir; \
	CC='$(CC)'; export CC; \
	CONTRACT='$(CONTRACT)'; export CONTRACT; \
	EXCHANGES='$(abs_top_builddir)/tests/exchanges'; export EXCHANGES; \
	TIDY_CPPFLAGS='-D_GNU_SOURCE $(tidy_cflags)'; export TIDY_CPPFLAGS;

# What the tests ask and are answered goes into a folder that each run begins anew. At its end, all
# of it is held against the description.
check_DATA = %D%/exchanges/new
.PHONY: %D%/exchanges/new
%D%/exchanges/new:
	@rm -rf %D%/exchanges && $(MKDIR_P) %D%/exchanges
clean-local:
	rm -rf %D%/exchanges

%D%/contract/recorded.log: $(filter-out %D%/contract/recorded.log,$(TEST_LOGS))

tidy_cflags = $(MICROHTTPD_CFLAGS) $(JANSSON_CFLAGS) $(CURL_CFLAGS) $(CMOCKA_CFLAGS)
