# SPDX-License-Identifier: MIT
# Written by build-aux/update-file-lists; run that after adding, moving or removing a file.
testlib_sources = \
	%D%/lib/cluster/heal.c \
	%D%/lib/cluster/heal.h \
	%D%/lib/cluster/model.c \
	%D%/lib/cluster/model.h \
	%D%/lib/cluster/node.c \
	%D%/lib/cluster/node.h \
	%D%/lib/cluster/script.c \
	%D%/lib/cluster/script.h \
	%D%/lib/cluster/sim_cluster.c \
	%D%/lib/cluster/sim_cluster.h \
	%D%/lib/cluster/sim_members.c \
	%D%/lib/cluster/sim_members.h \
	%D%/lib/cluster/sim_message.c \
	%D%/lib/cluster/sim_message.h \
	%D%/lib/cluster/sim_node.c \
	%D%/lib/cluster/sim_node.h \
	%D%/lib/cluster/sim_record.c \
	%D%/lib/cluster/sim_record.h \
	%D%/lib/cluster/writes.c \
	%D%/lib/cluster/writes.h \
	%D%/lib/codec/cases.c \
	%D%/lib/codec/cases.h \
	%D%/lib/codec/check.c \
	%D%/lib/codec/check.h \
	%D%/lib/codec/oracle.c \
	%D%/lib/codec/oracle.h \
	%D%/lib/crash/bugs.c \
	%D%/lib/crash/bugs.h \
	%D%/lib/crash/check.c \
	%D%/lib/crash/check.h \
	%D%/lib/crash/damage.c \
	%D%/lib/crash/damage.h \
	%D%/lib/crash/damage_store.c \
	%D%/lib/crash/damage_store.h \
	%D%/lib/crash/oracle.c \
	%D%/lib/crash/oracle.h \
	%D%/lib/crash/script.c \
	%D%/lib/crash/script.h \
	%D%/lib/crash/writes.c \
	%D%/lib/crash/writes.h \
	%D%/lib/gunzip.c \
	%D%/lib/gunzip.h \
	%D%/lib/http/api_fixture.c \
	%D%/lib/http/api_fixture.h \
	%D%/lib/http/api_rules.c \
	%D%/lib/http/api_rules.h \
	%D%/lib/http/certificates.c \
	%D%/lib/http/certificates.h \
	%D%/lib/http/changes.c \
	%D%/lib/http/changes.h \
	%D%/lib/http/client.c \
	%D%/lib/http/client.h \
	%D%/lib/http/exchange.c \
	%D%/lib/http/exchange.h \
	%D%/lib/http/load.c \
	%D%/lib/http/load.h \
	%D%/lib/http/probe.c \
	%D%/lib/http/probe.h \
	%D%/lib/http/rest.c \
	%D%/lib/http/rest.h \
	%D%/lib/http/scripted_server.c \
	%D%/lib/http/scripted_server.h \
	%D%/lib/http/service.c \
	%D%/lib/http/service.h \
	%D%/lib/http/stream.c \
	%D%/lib/http/stream.h \
	%D%/lib/http/stub.c \
	%D%/lib/http/stub.h \
	%D%/lib/http/ttl.c \
	%D%/lib/http/ttl.h \
	%D%/lib/http/wire.c \
	%D%/lib/http/wire.h \
	%D%/lib/list_support.h \
	%D%/lib/program.c \
	%D%/lib/program.h \
	%D%/lib/sanitizer.h \
	%D%/lib/server_process.c \
	%D%/lib/server_process.h \
	%D%/lib/settings.h \
	%D%/lib/sim/crash.c \
	%D%/lib/sim/crash.h \
	%D%/lib/sim/disk.c \
	%D%/lib/sim/disk.h \
	%D%/lib/sim/env.c \
	%D%/lib/sim/env.h \
	%D%/lib/sim/fault_env.c \
	%D%/lib/sim/fault_env.h \
	%D%/lib/sim/fault_rows.c \
	%D%/lib/sim/fault_rows.h \
	%D%/lib/sim/hold.c \
	%D%/lib/sim/hold.h \
	%D%/lib/sim/recorder.c \
	%D%/lib/sim/recorder.h \
	%D%/lib/sim/thread.c \
	%D%/lib/sim/thread.h \
	%D%/lib/sim/thread_locks.h \
	%D%/lib/sim/thread_use.h \
	%D%/lib/store/change_writer.c \
	%D%/lib/store/change_writer.h \
	%D%/lib/store/compaction.c \
	%D%/lib/store/compaction.h \
	%D%/lib/store/files.c \
	%D%/lib/store/files.h \
	%D%/lib/store/fixture.c \
	%D%/lib/store/fixture.h \
	%D%/lib/store/follower.c \
	%D%/lib/store/follower.h \
	%D%/lib/store/history.c \
	%D%/lib/store/history.h \
	%D%/lib/store/import.c \
	%D%/lib/store/import.h \
	%D%/lib/store/large.c \
	%D%/lib/store/large.h \
	%D%/lib/store/lines.c \
	%D%/lib/store/lines.h \
	%D%/lib/store/log_keys.c \
	%D%/lib/store/log_keys.h \
	%D%/lib/store/write_batch.c \
	%D%/lib/store/write_batch.h \
	%D%/lib/test.c \
	%D%/lib/test.h \
	%D%/lib/tmpdir.c \
	%D%/lib/tmpdir.h
