# SPDX-License-Identifier: MIT
"""Checks for Python tests, also of failures that would not end a test: an exception in another
thread, and a sanitizer's report from a process that is killed, or that may fail anyway."""
import os
import re
import threading
import time

# Only a test that fails waits so long.
PATIENCE_SECONDS = 120
SANITIZER_REPORT = re.compile(r"(ERROR|WARNING|FATAL): \w+Sanitizer|: runtime error: ")

thread_errors: list[str] = []


def record_thread_error(uncaught: threading.ExceptHookArgs) -> None:
    threading.__excepthook__(uncaught)
    thread_errors.append(repr(uncaught.exc_value)[:500])


threading.excepthook = record_thread_error


def check_threads() -> None:
    assert not thread_errors, f"a thread has failed, see its traceback above: {thread_errors[0]}"


def check_sanitizers(who: str, output: str) -> None:
    report = SANITIZER_REPORT.search(output)
    assert not report, f"{who} has a sanitizer's report:\n" + output[
        output.rfind("\n", 0, report.start()) + 1:][:10000]


def expect_equal(found, wanted) -> None:
    """A failure shows long values from shortly before their first difference."""
    if found != wanted:
        texts = repr(wanted), repr(found)
        start = max(0, len(os.path.commonprefix(texts)) - 200)
        raise AssertionError("expected {}, but found {}".format(
            *("..." * (start > 0) + text[start:start + 1000] for text in texts)))


def wait_for(what: str, find):
    """Returns the first true result of FIND. Fails at once if a thread has failed."""
    end = time.monotonic() + PATIENCE_SECONDS
    pause_seconds = 0.005
    while not (found := find()):
        check_threads()
        assert time.monotonic() < end, f"waited in vain until {what}"
        time.sleep(pause_seconds)
        pause_seconds = min(1.2 * pause_seconds, 0.05)
    return found


def print_verdict(name: str, findings: list[str]) -> bool:
    """Returns whether the test has passed. The summary of .ci/run repeats the lines that begin with
    "FAILED: "."""
    for line in [f"FAILED: {name}: {finding}" for finding in findings] or [f"ok {name}"]:
        print(line, flush=True)
    return not findings
