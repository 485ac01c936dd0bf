# SPDX-License-Identifier: MIT
"""A watch that resumes. It prints the keys with a prefix, and then each change:

    python3 watch.py PREFIX

ARYAVARTH_SERVER has the addresses of the nodes, and ARYAVARTH_TOKEN a token.
"""
import json
import re
import sys
import time

import aryavarth

kv = aryavarth.Client()
values: dict[str, bytes] = {}


def show(key: str, value: bytes | None) -> None:
    """None means deleted or expired. Skips an unchanged value, and a key that is not UTF-8."""
    if value == values.get(key) or re.search("[\udc80-\udcff]", key):
        return
    if value is None:
        del values[key]
    else:
        values[key] = value
    text = None if value is None else value.decode(errors="replace")
    print(json.dumps({"key": key, "value": text}), flush=True)


def existing_keys(prefix: str) -> set[str]:
    while True:
        try:
            return {entry.key for entry in kv.list(prefix, values=False)}
        except aryavarth.Unavailable:
            time.sleep(1)


def main(prefix: str) -> None:
    for change in kv.watch(prefix, as_="bytes"):
        if change.event == "reset":  # The server no longer knows what was deleted.
            for key in sorted(values.keys() - existing_keys(prefix)):
                show(key, None)
        else:
            show(change.key, change.value if change.event == "set" else None)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    try:
        main(sys.argv[1])
    except aryavarth.AryavarthError as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        pass
