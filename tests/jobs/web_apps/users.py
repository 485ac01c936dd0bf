# SPDX-License-Identifier: MIT
"""Users log in to each app, and then write and read their sessions and the cache without a pause:

    users.py END_FILE URL...

Prints "ready" when each user has made a visit. Once END_FILE exists, each makes some more visits.
Exits with 1 if a request has failed, or a user's count of visits was wrong.
"""
import json
import os
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor

USERS_PER_APP = 3
LAST_VISITS = 5


class User:
    def __init__(self, url, name):
        self.url, self.name, self.visits = url, name, 0
        self.browser = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
        self.log_in()
        self.visit()

    def ask(self, method, path):
        request = urllib.request.Request(self.url + path, method=method)
        with self.browser.open(request, timeout=60) as response:
            return json.load(response)

    def log_in(self):
        self.ask("POST", f"/login/{self.name}")

    def visit(self):
        self.ask("POST", "/visit")
        self.visits += 1
        seen = self.ask("GET", "/me")
        wanted = {"user": self.name, "visits": self.visits, "cached": self.visits}
        assert seen == wanted, f"{seen} is not {wanted}"

    def browse(self, end_file):
        """Returns the first failure. After it, the user only logs in, again and again: the job
        waits for requests that need the store, and those of a logged-out user do not."""
        failure, last_visits = None, 0
        while last_visits < LAST_VISITS:
            last_visits += os.path.exists(end_file)
            try:
                if failure:
                    self.log_in()
                else:
                    self.visit()
            except (OSError, AssertionError) as error:
                failure = failure or f"{self.name} at {self.url}, visit {self.visits}: {error!r}"
        return failure


def main(end_file, *urls):
    users = [User(url, f"user-{i}") for i, url in enumerate(urls * USERS_PER_APP)]
    with ThreadPoolExecutor(len(users)) as pool:
        runs = [pool.submit(user.browse, end_file) for user in users]
        print("ready", flush=True)
    return "\n".join(filter(None, (run.result() for run in runs))) or 0


sys.exit(main(*sys.argv[1:]))
