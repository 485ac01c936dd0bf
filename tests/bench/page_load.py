# SPDX-License-Identifier: MIT
"""Follows the pages of a list on 127.0.0.1 for some time, and starts again at its end. Prints the
number of pages.

    page_load.py PORT MILLISECONDS QUERY"""
import http.client
import json
import sys
import time
import urllib.parse


def main(port: str, milliseconds: str, query: str) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", int(port))
    text = dict(urllib.parse.parse_qsl(query)).get("contains", "")
    end, pages, token = time.monotonic() + float(milliseconds) / 1000, 0, ""
    while time.monotonic() < end:
        connection.request("GET", f"/keys?{query}&next={token}")
        page = json.load(connection.getresponse())
        assert "keys" in page and all(text in one["key"] for one in page["keys"]), page
        pages, token = pages + 1, page["next"] or ""
    print(pages)


if __name__ == "__main__":
    main(*sys.argv[1:])
