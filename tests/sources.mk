# SPDX-License-Identifier: MIT
# Written by build-aux/sources; run that after adding, moving or removing a file.
testlib_sources = \
	%D%/lib/api_fixture.c \
	%D%/lib/api_fixture.h \
	%D%/lib/api_rules.c \
	%D%/lib/api_rules.h \
	%D%/lib/certificates.c \
	%D%/lib/certificates.h \
	%D%/lib/change_writer.c \
	%D%/lib/change_writer.h \
	%D%/lib/changes.c \
	%D%/lib/changes.h \
	%D%/lib/client.c \
	%D%/lib/client.h \
	%D%/lib/codec_cases.c \
	%D%/lib/codec_cases.h \
	%D%/lib/codec_check.c \
	%D%/lib/codec_check.h \
	%D%/lib/codec_oracle.c \
	%D%/lib/codec_oracle.h \
	%D%/lib/compaction.c \
	%D%/lib/compaction.h \
	%D%/lib/crash_bugs.c \
	%D%/lib/crash_bugs.h \
	%D%/lib/crash_check.c \
	%D%/lib/crash_check.h \
	%D%/lib/crash_oracle.c \
	%D%/lib/crash_oracle.h \
	%D%/lib/crash_script.c \
	%D%/lib/crash_script.h \
	%D%/lib/crash_writes.c \
	%D%/lib/crash_writes.h \
	%D%/lib/damage.c \
	%D%/lib/damage.h \
	%D%/lib/damage_store.c \
	%D%/lib/damage_store.h \
	%D%/lib/exchange.c \
	%D%/lib/exchange.h \
	%D%/lib/fault_env.c \
	%D%/lib/fault_env.h \
	%D%/lib/fault_rows.c \
	%D%/lib/fault_rows.h \
	%D%/lib/follower.c \
	%D%/lib/follower.h \
	%D%/lib/gunzip.c \
	%D%/lib/gunzip.h \
	%D%/lib/heal.c \
	%D%/lib/heal.h \
	%D%/lib/hold.c \
	%D%/lib/hold.h \
	%D%/lib/intake.c \
	%D%/lib/intake.h \
	%D%/lib/known.c \
	%D%/lib/known.h \
	%D%/lib/large.c \
	%D%/lib/large.h \
	%D%/lib/life.c \
	%D%/lib/life.h \
	%D%/lib/lines.c \
	%D%/lib/lines.h \
	%D%/lib/load.c \
	%D%/lib/load.h \
	%D%/lib/log_keys.c \
	%D%/lib/log_keys.h \
	%D%/lib/machine.c \
	%D%/lib/machine.h \
	%D%/lib/node.c \
	%D%/lib/node.h \
	%D%/lib/probe.c \
	%D%/lib/probe.h \
	%D%/lib/program.c \
	%D%/lib/program.h \
	%D%/lib/recorder.c \
	%D%/lib/recorder.h \
	%D%/lib/rest.c \
	%D%/lib/rest.h \
	%D%/lib/sanitizer.h \
	%D%/lib/script.c \
	%D%/lib/script.h \
	%D%/lib/service.c \
	%D%/lib/service.h \
	%D%/lib/settings.h \
	%D%/lib/shared_machine.c \
	%D%/lib/shared_machine.h \
	%D%/lib/shared_model.c \
	%D%/lib/shared_model.h \
	%D%/lib/shared_script.c \
	%D%/lib/shared_script.h \
	%D%/lib/shared_writes.c \
	%D%/lib/shared_writes.h \
	%D%/lib/sim_cluster.c \
	%D%/lib/sim_cluster.h \
	%D%/lib/sim_crash.c \
	%D%/lib/sim_crash.h \
	%D%/lib/sim_disk.c \
	%D%/lib/sim_disk.h \
	%D%/lib/sim_env.c \
	%D%/lib/sim_env.h \
	%D%/lib/sim_members.c \
	%D%/lib/sim_members.h \
	%D%/lib/sim_message.c \
	%D%/lib/sim_message.h \
	%D%/lib/sim_record.c \
	%D%/lib/sim_record.h \
	%D%/lib/sim_thread.c \
	%D%/lib/sim_thread.h \
	%D%/lib/sim_thread_locks.h \
	%D%/lib/sim_thread_use.h \
	%D%/lib/store_files.c \
	%D%/lib/store_files.h \
	%D%/lib/store_helper.c \
	%D%/lib/store_helper.h \
	%D%/lib/stream.c \
	%D%/lib/stream.h \
	%D%/lib/stub.c \
	%D%/lib/stub.h \
	%D%/lib/test.c \
	%D%/lib/test.h \
	%D%/lib/tmpdir.c \
	%D%/lib/tmpdir.h \
	%D%/lib/wire.c \
	%D%/lib/wire.h \
	%D%/lib/write_batch.c \
	%D%/lib/write_batch.h
