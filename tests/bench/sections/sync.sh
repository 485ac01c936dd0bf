# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The first sync of a small prefix beside a list of its keys, as the store grows; its bytes with
# and without compression; a full backup.

packages_of[sync]=
keys_of_user=20
sync_cases=('first sync, 100,000 keys' 'first sync, a million keys' 'first sync, 10 million keys')
gzip_case='first sync of 1,000 keys'
syncs_max=200              # in a turn
declare -A syncs_of=()     # server -> how many fit into a turn

# ask_for_users SERVER 'PATH?' COUNT OUT: a request for the prefix of each of COUNT users. A feed
# ends its connection, so each list gets a new connection too.
ask_for_users() {
	local first=$((round * syncs_max % (users - syncs_max + 1)))
	run_client "$4" curl -sSf --fail-early --noproxy '*' -H 'Connection: close' \
		"${url_of[$1]}/${2}prefix=user/[$first-$((first + $3 - 1))]/" ||
		fail_showing "$4" "$1 did not answer as it should"
}

# fetch SERVER PATH OUT CURL-ARGUMENT...: sets $fetched_seconds, and $fetched_bytes to the size of
# the body as it was sent.
fetch() {
	run_client "$work/fetched" curl -sSf --noproxy '*' -o "$3" "${@:4}" \
		-w '%{time_total} %{size_download}\n' "${url_of[$1]}/$2" ||
		fail_showing "$work/fetched" "$1 did not answer as it should"
	read -r fetched_seconds fetched_bytes <"$work/fetched"
}

# check_syncs SERVER COUNT: the feeds have what the first COUNT lists have.
check_syncs() {
	jq -c 'select(.cmd == "Set") | [.key, .seq, .value]' "$work/feeds" | sort >"$work/synced"
	jq -cs ".[:$2][].keys[] | [.key, .seq, .value]" "$work/lists" | sort >"$work/listed"
	cmp "$work/synced" "$work/listed" && (($(wc -l <"$work/synced") == $2 * keys_of_user)) ||
		fail_server "$1" "has other keys in its feeds than in its lists"
}

take_sync_turn() {
	local name=$2 count=${syncs_of[$2]} used_us sync_us list_us
	count_cpu "$name" ask_for_users "$name" 'changes?' "$count" "$work/feeds"
	sync_us=$((used_us / count))
	count_cpu "$name" ask_for_users "$name" 'keys?include=value&' "$syncs_max" "$work/lists"
	list_us=$((used_us / syncs_max))
	check_syncs "$name" "$count"
	sample "$1" "$name" sync "$sync_us"
	sample "$1" "$name" list "$list_us"
	sample "$1" "$name" 'sync / list' "$sync_us / $list_us"
	echo "    $1, round $round, $name: $sync_us us, a list $list_us us"
}

# A program of --before may need seconds for one sync, so a first one shows how many fit a turn.
compare_syncs() {
	local name used_us count
	is_wanted "$1" || return 0
	for name in "${ours[@]}"; do
		count_cpu "$name" ask_for_users "$name" 'changes?' 1 "$work/feeds"
		count=$((turn_ms * 1000 / used_us + 1))
		syncs_of[$name]=$((count < syncs_max ? count : syncs_max))
	done
	in_rounds take_sync_turn "$1" "${ours[*]}"
}

# back_up CASE SERVER
back_up() {
	local begin
	begin=$(now_us)
	run_client "$work/backup.out" "${program_of[$2]}" backup --server "${url_of[$2]}" \
		"$work/backup" || fail_showing "$work/backup.out" "$2 cannot be backed up"
	sample "$1" "$2" ms "($(now_us) - $begin) / 1000"
}

take_backup_turn() {
	local used_us
	rest "$2"
	count_cpu "$2" back_up "$1" "$2"
	sample "$1" "$2" 'cpu ms' "$used_us / 1000"
	echo "    $1, round $round, $2: $((used_us / 1000)) ms"
	(($(grep -rhF '"cmd":"Set"' "$work/backup" | wc -l) == users * keys_of_user)) ||
		fail "the backup of $2 lacks keys"
	rm -r "$work/backup"
}

