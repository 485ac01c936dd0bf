# SPDX-License-Identifier: MIT
"""The wait for a restart. An outage begins when no address takes a connection, and ends with the
next answer. Calls share only its times, so threads need no lock."""
from ._errors import AryavarthError
from ._runtime import Runtime, now, sleep

RESTART_SECONDS = 3.0
POLL_SECONDS = 0.05


def is_restarting(error: AryavarthError) -> bool:
    return error.problem in ("shutting-down", "starting")


class Outage:
    def __init__(self) -> None:
        self.has_had_answer = False  # if not, the address is more likely wrong than restarting
        self._began_at: float | None = None
        self._next_poll_at = 0.0

    def end(self) -> None:
        self.has_had_answer, self._began_at = True, None

    async def wait(self, runtime: Runtime, restart_seconds: float, deadline: float) -> bool:
        """For a call that has got no connection. Returns whether the call should try again. The
        waiting calls take turns, so thousands of them poll no more often than one."""
        if not self.has_had_answer:
            return False
        began_at = self._began_at = self._began_at or now()
        # The last try needs time for its response.
        end = min(began_at + restart_seconds, deadline - POLL_SECONDS)
        if now() >= end:
            return False
        while True:
            await sleep(runtime, min(POLL_SECONDS, end - now()))
            if self._began_at != began_at or now() >= min(self._next_poll_at, end):
                self._next_poll_at = now() + POLL_SECONDS
                return True
