# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The mixes of reads and updates of YCSB's workloads A, B and C.

packages_of[ycsb]='redis-server etcd-server'

section_ycsb() {
	local servers="${ours[*]} Redis etcd" workload distribution
	start_durable
	settings_of[etcd]+=" keys=$((keys / 20))"
	fill_all "$servers" "keys=$keys" connections=256
	warm_up "$servers" "keys=$keys"
	for workload in A:50 B:5 C:0; do
		for distribution in zipfian uniform; do
			compare "YCSB ${workload%:*}, $distribution" "$servers" "keys=$keys" \
				"writes=${workload#*:}" "distribution=$distribution"
		done
	done
	stop_servers
}

print_ycsb() {
	paragraph <<-'END'
		## Mixed reads and writes (`ycsb`)

		The mixes of YCSB: A has 50 % updates, B has 5 %, and C only reads. The zipfian
		constant is 0.99. There are a million keys and 64 connections, and the servers are
		as in `durable`. Unlike in YCSB, a value has 100 B and is replaced whole. etcd has
		only 50,000 keys, because it is slow to fill.
	END
	print_costs ycsb Redis etcd
}
