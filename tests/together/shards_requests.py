# SPDX-License-Identifier: MIT
"""Promise: POST /changes reaches the owner of its keys, and `shards=all` handles each key once.
shards.py runs this."""
import base64
import gzip
import json
import os
import signal
import socket

from failures import PATIENCE_SECONDS
from nodes import ADMIN, LIMITED, json_lines, log_line
from sharded import KEYS, Sharded, set_line

COUNT, DELETE = "/keys?count&shards=all", "/keys?shards=all&confirm&prefix="
UNKNOWN_PARAMETER = {"type": "/problems/unknown-parameter"}


class Changes(Sharded):
    def post(self, body, node=None, **options):
        return (node or self.a).ask("POST", "/changes", body, **options)

    def test_a_transaction_follows_the_routes_to_one_owner(self):
        revision = self.c.ask("GET", "/keys/t/x").revision()
        batch = [set_line("m/5/x"), {"cmd": "Rm", "key": "t/x", "if_seq": revision}]
        seqs = self.post([b" \n", json.dumps(batch).encode()]).expect(200).json()["seqs"]
        self.assertEqual(self.c.ask("GET", "/keys/m/5/x").revision(), seqs[0])
        for if_seq, status in (seqs[0], 200), (revision, 412):
            check = {"cmd": "Check", "key": "m/5/x", "if_seq": if_seq}
            self.post(json.dumps([check])).expect(status)
        for keys in ("n/x", "m/x"), ("m/x", "n/x"), ("m/x", "t/y"), ("m/x", "m/5/y"):
            self.post(json.dumps([set_line(key) for key in keys])).expect("409 lives-elsewhere")
        self.post(json.dumps([set_line("a/1/x"), set_line("m/x")]), token=LIMITED).expect(403)
        self.post(json.dumps([set_line("a/1/y")]), token=LIMITED).expect(200)
        self.assertEqual(self.changed(), {"m/5/x": "new", "t/x": None, "a/1/y": "new"})

    def test_a_feed_of_several_shards_is_that_of_its_owner_or_of_a_part(self):
        self.route(self.a, "m/5/", self.c.address)
        for node, key in (self.a, b"m/x"), (self.b, b"m/x"), (self.c, b"m/5/x"):
            feed = node.ask("GET", "/changes?prefix=m/").expect(200).body
            self.assertIn(b'"key":"%s"' % key, feed)
            self.assertIn(b'"elsewhere":true', feed)

    def test_a_proxied_feed_keeps_the_gzip_of_its_owner(self):
        fields = {"Accept": "*/*;compress=allowed", "Accept-Encoding": "gzip"}
        reply = self.a.ask("GET", "/changes?prefix=t/", None, fields).expect(200)
        self.assertEqual(reply.field("Content-Encoding"), "gzip")
        self.assertIn(b'"key":"t/x"', gzip.decompress(reply.body))

    def test_a_transaction_is_sent_once(self):
        owner = self.stand_in("t/")
        owner.reply(None)
        self.post(json.dumps([set_line("t/x")])).expect("500 outcome-unknown")
        self.assertEqual(owner.requests.qsize(), 1)

    def test_a_frozen_owner_drops_a_write_that_has_timed_out(self):
        host, port = self.c.address.split(":")
        with socket.create_connection((host, port), PATIENCE_SECONDS) as proxy:
            self.c.process.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, self.c.process.pid, os.WSTOPPED)
            proxy.sendall(f"PUT /keys/t/x HTTP/1.1\r\nHost: {self.c.address}\r\n"
                          f"Authorization: Bearer {ADMIN}\r\nAryavarth-Passes: 1\r\n"
                          "Content-Length: 4\r\n\r\nlate".encode())
            proxy.shutdown(socket.SHUT_WR)
            self.c.process.send_signal(signal.SIGCONT)
            self.assertRegex(proxy.makefile().read(), "(?s)^HTTP/1.1 503 .*has disconnected")
        self.assertEqual(self.changed(), {})

    def test_lines_follow_their_first_key(self):
        lines = json_lines([set_line("m/5/x"), set_line("m/5/seq", '"seq":')])
        many = json_lines(set_line(f"m/many/{i}", "v" * 5000) for i in range(500))
        for body in lines, lines.rstrip(), gzip.compress(lines), [lines[:9], lines[9:]], [many]:
            self.assertEqual(self.post(body).expect(200).json()["sets"],
                             500 if body == [many] else 2)
        self.assertEqual(self.b.ask("GET", "/keys?count&prefix=m/many/").json()["count"], 500)
        refused = self.post(json_lines([set_line("t/x"), set_line("n/x")]))
        self.assertEqual(refused.expect("409 lives-elsewhere").json()["line"], 2)

    def test_the_first_change_must_end_within_the_limit_of_a_batch(self):
        line = json_lines([set_line("t/x")])
        self.post(b" " * (4 * 2**20 - len(line)) + line).expect(200)
        self.post(b" " * (4 * 2**20 - len(line) + 1) + line).expect("409 lives-elsewhere")

    def test_a_backup_and_a_reset_are_not_proxied(self):
        removal = log_line(seq=5, time=1, cmd="Rm", key="m/x")
        reset = json_lines([{"cmd": "Reset", "prefix": "t/"}, {"cmd": "Mark"}])
        for body in removal, gzip.compress(removal), reset:
            self.post(body).expect("409 lives-elsewhere")
        self.assertEqual(self.changed(), {})

    def test_the_owner_of_proxied_lines_learns_the_prefixes_of_the_caller(self):
        """The token may write all keys there."""
        with open(self.site.tokens, "rb") as file:
            wider = self.site.save("wider", file.read().replace(b" a\n", b"\n"))
        self.b.stop()
        self.b.options += ("--tokens", wider)
        self.b.serve()
        self.post(json_lines([set_line("m/y")]), self.b, token=LIMITED).expect(200)
        self.post(json_lines([set_line("a/1/x"), set_line("m/x")]), token=LIMITED).expect(403)
        self.assertEqual(self.changed(), {"m/y": "new", "a/1/x": "new"})