shell_tests = \
	%D%/cli/backup.sh \
	%D%/cli/by.sh \
	%D%/cli/bytes.sh \
	%D%/cli/cluster.sh \
	%D%/cli/cluster_check.sh \
	%D%/cli/cluster_clocks.sh \
	%D%/cli/cluster_copy.sh \
	%D%/cli/cluster_faults.sh \
	%D%/cli/cluster_full.sh \
	%D%/cli/cluster_history.sh \
	%D%/cli/cluster_join.sh \
	%D%/cli/cluster_lead.sh \
	%D%/cli/cluster_locks.sh \
	%D%/cli/cluster_notices.sh \
	%D%/cli/cluster_places.sh \
	%D%/cli/cluster_purge.sh \
	%D%/cli/cluster_reader.sh \
	%D%/cli/cluster_slow.sh \
	%D%/cli/cluster_slow_clients.sh \
	%D%/cli/cluster_stop.sh \
	%D%/cli/cluster_upload.sh \
	%D%/cli/compact.sh \
	%D%/cli/completion.sh \
	%D%/cli/contract.sh \
	%D%/cli/damage.sh \
	%D%/cli/docs.sh \
	%D%/cli/environment.sh \
	%D%/cli/full.sh \
	%D%/cli/heal.sh \
	%D%/cli/heal_unread.sh \
	%D%/cli/help.sh \
	%D%/cli/history.sh \
	%D%/cli/history_full.sh \
	%D%/cli/import_order.sh \
	%D%/cli/import_recipes.sh \
	%D%/cli/large.sh \
	%D%/cli/list.sh \
	%D%/cli/list_all.sh \
	%D%/cli/lock.sh \
	%D%/cli/locks.sh \
	%D%/cli/lost_disk.sh \
	%D%/cli/lost_line.sh \
	%D%/cli/members.sh \
	%D%/cli/move.sh \
	%D%/cli/move_backups.sh \
	%D%/cli/move_clients.sh \
	%D%/cli/move_copies.sh \
	%D%/cli/move_owners.sh \
	%D%/cli/move_refused.sh \
	%D%/cli/output.sh \
	%D%/cli/pass_on.sh \
	%D%/cli/pass_on_large.sh \
	%D%/cli/pass_on_lists.sh \
	%D%/cli/peers.sh \
	%D%/cli/prefix_token.sh \
	%D%/cli/proxy_clients.sh \
	%D%/cli/proxy_tokens.sh \
	%D%/cli/refused_lines.sh \
	%D%/cli/remote.sh \
	%D%/cli/remote_import.sh \
	%D%/cli/renew.sh \
	%D%/cli/replace.sh \
	%D%/cli/salvage.sh \
	%D%/cli/script_cluster.sh \
	%D%/cli/script_server.sh \
	%D%/cli/serve.sh \
	%D%/cli/served_options.sh \
	%D%/cli/snapshot.sh \
	%D%/cli/strace_faults.sh \
	%D%/cli/strace_order.sh \
	%D%/cli/takeover.sh \
	%D%/cli/terraform.sh \
	%D%/cli/text_forms.sh \
	%D%/cli/tls.sh \
	%D%/cli/tls_ca.sh \
	%D%/cli/tmpfs.sh \
	%D%/cli/token.sh \
	%D%/cli/transfer.sh \
	%D%/cli/ttl.sh \
	%D%/cli/undo.sh \
	%D%/cli/undo_restored.sh \
	%D%/cli/usage.sh \
	%D%/cli/verify.sh \
	%D%/cli/watch.sh \
	%D%/contract/generated.sh \
	%D%/contract/lint.sh \
	%D%/contract/properties.sh \
	%D%/contract/recorded.sh \
	%D%/limit_test.sh \
	%D%/model/moves_test.sh \
	%D%/model/places_test.sh \
	%D%/reach_test.sh \
	%D%/seam_test.sh \
	%D%/tidy_test.sh \
	%D%/together/random_test.sh \
	%D%/together/suite_test.sh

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

