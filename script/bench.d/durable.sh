# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# PUT of 100 bytes, each on disk before its answer, of us and of others.

title_of[durable]='PUT of 100 bytes, on disk before the answer'

section_durable() {
	begin_section durable writes
	join_ours_and_bare
	join_webdis
	join_redis
	join_etcd
	run_section durable 1 16 64 256
}

print_durable() {
	cat <<-'END'
		The connections write 1,000 keys in turn. Each write is synced before its reply:
		ours with `--durability always`, redis with `appendfsync always`. `inline
		fdatasync` is the HTTP library with a write and a sync under one lock, so that
		each reply costs a sync. Ours and redis let all waiting writes share a sync, so
		they gain from more connections. A single connection has nothing to share, and
		ours also has to wake its commit thread. `redis-benchmark` speaks the protocol of
		redis, without HTTP, which shows how much HTTP costs.

	END
	print_standing durable 64 gain 'stores fewer a second' 'stores more a second'
	print_plot durable 'Durable PUTs per second over connections'
	print_table durable
}

draw_durable() {
	list_rates durable rps | draw durable lines 'Durable PUTs of 100 bytes per second' \
		connections requests/s
}