shell_tests = \
	%D%/cli/backup/backup.sh \
	%D%/cli/backup/export_import.sh \
	%D%/cli/backup/import_order.sh \
	%D%/cli/backup/import_recipes.sh \
	%D%/cli/backup/lost_disk.sh \
	%D%/cli/backup/refused_lines.sh \
	%D%/cli/backup/remote_import.sh \
	%D%/cli/backup/text_forms.sh \
	%D%/cli/backup/undo_restored.sh \
	%D%/cli/by.sh \
	%D%/cli/bytes.sh \
	%D%/cli/compact.sh \
	%D%/cli/completion.sh \
	%D%/cli/contract.sh \
	%D%/cli/docs.sh \
	%D%/cli/environment.sh \
	%D%/cli/help.sh \
	%D%/cli/history.sh \
	%D%/cli/large.sh \
	%D%/cli/list.sh \
	%D%/cli/list_all.sh \
	%D%/cli/lock.sh \
	%D%/cli/locks.sh \
	%D%/cli/output.sh \
	%D%/cli/prefix_token.sh \
	%D%/cli/remote.sh \
	%D%/cli/salvage.sh \
	%D%/cli/script_server.sh \
	%D%/cli/serve.sh \
	%D%/cli/served_options.sh \
	%D%/cli/takeover.sh \
	%D%/cli/terraform.sh \
	%D%/cli/tls.sh \
	%D%/cli/tls_ca.sh \
	%D%/cli/token.sh \
	%D%/cli/ttl.sh \
	%D%/cli/undo.sh \
	%D%/cli/usage.sh \
	%D%/cli/verify.sh \
	%D%/cli/watch.sh \
	%D%/cluster/cli/check.sh \
	%D%/cluster/cli/clocks.sh \
	%D%/cluster/cli/cluster.sh \
	%D%/cluster/cli/copy.sh \
	%D%/cluster/cli/disk_full.sh \
	%D%/cluster/cli/faults.sh \
	%D%/cluster/cli/heal.sh \
	%D%/cluster/cli/heal_unread.sh \
	%D%/cluster/cli/history.sh \
	%D%/cluster/cli/join.sh \
	%D%/cluster/cli/leader.sh \
	%D%/cluster/cli/learner.sh \
	%D%/cluster/cli/locks.sh \
	%D%/cluster/cli/members.sh \
	%D%/cluster/cli/peer_health.sh \
	%D%/cluster/cli/peers.sh \
	%D%/cluster/cli/purge.sh \
	%D%/cluster/cli/renew.sh \
	%D%/cluster/cli/replace.sh \
	%D%/cluster/cli/script_cluster.sh \
	%D%/cluster/cli/slow.sh \
	%D%/cluster/cli/slow_clients.sh \
	%D%/cluster/cli/stop.sh \
	%D%/cluster/cli/upload.sh \
	%D%/contract/generated.sh \
	%D%/contract/lint.sh \
	%D%/contract/properties.sh \
	%D%/contract/recorded.sh \
	%D%/durability/damage.sh \
	%D%/durability/disk_full.sh \
	%D%/durability/history_full.sh \
	%D%/durability/lost_line.sh \
	%D%/durability/snapshot.sh \
	%D%/durability/strace_faults.sh \
	%D%/durability/strace_order.sh \
	%D%/durability/tmpfs.sh \
	%D%/placement/cluster.sh \
	%D%/placement/model/moves_test.sh \
	%D%/placement/model/places_test.sh \
	%D%/placement/move.sh \
	%D%/placement/move_backups.sh \
	%D%/placement/move_clients.sh \
	%D%/placement/move_copies.sh \
	%D%/placement/move_owners.sh \
	%D%/placement/move_refused.sh \
	%D%/placement/proxy.sh \
	%D%/placement/proxy_clients.sh \
	%D%/placement/proxy_large.sh \
	%D%/placement/proxy_lists.sh \
	%D%/placement/proxy_tokens.sh \
	%D%/together/random_test.sh \
	%D%/together/suite_test.sh \
	%D%/tools/limit_test.sh \
	%D%/tools/reach_test.sh \
	%D%/tools/seam_test.sh \
	%D%/tools/tidy_test.sh

