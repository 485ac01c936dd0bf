# SPDX-License-Identifier: MIT
"""Machines as network namespaces, joined by a bridge in one more. Each connection between two of
them can be cut or shaped in one direction.

Cuts are rules of nftables. Shaping is ours, because not every kernel has netem: a route leads the
packets through a tun device to relay.py. Nothing has a name outside of this process, so all of it
goes away with it, however it ends."""
import ctypes
import fcntl
import itertools
import multiprocessing
import os
import struct
import subprocess
import sys
import threading

import relay
from relay import Link

# A cluster must work across these with its default options.
LINKS = {"narrow": Link(delay=0.015, mbit=10),
         "lossy": Link(delay=0.015, mbit=100, loss=0.01),
         "far": Link(delay=0.075, mbit=100)}
CLONE_NEWNET = 0x40000000
TUNSETIFF = 0x400454CA
IFF_TUN_NO_PI = 0x1001
libc = ctypes.CDLL(None, use_errno=True)


def checked(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def enter(namespace):
    """Moves the calling thread; its new sockets belong to that machine."""
    checked(libc.setns(namespace, CLONE_NEWNET))


def in_thread(work):
    """What WORK returns on a thread of its own, whose namespace nobody else uses."""
    results = []
    thread = threading.Thread(target=lambda: results.append(work()))
    thread.start()
    thread.join()
    return results[0]


def make_namespace():
    def work():
        checked(libc.unshare(CLONE_NEWNET))
        return os.open("/proc/thread-self/ns/net", os.O_RDONLY)
    return in_thread(work)


def take_from_all_devices(namespace):
    """Packets may come back by another way than they went."""
    enter(namespace)
    for name in ("all", "default"):
        with open(f"/proc/sys/net/ipv4/conf/{name}/rp_filter", "w", encoding="ascii") as file:
            file.write("0")


def command_in(namespace, *command):
    """COMMAND for subprocess, to run on that machine with pass_fds=[NAMESPACE]. It ends with the
    thread that starts it."""
    return ["nsenter", f"--net=/proc/self/fd/{namespace}", "setpriv", "--pdeathsig", "KILL",
            *command]


def run_in(namespace, *command):
    subprocess.run(command_in(namespace, *command), pass_fds=[namespace], check=True,
                   stdin=subprocess.DEVNULL)


def start_relay(tuns):
    """Returns a connection to the relay, which ends when that is closed."""
    ours, theirs = multiprocessing.Pipe()
    with theirs:
        descriptors = [theirs.fileno(), *tuns]
        subprocess.Popen([sys.executable, "-B", relay.__file__, *map(str, descriptors)],
                         pass_fds=descriptors, stdin=subprocess.DEVNULL)
    return ours


class Network:
    def __init__(self, count, link=None):
        """LINK is between all machines while there is no fault. None: the plain bridge."""
        self.link = link
        self.hub = make_namespace()
        self.machines = [make_namespace() for _ in range(count)]
        self.addresses = [f"10.77.0.{i + 1}" for i in range(count)]
        run_in(self.hub, "ip", "link", "add", "hub", "type", "bridge")
        run_in(self.hub, "ip", "link", "set", "hub", "up")
        for i in range(count):
            self.connect(i)
        self.orders = start_relay([in_thread(lambda i=i: self.open_tun(i)) for i in range(count)])
        for i, namespace in enumerate(self.machines):
            run_in(namespace, "ip", "link", "set", "slow", "txqueuelen", "10000", "up")
            self.nft(i, "add table ip cut; add set ip cut from { type ipv4_addr; };"
                     "add chain ip cut in { type filter hook input priority 0; };"
                     "add rule ip cut in ip saddr @from drop")
        self.shape_all()

    def connect(self, i):
        namespace = self.machines[i]
        run_in(self.hub, "ip", "link", "add", f"to{i}", "type", "veth", "peer", "name", "eth0",
               "netns", f"/proc/{os.getpid()}/fd/{namespace}")
        run_in(self.hub, "ip", "link", "set", f"to{i}", "master", "hub", "up")
        run_in(namespace, "ip", "link", "set", "lo", "up")
        run_in(namespace, "ip", "address", "add", f"{self.addresses[i]}/24", "dev", "eth0")
        run_in(namespace, "ip", "link", "set", "eth0", "up")
        in_thread(lambda: take_from_all_devices(namespace))

    def open_tun(self, i):
        enter(self.machines[i])
        tun = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", b"slow", IFF_TUN_NO_PI))
        return tun

    def nft(self, i, rules):
        run_in(self.machines[i], "nft", rules)

    def cut(self, source, target):
        self.nft(target, f"add element ip cut from {{ {self.addresses[source]} }}")

    def join(self, source, target):
        self.nft(target, f"delete element ip cut from {{ {self.addresses[source]} }}")

    def shape(self, source, target, link):
        """New connections use CUBIC, whatever the host prefers. It is Linux's default, and loss
        slows it much more than BBR."""
        self.orders.send({(source, target): link})
        self.orders.recv()
        run_in(self.machines[source], "ip", "route", "replace", self.addresses[target], "dev",
               "slow", "src", self.addresses[source], "congctl", "cubic")

    def shape_all(self):
        if self.link:
            for path in itertools.permutations(range(len(self.machines)), 2):
                self.shape(*path, self.link)

    def delay(self, source, target, seconds):
        self.shape(source, target, Link(delay=seconds, jitter=0.1))

    def hurry(self, source, target):
        if self.link:
            self.shape(source, target, self.link)
        else:
            run_in(self.machines[source], "ip", "route", "del", self.addresses[target], "dev",
                   "slow")

    def heal(self):
        """Ends all cuts and delays."""
        for i, namespace in enumerate(self.machines):
            self.nft(i, "flush set ip cut from")
            if not self.link:
                run_in(namespace, "ip", "route", "flush", "dev", "slow")
        self.shape_all()

    def bytes_sent(self, source):
        """Into the shaped links of that machine."""
        def work():
            enter(self.machines[source])
            with open("/proc/thread-self/net/dev", encoding="ascii") as file:
                return int(file.read().partition("slow:")[2].split()[8])
        return in_thread(work)