class AllShards(Sharded):
    def count(self, query="", node=None, **options):
        reply = (node or self.a).ask("GET", f"{COUNT}&{query}", **options)
        return reply.expect(200).json()["count"]

    def test_a_count_is_the_length_of_the_list(self):
        for query in ("start=b", "prefix=m", "prefix=a/", "start=m/5/y&end=t/y", "end=m/5/&after=b",
                      "after=m/5/x&end=z", "prefix=m/5/", "prefix=m&start=z", "prefix=nothing"):
            for node in self.shards:
                self.assertEqual(self.count(query, node), len(self.values(query)), query)
        self.assertEqual(self.count(), len(KEYS) + 1)  # with the placement map
        self.assertEqual(self.a.ask("GET", COUNT + "&prefix=m", None, {
            "Accept": "text/plain", "Accept-Encoding": "gzip"}).body, b"6\n")

    def test_the_bytes_are_those_of_the_counted_keys(self):
        def size(query, node=self.a, **options):
            reply = node.ask("GET", f"{COUNT}&include=bytes&{query}", **options)
            return reply.expect(200).json()["bytes"]

        sizes = {key: size(f"start={key}&end={key}%00") for key in KEYS}
        self.assertNotIn(0, sizes.values())
        for node in self.shards:
            self.assertEqual(size("start=b", node), sum(sizes[key] for key in KEYS if key >= "b"))
        # Without the placement map, whose key also begins with the token's prefix.
        self.assertEqual(size("", token=LIMITED), sum(sizes[key] for key in KEYS if key < "b"))

    def test_an_owner_without_bytes_fails_the_count(self):
        owner = self.stand_in("t/")
        owner.reply(400, type="/problems/invalid-parameter")
        self.a.ask("GET", COUNT + "&include=bytes").expect("400 invalid-parameter")
        owner.reply(200, count=3)
        self.a.ask("GET", COUNT + "&include=bytes").expect("503 place-unreachable")

    def test_a_delete_spares_other_keys_and_can_be_repeated(self):
        many = json_lines(set_line(f"n/{i}") for i in range(5000))
        self.a.ask("POST", "/changes", many).expect(200)
        for query, deleted in ("&start=m/5/y&end=t/y", 5008), ("m", 1), ("m", 0):
            self.assertEqual(self.a.ask("DELETE", DELETE + query).json(), {"deleted": deleted})
        self.assertEqual(list(self.values()), [key for key in KEYS if not "m" < key < "t/y"])
        self.assertEqual(self.c.ask("DELETE", DELETE).json(), {"deleted": 9})
        self.assertEqual(self.values(), {})
        self.a.ask("PUT", "/keys/m/5/x", b"is still routed").expect(201)

    def test_wrong_parameters_change_nothing(self):
        for method, target in ("GET", "/keys?count&prefix=m"), ("DELETE", "/keys?prefix=m"):
            self.a.ask(method, target).expect("409 lives-elsewhere")
            self.a.ask(method, target + "&shards=some").expect("400 invalid-parameter")
        self.a.ask("GET", "/keys?shards=all").expect("400 invalid-parameter")
        self.a.ask("GET", "/keys?shards=all&key=k").expect(400)
        for query in "", "&prefix=", "&prefix=m&move=5", "&prefix=m&start=b&end=a":
            self.a.ask("DELETE", "/keys?shards=all" + query).expect(400)
        self.assertEqual(self.changed(), {})

    def test_a_token_for_a_prefix_needs_only_its_shards(self):
        self.c.kill()
        self.assertEqual(self.count(token=LIMITED), 6)
        self.assertEqual(self.b.ask("DELETE", DELETE, token=LIMITED).json(),
                         {"deleted": 6, "partial": True})
        self.assertEqual((self.count("prefix=a/"), self.count("start=m&end=m/5/"),
                          self.count("start=m/9/&end=t")), (0, 0, 6))

    def test_a_failure_names_its_range(self):
        self.c.kill()
        for method, target, deleted in ("GET", COUNT, None), ("DELETE", DELETE, 6):
            problem = self.b.ask(method, target).expect("503 place-unreachable").json()
            self.assertIn("range start=m/5/&end=m/50: ", problem["detail"])
            self.assertEqual(problem.get("deleted"), deleted)
        self.c.serve()
        self.assertEqual(self.a.ask("DELETE", DELETE).json(), {"deleted": len(KEYS) - 6})

    def test_a_client_that_leaves_ends_the_wait_for_an_owner(self):
        self.c.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.c.process.send_signal, signal.SIGCONT)
        os.waitid(os.P_PID, self.c.process.pid, os.WSTOPPED)
        host, port = self.a.address.split(":")
        with socket.create_connection((host, port), PATIENCE_SECONDS) as client:
            client.sendall(f"DELETE {DELETE}t/ HTTP/1.1\r\nHost: {self.a.address}\r\n"
                           f"Authorization: Bearer {ADMIN}\r\n\r\n".encode())
            client.shutdown(socket.SHUT_WR)
            self.assertIn("the client has disconnected", client.makefile().read())

    def test_a_loop_of_routes_ends(self):
        self.route(self.b, "m/5/", self.a.address)
        self.a.ask("GET", COUNT).expect("503 place-moves")
        self.a.ask("DELETE", DELETE + "m").expect("503 place-moves")

    def test_the_copy_of_a_move_is_left_alone(self):
        def step(node, **entry):
            return node.ask("PUT", "/places", json.dumps({"n/": entry})).expect(204).revision()

        move = step(self.a, state="here", to="http://" + self.c.address)
        step(self.c, state="copying", at="http://" + self.a.address, move=move)
        self.c.ask("POST", f"/changes?move={move}", json_lines([set_line("n/x")])).expect(200)
        self.assertEqual(self.count("start=b", self.c), len(KEYS) - 6)
        self.assertEqual(self.c.ask("DELETE", DELETE + "&start=b").json()["deleted"], len(KEYS) - 6)

    def test_a_move_in_the_middle_loses_no_key(self):
        first = self.stand_in("a/1/")
        target = DELETE + "&start=a/1/&end=z"
        connection = self.a.send("DELETE", target)
        self.assertIn("start=a/1/&end=a/10", first.next_request())
        self.c.move("n/", self.c)
        self.c.move("t/", self.a)
        first.reply(200, deleted=100)
        self.assertEqual(connection.receive().json(), {"deleted": 114})
        self.assertEqual(self.values("start=b&end=z"), {})

    def test_the_failure_of_an_owner_counts_what_it_has_deleted(self):
        owner = self.stand_in("t/")
        owner.reply(507, type="/problems/no-space", detail="it is full", deleted=7)
        problem = self.a.ask("DELETE", DELETE + "&start=n").expect("507 no-space").json()
        self.assertEqual((problem["deleted"], problem["detail"]),
                         (9, "in the range start=t/&end=t0: it is full"))
        for status in None, 502:
            owner.reply(status)
            self.a.ask("DELETE", DELETE + "t").expect("500 outcome-unknown")
        self.assertEqual(owner.requests.qsize(), 3)

    def test_an_older_owner_gets_a_plain_request(self):
        owner = self.stand_in("t/")
        for method, target, result, plain in (
                ("GET", COUNT + "&prefix=t", "count", "GET /keys?count&prefix=t&start=t/&end=t0"),
                ("DELETE", DELETE + "t", "deleted", "DELETE /keys?confirm&prefix=t/")):
            owner.reply(400, **UNKNOWN_PARAMETER)
            owner.reply(200, **{result: 3})
            self.assertEqual(self.a.ask(method, target).json(), {result: 3})
            self.assertEqual([owner.next_request() for _ in range(2)][1], plain)
        owner.reply(400, **UNKNOWN_PARAMETER)
        refused = self.a.ask("DELETE", DELETE + "t&end=t/y").expect("503 place-unreachable")
        self.assertIn("upgrade it", refused.json()["detail"])

    def test_an_older_owner_fails_a_search(self):
        self.stand_in("t/").reply(400, **UNKNOWN_PARAMETER)
        refused = self.a.ask("GET", "/keys?prefix=t/&contains=x").expect("503 place-unreachable")
        self.assertIn("lacks the parameter contains", refused.json()["detail"])

    def test_a_text_search_asks_for_pages_because_a_silent_owner_would_time_out(self):
        owner = self.stand_in("t/")
        owner.reply(200)
        self.a.ask("GET", "/keys?prefix=t/&contains=x", headers={"Accept": "text/plain"})
        self.assertEqual(owner.next_request(), "GET /keys?limit=1000&prefix=t/&contains=x&next=")