check_PROGRAMS += %D%/unit/base/alloc_test
tests_unit_base_alloc_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_alloc_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_alloc_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/base64_test
tests_unit_base_base64_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_base64_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_base64_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/budget_test
tests_unit_base_budget_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_budget_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_budget_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/byte_class_test
tests_unit_base_byte_class_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_byte_class_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_byte_class_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/bytes_test
tests_unit_base_bytes_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_bytes_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_bytes_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/check_test
tests_unit_base_check_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_check_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_check_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/crc32c_test
tests_unit_base_crc32c_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_crc32c_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_crc32c_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/diag_test
tests_unit_base_diag_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_diag_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_diag_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/etag_test
tests_unit_base_etag_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_etag_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_etag_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/gzip_test
tests_unit_base_gzip_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_gzip_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_gzip_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/hash_test
tests_unit_base_hash_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_hash_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_hash_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/histogram_test
tests_unit_base_histogram_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_histogram_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_histogram_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/number_test
tests_unit_base_number_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_number_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_number_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/prefix_set_test
tests_unit_base_prefix_set_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_prefix_set_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_prefix_set_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/sha2_test
tests_unit_base_sha2_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_sha2_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_sha2_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/status_test
tests_unit_base_status_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_status_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_status_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/utf8_test
tests_unit_base_utf8_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_utf8_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_utf8_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/env/flight_test
tests_unit_env_flight_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_flight_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_flight_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/input_test
tests_unit_env_input_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_input_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_input_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/pages_test
tests_unit_env_pages_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_pages_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_pages_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/posix_dir_test
tests_unit_env_posix_dir_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_posix_dir_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_posix_dir_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/posix_fault_test
tests_unit_env_posix_fault_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_posix_fault_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_posix_fault_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/posix_file_test
tests_unit_env_posix_file_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_posix_file_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_posix_file_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/posix_lock_test
tests_unit_env_posix_lock_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_posix_lock_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_posix_lock_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/posix_lost_page_test
tests_unit_env_posix_lost_page_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_posix_lost_page_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_posix_lost_page_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/posix_map_test
tests_unit_env_posix_map_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_posix_map_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_posix_map_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/posix_test
tests_unit_env_posix_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_posix_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_posix_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/process_test
tests_unit_env_process_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_process_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_process_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/sd_notify_test
tests_unit_env_sd_notify_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_sd_notify_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_sd_notify_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/thread_test
tests_unit_env_thread_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_thread_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_thread_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/net/peer_address_test
tests_unit_net_peer_address_test_CPPFLAGS = $(test_cppflags)
tests_unit_net_peer_address_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_net_peer_address_test_LDADD = libtestary.a $(upto_net) $(test_libs)

check_PROGRAMS += %D%/unit/net/poller_test
tests_unit_net_poller_test_CPPFLAGS = $(test_cppflags)
tests_unit_net_poller_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_net_poller_test_LDADD = libtestary.a $(upto_net) $(test_libs)

check_PROGRAMS += %D%/unit/net/psk_link_test
tests_unit_net_psk_link_test_CPPFLAGS = $(test_cppflags)
tests_unit_net_psk_link_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_net_psk_link_test_LDADD = libtestary.a $(upto_net) $(test_libs)

check_PROGRAMS += %D%/unit/net/socket_test
tests_unit_net_socket_test_CPPFLAGS = $(test_cppflags)
tests_unit_net_socket_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_net_socket_test_LDADD = libtestary.a $(upto_net) $(test_libs)

check_PROGRAMS += %D%/unit/net/tls_credentials_test
tests_unit_net_tls_credentials_test_CPPFLAGS = $(test_cppflags)
tests_unit_net_tls_credentials_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_net_tls_credentials_test_LDADD = libtestary.a $(upto_net) $(test_libs)

check_PROGRAMS += %D%/unit/net/tls_terminator_test
tests_unit_net_tls_terminator_test_CPPFLAGS = $(test_cppflags)
tests_unit_net_tls_terminator_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_net_tls_terminator_test_LDADD = libtestary.a $(upto_net) $(test_libs)

check_PROGRAMS += %D%/unit/net/wake_test
tests_unit_net_wake_test_CPPFLAGS = $(test_cppflags)
tests_unit_net_wake_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_net_wake_test_LDADD = libtestary.a $(upto_net) $(test_libs)

check_PROGRAMS += %D%/unit/log/by_line_test
tests_unit_log_by_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_by_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_by_line_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/codec_test
tests_unit_log_codec_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_codec_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_codec_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/decode_into_test
tests_unit_log_decode_into_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_decode_into_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_decode_into_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/decode_test
tests_unit_log_decode_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_decode_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_decode_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/encode_test
tests_unit_log_encode_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_encode_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_encode_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/fault_env_test
tests_unit_log_fault_env_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_fault_env_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_fault_env_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/filename_test
tests_unit_log_filename_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_filename_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_filename_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/intact_test
tests_unit_log_intact_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_intact_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_intact_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/line_reader_test
tests_unit_log_line_reader_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_line_reader_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_line_reader_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/members_test
tests_unit_log_members_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_members_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_members_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/meta_test
tests_unit_log_meta_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_meta_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_meta_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/parts_line_test
tests_unit_log_parts_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_parts_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_parts_line_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/replicated_line_test
tests_unit_log_replicated_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_replicated_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_replicated_line_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/scan_batch_test
tests_unit_log_scan_batch_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_scan_batch_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_scan_batch_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/scan_test
tests_unit_log_scan_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_scan_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_scan_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/segment_test
tests_unit_log_segment_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_segment_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_segment_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/spoilt_line_test
tests_unit_log_spoilt_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_spoilt_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_spoilt_line_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/watermark_test
tests_unit_log_watermark_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_watermark_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_watermark_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/change/line_test
tests_unit_change_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_change_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_change_line_test_LDADD = libtestary.a $(upto_change) $(test_libs)

check_PROGRAMS += %D%/unit/change/object_splitter_test
tests_unit_change_object_splitter_test_CPPFLAGS = $(test_cppflags)
tests_unit_change_object_splitter_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_change_object_splitter_test_LDADD = libtestary.a $(upto_change) $(test_libs)

check_PROGRAMS += %D%/unit/change/refused_test
tests_unit_change_refused_test_CPPFLAGS = $(test_cppflags)
tests_unit_change_refused_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_change_refused_test_LDADD = libtestary.a $(upto_change) $(test_libs)

check_PROGRAMS += %D%/unit/index/arena_test
tests_unit_index_arena_test_CPPFLAGS = $(test_cppflags)
tests_unit_index_arena_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_index_arena_test_LDADD = libtestary.a $(upto_index) $(test_libs)

