# SPDX-License-Identifier: MIT
"""A lock that renews its lease. It waits for the lock of a key, and holds it until Ctrl-C:

    python3 lock.py KEY [TTL [INTERVAL]]

TTL and the INTERVAL of renewals are seconds. If the lock is lost, the exit status is 3.
ARYAVARTH_SERVER has the addresses of the nodes, and ARYAVARTH_TOKEN a token.
"""
import signal
import sys
import time

import aryavarth


def main(key: str, ttl: str = "30", interval: str = "0") -> None:
    kv = aryavarth.Client()
    with kv.lock(key, ttl=int(ttl), interval=float(interval) or None) as lock:
        print(f"acquired, fencing token {lock.fencing_token}", flush=True)
        try:
            lock.set(f"written with fencing token {lock.fencing_token}")
            print("written", flush=True)
        except aryavarth.AryavarthError as error:
            print(error, file=sys.stderr)
        while lock.held:
            time.sleep(0.1)  # A step of your work goes here.


if __name__ == "__main__":
    if not 2 <= len(sys.argv) <= 4:
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # as Ctrl-C
    try:
        main(*sys.argv[1:])
    except aryavarth.LockLost:
        print("lost")
        sys.exit(3)
    except aryavarth.AryavarthError as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        pass
