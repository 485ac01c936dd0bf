# SPDX-License-Identifier: MIT
"""An app that watches its settings, and prints them as a JSON line after each change.

    python3 app.py PREFIX"""
import json
import sys

import aryavarth

prefix = sys.argv[1]
settings = {}
for change in aryavarth.Client().watch(prefix):
    if change.event == "reset":
        settings.clear()
    elif change.event == "set":
        settings[change.key.removeprefix(prefix)] = change.value
    else:
        settings.pop(change.key.removeprefix(prefix), None)
    print(json.dumps(settings, default=repr), flush=True)