check_PROGRAMS += %D%/unit/index/bulk_test
tests_unit_index_bulk_test_CPPFLAGS = $(test_cppflags)
tests_unit_index_bulk_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_index_bulk_test_LDADD = libtestary.a $(upto_index) $(test_libs)

check_PROGRAMS += %D%/unit/index/expiry_queue_test
tests_unit_index_expiry_queue_test_CPPFLAGS = $(test_cppflags)
tests_unit_index_expiry_queue_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_index_expiry_queue_test_LDADD = libtestary.a $(upto_index) $(test_libs)

check_PROGRAMS += %D%/unit/index/index_test
tests_unit_index_index_test_CPPFLAGS = $(test_cppflags)
tests_unit_index_index_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_index_index_test_LDADD = libtestary.a $(upto_index) $(test_libs)

check_PROGRAMS += %D%/unit/index/index_threads_test
tests_unit_index_index_threads_test_CPPFLAGS = $(test_cppflags)
tests_unit_index_index_threads_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_index_index_threads_test_LDADD = libtestary.a $(upto_index) $(test_libs)

check_PROGRAMS += %D%/unit/index/inner_test
tests_unit_index_inner_test_CPPFLAGS = $(test_cppflags)
tests_unit_index_inner_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_index_inner_test_LDADD = libtestary.a $(upto_index) $(test_libs)

check_PROGRAMS += %D%/unit/index/range_test
tests_unit_index_range_test_CPPFLAGS = $(test_cppflags)
tests_unit_index_range_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_index_range_test_LDADD = libtestary.a $(upto_index) $(test_libs)

