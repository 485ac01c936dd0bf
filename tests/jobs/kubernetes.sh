#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the commands of KUBERNETES.md start a cluster, undo an accident, back up, add a node, and
# bring back a pod that has lost its volume. With ARYAVARTH_CASES=all, they also add a shard, and
# restore with and without shards. Processes stand in for the pods, with the arguments, variables
# and /tmp of the manifests; each has a loopback address in place of its name.
# Tier: tsan_soak
cases=${ARYAVARTH_CASES-}
# shellcheck source=tests/lib/job.sh
. "$(dirname "$0")/../lib/job.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../lib/recipe.sh"

cd "$work" || exit 1
mkdir docker backup
cp "$installed_manual"/docker/kubernetes*.yaml docker

# The last digit of the ports of pod $1. The second shard's begin with 5.
number_of() {
	case $1 in
	aryavarth-b-*) echo $((${1##*-} + 5)) ;;
	*) echo "${1##*-}" ;;
	esac
}

# Filters a command line, so that it works here. Pod 0 stands in for the Service, under another
# spelling of its address (octal), as no route names the Service.
localize() {
	sed -e 's/-b-0\./-5./g; s/-b-1\./-6./g; s/-b-2\./-7./g; s/-b-peers/-peers/g' \
		-e "s/aryavarth-\([0-9]\)\.aryavarth-peers:\(...\)0/$host:\2\1/g" \
		-e "s/aryavarth:8080/0177.${host#*.}:8080/" \
		-e "s#\(^\|[ =]\)/\(secret\|backup\)/#\1$work/\2/#g"
}

# Writes files for the objects of a manifest. A StatefulSet has NAME.pods, NAME.template with the
# command line of a pod, and each probe's port and path. The CronJob has its command line in `job`.
# The folder NAME.tmp stands for a /tmp that is an emptyDir on a disk.
read_manifest() {
	/usr/bin/python3 - "$1" <<'END'
import os, sys, yaml
def make_tmp(name: str, pod: dict) -> None:
    on_disk = [volume["name"] for volume in pod["volumes"] if volume.get("emptyDir") == {}]
    if any({"name": v, "mountPath": "/tmp"} in pod["containers"][0]["volumeMounts"]
           for v in on_disk):
        os.makedirs(name + ".tmp", exist_ok=True)
for item in yaml.safe_load_all(open(sys.argv[1])):
    name, spec = item["metadata"]["name"], item["spec"]
    if item["kind"] == "StatefulSet":
        container, = spec["template"]["spec"]["containers"]
        make_tmp(name, spec["template"]["spec"])
        env = [v["name"] + "=" + v["value"] for v in container["env"] if "value" in v]
        print(*(f"{name}-{i}" for i in range(spec["replicas"])), sep="\n",
              file=open(name + ".pods", "w"))
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        for probe in "livenessProbe", "readinessProbe":
            request = container[probe]["httpGet"]
            print(ports[request["port"]], request["path"], file=open(probe, "w"))
        print(*env, "aryavarth", *container["args"], file=open(name + ".template", "w"))
    elif item["kind"] == "CronJob":
        container, = spec["jobTemplate"]["spec"]["template"]["spec"]["containers"]
        make_tmp("job", spec["jobTemplate"]["spec"]["template"]["spec"])
        print("aryavarth", *container["args"], file=open("job", "w"))
END
}

# Prints the variables and the command of pod $1.
command_of() {
	sed -e "s/\$(POD_NAME)/$1/; s|0\.0\.0\.0:\(...\)0|$host:\1$(number_of "$1")|g" \
		-e "s| /data| $work/data-$1|" "${1%-*}.template" | localize
}

# probe KIND POD
probe() {
	local port path
	read -r port path <"$1Probe"
	curl -fs "http://$host:${port%0}$(number_of "$2")$path" >/dev/null
}

# Nothing here waits for the delay at a stop, and a busy host must not cause elections.
start_pod() {
	number=$(number_of "$1")
	# shellcheck disable=SC2046 # these are words
	spawn "log$number" env $(command_of "$1") --shutdown-delay-ms 0 --peer-election-ms 2000 \
		--threads 1
	printf -v "pid_$number" %s $!
	cp "${1%-*}.template" "$1.running"
	check "pod $1 is live" wait_for probe liveness "$1"
}

# stop_pod SIGNAL NAME
stop_pod() {
	stop "$1" "$(number_of "$2")"
	rm "$2.running"
}

is_ready() {
	probe readiness "$1"
}

# As a RollingUpdate: from the last pod to the first, each when the one before is ready.
roll_out() {
	for pod in $(tac aryavarth.pods); do
		cmp -s aryavarth.template "$pod.running" ||
			{ stop_pod TERM "$pod" && start_pod "$pod"; }
		check "pod $pod gets ready" wait_for is_ready "$pod"
	done
}

# in_container OBJECT [VARIABLE=VALUE...] COMMAND...: the root is read-only, so there is a /tmp only
# if the object's manifest has one.
in_container() {
	env TMPDIR="$work/$1.tmp" "${@:2}" >said 2>&1
}

# in_pod NAME -- COMMAND...: runs it with the variables of that pod, and the file `input`.
in_pod() {
	local object=${1%-[0-9]} variables=
	[ "$1" = aryavarth-restore ] || variables=$(command_of "$1" |
		sed 's/ aryavarth serve .*--listen / ARYAVARTH_SERVER=/')
	shift 2
	for word; do
		shift
		set -- "$@" "$(printf '%s\n' "$word" | localize)"
	done
	# shellcheck disable=SC2086 # these are words
	in_container "$object" $variables "$@" <input
}

# A command in a pod is repeated until it succeeds, as the page says.
kubectl() {
	case "$1 $2 $3" in
	'create secret generic')
		mkdir secret
		for word; do
			[ "${word%%=*}" != --from-file ] || cp "${word#*=}" secret
		done
		;;
	'apply -f '*)
		read_manifest "$3"
		for pod in $(cat ./*.pods); do
			[ -e "$pod.running" ] || start_pod "$pod"
		done
		;;
	'rollout status statefulset') roll_out ;;
	'exec -i '*)
		cat >input
		shift 2
		wait_for in_pod "$@" || { show said; false; }
		;;
	'delete statefulset,pvc -l')
		for pod in $(cat "${4#app=}.pods"); do
			stop_pod KILL "$pod"
			rm -r "data-$pod"
		done
		;;
	'delete cronjob '*) rm job ;;
	'delete service '* | 'wait '* | 'delete pod aryavarth-restore') ;;
	'delete pvc '*) deleted=$3 ;;
	'delete pod '*)
		stop_pod KILL "$3"
		rm -r "$deleted" && start_pod "$3"
		;;
	*) return 1 ;;
	esac
}

# follow HEADING [N]: runs the first or Nth block of that section.
follow() {
	run_recipe operate/KUBERNETES.md "$1" console "${2:-1}"
}

# A run of the CronJob. The next run is the retry.
back_up() {
	# shellcheck disable=SC2046 # these are words
	wait_for in_container job $(localize <job) || { show said; false; }
}

# pod_has_value N: pod N has the value in its own store, and all nodes are healthy.
pod_has_value() {
	wait_for aryavarth cluster --check --server "http://admin:$token@$host:808$1" &&
		ask_retrying 200 -u "admin:$token" \
		"http://$host:808$1/keys/photos/1?consistency=stale"
}

follow 'Start a cluster'
follow 'Run commands'
token=$(cat admin.token)
check "the cluster accepts a write" \
	ask_retrying 201 -u "admin:$token" -X PUT -d 1 "http://$host:8081/keys/photos/1"
revision=$(curl -fs -u "admin:$token" -I "http://$host:8081/keys/photos/1" |
	sed -n 's/^ETag: "\([0-9]*\)".*/\1/p')
check "an accident deletes the key" \
	ask_retrying 204 -u "admin:$token" -X DELETE "http://$host:8081/keys/photos/1"
check "undo runs in a pod" \
	eval "$(recipe operate/KUBERNETES.md 'Run commands' console 2 | sed "s/10m/$revision/")"
check "export runs in a pod" admin aryavarth-1 export --server aryavarth:8080
has said '"key":"photos/1"'
follow 'Back up'
check "the CronJob makes a backup" back_up
check "the backup has the key" grep -rq photos/1 backup/1

if [ "$cases" = all ]; then
	follow 'Await data'
	follow Restore 1
	follow Restore 2
	follow Restore 3
	check "the restored cluster has the value" pod_has_value 1
	check "the CronJob goes on" back_up

	follow 'Add a shard'
	check "the second shard has the value" pod_has_value 6
	# As fsGroup does at each mount.
	chmod -R g+rwX backup
	check "the CronJob saves both shards" back_up
	follow Restore 1
	follow 'Restore shards'
	follow Restore 3
	check "the restored shard has the value" pod_has_value 6
	check "the CronJob goes on with shards" back_up

	kubectl delete statefulset,pvc -l app=aryavarth
	kubectl delete statefulset,pvc -l app=aryavarth-b
	kubectl apply -f docker/kubernetes.yaml
	for number in 0 5; do
		check "empty pod $number has a leader" \
			wait_for curl -fs "http://$host:808$number/readyz?exclude=data"
	done
	for pod in aryavarth-0 aryavarth-b-0; do
		! is_ready $pod || fail "$pod is in its Service without data"
	done
	# shellcheck disable=SC2153,SC2154 # the page sets them
	check "both shards are restored" admin aryavarth-restore restore /backup/1 "$A" "$B"
	check "the first shard proxies to the second" pod_has_value 0
fi

sed -i 's/replicas: 3/replicas: 4/; s/aryavarth-2\(.*:7070\)"/aryavarth-2\1,aryavarth-3\1"/' \
	docker/kubernetes.yaml
follow 'Add a node'
roll_out
check "the new pod has the value" pod_has_value 3
expect 0 cluster --server "http://admin:$token@$host:8080"
check "four nodes vote" [ "$(count -e ' leader ' -e ' follower ' out)" -eq 4 ]

follow 'Replace a lost volume'
check "the pod gets ready on its new volume" wait_for is_ready aryavarth-2
check "the replaced pod has the value" pod_has_value 2

check "the last pod can be removed" \
	admin aryavarth-0 cluster remove aryavarth-3.aryavarth-peers:7070
stop_pod TERM aryavarth-3
check "the remaining pods are healthy" pod_has_value 0
finish