check_PROGRAMS += %D%/unit/base/prefixes_test
tests_unit_base_prefixes_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_prefixes_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_prefixes_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/sha2_test
tests_unit_base_sha2_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_sha2_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_sha2_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/status_test
tests_unit_base_status_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_status_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_status_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/tag_test
tests_unit_base_tag_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_tag_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_tag_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/base/utf8_test
tests_unit_base_utf8_test_CPPFLAGS = $(test_cppflags)
tests_unit_base_utf8_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_base_utf8_test_LDADD = libtestary.a $(upto_base) $(test_libs)

check_PROGRAMS += %D%/unit/env/client_test
tests_unit_env_client_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_client_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_client_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/flight_test
tests_unit_env_flight_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_flight_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_flight_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/input_test
tests_unit_env_input_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_input_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_input_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/link_test
tests_unit_env_link_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_link_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_link_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/net_test
tests_unit_env_net_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_net_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_net_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/notify_test
tests_unit_env_notify_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_notify_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_notify_test_LDADD = libtestary.a $(upto_env) $(test_libs)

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

check_PROGRAMS += %D%/unit/env/sockets_test
tests_unit_env_sockets_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_sockets_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_sockets_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/thread_test
tests_unit_env_thread_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_thread_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_thread_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/tls_front_test
tests_unit_env_tls_front_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_tls_front_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_tls_front_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/tls_identity_test
tests_unit_env_tls_identity_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_tls_identity_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_tls_identity_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/env/wake_test
tests_unit_env_wake_test_CPPFLAGS = $(test_cppflags)
tests_unit_env_wake_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_env_wake_test_LDADD = libtestary.a $(upto_env) $(test_libs)

check_PROGRAMS += %D%/unit/log/by_line_test
tests_unit_log_by_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_by_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_by_line_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/change_line_test
tests_unit_log_change_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_change_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_change_line_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/change_refused_test
tests_unit_log_change_refused_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_change_refused_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_change_refused_test_LDADD = libtestary.a $(upto_log) $(test_libs)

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

check_PROGRAMS += %D%/unit/log/intact_test
tests_unit_log_intact_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_intact_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_intact_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/lines_test
tests_unit_log_lines_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_lines_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_lines_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/members_test
tests_unit_log_members_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_members_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_members_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/meta_test
tests_unit_log_meta_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_meta_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_meta_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/name_test
tests_unit_log_name_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_name_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_name_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/object_scan_test
tests_unit_log_object_scan_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_object_scan_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_object_scan_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/parts_line_test
tests_unit_log_parts_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_parts_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_parts_line_test_LDADD = libtestary.a $(upto_log) $(test_libs)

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

check_PROGRAMS += %D%/unit/log/shared_line_test
tests_unit_log_shared_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_shared_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_shared_line_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/spoilt_line_test
tests_unit_log_spoilt_line_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_spoilt_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_spoilt_line_test_LDADD = libtestary.a $(upto_log) $(test_libs)

check_PROGRAMS += %D%/unit/log/watermark_test
tests_unit_log_watermark_test_CPPFLAGS = $(test_cppflags)
tests_unit_log_watermark_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_log_watermark_test_LDADD = libtestary.a $(upto_log) $(test_libs)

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

