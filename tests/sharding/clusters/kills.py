# SPDX-License-Identifier: MIT
"""Kills leaders around the steps of a move, and around the target's Jump. Loses the responses
to some proxied increments, which tempts the proxy to send them again."""
import os
import pathlib
import random
import signal
import threading
import time

POINTS = ["Jump", 1, 2, 3, 4, 5, 6, 7, 8, "repair"]
LOST_SHARE = 0.05
JUMP = b'"cmd":"Jump"'


class Killer:
    """A site's observer. The points take turns; one that a move did not reach stays due."""

    def __init__(self, site):
        self.site, self.random = site, random.Random(site.random.random())
        self.queue = list(POINTS)
        self.due, self.sides = [], ()
        self.threads = []

    def arm(self, source, target, count):
        """Kills at up to COUNT points of the next move."""
        if len(self.queue) < len(POINTS):
            missing = [point for point in POINTS if point not in self.queue]
            self.queue += self.random.sample(missing, len(missing))
        # A target that is far enough ahead does not jump, so that point may stay due for long.
        self.due = self.queue[:count + (self.queue[0] == "Jump")]
        self.sides = source, target

    def disarm(self):
        with self.site.lock:
            self.due = []
        while self.threads:
            self.threads.pop().join()

    def __call__(self, shard, request):
        if "?incr=" in request.target and self.random.random() < LOST_SHARE:
            request.after = self.lose_response
        step = request.step()
        # A repair also sends step 8, for the old copies of earlier moves.
        if step is None or step == 8 and shard not in self.sides[:1]:
            return
        with self.site.lock:
            point = "Jump" if step == 2 and "Jump" in self.due else step
            if point not in self.due:
                return
            self.due.remove(point)
            self.site.revive()
            if point == "Jump":
                self.kill_at_jump(shard, request)
            else:
                self.kill_at_step(point, shard, request)

    def lose_response(self):
        self.site.counts["lost responses"] += 1
        raise ConnectionResetError

    def later(self, work):
        self.threads.append(threading.Thread(target=work, daemon=True))
        self.threads[-1].start()

    def kill(self, point, nodes, is_restarted):
        """A node that is not restarted stays down until the command ends, or the next kill."""
        with self.site.lock:
            for node in nodes:
                node.kill()
            for node in nodes if is_restarted else ():
                node.start()
            self.site.counts[f"kills at {point}"] += 1
            self.site.note(f"that was a kill at {point}")
            if point in self.queue:
                self.queue.remove(point)

    def kill_at_step(self, step, shard, request):
        """The victim leads the shard that gets the step, or sometimes the other one of the move."""
        victim = self.random.choice([shard, shard, *self.sides]).leader()
        is_restarted, delay = self.random.random() < 0.5, self.random.uniform(0, 0.004)
        moment = self.random.choice(["before", "during", "during", "after"])

        def kill():
            self.kill(step, [victim], is_restarted)

        if moment == "before":
            kill()
        elif moment == "during":
            self.later(lambda: time.sleep(delay) or kill())
        else:
            request.after = kill

    def kill_at_jump(self, shard, request):
        """Kills the leader when its log has the Jump. The followers are paused meanwhile, so that
        the Jump is not committed. If they are killed too, the leader alone has the line."""
        leader = request.node = shard.leader()
        followers = [node for node in shard.nodes if node is not leader]
        victims = self.random.choice([[leader], [leader], shard.nodes])
        has_jump = watch_log(leader)
        answered = threading.Event()
        request.after = answered.set

        def wait_for_jump(seconds):
            end = time.monotonic() + seconds
            while time.monotonic() < end and not answered.wait(0.0005):
                if has_jump():
                    return True
            return has_jump()

        def kill():
            # A write that waits for the followers delays the Jump, so the pause must end.
            # A holder of the lock may be waiting for the followers, too.
            is_early = (wait_for_jump(self.site.election_ms / 3000) and
                        self.site.lock.acquire(timeout=0.05))
            if is_early:
                try:
                    self.kill("Jump", victims, True)
                finally:
                    self.site.lock.release()
                self.site.counts["uncommitted Jumps"] += 1
            for node in followers:
                node.process.send_signal(signal.SIGCONT)
            if not is_early and wait_for_jump(float("inf")):
                self.kill("Jump", victims, True)

        for node in followers:
            node.process.send_signal(signal.SIGSTOP)
        self.later(kill)


def watch_log(node):
    """Returns a function that says whether NODE's active segment has got a Jump since this call."""
    path = max(pathlib.Path(node.dir).glob("logs/*.log"), key=lambda path: int(path.stem))
    # Preallocated newlines follow the last record.
    end = len(path.read_bytes().rstrip(b"\n"))

    def has_jump():
        try:
            with open(path, "rb") as segment:
                return JUMP in os.pread(segment.fileno(), 1 << 16, end)
        except FileNotFoundError:
            return False

    return has_jump
