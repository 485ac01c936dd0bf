# SPDX-License-Identifier: MIT
"""Real volumes for a node's directory. Mount them in a namespace of their own (mounts.sh)."""
import contextlib
import os
import subprocess

MIB = 1 << 20


def run(*words):
    subprocess.run(words, check=True, stdout=subprocess.DEVNULL)


@contextlib.contextmanager
def volume_of(node, kind, mib):
    """KIND is tmpfs, ext4, xfs, btrfs, or quota: a btrfs quota on a volume that is far larger."""
    path, image = node.dir, node.dir + ".img"
    os.makedirs(path, exist_ok=True)
    if kind == "tmpfs":
        run("mount", "-t", "tmpfs", "-o", f"size={mib}M", "tmpfs", path)
    else:
        with open(image, "wb") as file:
            file.truncate(mib * MIB * (100 if kind == "quota" else 1))
        run("mkfs." + ("btrfs" if kind == "quota" else kind), "-q", image)
        run("mount", "-o", "loop", image, path)
    try:
        if kind == "quota":
            run("btrfs", "quota", "enable", path)
            run("btrfs", "quota", "rescan", "-W", path)
            run("btrfs", "qgroup", "limit", f"{mib}M", path)
        yield
    finally:
        run("umount", "-l", path)
        if kind != "tmpfs":
            os.remove(image)