check_PROGRAMS += %D%/unit/store/group_test
tests_unit_store_group_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_group_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_group_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/inventory_test
tests_unit_store_inventory_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_inventory_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_inventory_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/kept_test
tests_unit_store_kept_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_kept_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_kept_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/logs_test
tests_unit_store_logs_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_logs_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_logs_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/node_file_test
tests_unit_store_node_file_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_node_file_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_node_file_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/past_sort_test
tests_unit_store_past_sort_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_past_sort_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_past_sort_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/store/plan_test
tests_unit_store_plan_test_CPPFLAGS = $(test_cppflags)
tests_unit_store_plan_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_store_plan_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/unit/replica/clocks_test
tests_unit_replica_clocks_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_clocks_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_clocks_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/replica/consensus_test
tests_unit_replica_consensus_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_consensus_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_consensus_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/replica/inbox_test
tests_unit_replica_inbox_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_inbox_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_inbox_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/replica/peers_test
tests_unit_replica_peers_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_peers_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_peers_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/replica/raft_memory_test
tests_unit_replica_raft_memory_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_raft_memory_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_raft_memory_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/replica/raft_message_test
tests_unit_replica_raft_message_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_raft_message_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_raft_message_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/replica/solo_test
tests_unit_replica_solo_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_solo_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_solo_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/replica/term_test
tests_unit_replica_term_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_term_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_term_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/replica/wire_test
tests_unit_replica_wire_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_wire_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_wire_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/replica/write_text_test
tests_unit_replica_write_text_test_CPPFLAGS = $(test_cppflags)
tests_unit_replica_write_text_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_replica_write_text_test_LDADD = libtestary.a $(upto_replica) $(test_libs)

check_PROGRAMS += %D%/unit/api/access_log_test
tests_unit_api_access_log_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_access_log_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_access_log_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/access_test
tests_unit_api_access_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_access_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_access_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/admin_test
tests_unit_api_admin_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_admin_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_admin_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/advice_test
tests_unit_api_advice_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_advice_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_advice_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/answer_test
tests_unit_api_answer_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_answer_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_answer_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/api_test
tests_unit_api_api_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_api_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_api_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/batch_test
tests_unit_api_batch_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_batch_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_batch_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/change_text_test
tests_unit_api_change_text_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_change_text_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_change_text_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/changes_test
tests_unit_api_changes_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_changes_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_changes_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/condition_test
tests_unit_api_condition_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_condition_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_condition_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/cors_test
tests_unit_api_cors_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_cors_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_cors_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/date_test
tests_unit_api_date_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_date_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_date_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/digest_test
tests_unit_api_digest_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_digest_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_digest_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/durability_test
tests_unit_api_durability_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_durability_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_durability_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/encoding_test
tests_unit_api_encoding_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_encoding_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_encoding_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/fault_test
tests_unit_api_fault_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_fault_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_fault_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/field_test
tests_unit_api_field_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_field_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_field_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/form_test
tests_unit_api_form_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_form_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_form_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/form_type_test
tests_unit_api_form_type_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_form_type_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_form_type_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/forwarded_test
tests_unit_api_forwarded_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_forwarded_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_forwarded_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/health_test
tests_unit_api_health_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_health_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_health_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/host_test
tests_unit_api_host_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_host_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_host_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/kept_test
tests_unit_api_kept_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_kept_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_kept_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/keys_b64_test
tests_unit_api_keys_b64_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_keys_b64_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_keys_b64_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/kv_date_test
tests_unit_api_kv_date_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_kv_date_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_kv_date_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/kv_lock_test
tests_unit_api_kv_lock_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_kv_lock_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_kv_lock_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/kv_pin_test
tests_unit_api_kv_pin_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_kv_pin_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_kv_pin_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/kv_test
tests_unit_api_kv_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_kv_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_kv_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/kv_ttl_test
tests_unit_api_kv_ttl_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_kv_ttl_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_kv_ttl_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/kv_upload_test
tests_unit_api_kv_upload_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_kv_upload_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_kv_upload_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/list_add_test
tests_unit_api_list_add_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_list_add_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_list_add_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/list_count_test
tests_unit_api_list_count_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_list_count_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_list_count_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/list_model_test
tests_unit_api_list_model_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_list_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_list_model_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/list_over_test
tests_unit_api_list_over_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_list_over_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_list_over_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/list_pages_test
tests_unit_api_list_pages_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_list_pages_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_list_pages_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/list_remove_test
tests_unit_api_list_remove_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_list_remove_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_list_remove_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/list_test
tests_unit_api_list_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_list_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_list_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/media_test
tests_unit_api_media_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_media_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_media_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/memory_test
tests_unit_api_memory_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_memory_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_memory_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/metrics_test
tests_unit_api_metrics_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_metrics_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_metrics_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/multipart_test
tests_unit_api_multipart_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_multipart_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_multipart_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/pages_test
tests_unit_api_pages_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_pages_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_pages_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/pass_on_test
tests_unit_api_pass_on_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_pass_on_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_pass_on_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/prefer_test
tests_unit_api_prefer_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_prefer_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_prefer_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/problem_test
tests_unit_api_problem_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_problem_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_problem_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/query_test
tests_unit_api_query_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_query_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_query_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/range_test
tests_unit_api_range_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_range_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_range_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/request_id_test
tests_unit_api_request_id_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_request_id_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_request_id_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/route_test
tests_unit_api_route_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_route_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_route_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/target_test
tests_unit_api_target_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_target_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_target_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/timing_test
tests_unit_api_timing_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_timing_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_timing_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/tokens_test
tests_unit_api_tokens_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_tokens_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_tokens_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/value_headers_test
tests_unit_api_value_headers_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_value_headers_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_value_headers_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/api/when_test
tests_unit_api_when_test_CPPFLAGS = $(test_cppflags)
tests_unit_api_when_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_api_when_test_LDADD = libtestary.a $(upto_api) $(test_libs)

