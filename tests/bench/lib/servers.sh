# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# How each server is started. A server has the name by which the report shows it.

declare -A url_of=()
declare -A settings_of=()          # server -> how the load generator reaches it
threads=$(($(nproc) - 1))          # as many as ours takes by default
((threads >= 1)) || threads=1
((threads <= 8)) || threads=8
in_memory=                         # a folder on tmpfs, while a section has one
beneath=()                         # a command that runs ours and the bare server, if any
etcd_tuning=(GOGC=800)             # saves etcd processor time, but only with small values

# answers CURL-ARGUMENT...: the answer, if there is one, is in $work/answer.
answers() {
	curl -s --noproxy '*' -o "$work/answer" "$@"
}

# reach NAME PROTOCOL PORT
reach() {
	url_of[$1]=http://127.0.0.1:$3
	settings_of[$1]="protocol=$2 port=$3"
}

# begin_ours NAME PROGRAM OPTION...
begin_ours() {
	spawn "$1" "${beneath[@]}" "$2" serve --dir "$data/$1" --listen 127.0.0.1:0 "${@:3}"
}

await_ours() {
	wait_until "$1" grep -qs 'event=serving' "$work/$1.err"
	reach "$1" http "$(sed -n 's/.*event=listening address=[^ :]*:\([0-9]*\).*/\1/p' \
		"$work/$1.err")"
}

# start_ours OPTION...: the program, and that of --before.
start_ours() {
	local name
	for name in "${ours[@]}"; do
		begin_ours "$name" "${program_of[$name]}" "$@"
		await_ours "$name"
	done
}

# start_bare NAME CURL-ARGUMENT...: libmicrohttpd alone, which repeats our answer to that request.
# As "inline-sync", it also appends and syncs each request.
start_bare() {
	local name=$1 log=()
	[[ $name != inline-sync ]] || log=("$data/bare.log")
	answers -fi "${@:2}" || fail_server aryavarth "does not answer"
	mv "$work/answer" "$work/answer-of-ours"
	spawn "$name" "${beneath[@]}" "$tools/bare_http" "$work/answer-of-ours" "$threads" \
		"${log[@]}"
	wait_until "$name" grep -qs '^port' "$work/$name.out"
	reach "$name" bare "$(awk '{ print $2 }' "$work/$name.out")"
}

# start_nginx FOLDER [tls]: serves the files of FOLDER, with the settings of Debian's nginx.conf
# that matter for speed, but without an access log.
start_nginx() {
	local tls=
	can_have nginx nginx || return 0
	choose_port
	www=$1
	mkdir -p "$work/nginx" "$www/keys"
	[[ -z ${2-} ]] || tls="ssl_protocols TLSv1.3; ssl_certificate $work/tls.crt;
		ssl_certificate_key $work/tls.key;"
	cat >"$work/nginx.conf" <<-END
		daemon off;
		worker_processes $threads;
		$( ((EUID != 0)) || echo 'user root;')
		pid $work/nginx/pid;
		error_log stderr;
		events { worker_connections 4096; }
		http {
			access_log off;
			sendfile on;
			tcp_nopush on;
			keepalive_requests 1000000000;
			client_body_temp_path $work/nginx;
			proxy_temp_path $work/nginx;
			fastcgi_temp_path $work/nginx;
			uwsgi_temp_path $work/nginx;
			scgi_temp_path $work/nginx;
			$tls
			server { listen 127.0.0.1:$port ${2:+ssl}; root $www; }
		}
	END
	spawn nginx nginx -p "$work/nginx" -c "$work/nginx.conf"
	reach nginx http "$port"
	wait_until nginx answers "${url_of[nginx]}/"
}

redis_durable=(--appendonly yes --appendfsync always)
redis_no_rewrite=(--auto-aof-rewrite-percentage 0)

# start_redis NAME OPTION...
start_redis() {
	can_have Redis redis-server || return 0
	choose_port
	mkdir -p "$data/$1"
	spawn "$1" redis-server --bind 127.0.0.1 --port "$port" --dir "$data/$1" --save '' \
		--daemonize no "${@:2}"
	reach "$1" resp "$port"
	wait_until "$1" grep -qs 'Ready to accept' "$work/$1.out"
}

# webdis in front of a Redis of its own. The processor time of both counts.
start_webdis() {
	can_have webdis webdis redis-server || return 0
	start_redis behind-webdis "${redis_durable[@]}" "${redis_no_rewrite[@]}"
	choose_port
	cat >"$work/webdis.json" <<-END
		{"redis_host": "127.0.0.1", "redis_port": ${url_of[behind-webdis]##*:},
		"http_host": "127.0.0.1", "http_port": $port, "threads": $(nproc), "pool_size": 20,
		"daemonize": false, "websockets": false, "database": 0,
		"verbosity": 1, "logfile": "$work/webdis.log", "pidfile": "$work/webdis.pid"}
	END
	spawn webdis webdis "$work/webdis.json"
	served_by[webdis]+=" ${pid_of[behind-webdis]}"
	reach webdis webdis "$port"
	wait_until webdis answers -f "${url_of[webdis]}/PING"
}

start_etcd() {
	can_have etcd etcd-server || return 0
	choose_port
	begin_etcd etcd "http://127.0.0.1:$port" "etcd=http://127.0.0.1:$port"
	wait_until etcd answers -f "${url_of[etcd]}/health"
}

# begin_etcd NAME PEER-URL MEMBERS: MEMBERS are all as NAME=PEER-URL,...
begin_etcd() {
	choose_port
	reach "$1" etcd "$port"
	spawn "$1" env "${etcd_tuning[@]}" etcd --name "$1" --data-dir "$data/$1" \
		--logger zap --log-level error --quota-backend-bytes 8589934592 \
		--listen-client-urls "${url_of[$1]}" --advertise-client-urls "${url_of[$1]}" \
		--listen-peer-urls "$2" --initial-advertise-peer-urls "$2" --initial-cluster "$3"
}

# Ends all servers, each of which must have lasted until now, and removes their data.
stop_servers() {
	local name
	for name in "${!pid_of[@]}"; do
		is_running "$name" || fail_server "$name" "has ended meanwhile"
	done
	stop "${!pid_of[@]}"
	served_by=()
	rm -rf "$data"
	mkdir "$data"
}

# make_in_memory KIB: sets $in_memory to a folder on tmpfs with that much room, if it has none yet.
make_in_memory() {
	local free_kib
	[[ -z $in_memory ]] || return 0
	free_kib=$(df --output=avail -k /dev/shm 2>/dev/null | tail -n 1) && ((free_kib > $1)) &&
		in_memory=$(mktemp -d /dev/shm/bench.XXXXXX)
}

remove_in_memory() {
	[[ -z $in_memory ]] || rm -rf "$in_memory"
	in_memory=
}
