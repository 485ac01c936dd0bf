# SPDX-License-Identifier: MIT
# One makefile for everything. build-aux/update-file-lists writes the lists of files:
# src/sources.mk, tests/sources.mk and build-aux/dist.mk.
ACLOCAL_AMFLAGS = -I m4

# Every object depends on config.h, so that a new version or option of configure rebuilds it.
AM_CPPFLAGS = -include config.h -I$(top_srcdir)/src
AM_CFLAGS = $(ARY_CFLAGS) $(MICROHTTPD_CFLAGS) $(JANSSON_CFLAGS) $(NETTLE_CFLAGS) \
	$(XXHASH_CFLAGS) $(ZLIB_CFLAGS) $(CURL_CFLAGS) $(GNUTLS_CFLAGS) $(JOSE_CFLAGS)
AM_LDFLAGS = $(ARY_LDFLAGS)

BUILT_SOURCES =
CLEANFILES =
bin_PROGRAMS =
noinst_LIBRARIES =
noinst_PROGRAMS =
EXTRA_PROGRAMS =
nodist_man_MANS =
check_PROGRAMS =
check_LIBRARIES =
TESTS =
TEST_EXTENSIONS = .sh
TEST_SECONDS_MAX = 600
LOG_COMPILER = bash $(top_srcdir)/build-aux/run-test $(TEST_SECONDS_MAX)
SH_LOG_COMPILER = bash $(top_srcdir)/build-aux/run-test $(TEST_SECONDS_MAX) bash
EXTRA_DIST =

include build-aux/dist.mk
include src/local.mk
if ENABLE_TESTS
include tests/local.mk
else
check-local:
	@echo "The tests are $(tests_state)."
endif

# The doc_files are installed in one folder, so links to them lose their folders. examples/ and
# docker/ stay folders.
dist_doc_DATA = $(doc_files)
nobase_dist_doc_DATA = $(example_files)
doc_folders = (docs|use|operate|reference|internals|openapi|src/web|clients/javascript)/
install-data-hook:
	@for page in $(doc_files) $(example_files); do \
		case $$page in \
		examples/*.md) to=$$page up='\1' ;; \
		*.md) to=$${page##*/} up= ;; \
		*) continue ;; \
		esac; \
		$(SED) -E 's,\]\(((\.\./)*)($(doc_folders))*,]('"$$up"',g' "$(srcdir)/$$page" \
			>"$(DESTDIR)$(docdir)/$$to" || exit; \
	done

EXTRA_DIST += $(plain_files) $(test_files)