check_PROGRAMS += %D%/unit/http/acceptor_test
tests_unit_http_acceptor_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_acceptor_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_acceptor_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/body_test
tests_unit_http_body_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_body_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_body_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/cold_test
tests_unit_http_cold_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_cold_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_cold_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/courier_test
tests_unit_http_courier_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_courier_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_courier_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/deadline_test
tests_unit_http_deadline_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_deadline_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_deadline_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/early_test
tests_unit_http_early_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_early_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_early_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/hand_over_test
tests_unit_http_hand_over_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_hand_over_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_hand_over_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/header_space_test
tests_unit_http_header_space_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_header_space_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_header_space_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/held_test
tests_unit_http_held_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_held_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_held_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/intake_test
tests_unit_http_intake_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_intake_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_intake_test_LDADD = libtestary.a $(upto_http) $(test_libs)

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

check_PROGRAMS += %D%/unit/http/timers_test
tests_unit_http_timers_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_timers_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_timers_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/topics_test
tests_unit_http_topics_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_topics_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_topics_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/waiting_test
tests_unit_http_waiting_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_waiting_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_waiting_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/http/watchers_test
tests_unit_http_watchers_test_CPPFLAGS = $(test_cppflags)
tests_unit_http_watchers_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_http_watchers_test_LDADD = libtestary.a $(upto_http) $(test_libs)

