#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: the commands of docker/kubernetes.yaml and docs/INSTALL.md start a cluster, add a node to
# it, and bring back a pod that has lost its volume. Processes stand in for the pods, with the
# arguments and variables of the StatefulSet; each has a loopback address in place of its name.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

cd "$work" || exit 1
mkdir bin docker
ln -s "$aryavarth" bin/aryavarth
PATH=$work/bin:$PATH
cp "$top/docker/kubernetes.yaml" docker

# as_pod N: filters a command line of pod N, so that it works here.
as_pod() {
	sed -e "s/aryavarth-\([0-9]\)\.aryavarth-peers:7070/$host:707\1/g" \
		-e "s/\(0\.0\.0\.0\|127\.0\.0\.1\):8080/$host:808$1/" \
		-e "s| /data| $work/data-aryavarth-$1|; s|=/secret|=$work/secret|g"
}

# Writes the files `replicas`, `probe`, and `template` with the command line of a pod.
read_stateful_set() {
	/usr/bin/python3 - "$1" <<'END'
import sys, yaml
spec, = [d["spec"] for d in yaml.safe_load_all(open(sys.argv[1])) if d["kind"] == "StatefulSet"]
container, = spec["template"]["spec"]["containers"]
env = [v["name"] + "=" + v["value"] for v in container["env"] if "value" in v]
print(spec["replicas"], file=open("replicas", "w"))
print(container["readinessProbe"]["httpGet"]["path"], file=open("probe", "w"))
print(*env, "aryavarth", *container["args"], file=open("template", "w"))
END
}

# Prints the variables and the command of pod $1.
command_of() {
	sed "s/\$(POD_NAME)/aryavarth-$1/" template | as_pod "$1"
}

# Nothing here waits for the delay at a stop, and a busy host must not cause elections.
start_pod() {
	# shellcheck disable=SC2046 # these are words
	env $(command_of "$1") --shutdown-delay-ms 0 --peer-election-ms 2000 --threads 1 \
		2>"log$1" >/dev/null </dev/null &
	eval "pid$1=$!"
	pids="$pids $!"
	cp template "template$1"
	check "pod $1 is live" wait_for curl -fs "http://$host:808$1/livez"
}

is_ready() {
	curl -fs "http://$host:808$1$(cat probe)" >/dev/null
}

# As a RollingUpdate: from the last pod to the first, each when the one before is ready.
roll_out() {
	for pod in $(seq $(($(cat replicas) - 1)) -1 0); do
		cmp -s template "template$pod" || { stop TERM "$pod" && start_pod "$pod"; }
		check "pod $pod gets ready" wait_for is_ready "$pod"
	done
}

# in_pod NAME -- COMMAND...: runs it with the variables of that pod, and the file `input`.
in_pod() {
	pod=${1##*-}
	shift 2
	for word; do
		shift
		set -- "$@" "$(printf '%s\n' "$word" | as_pod "$pod")"
	done
	# shellcheck disable=SC2046 # these are words
	env $(command_of "$pod" | sed 's/ aryavarth serve .*//') "$@" <input
}

# A command in a pod is repeated until it succeeds, as the page says.
kubectl() {
	case "$1 $2" in
	'create secret')
		mkdir secret
		for word; do
			[ "${word%%=*}" != --from-file ] || cp "${word#*=}" secret
		done
		;;
	'apply -f')
		read_stateful_set "$3"
		for pod in $(seq 0 $(($(cat replicas) - 1))); do
			[ -e "template$pod" ] || start_pod "$pod"
		done
		;;
	'exec -i')
		cat >input
		shift 2
		wait_for in_pod "$@"
		;;
	'delete pvc') deleted=$3 ;;
	'delete pod')
		stop KILL "${3##*-}"
		rm -r "$deleted" && start_pod "${3##*-}"
		;;
	*) return 1 ;;
	esac
}

# run_lines FILE: each of its lines succeeds.
run_lines() {
	check "there are lines in $1" [ -s "$1" ]
	while IFS= read -r line <&3; do
		eval "$line" || fail "$line"
	done 3<"$1"
}

# run_block N: that block of the section on Kubernetes.
run_block() {
	awk -v n="$1" '/^```/ { inside = $0 == "```console" && ++count == n; next } inside' \
		"$top/docs/INSTALL.md" >block
	run_lines block
}

# pod_has_value N: pod N has the value in its own store, and all nodes are healthy.
pod_has_value() {
	wait_for aryavarth cluster --check --server "http://admin:$token@$host:808$1" &&
		ask 200 -u "admin:$token" "http://$host:808$1/keys/kept?consistency=stale"
}

sed -n 's/^#   //p' docker/kubernetes.yaml >first
run_lines first
roll_out
token=$(cat admin.token)
check "a write" ask 201 -u "admin:$token" -X PUT -d 1 "http://$host:8081/keys/kept"

sed -i 's/replicas: 3/replicas: 4/; s/aryavarth-2\(.*:7070\)"/aryavarth-2\1,aryavarth-3\1"/' \
	docker/kubernetes.yaml
run_block 1
roll_out
check "the new pod has the value" pod_has_value 3
expect 0 cluster --server "http://admin:$token@$host:8080"
check "four nodes vote" [ "$(grep -c -e ' leader ' -e ' follower ' out)" -eq 4 ]

run_block 2
check "the pod gets ready on its new volume" wait_for is_ready 2
check "and has the value" pod_has_value 2

check "the last pod can be removed" cluster remove aryavarth-3.aryavarth-peers:7070
stop TERM 3
check "the others are healthy without it" pod_has_value 0
finish