check_PROGRAMS += %D%/unit/store/archive/archive_test
tests_unit_store_archive_archive_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_archive_archive_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_archive_archive_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/archive/damage_test
tests_unit_store_archive_damage_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_archive_damage_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_archive_damage_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/archive/random_test
tests_unit_store_archive_random_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_archive_random_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_archive_random_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/batch_test
tests_unit_store_commit_batch_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_batch_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_batch_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/durability_test
tests_unit_store_commit_durability_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_durability_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_durability_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/gather_test
tests_unit_store_commit_gather_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_gather_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_gather_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/group_test
tests_unit_store_commit_group_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_group_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_group_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/parts_groups_test
tests_unit_store_commit_parts_groups_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_parts_groups_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_parts_groups_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/preallocate_test
tests_unit_store_commit_preallocate_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_preallocate_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_preallocate_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/seq_test
tests_unit_store_commit_seq_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_seq_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_seq_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/states_test
tests_unit_store_commit_states_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_states_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_states_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/watermark_file_test
tests_unit_store_commit_watermark_file_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_watermark_file_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_watermark_file_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/commit/write_durability_test
tests_unit_store_commit_write_durability_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_commit_write_durability_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_commit_write_durability_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/compaction/compact_test
tests_unit_store_compaction_compact_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_compaction_compact_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_compaction_compact_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/compaction/concurrent_test
tests_unit_store_compaction_concurrent_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_compaction_concurrent_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_compaction_concurrent_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/compaction/crash_test
tests_unit_store_compaction_crash_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_compaction_crash_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_compaction_crash_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/compaction/long_lines_test
tests_unit_store_compaction_long_lines_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_compaction_long_lines_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_compaction_long_lines_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/compaction/partial_test
tests_unit_store_compaction_partial_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_compaction_partial_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_compaction_partial_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/compaction/picker_test
tests_unit_store_compaction_picker_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_compaction_picker_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_compaction_picker_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/compaction/purge_test
tests_unit_store_compaction_purge_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_compaction_purge_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_compaction_purge_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/compaction/request_test
tests_unit_store_compaction_request_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_compaction_request_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_compaction_request_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/copy_fault_test
tests_unit_store_copy_fault_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_copy_fault_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_copy_fault_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/core/clock_test
tests_unit_store_core_clock_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_core_clock_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_core_clock_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/core/concurrent_test
tests_unit_store_core_concurrent_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_core_concurrent_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_core_concurrent_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/core/content_test
tests_unit_store_core_content_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_core_content_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_core_content_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/core/expire_test
tests_unit_store_core_expire_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_core_expire_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_core_expire_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/core/model_test
tests_unit_store_core_model_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_core_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_core_model_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/core/parts_concurrent_test
tests_unit_store_core_parts_concurrent_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_core_parts_concurrent_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_core_parts_concurrent_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/core/parts_test
tests_unit_store_core_parts_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_core_parts_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_core_parts_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/core/scan_test
tests_unit_store_core_scan_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_core_scan_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_core_scan_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/core/segment_table_test
tests_unit_store_core_segment_table_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_core_segment_table_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_core_segment_table_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/crash_bugs_test
tests_unit_store_crash_bugs_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_crash_bugs_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_crash_bugs_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/crash_test
tests_unit_store_crash_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_crash_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_crash_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/datadir/inventory_test
tests_unit_store_datadir_inventory_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_datadir_inventory_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_datadir_inventory_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/datadir/node_file_test
tests_unit_store_datadir_node_file_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_datadir_node_file_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_datadir_node_file_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/datadir/validate_test
tests_unit_store_datadir_validate_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_datadir_validate_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_datadir_validate_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/fault_test
tests_unit_store_fault_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_fault_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_fault_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/feed/concurrent_test
tests_unit_store_feed_concurrent_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_feed_concurrent_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_feed_concurrent_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/feed/feed_test
tests_unit_store_feed_feed_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_feed_feed_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_feed_feed_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/feed/model_test
tests_unit_store_feed_model_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_feed_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_feed_model_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/feed/store_id_test
tests_unit_store_feed_store_id_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_feed_store_id_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_feed_store_id_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/feed/tombstone_gc_test
tests_unit_store_feed_tombstone_gc_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_feed_tombstone_gc_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_feed_tombstone_gc_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/history/bounds_test
tests_unit_store_history_bounds_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_history_bounds_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_history_bounds_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/history/clock_test
tests_unit_store_history_clock_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_history_clock_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_history_clock_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/history/key_index_test
tests_unit_store_history_key_index_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_history_key_index_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_history_key_index_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/history/model_test
tests_unit_store_history_model_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_history_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_history_model_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/history/sort_test
tests_unit_store_history_sort_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_history_sort_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_history_sort_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/import/importer_test
tests_unit_store_import_importer_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_import_importer_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_import_importer_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/import/model_test
tests_unit_store_import_model_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_import_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_import_model_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/import/reset_test
tests_unit_store_import_reset_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_import_reset_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_import_reset_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/import/seq_check_test
tests_unit_store_import_seq_check_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_import_seq_check_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_import_seq_check_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/import/text_forms_test
tests_unit_store_import_text_forms_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_import_text_forms_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_import_text_forms_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/memory_test
tests_unit_store_memory_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_memory_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_memory_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/mounts_test
tests_unit_store_mounts_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_mounts_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_mounts_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/placement/crash_test
tests_unit_store_placement_crash_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_placement_crash_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_placement_crash_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/placement/placement_test
tests_unit_store_placement_placement_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_placement_placement_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_placement_placement_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/placement/replicated_test
tests_unit_store_placement_replicated_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_placement_replicated_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_placement_replicated_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/raftlog/bugs_test
tests_unit_store_raftlog_bugs_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_raftlog_bugs_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_raftlog_bugs_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/raftlog/crash_test
tests_unit_store_raftlog_crash_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_raftlog_crash_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_raftlog_crash_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/raftlog/expiry_test
tests_unit_store_raftlog_expiry_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_raftlog_expiry_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_raftlog_expiry_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/raftlog/fault_test
tests_unit_store_raftlog_fault_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_raftlog_fault_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_raftlog_fault_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/raftlog/raft_log_test
tests_unit_store_raftlog_raft_log_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_raftlog_raft_log_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_raftlog_raft_log_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/damage_random_test
tests_unit_store_recovery_damage_random_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_damage_random_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_damage_random_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/damage_test
tests_unit_store_recovery_damage_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_damage_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_damage_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/loader_test
tests_unit_store_recovery_loader_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_loader_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_loader_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/recover_test
tests_unit_store_recovery_recover_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_recover_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_recover_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/running_copy_test
tests_unit_store_recovery_running_copy_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_running_copy_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_running_copy_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/scrub_test
tests_unit_store_recovery_scrub_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_scrub_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_scrub_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/snapshot_logs_test
tests_unit_store_recovery_snapshot_logs_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_snapshot_logs_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_snapshot_logs_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/snapshot_random_test
tests_unit_store_recovery_snapshot_random_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_snapshot_random_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_snapshot_random_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/snapshot_replicated_test
tests_unit_store_recovery_snapshot_replicated_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_snapshot_replicated_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_snapshot_replicated_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/recovery/snapshot_test
tests_unit_store_recovery_snapshot_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_recovery_snapshot_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_recovery_snapshot_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/salvage/losses_test
tests_unit_store_salvage_losses_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_salvage_losses_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_salvage_losses_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/salvage/salvage_test
tests_unit_store_salvage_salvage_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_salvage_salvage_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_salvage_salvage_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/salvage/verify_test
tests_unit_store_salvage_verify_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_salvage_verify_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_salvage_verify_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/seed_bugs_test
tests_unit_store_seed_bugs_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_seed_bugs_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_seed_bugs_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/clock_skew_test
tests_unit_cluster_clock_skew_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_clock_skew_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_clock_skew_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/raft/raft_memory_test
tests_unit_cluster_raft_raft_memory_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_raft_raft_memory_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_raft_raft_memory_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/raft/raft_message_test
tests_unit_cluster_raft_raft_message_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_raft_raft_message_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_raft_raft_message_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/raft/raft_test
tests_unit_cluster_raft_raft_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_raft_raft_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_raft_raft_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/raft/term_test
tests_unit_cluster_raft_term_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_raft_term_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_raft_term_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/repair/kept_file_test
tests_unit_cluster_repair_kept_file_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_repair_kept_file_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_repair_kept_file_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/repair/surviving_tail_test
tests_unit_cluster_repair_surviving_tail_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_repair_surviving_tail_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_repair_surviving_tail_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/replica_test
tests_unit_cluster_replica_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_replica_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_replica_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/transport/inbox_test
tests_unit_cluster_transport_inbox_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_transport_inbox_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_transport_inbox_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/transport/peers_test
tests_unit_cluster_transport_peers_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_transport_peers_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_transport_peers_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/transport/wire_test
tests_unit_cluster_transport_wire_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_transport_wire_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_transport_wire_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/cluster/write_codec_test
tests_unit_cluster_write_codec_test_CPPFLAGS = $(test_cppflags)
tests_unit_cluster_write_codec_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_cluster_write_codec_test_LDADD = libtestary.a $(upto_cluster) $(test_libs)

