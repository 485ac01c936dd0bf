# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# GET of 100 bytes, of us and of others.

title_of[http]='GET of 100 bytes'

# Ours, which keeps no answer.
join_forgetful() {
	start_serve forgetful "$data/forgetful" env ARYAVARTH_HOT_BYTES=0 "$program"
	ask forgetful 201 -X PUT --data-binary "@$work/value" "${url_of[forgetful]}/keys/bench"
	join 'aryavarth --hot-bytes 0' forgetful 'GET /keys/bench' ''
}

section_http() {
	begin_section http reads
	join_ours_and_bare
	join_forgetful
	join_nginx
	join_webdis
	join_etcd
	run_section http 64
}

print_http() {
	cat <<-'END'
		64 connections read one key. Each sends its next request when it has a reply. The
		server caches short replies, so this is the cost of a key that is read often.
		`--hot-bytes 0` turns the cache off. That is the cost of any other key, whose line
		is read from the log and verified. `libmicrohttpd` is the HTTP library alone,
		which sends the same bytes: the difference to it is the cost of our code. nginx
		serves a file that it keeps open. The processor time of webdis includes that of
		its redis. etcd is asked through its JSON gateway, and through version 2 of its
		API.

	END
	print_standing http 64 cost 'takes less processor time per request' \
		'takes more processor time per request'
	print_plot http 'Processor time per GET, relative to ours'
	print_table http
}

draw_http() {
	list_labels http | while read -r label; do
		printf '%s\t%s\n' "$label" "$(median "http:64:$label:dearer")"
	done | draw http bars 'Processor time per GET of 100 bytes' \
		'processor time per request, ours = 1' ''
}
