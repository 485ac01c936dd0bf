# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# HTTPS with one event loop and with four: its cost, and how evenly the TLS threads share it.

packages_of[https]=openssl

# Makes $work/tls.crt and $work/tls.key.
make_certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 \
		-subj /CN=localhost -keyout "$work/tls.key" -out "$work/tls.crt" 2>/dev/null
}

# Prints the processor time of each TLS thread of server $1, in nanoseconds.
list_tls_times() {
	local task
	for task in /proc/"${pid_of[$1]}"/task/*; do
		! grep -qsx tls "$task/comm" || cut -d ' ' -f 1 "$task/schedstat"
	done
}

# take_tls_turn CASE SERVER SETTING...
take_tls_turn() {
	list_tls_times "$2" >"$work/tls.times"
	take_turn "$@"
	sample "$1" "$2" 'busiest share' "$(list_tls_times "$2" | paste - "$work/tls.times" | awk '
		{ time = $1 - $2; sum += time; if (time > most) most = time }
		END { print 100 * most / sum }')"
}

# compare_tls_threads CASE THREADS
compare_tls_threads() {
	local set=(tls=1 keys=64 connections=64)
	is_wanted "$1" || return 0
	start_ours --tls-cert "$work/tls.crt" --tls-key "$work/tls.key" --threads "$2"
	fill_all "${ours[*]}" "${set[@]}"
	warm_up "${ours[*]}" "${set[@]}"
	in_rounds take_tls_turn "$1" "${ours[*]}" "${set[@]}"
	stop_servers
}

section_https() {
	can_have HTTPS openssl || return 0
	make_certificate
	compare_tls_threads 'HTTPS GET 100 B, one loop' 1
	compare_tls_threads 'HTTPS GET 100 B, four loops' 4
}

print_https_goals() {
	goal 'HTTPS, four loops: % of the TLS work in the busiest thread' most 35 \
		'HTTPS GET 100 B, four loops' 'busiest share'
}

print_https() {
	paragraph <<-'END'
		## HTTPS on several threads (`https`)

		The server runs one TLS thread for each event loop (`--threads`). 64 connections
		read 64 keys. The processor time includes their handshakes, with ECDSA.
	END
	print_costs https
	echo
	begin_table "% of the TLS threads' processor time" "${shown[@]}"
	stat_row 'the busiest thread, with four loops' 'HTTPS GET 100 B, four loops' \
		'busiest share'
}