check_PROGRAMS += %D%/unit/api/admin/access_log_test
tests_unit_api_admin_access_log_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_admin_access_log_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_admin_access_log_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/admin/admin_test
tests_unit_api_admin_admin_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_admin_admin_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_admin_admin_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/admin/health_test
tests_unit_api_admin_health_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_admin_health_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_admin_health_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/admin/metrics_test
tests_unit_api_admin_metrics_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_admin_metrics_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_admin_metrics_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/admin/pages_test
tests_unit_api_admin_pages_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_admin_pages_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_admin_pages_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/admin/report_test
tests_unit_api_admin_report_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_admin_report_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_admin_report_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/api_test
tests_unit_api_api_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_api_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_api_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/auth/authorize_test
tests_unit_api_auth_authorize_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_auth_authorize_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_auth_authorize_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/auth/cors_test
tests_unit_api_auth_cors_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_auth_cors_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_auth_cors_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/auth/tokens_test
tests_unit_api_auth_tokens_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_auth_tokens_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_auth_tokens_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/changes/batch_test
tests_unit_api_changes_batch_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_changes_batch_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_changes_batch_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/changes/delete_prefix_test
tests_unit_api_changes_delete_prefix_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_changes_delete_prefix_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_changes_delete_prefix_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/changes/feed_format_test
tests_unit_api_changes_feed_format_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_changes_feed_format_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_changes_feed_format_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/changes/feed_test
tests_unit_api_changes_feed_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_changes_feed_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_changes_feed_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/fault_test
tests_unit_api_fault_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_fault_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_fault_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/history/point_in_time_test
tests_unit_api_history_point_in_time_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_history_point_in_time_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_history_point_in_time_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/content_policy_test
tests_unit_api_keys_content_policy_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_content_policy_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_content_policy_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/count_test
tests_unit_api_keys_count_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_count_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_count_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/create_test
tests_unit_api_keys_create_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_create_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_create_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/digest_test
tests_unit_api_keys_digest_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_digest_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_digest_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/durability_test
tests_unit_api_keys_durability_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_durability_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_durability_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/form_test
tests_unit_api_keys_form_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_form_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_form_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/form_type_test
tests_unit_api_keys_form_type_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_form_type_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_form_type_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/keys_b64_test
tests_unit_api_keys_keys_b64_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_keys_b64_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_keys_b64_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/kv_date_test
tests_unit_api_keys_kv_date_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_kv_date_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_kv_date_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/kv_test
tests_unit_api_keys_kv_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_kv_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_kv_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/kv_ttl_test
tests_unit_api_keys_kv_ttl_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_kv_ttl_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_kv_ttl_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/list_model_test
tests_unit_api_keys_list_model_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_list_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_list_model_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/list_over_test
tests_unit_api_keys_list_over_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_list_over_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_list_over_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/list_pages_test
tests_unit_api_keys_list_pages_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_list_pages_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_list_pages_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/list_test
tests_unit_api_keys_list_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_list_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_list_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/multipart_test
tests_unit_api_keys_multipart_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_multipart_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_multipart_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/reply_cache_test
tests_unit_api_keys_reply_cache_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_reply_cache_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_reply_cache_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/upload_test
tests_unit_api_keys_upload_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_upload_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_upload_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys/value_headers_test
tests_unit_api_keys_value_headers_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_value_headers_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_value_headers_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/lock/lock_test
tests_unit_api_lock_lock_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_lock_lock_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_lock_lock_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/lock/pin_test
tests_unit_api_lock_pin_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_lock_pin_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_lock_pin_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/memory_test
tests_unit_api_memory_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_memory_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_memory_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/compress_test
tests_unit_api_message_compress_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_compress_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_compress_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/conditional_test
tests_unit_api_message_conditional_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_conditional_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_conditional_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/date_test
tests_unit_api_message_date_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_date_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_date_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/field_test
tests_unit_api_message_field_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_field_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_field_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/forwarded_test
tests_unit_api_message_forwarded_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_forwarded_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_forwarded_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/host_test
tests_unit_api_message_host_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_host_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_host_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/negotiate_test
tests_unit_api_message_negotiate_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_negotiate_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_negotiate_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/problem_hint_test
tests_unit_api_message_problem_hint_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_problem_hint_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_problem_hint_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/problem_test
tests_unit_api_message_problem_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_problem_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_problem_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/query_test
tests_unit_api_message_query_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_query_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_query_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/range_test
tests_unit_api_message_range_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_range_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_range_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/request_id_test
tests_unit_api_message_request_id_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_request_id_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_request_id_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/route_test
tests_unit_api_message_route_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_route_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_route_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/timing_test
tests_unit_api_message_timing_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_timing_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_timing_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/message/uri_test
tests_unit_api_message_uri_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_message_uri_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_message_uri_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/proxy/proxy_test
tests_unit_api_proxy_proxy_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_proxy_proxy_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_proxy_proxy_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/http/acceptor_test
tests_unit_http_acceptor_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_acceptor_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_acceptor_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/body_chunks_test
tests_unit_http_body_chunks_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_body_chunks_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_body_chunks_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/body_test
tests_unit_http_body_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_body_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_body_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/cold_test
tests_unit_http_cold_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_cold_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_cold_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/deadline_test
tests_unit_http_deadline_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_deadline_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_deadline_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/early_test
tests_unit_http_early_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_early_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_early_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/header_space_test
tests_unit_http_header_space_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_header_space_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_header_space_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/held_test
tests_unit_http_held_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_held_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_held_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/hijack_test
tests_unit_http_hijack_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_hijack_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_hijack_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/large_reply_test
tests_unit_http_large_reply_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_large_reply_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_large_reply_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/library_test
tests_unit_http_library_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_library_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_library_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/listener_test
tests_unit_http_listener_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_listener_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_listener_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/reply_batch_test
tests_unit_http_reply_batch_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_reply_batch_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_reply_batch_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/reply_cache_test
tests_unit_http_reply_cache_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_reply_cache_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_reply_cache_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/request_check_test
tests_unit_http_request_check_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_request_check_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_request_check_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/request_test
tests_unit_http_request_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_request_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_request_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/suspend_test
tests_unit_http_suspend_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_suspend_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_suspend_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/upstream/client_test
tests_unit_http_upstream_client_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_upstream_client_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_upstream_client_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/watch/timer_wheel_test
tests_unit_http_watch_timer_wheel_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_watch_timer_wheel_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_watch_timer_wheel_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/watch/topics_test
tests_unit_http_watch_topics_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_watch_topics_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_watch_topics_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/watch/watchers_test
tests_unit_http_watch_watchers_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_watch_watchers_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_watch_watchers_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/app/options/config_test
tests_unit_app_options_config_test_CPPFLAGS = $(test_cppflags)
tests_unit_app_options_config_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_app_options_config_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/unit/app/options/server_url_test
tests_unit_app_options_server_url_test_CPPFLAGS = $(test_cppflags)
tests_unit_app_options_server_url_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_app_options_server_url_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/cli/changes_test
tests_cli_changes_test_CPPFLAGS = $(test_cppflags)
tests_cli_changes_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_cli_changes_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/cli/remote_test
tests_cli_remote_test_CPPFLAGS = $(test_cppflags)
tests_cli_remote_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_cli_remote_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/cli/remote_work_test
tests_cli_remote_work_test_CPPFLAGS = $(test_cppflags)
tests_cli_remote_work_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_cli_remote_work_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/changes_post_test
tests_rest_changes_post_test_CPPFLAGS = $(test_cppflags)
tests_rest_changes_post_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_changes_post_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/changes_test
tests_rest_changes_test_CPPFLAGS = $(test_cppflags)
tests_rest_changes_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_changes_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/clock_test
tests_rest_clock_test_CPPFLAGS = $(test_cppflags)
tests_rest_clock_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_clock_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/compact_load_test
tests_rest_compact_load_test_CPPFLAGS = $(test_cppflags)
tests_rest_compact_load_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_compact_load_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/compact_test
tests_rest_compact_test_CPPFLAGS = $(test_cppflags)
tests_rest_compact_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_compact_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/condition_test
tests_rest_condition_test_CPPFLAGS = $(test_cppflags)
tests_rest_condition_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_condition_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/crowd_test
tests_rest_connection_crowd_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_crowd_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_crowd_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/download_test
tests_rest_connection_download_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_download_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_download_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/flight_test
tests_rest_connection_flight_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_flight_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_flight_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/header_space_test
tests_rest_connection_header_space_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_header_space_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_header_space_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/keepalive_test
tests_rest_connection_keepalive_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_keepalive_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_keepalive_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/limits_test
tests_rest_connection_limits_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_limits_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_limits_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/line_test
tests_rest_connection_line_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_line_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/request_check_test
tests_rest_connection_request_check_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_request_check_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_request_check_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/shutdown_test
tests_rest_connection_shutdown_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_shutdown_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_shutdown_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/connection/slow_test
tests_rest_connection_slow_test_CPPFLAGS = $(test_cppflags)
tests_rest_connection_slow_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_connection_slow_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/cors_test
tests_rest_cors_test_CPPFLAGS = $(test_cppflags)
tests_rest_cors_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_cors_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/counter_test
tests_rest_counter_test_CPPFLAGS = $(test_cppflags)
tests_rest_counter_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_counter_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/durability_test
tests_rest_durability_test_CPPFLAGS = $(test_cppflags)
tests_rest_durability_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_durability_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/gzip_test
tests_rest_gzip_test_CPPFLAGS = $(test_cppflags)
tests_rest_gzip_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_gzip_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/host_test
tests_rest_host_test_CPPFLAGS = $(test_cppflags)
tests_rest_host_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_host_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/jq_test
tests_rest_jq_test_CPPFLAGS = $(test_cppflags)
tests_rest_jq_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_jq_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/kv_test
tests_rest_kv_test_CPPFLAGS = $(test_cppflags)
tests_rest_kv_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_kv_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/large_test
tests_rest_large_test_CPPFLAGS = $(test_cppflags)
tests_rest_large_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_large_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/list_test
tests_rest_list_test_CPPFLAGS = $(test_cppflags)
tests_rest_list_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_list_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/lost_page_test
tests_rest_lost_page_test_CPPFLAGS = $(test_cppflags)
tests_rest_lost_page_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_lost_page_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/many_test
tests_rest_many_test_CPPFLAGS = $(test_cppflags)
tests_rest_many_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_many_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/metrics_test
tests_rest_metrics_test_CPPFLAGS = $(test_cppflags)
tests_rest_metrics_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_metrics_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/reply_cache_test
tests_rest_reply_cache_test_CPPFLAGS = $(test_cppflags)
tests_rest_reply_cache_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_reply_cache_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/request_id_test
tests_rest_request_id_test_CPPFLAGS = $(test_cppflags)
tests_rest_request_id_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_request_id_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/resource_test
tests_rest_resource_test_CPPFLAGS = $(test_cppflags)
tests_rest_resource_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_resource_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/snapshot_damage_test
tests_rest_snapshot_damage_test_CPPFLAGS = $(test_cppflags)
tests_rest_snapshot_damage_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_snapshot_damage_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/timing_test
tests_rest_timing_test_CPPFLAGS = $(test_cppflags)
tests_rest_timing_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_timing_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/tokens_test
tests_rest_tokens_test_CPPFLAGS = $(test_cppflags)
tests_rest_tokens_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_tokens_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/transfer_test
tests_rest_transfer_test_CPPFLAGS = $(test_cppflags)
tests_rest_transfer_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_transfer_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/undo_test
tests_rest_undo_test_CPPFLAGS = $(test_cppflags)
tests_rest_undo_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_undo_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/wait_test
tests_rest_wait_test_CPPFLAGS = $(test_cppflags)
tests_rest_wait_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_wait_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/watch_test
tests_rest_watch_test_CPPFLAGS = $(test_cppflags)
tests_rest_watch_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_watch_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/durability/feed_kill_test
tests_durability_feed_kill_test_CPPFLAGS = $(test_cppflags)
tests_durability_feed_kill_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_durability_feed_kill_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/durability/kill_test
tests_durability_kill_test_CPPFLAGS = $(test_cppflags)
tests_durability_kill_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_durability_kill_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/durability/ttl_kill_test
tests_durability_ttl_kill_test_CPPFLAGS = $(test_cppflags)
tests_durability_ttl_kill_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_durability_ttl_kill_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/fuzz/api_fuzz
tests_fuzz_api_fuzz_SOURCES = %D%/fuzz/api_fuzz.c %D%/fuzz/fuzz.h $(fuzz_main)
tests_fuzz_api_fuzz_CPPFLAGS = $(test_cppflags)
tests_fuzz_api_fuzz_LDFLAGS = $(AM_LDFLAGS) $(fuzz_ldflags)
tests_fuzz_api_fuzz_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/fuzz/codec_fuzz
tests_fuzz_codec_fuzz_SOURCES = %D%/fuzz/codec_fuzz.c %D%/fuzz/fuzz.h $(fuzz_main)
tests_fuzz_codec_fuzz_CPPFLAGS = $(test_cppflags)
tests_fuzz_codec_fuzz_LDFLAGS = $(AM_LDFLAGS) $(fuzz_ldflags)
tests_fuzz_codec_fuzz_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/fuzz/http_fuzz
tests_fuzz_http_fuzz_SOURCES = %D%/fuzz/http_fuzz.c %D%/fuzz/fuzz.h $(fuzz_main)
tests_fuzz_http_fuzz_CPPFLAGS = $(test_cppflags)
tests_fuzz_http_fuzz_LDFLAGS = $(AM_LDFLAGS) $(fuzz_ldflags)
tests_fuzz_http_fuzz_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/fuzz/multipart_fuzz
tests_fuzz_multipart_fuzz_SOURCES = %D%/fuzz/multipart_fuzz.c %D%/fuzz/fuzz.h $(fuzz_main)
tests_fuzz_multipart_fuzz_CPPFLAGS = $(test_cppflags)
tests_fuzz_multipart_fuzz_LDFLAGS = $(AM_LDFLAGS) $(fuzz_ldflags)
tests_fuzz_multipart_fuzz_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/fuzz/record_fuzz
tests_fuzz_record_fuzz_SOURCES = %D%/fuzz/record_fuzz.c %D%/fuzz/fuzz.h $(fuzz_main)
tests_fuzz_record_fuzz_CPPFLAGS = $(test_cppflags)
tests_fuzz_record_fuzz_LDFLAGS = $(AM_LDFLAGS) $(fuzz_ldflags)
tests_fuzz_record_fuzz_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/fuzz/scan_fuzz
tests_fuzz_scan_fuzz_SOURCES = %D%/fuzz/scan_fuzz.c %D%/fuzz/fuzz.h $(fuzz_main)
tests_fuzz_scan_fuzz_CPPFLAGS = $(test_cppflags)
tests_fuzz_scan_fuzz_LDFLAGS = $(AM_LDFLAGS) $(fuzz_ldflags)
tests_fuzz_scan_fuzz_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/fuzz/target_fuzz
tests_fuzz_target_fuzz_SOURCES = %D%/fuzz/target_fuzz.c %D%/fuzz/fuzz.h $(fuzz_main)
tests_fuzz_target_fuzz_CPPFLAGS = $(test_cppflags)
tests_fuzz_target_fuzz_LDFLAGS = $(AM_LDFLAGS) $(fuzz_ldflags)
tests_fuzz_target_fuzz_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/fuzz/text_fuzz
tests_fuzz_text_fuzz_SOURCES = %D%/fuzz/text_fuzz.c %D%/fuzz/fuzz.h $(fuzz_main)
tests_fuzz_text_fuzz_CPPFLAGS = $(test_cppflags)
tests_fuzz_text_fuzz_LDFLAGS = $(AM_LDFLAGS) $(fuzz_ldflags)
tests_fuzz_text_fuzz_LDADD = libtestary.a $(upto_http) $(test_libs)

noinst_PROGRAMS += %D%/bench/bare_http
tests_bench_bare_http_LDADD = $(MICROHTTPD_LIBS)