# The older program fills one store, and the newer one gets a copy.
start_filled() {
	local name=${ours[-1]}
	begin_ours "$name" "${program_of[$name]}"
	await_ours "$name"
	fill_all "$name" "keys=$((users * keys_of_user))" "users=$users"
	stop "$name"
	[[ $name = aryavarth ]] || cp -r "$data/$name" "$data/aryavarth"
	start_ours --compact-stale-bytes 0
	for name in "${ours[@]}"; do
		await_idle "$name" 100
	done
}

# measure_store KEYS SYNC-CASE [BACKUP-CASE]
measure_store() {
	local users=$(($1 / keys_of_user))
	local syncs_max=$((users < syncs_max ? users : syncs_max))
	is_wanted "$2" || is_wanted "${3-$2}" || return 0
	start_filled
	hold "$data"
	compare_syncs "$2"
	[[ -z ${3-} ]] || in_rounds take_backup_turn "$3" "${ours[*]}"
	stop_servers
}

# take_gzip_turn CASE SERVER: all requests accept gzip, as a browser's do.
take_gzip_turn() {
	local gzip=(--compressed -H 'Accept-Encoding: gzip') list_bytes form used_us
	local -A accept=([plain]='*/*' [compressed]='*/*;compress=allowed')
	fetch "$2" 'keys?prefix=user/&include=value&limit=1000' "$work/lists" "${gzip[@]}"
	list_bytes=$fetched_bytes
	for form in plain compressed; do
		count_cpu "$2" fetch "$2" 'changes?prefix=user/' "$work/feeds" "${gzip[@]}" \
			-H "Accept: ${accept[$form]}"
		check_syncs "$2" 1
		sample "$1" "$2" "$form bytes" "$fetched_bytes"
		sample "$1" "$2" "$form us" "$used_us"
	done
	sample "$1" "$2" 'list bytes' "$list_bytes"
	sample "$1" "$2" 'compressed / list' "$fetched_bytes / $list_bytes"
}

measure_gzip() {
	local keys_of_user=1000
	is_wanted "$gzip_case" || return 0
	start_ours
	fill_all "${ours[*]}" "keys=$keys_of_user"
	in_rounds take_gzip_turn "$gzip_case" "${ours[*]}"
	stop_servers
}

section_sync() {
	local wait_seconds=600
	measure_gzip
	measure_store $((keys / 10)) "${sync_cases[0]}"
	measure_store "$keys" "${sync_cases[1]}" 'full backup'
	measure_store $((keys * 10)) "${sync_cases[2]}"
}

print_sync() {
	local case
	paragraph <<-END
		## First sync and backup (\`sync\`)

		The first sync is \`GET /changes?prefix=\` for $keys_of_user keys of 100 B, which
		are spread over the log. The list is \`GET /keys?include=value&prefix=\` for the
		same keys. Each request of either kind has a new connection, and no token. All data
		is locked in the page cache. The backup goes to the same disk.
	END
	begin_table 'processor time of the server' "${shown[@]}"
	for case in "${sync_cases[@]}"; do
		stat_row "$case, us" "$case" sync
		stat_row '... the list, us' "$case" list
		stat_row '... first sync / list' "$case" 'sync / list'
	done
	stat_row 'full backup, a million keys, ms' 'full backup' 'cpu ms'
	stat_row '... elapsed time, ms' 'full backup' ms
	paragraph <<-'END'
		The next first sync has 1,000 JSON values of 100 B. All requests have
		`Accept-Encoding: gzip`. A feed is compressed only if `Accept` also has the
		parameter `compress=allowed`.
	END
	begin_table '' "${shown[@]}"
	stat_row 'first sync, bytes' "$gzip_case" 'plain bytes'
	stat_row '... processor time, us' "$gzip_case" 'plain us'
	stat_row 'first sync with `compress=allowed`, bytes' "$gzip_case" 'compressed bytes'
	stat_row '... processor time, us' "$gzip_case" 'compressed us'
	stat_row 'list of the same values, bytes' "$gzip_case" 'list bytes'
}
