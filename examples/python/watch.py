# SPDX-License-Identifier: MIT
"""A watch that resumes. It prints the keys with a prefix, and then each change:

    python3 watch.py PREFIX

ARYAVARTH_SERVER is the URL of the server, and ARYAVARTH_TOKEN a token.
"""
import base64
import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

Line = dict[str, Any]  # of the change feed
Change = tuple[str, bytes | None]  # None: the key was deleted, or has expired

SILENCE_SECONDS = 45  # The server sends a heartbeat every 15 seconds.
RETRY_SECONDS = 1


class WatchError(Exception):
    """A retry would not help, as with a wrong token."""


def read_feed(url: str, token: str | None) -> Iterator[Line]:
    """Yields the lines of one connection, until it ends or fails."""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    request = urllib.request.Request(url, headers=headers)
    try:
        with urllib.request.urlopen(request, timeout=SILENCE_SECONDS) as response:
            for text in response:
                if text.strip() and text.endswith(b"\n"):  # neither a heartbeat, nor cut off
                    yield json.loads(text)
    except urllib.error.HTTPError as error:
        if error.code < 500 and error.code not in (408, 429):
            raise WatchError(f"{error.code} {error.read().decode(errors='replace')}") from None
        print(f"reconnecting: {error}", file=sys.stderr)
    except (OSError, http.client.HTTPException) as error:
        print(f"reconnecting: {error}", file=sys.stderr)


def read_batches(server: str, prefix: str, token: str | None) -> Iterator[list[Line]]:
    """Yields the lines before each Mark. After a lost connection, it resumes at the last Mark."""
    query = {"prefix": prefix, "follow": "true"}
    while True:
        batch: list[Line] = []
        for line in read_feed(f"{server}/changes?{urllib.parse.urlencode(query)}", token):
            if line["cmd"] != "Mark":
                batch.append(line)
                continue
            if line.get("partial") or line.get("elsewhere"):
                raise WatchError("the token or the shard has only a part of this prefix")
            query["after"] = line["seq"]
            # The timeline reveals a server whose disk was replaced or rolled back.
            query.pop("timeline", None)
            if "timeline" in line:
                query["timeline"] = line["timeline"]
            yield batch
            batch = []
        time.sleep(RETRY_SECONDS)


def bytes_of(line: Line) -> bytes:
    if "value_b64" in line:
        return base64.b64decode(line["value_b64"])
    return str(line["value"]).encode()


def outcome_of(batch: list[Line], values: dict[str, bytes]) -> dict[str, bytes | None]:
    """Returns the new value of each key that the batch touches."""
    outcome: dict[str, bytes | None] = {}
    parts: dict[int, list[bytes]] = {}  # A value over 1 MiB comes in parts, before its Set.
    for line in batch:
        if line["cmd"] == "Reset":
            # The server no longer knows what was deleted. All keys that still exist follow.
            outcome = dict.fromkeys(values)
        elif line["cmd"] == "Part":
            parts.setdefault(line["upload"], []).append(bytes_of(line))
        elif "key" not in line:
            continue  # The key is not UTF-8, and is in key_b64.
        elif line["cmd"] in ("Rm", "Expire"):
            outcome[line["key"]] = None
        elif "parts" in line:
            outcome[line["key"]] = b"".join(parts.pop(line["parts"]["upload"]))
        elif line["cmd"] == "Set":
            outcome[line["key"]] = bytes_of(line)
    return outcome


def watch(server: str, prefix: str, token: str | None = None) -> Iterator[Change]:
    """Yields each key with the prefix and its value, and then each change, without end."""
    values: dict[str, bytes] = {}
    for batch in read_batches(server, prefix, token):
        for key, value in outcome_of(batch, values).items():
            if value == values.get(key):
                continue
            if value is None:
                del values[key]
            else:
                values[key] = value
            yield key, value


def main(prefix: str) -> None:
    server = os.environ.get("ARYAVARTH_SERVER", "http://127.0.0.1:8080").rstrip("/")
    for key, value in watch(server, prefix, os.environ.get("ARYAVARTH_TOKEN")):
        text = None if value is None else value.decode(errors="replace")
        print(json.dumps({"key": key, "value": text}), flush=True)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    try:
        main(sys.argv[1])
    except WatchError as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        pass
