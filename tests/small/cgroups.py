# SPDX-License-Identifier: MIT
"""The limits of a container, with cgroup v1 or v2."""
import contextlib
import os
import pathlib
import subprocess
import tempfile

PERIOD_US = 100000


def find_parent(controller):
    """Returns the folder for new cgroups with CONTROLLER, and its version. In version 1 that is our
    own cgroup, whose limits then still hold. Version 2 allows no children beside processes."""
    own = {}
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        own.update(dict.fromkeys(controllers.split(","), pathlib.Path(path)))
    for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines():
        _, _, _, root, mount, *_, kind, _, options = line.split(" ")
        if kind == "cgroup" and controller in options.split(","):
            parent, version = own[controller], 1
        elif kind == "cgroup2" and controller not in own:
            parent, version = own[""].parent, 2
        else:
            continue
        if parent.is_relative_to(root):
            return mount / parent.relative_to(root), version
    raise FileNotFoundError(f"no cgroup with the controller {controller} is mounted")


class Container:
    """A CPU quota, LIMIT bytes of memory, and no swap. Raises OSError if the host refuses that.
    CLEANUP is an ExitStack, which removes the cgroups after their processes have ended."""

    def __init__(self, cleanup, name, limit, cpus=0.5):
        self.cleanup, self.name, self.folders = cleanup, f"aryavarth-{os.getpid()}-{name}", set()
        self.limit_cpu(int(cpus * PERIOD_US))
        self.memory, self.version = self.make_cgroup("memory")
        if self.version == 1:
            self.set("limit_in_bytes", limit)
            self.set("swappiness", 0)
            # Version 1 counts socket buffers only if they have a limit of their own.
            with contextlib.suppress(OSError):
                self.set("kmem.tcp.limit_in_bytes", 1 << 40)
        else:
            self.set("max", limit)
            if (self.memory / "memory.swap.max").exists():
                self.set("swap.max", 0)

    def make_cgroup(self, controller):
        parent, version = find_parent(controller)
        folder = parent / self.name
        if folder not in self.folders:
            folder.mkdir()
            self.cleanup.callback(folder.rmdir)
            self.folders.add(folder)
        return folder, version

    def limit_cpu(self, quota_us):
        folder, version = self.make_cgroup("cpu")
        if version == 1:
            (folder / "cpu.cfs_period_us").write_text(str(PERIOD_US))
            (folder / "cpu.cfs_quota_us").write_text(str(quota_us))
        else:
            (folder / "cpu.max").write_text(f"{quota_us} {PERIOD_US}")

    def set(self, name, value):
        (self.memory / f"memory.{name}").write_text(str(value))

    def table(self, name):
        lines = (self.memory / f"memory.{name}").read_text().splitlines()
        return {field: int(number) for field, number in map(str.split, lines)}

    def wrap(self, *command):
        """Returns a command that becomes COMMAND in the container."""
        for folder in self.folders:
            command = ("sh", "-ec", 'echo $$ >"$0"; exec "$@"', folder / "cgroup.procs", *command)
        return command

    def oom_kills(self):
        return self.table("oom_control" if self.version == 1 else "events")["oom_kill"]

    def unreclaimable(self):
        """Returns the bytes of anonymous memory, and of socket buffers."""
        stat = self.table("stat")
        if self.version == 2:
            return stat["anon"] + stat["shmem"], stat["sock"]
        sockets = self.memory / "memory.kmem.tcp.usage_in_bytes"
        return stat["rss"] + stat["shmem"], int(sockets.read_text()) if sockets.exists() else 0

    def kernel_bytes(self):
        """Returns the bytes of the kernel's own objects, such as sockets without their buffers."""
        if self.version == 2:
            stat = self.table("stat")
            return stat["slab"] + stat["kernel_stack"] + stat["pagetables"]
        return int((self.memory / "memory.kmem.usage_in_bytes").read_text())


def find_disk():
    """Returns a folder for the stores. Files in memory would count against the limit."""
    for folder in tempfile.gettempdir(), "/var/tmp":
        if subprocess.check_output(["stat", "-fc%T", folder]).strip() not in (b"tmpfs", b"ramfs"):
            return folder
    raise OSError("neither TMPDIR nor /var/tmp is on a disk")


def prepare_host():
    """Puts new temporary files on a disk. If the host allows no container, says so and returns
    False."""
    try:
        os.environ["TMPDIR"] = tempfile.tempdir = find_disk()
        with contextlib.ExitStack() as cleanup:
            subprocess.run(Container(cleanup, "trial", 64 << 20).wrap("true"), check=True)
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"skipped: cannot make a container: {error}")
        return False
    return True