class Described(Sharded):
    """The description allows these replies; Node.ask() checks that."""

    def test_a_request_for_another_shard_is_refused(self):
        other = self.b.ask("GET", "/places").field("Aryavarth-Store")
        for passes, outcome, mismatch in ("0", "503 place-unknown", other), ("1", 200, None):
            reply = self.a.ask("GET", "/places", None,
                               {"Aryavarth-Store": other, "Aryavarth-Store-Passes": passes})
            self.assertEqual(reply.expect(outcome).field("Aryavarth-Store-Mismatch"), mismatch)

    def test_a_repair_of_an_older_map_is_refused(self):
        routes = self.a.ask("GET", "/places").body
        self.a.ask("PUT", "/places", routes, {"If-Match": '"1"'}).expect("412 precondition-failed")


class Names(Sharded):
    """A moved prefix may be the name of a user. So a token learns only those that it covers."""

    def test_a_cursor_names_no_prefix_of_others(self):
        for query, wanted in (("", [b"a/1/", b"a/10"]), ("reverse", [b"b", b"a/10", b"a/1/"]),
                              ("end=a/1/", []), ("reverse&start=a/9/", [b"b"])):
            keys, cursors, rest = [], [], ""
            while rest is not None:
                page = self.b.ask("GET", f"/keys?{query}{rest}", token=LIMITED).expect(200).json()
                keys += [entry["key"] for entry in page["keys"]]
                rest = page["next"] and "&next=" + page["next"]
                cursors += [base64.urlsafe_b64decode(page["next"] + "==")[5:]] if rest else []
            self.assertEqual(cursors, wanted)
            self.assertEqual(keys, [entry["key"] for entry in self.b.list(query)
                                    if entry["key"].startswith("a/")])

    def test_a_refusal_names_no_prefix_of_others(self):
        for method, target in ("GET", "/keys?count"), ("DELETE", "/keys?confirm&prefix="):
            reply = self.a.ask(method, target, token=LIMITED).expect("409 lives-elsewhere")
            self.assertEqual(reply.json()["detail"], f"a/1/ is owned by http://{self.b.address}; "
                             "add shards=all for all shards")

    def test_a_failed_range_ends_with_the_keys_of_the_token(self):
        self.a.kill()
        reply = self.b.ask("GET", COUNT + "&start=a/9/", token=LIMITED)
        self.assertIn("range start=a/9/&end=b: ",
                      reply.expect("503 place-unreachable").json()["detail"])