check_PROGRAMS += %D%/unit/app/config_test
tests_unit_app_config_test_CPPFLAGS = $(test_cppflags)
tests_unit_app_config_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_app_config_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/unit/app/server_url_test
tests_unit_app_server_url_test_CPPFLAGS = $(test_cppflags)
tests_unit_app_server_url_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_app_server_url_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/store/batch_test
tests_store_batch_test_CPPFLAGS = $(test_cppflags)
tests_store_batch_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_batch_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/clock_test
tests_store_clock_test_CPPFLAGS = $(test_cppflags)
tests_store_clock_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_clock_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/compact_beside_test
tests_store_compact_beside_test_CPPFLAGS = $(test_cppflags)
tests_store_compact_beside_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_compact_beside_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/compact_crash_test
tests_store_compact_crash_test_CPPFLAGS = $(test_cppflags)
tests_store_compact_crash_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_compact_crash_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/compact_test
tests_store_compact_test_CPPFLAGS = $(test_cppflags)
tests_store_compact_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_compact_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/compact_wish_test
tests_store_compact_wish_test_CPPFLAGS = $(test_cppflags)
tests_store_compact_wish_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_compact_wish_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/concurrent_test
tests_store_concurrent_test_CPPFLAGS = $(test_cppflags)
tests_store_concurrent_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_concurrent_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/content_test
tests_store_content_test_CPPFLAGS = $(test_cppflags)
tests_store_content_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_content_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/copy_fault_test
tests_store_copy_fault_test_CPPFLAGS = $(test_cppflags)
tests_store_copy_fault_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_copy_fault_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/crash_bugs_test
tests_store_crash_bugs_test_CPPFLAGS = $(test_cppflags)
tests_store_crash_bugs_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_crash_bugs_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/crash_test
tests_store_crash_test_CPPFLAGS = $(test_cppflags)
tests_store_crash_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_crash_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/damage_test
tests_store_damage_test_CPPFLAGS = $(test_cppflags)
tests_store_damage_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_damage_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/damages_test
tests_store_damages_test_CPPFLAGS = $(test_cppflags)
tests_store_damages_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_damages_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/durability_test
tests_store_durability_test_CPPFLAGS = $(test_cppflags)
tests_store_durability_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_durability_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/expire_test
tests_store_expire_test_CPPFLAGS = $(test_cppflags)
tests_store_expire_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_expire_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/fault_test
tests_store_fault_test_CPPFLAGS = $(test_cppflags)
tests_store_fault_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_fault_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/feed_beside_test
tests_store_feed_beside_test_CPPFLAGS = $(test_cppflags)
tests_store_feed_beside_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_feed_beside_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/feed_model_test
tests_store_feed_model_test_CPPFLAGS = $(test_cppflags)
tests_store_feed_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_feed_model_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/feed_test
tests_store_feed_test_CPPFLAGS = $(test_cppflags)
tests_store_feed_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_feed_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/forgotten_test
tests_store_forgotten_test_CPPFLAGS = $(test_cppflags)
tests_store_forgotten_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_forgotten_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/gather_test
tests_store_gather_test_CPPFLAGS = $(test_cppflags)
tests_store_gather_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_gather_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/history_damage_test
tests_store_history_damage_test_CPPFLAGS = $(test_cppflags)
tests_store_history_damage_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_history_damage_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/history_random_test
tests_store_history_random_test_CPPFLAGS = $(test_cppflags)
tests_store_history_random_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_history_random_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/history_test
tests_store_history_test_CPPFLAGS = $(test_cppflags)
tests_store_history_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_history_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/identity_test
tests_store_identity_test_CPPFLAGS = $(test_cppflags)
tests_store_identity_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_identity_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/intake_model_test
tests_store_intake_model_test_CPPFLAGS = $(test_cppflags)
tests_store_intake_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_intake_model_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/intake_order_test
tests_store_intake_order_test_CPPFLAGS = $(test_cppflags)
tests_store_intake_order_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_intake_order_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/intake_reset_test
tests_store_intake_reset_test_CPPFLAGS = $(test_cppflags)
tests_store_intake_reset_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_intake_reset_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/intake_test
tests_store_intake_test_CPPFLAGS = $(test_cppflags)
tests_store_intake_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_intake_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/loader_test
tests_store_loader_test_CPPFLAGS = $(test_cppflags)
tests_store_loader_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_loader_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/memory_test
tests_store_memory_test_CPPFLAGS = $(test_cppflags)
tests_store_memory_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_memory_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/merge_long_lines_test
tests_store_merge_long_lines_test_CPPFLAGS = $(test_cppflags)
tests_store_merge_long_lines_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_merge_long_lines_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/model_test
tests_store_model_test_CPPFLAGS = $(test_cppflags)
tests_store_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_model_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/mounts_test
tests_store_mounts_test_CPPFLAGS = $(test_cppflags)
tests_store_mounts_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_mounts_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/partial_test
tests_store_partial_test_CPPFLAGS = $(test_cppflags)
tests_store_partial_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_partial_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/parts_beside_test
tests_store_parts_beside_test_CPPFLAGS = $(test_cppflags)
tests_store_parts_beside_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_parts_beside_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/parts_groups_test
tests_store_parts_groups_test_CPPFLAGS = $(test_cppflags)
tests_store_parts_groups_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_parts_groups_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/parts_test
tests_store_parts_test_CPPFLAGS = $(test_cppflags)
tests_store_parts_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_parts_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/past_bounds_test
tests_store_past_bounds_test_CPPFLAGS = $(test_cppflags)
tests_store_past_bounds_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_past_bounds_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/past_clock_test
tests_store_past_clock_test_CPPFLAGS = $(test_cppflags)
tests_store_past_clock_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_past_clock_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/past_model_test
tests_store_past_model_test_CPPFLAGS = $(test_cppflags)
tests_store_past_model_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_past_model_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/past_table_test
tests_store_past_table_test_CPPFLAGS = $(test_cppflags)
tests_store_past_table_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_past_table_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/places_crash_test
tests_store_places_crash_test_CPPFLAGS = $(test_cppflags)
tests_store_places_crash_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_places_crash_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/places_shared_test
tests_store_places_shared_test_CPPFLAGS = $(test_cppflags)
tests_store_places_shared_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_places_shared_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/places_test
tests_store_places_test_CPPFLAGS = $(test_cppflags)
tests_store_places_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_places_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/preallocate_test
tests_store_preallocate_test_CPPFLAGS = $(test_cppflags)
tests_store_preallocate_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_preallocate_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/purge_test
tests_store_purge_test_CPPFLAGS = $(test_cppflags)
tests_store_purge_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_purge_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/recover_test
tests_store_recover_test_CPPFLAGS = $(test_cppflags)
tests_store_recover_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_recover_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/remains_test
tests_store_remains_test_CPPFLAGS = $(test_cppflags)
tests_store_remains_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_remains_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/rules_test
tests_store_rules_test_CPPFLAGS = $(test_cppflags)
tests_store_rules_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_rules_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/running_copy_test
tests_store_running_copy_test_CPPFLAGS = $(test_cppflags)
tests_store_running_copy_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_running_copy_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/salvage_list_test
tests_store_salvage_list_test_CPPFLAGS = $(test_cppflags)
tests_store_salvage_list_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_salvage_list_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/salvage_test
tests_store_salvage_test_CPPFLAGS = $(test_cppflags)
tests_store_salvage_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_salvage_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/scan_test
tests_store_scan_test_CPPFLAGS = $(test_cppflags)
tests_store_scan_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_scan_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/scrub_test
tests_store_scrub_test_CPPFLAGS = $(test_cppflags)
tests_store_scrub_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_scrub_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/seed_bugs_test
tests_store_seed_bugs_test_CPPFLAGS = $(test_cppflags)
tests_store_seed_bugs_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_seed_bugs_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/seq_test
tests_store_seq_test_CPPFLAGS = $(test_cppflags)
tests_store_seq_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_seq_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/shared_bugs_test
tests_store_shared_bugs_test_CPPFLAGS = $(test_cppflags)
tests_store_shared_bugs_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_shared_bugs_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/shared_crash_test
tests_store_shared_crash_test_CPPFLAGS = $(test_cppflags)
tests_store_shared_crash_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_shared_crash_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/shared_expiry_test
tests_store_shared_expiry_test_CPPFLAGS = $(test_cppflags)
tests_store_shared_expiry_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_shared_expiry_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/shared_fault_test
tests_store_shared_fault_test_CPPFLAGS = $(test_cppflags)
tests_store_shared_fault_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_shared_fault_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/shared_test
tests_store_shared_test_CPPFLAGS = $(test_cppflags)
tests_store_shared_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_shared_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/snapshot_logs_test
tests_store_snapshot_logs_test_CPPFLAGS = $(test_cppflags)
tests_store_snapshot_logs_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_snapshot_logs_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/snapshot_random_test
tests_store_snapshot_random_test_CPPFLAGS = $(test_cppflags)
tests_store_snapshot_random_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_snapshot_random_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/snapshot_shared_test
tests_store_snapshot_shared_test_CPPFLAGS = $(test_cppflags)
tests_store_snapshot_shared_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_snapshot_shared_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/snapshot_test
tests_store_snapshot_test_CPPFLAGS = $(test_cppflags)
tests_store_snapshot_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_snapshot_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/states_test
tests_store_states_test_CPPFLAGS = $(test_cppflags)
tests_store_states_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_states_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/text_forms_test
tests_store_text_forms_test_CPPFLAGS = $(test_cppflags)
tests_store_text_forms_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_text_forms_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/verify_test
tests_store_verify_test_CPPFLAGS = $(test_cppflags)
tests_store_verify_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_verify_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/watermark_file_test
tests_store_watermark_file_test_CPPFLAGS = $(test_cppflags)
tests_store_watermark_file_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_watermark_file_test_LDADD = libtestary.a $(upto_store) $(test_libs)

