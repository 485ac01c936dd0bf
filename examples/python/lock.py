# SPDX-License-Identifier: MIT
"""A lock that renews its lease. It waits for the lock of a key, and holds it until Ctrl-C:

    python3 lock.py KEY [TTL [INTERVAL]]

TTL and the INTERVAL of renewals are seconds. If the lock is lost, the exit status is 3.
ARYAVARTH_SERVER is the URL of the server, and ARYAVARTH_TOKEN a token.
"""
import http.client
import json
import os
import signal
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid

TIMEOUT_SECONDS = 10
RETRY_SECONDS = 0.5


class LockError(Exception):
    """A retry would not help, as with a wrong token."""


class Lock:
    """For one `with` block, which acquires the lock, renews it in a thread, and releases it."""

    def __init__(self, server: str, key: str, token: str | None = None,
                 ttl: int = 30, interval: float | None = None) -> None:
        self.fencing_token = 0  # a revision, higher than that of every earlier holder
        self._url = f"{server}/keys/{urllib.parse.quote(key)}"
        self._headers = {"Authorization": f"Bearer {token}"} if token else {}
        self._ttl = ttl
        self._interval = interval or ttl / 3
        self._id = str(uuid.uuid4())  # With an ID, a request can be repeated safely.
        self._holder = json.dumps({"ID": self._id}).encode()
        self._deadline = 0.0
        self._ended = threading.Event()

    def __enter__(self) -> "Lock":
        try:
            while not self._try_acquire():
                time.sleep(RETRY_SECONDS)
        except BaseException:
            self._release()  # The server may have granted the lock.
            raise
        threading.Thread(target=self._keep_renewing, daemon=True).start()
        return self

    def __exit__(self, *exception: object) -> None:
        self._release()

    def is_held(self) -> bool:
        """Ask before each step of the work. It goes by the clock, even while a renewal hangs."""
        if time.monotonic() >= self._deadline:
            self._ended.set()
        return not self._ended.is_set()

    def write(self, value: bytes) -> bool:
        """A fenced write of the key: the server refuses it unless the lock is still ours.

        Returns whether the server has confirmed it.
        """
        status, _ = self._request("PUT", f"ID={self._id}&fence", value)
        return status in (201, 204)

    def _request(self, method: str, query: str, body: bytes) -> tuple[int, bytes]:
        """Returns status and body. The status is 0 if no response came."""
        request = urllib.request.Request(f"{self._url}?{query}", body, self._headers, method=method)
        try:
            try:
                response = urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                return response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            print(f"no response: {error}", file=sys.stderr)
            return 0, b""

    def _try_acquire(self) -> bool:
        status, body = self._request("PUT", f"lock&ttl={self._ttl}", self._holder)
        if 400 <= status < 500 and status not in (408, 423, 429):
            raise LockError(f"{status} {body.decode(errors='replace')}")
        if status != 200:
            return False
        self.fencing_token = json.loads(body)["seq"]
        # An earlier try may have got the lock, so only a renewal tells when the lease ends.
        return self._renew() == 200

    def _renew(self) -> int:
        sent = time.monotonic()
        status, body = self._request("PUT", f"lock&renew&ttl={self._ttl}", self._holder)
        if status >= 400:
            print(f"not renewed: {status} {body.decode(errors='replace')}", file=sys.stderr)
        if status == 200:
            # Count from the request, and give up before the server lets the next holder in.
            self._deadline = sent + 0.9 * self._ttl
        return status

    def _keep_renewing(self) -> None:
        pause = self._interval
        while not self._ended.wait(pause) and self.is_held():
            status = self._renew()
            if status in (409, 423):  # The lock is gone, or another client has it.
                self._ended.set()
            pause = self._interval if status == 200 else RETRY_SECONDS

    def _release(self) -> None:
        self._ended.set()
        # With a body, this releases only our own lock. If it fails, the lock expires.
        self._request("DELETE", "lock", self._holder)


def main(key: str, ttl: str = "30", interval: str = "0") -> int:
    server = os.environ.get("ARYAVARTH_SERVER", "http://127.0.0.1:8080").rstrip("/")
    token = os.environ.get("ARYAVARTH_TOKEN")
    with Lock(server, key, token, int(ttl), float(interval)) as lock:
        print(f"acquired, fencing token {lock.fencing_token}", flush=True)
        if lock.write(f"written with fencing token {lock.fencing_token}".encode()):
            print("written", flush=True)
        while lock.is_held():
            time.sleep(0.1)  # A step of your work goes here.
        print("lost", flush=True)
        return 3


if __name__ == "__main__":
    if not 2 <= len(sys.argv) <= 4:
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # as Ctrl-C
    try:
        sys.exit(main(*sys.argv[1:]))
    except LockError as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        pass
