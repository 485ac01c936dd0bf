# SPDX-License-Identifier: MIT
"""A work queue with leases. It runs each job below QUEUE/jobs/ at least once, until Ctrl-C:

    python3 worker.py QUEUE [TTL]

If this worker dies, another one takes its job after TTL seconds.
ARYAVARTH_SERVER has the addresses of the nodes, and ARYAVARTH_TOKEN a token.
"""
import contextlib
import json
import sys
import threading
import time
from typing import Any

import aryavarth

kv = aryavarth.Client()


def work(job: Any, lost: threading.Event) -> None:
    """Your work goes here. Stop when the lease is lost."""
    print(f"started {job['name']}", flush=True)
    if not lost.wait(job["seconds"]):
        print(f"done {job['name']}", flush=True)


def run(queue: str, name: str, ttl: int) -> None:
    with kv.lock(f"{queue}/leases/{name}", ttl=ttl, wait=0) as lease:
        job = kv.entry(f"{queue}/jobs/{name}", as_="bytes")
        if job is None:
            return  # Another worker has finished it since our list.
        try:
            work(json.loads(job.value), lease.lost)
        except Exception as error:
            print(f"{job.key} has failed: {type(error).__name__}: {error}", file=sys.stderr)
            if lease.held:
                kv.set(f"{queue}/failed/{name}", job.value, type=job.type, ttl="none")
        if lease.held:
            kv.delete(job.key, if_seq=job.seq)


def run_next(queue: str, ttl: int) -> bool:
    """Runs the first job that no worker has leased. Returns whether there was one."""
    prefix = f"{queue}/jobs/"
    for entry in kv.list(prefix, values=False):
        with contextlib.suppress(aryavarth.Locked):
            run(queue, entry.key.removeprefix(prefix), ttl)
            return True
    return False


def main(queue: str, ttl: str = "30") -> None:
    while True:
        try:
            if run_next(queue, int(ttl)):
                continue
        except aryavarth.NotAllowed as error:
            sys.exit(str(error))
        except aryavarth.AryavarthError as error:
            print(error, file=sys.stderr)  # A job that is still in the queue runs again.
        time.sleep(1)


if __name__ == "__main__":
    if not 2 <= len(sys.argv) <= 3:
        sys.exit(__doc__)
    with contextlib.suppress(KeyboardInterrupt):
        main(*sys.argv[1:])