check_PROGRAMS += %D%/store/wish_test
tests_store_wish_test_CPPFLAGS = $(test_cppflags)
tests_store_wish_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_store_wish_test_LDADD = libtestary.a $(upto_store) $(test_libs)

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

check_PROGRAMS += %D%/rest/cors_test
tests_rest_cors_test_CPPFLAGS = $(test_cppflags)
tests_rest_cors_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_cors_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/counter_test
tests_rest_counter_test_CPPFLAGS = $(test_cppflags)
tests_rest_counter_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_counter_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/crowd_test
tests_rest_crowd_test_CPPFLAGS = $(test_cppflags)
tests_rest_crowd_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_crowd_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/download_test
tests_rest_download_test_CPPFLAGS = $(test_cppflags)
tests_rest_download_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_download_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/durability_test
tests_rest_durability_test_CPPFLAGS = $(test_cppflags)
tests_rest_durability_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_durability_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/flight_test
tests_rest_flight_test_CPPFLAGS = $(test_cppflags)
tests_rest_flight_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_flight_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/gzip_test
tests_rest_gzip_test_CPPFLAGS = $(test_cppflags)
tests_rest_gzip_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_gzip_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/header_space_test
tests_rest_header_space_test_CPPFLAGS = $(test_cppflags)
tests_rest_header_space_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_header_space_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/host_test
tests_rest_host_test_CPPFLAGS = $(test_cppflags)
tests_rest_host_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_host_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/jq_test
tests_rest_jq_test_CPPFLAGS = $(test_cppflags)
tests_rest_jq_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_jq_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/keepalive_test
tests_rest_keepalive_test_CPPFLAGS = $(test_cppflags)
tests_rest_keepalive_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_keepalive_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/kv_test
tests_rest_kv_test_CPPFLAGS = $(test_cppflags)
tests_rest_kv_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_kv_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/large_test
tests_rest_large_test_CPPFLAGS = $(test_cppflags)
tests_rest_large_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_large_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/limits_test
tests_rest_limits_test_CPPFLAGS = $(test_cppflags)
tests_rest_limits_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_limits_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/line_test
tests_rest_line_test_CPPFLAGS = $(test_cppflags)
tests_rest_line_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_line_test_LDADD = libtestary.a $(upto_app) $(test_libs)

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

