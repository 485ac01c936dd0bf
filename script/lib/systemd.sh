# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Runs systemd in system $roots/$system_name, on a network that has only loopback. Source this after
# chroots.sh, and run it as root.
# shellcheck disable=SC2154 # roots is from there, and the caller sets system_name
system=

# Runs in a group of its own, so that systemd sees no others. It may not change settings of the
# kernel, which are those of this machine, too.
boot='echo $$ >"$1/cgroup.procs" && exec unshare --mount --pid --fork --cgroup --ipc --uts --net \
	--kill-child sh -ec '\''
mount --bind "$1" "$1"
cd "$1"
ip link set lo up
mount -t proc proc proc
mount --bind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for name in null zero full random urandom tty; do
	: >"dev/$name"
	mount --bind "/dev/$name" "dev/$name"
done
mkdir dev/shm dev/pts
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
mount -t tmpfs -o mode=755 tmpfs run
mkdir run/old
pivot_root . run/old
umount -l run/old
exec setpriv --bounding-set -sys_time,-sys_module,-sys_rawio,-syslog,-sys_boot \
	env -i container=other PATH=/usr/sbin:/usr/bin \
	/lib/systemd/systemd --unit=basic.target'\'' sh "$2"'

start_system() {
	local i
	group=$(findmnt -nt cgroup2 -o TARGET | head -n 1)/aryavarth-package-$$
	mkdir -p "$group" || return
	sh -c "$boot" sh "$group" "$roots/$system_name" >"$roots/boot.log" 2>&1 </dev/null &
	booted=$!
	for ((i = 0; i < 600; i++)); do
		system=$(pgrep -P "$booted") && inside systemctl is-active -q basic.target \
			2>/dev/null && return
		sleep 0.2
	done
	cat "$roots/boot.log"
	return 1
}

stop_system() {
	[[ -n $system ]] || return 0
	kill -KILL "$system"
	wait "$booted" 2>/dev/null
	system=
	sleep 0.2
	rmdir "$group"/*/* "$group"/* "$group" 2>/dev/null
}

# inside COMMAND...: runs it in the new system, beside systemd.
inside() {
	nsenter -t "$system" -m -p -n -i -u env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C \
		DEBIAN_FRONTEND=noninteractive "$@"
}

# quietly COMMAND...: shows its output only if it fails. The output stays in the log.
quietly() {
	"$@" >"$roots/$system_name.log" 2>&1 && return
	tail -n 30 "$roots/$system_name.log"
	return 1
}

# eventually COMMAND...: repeats it until it succeeds, for two minutes at most.
eventually() {
	local end=$((SECONDS + 120))
	until "$@"; do
		((SECONDS < end)) || return
		sleep 0.2
	done
}

# main_pid: the process of the service
main_pid() {
	inside systemctl show -P MainPID aryavarth
}

# knows_memory URL [CURL-OPTION...]: the unit's sandbox must not hide the host's memory, nor how
# much of it is available.
knows_memory() {
	inside curl -sSf "${@:2}" "$1/stats?memory" | grep -q '"memory_limit_bytes":[1-9]' &&
		inside grep -q MemAvailable "/proc/$(main_pid)/root/proc/meminfo"
}