check_PROGRAMS += %D%/rest/request_check_test
tests_rest_request_check_test_CPPFLAGS = $(test_cppflags)
tests_rest_request_check_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_request_check_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/request_id_test
tests_rest_request_id_test_CPPFLAGS = $(test_cppflags)
tests_rest_request_id_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_request_id_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/resource_test
tests_rest_resource_test_CPPFLAGS = $(test_cppflags)
tests_rest_resource_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_resource_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/shutdown_test
tests_rest_shutdown_test_CPPFLAGS = $(test_cppflags)
tests_rest_shutdown_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_shutdown_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/rest/slow_test
tests_rest_slow_test_CPPFLAGS = $(test_cppflags)
tests_rest_slow_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_rest_slow_test_LDADD = libtestary.a $(upto_app) $(test_libs)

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

check_PROGRAMS += %D%/kill/feed_kill_test
tests_kill_feed_kill_test_CPPFLAGS = $(test_cppflags)
tests_kill_feed_kill_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_kill_feed_kill_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/kill/kill_test
tests_kill_kill_test_CPPFLAGS = $(test_cppflags)
tests_kill_kill_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_kill_kill_test_LDADD = libtestary.a $(upto_app) $(test_libs)

check_PROGRAMS += %D%/kill/ttl_kill_test
tests_kill_ttl_kill_test_CPPFLAGS = $(test_cppflags)
tests_kill_ttl_kill_test_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_kill_ttl_kill_test_LDADD = libtestary.a $(upto_app) $(test_libs)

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
