# SPDX-License-Identifier: MIT
"""Servers that fetch JWK sets from a mock provider: fetch.py PROGRAM. Its signing keys are
files in the current folder.

A server pauses for ten seconds between two fetches. So each case has a realm of its own, and the
cases run at the same time."""
import contextlib
import glob
import hmac
import http.client
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from failures import expect_equal
from failures import wait_for as poll
from jwt_sign import SECRET, encode
from nodes import ONE_IN, Site, next_address
from provider import CONFIGURATION, Key, Provider, answer, publish, redirect, stream

UNAVAILABLE = "503 jwks-unavailable"
DAY = 24 * 3600
OK_HEAD = b"HTTP/1.1 200 OK\r\n"
OLD, NEW = Key(".", "old-key"), Key(".", "new-key")


def whoami(node, token):
    return node.send("GET", "/whoami", token=token).receive()


def wait_for(what, is_done):
    """Polls slowly, because many threads wait for many seconds."""
    poll(what, lambda: is_done() or time.sleep(0.25))


def becomes(node, token, outcome):
    wait_for(f"a token gets {outcome}", lambda: whoami(node, token).outcome() == outcome)


def copies(node):
    return sorted(glob.glob(glob.escape(node.dir) + "/JWKS-*"))


def together(*jobs):
    with ThreadPoolExecutor(len(jobs)) as pool:
        errors = [future.exception() for future in [pool.submit(job) for job in jobs]]
    if any(errors):
        raise ExceptionGroup("some cases have failed", list(filter(None, errors)))


class OneServer:
    """Each method `realm_*` prepares a realm, and yields. It goes on once the server runs."""

    def __init__(self, site, provider):
        self.site, self.provider = site, provider
        self.node = site.node("one")

    def accepts(self, realm, key, **claims):
        whoami(self.node, realm.token(key, **claims)).expect(200)

    def complains(self, realm, cause):
        def has_line():
            return any("event=jwks_not_fetched" in line and realm.url + '"' in line
                       and cause in line for line in self.node.messages().splitlines())
        wait_for(f"the log says '{cause}' of {realm.name}", has_line)

    def realm_rotates(self):
        realm = self.provider.realm("rotates", OLD, has_tls=True).discover()
        yield
        self.accepts(realm, OLD)
        realm.pages["/jwks"] = publish(NEW.jwk())
        token = realm.token(NEW)
        # A write waits before its body is read, and a wrong path keeps its 404.
        put = self.node.send("PUT", "/keys/rotates/ann/k", b"v" * 1_000_000, token=token)
        put.receive().expect(201)
        whoami(self.node, realm.token(OLD)).expect(401)
        expect_equal([path for path, _ in realm.requests].count(CONFIGURATION), 1)

    def realm_keeps_the_last_jwks_uri(self):
        realm = self.provider.realm("kept", OLD).discover()
        realm.pages["/jwks"] = answer(b"", 500)
        yield
        self.complains(realm, "status 500")
        realm.pages |= {CONFIGURATION: answer(b"", 503), "/jwks": publish(OLD.jwk())}
        becomes(self.node, realm.token(OLD), "200")

    def realm_moves_its_set(self):
        realm = self.provider.realm("moves", OLD).discover()
        realm.pages |= {"/jwks": answer(b"", 404), "/new": publish(OLD.jwk())}
        yield
        self.complains(realm, "status 404")
        realm.pages[CONFIGURATION] = answer({"issuer": realm.iss, "jwks_uri": realm.iss + "/new"})
        becomes(self.node, realm.token(OLD), "200")

    def realm_keeps_routing_errors(self):
        realm = self.provider.realm("routes", OLD)
        yield
        self.accepts(realm, OLD)
        realm.pages["/jwks"] = publish(NEW.jwk())
        self.node.send("GET", "/no", token=realm.token(NEW)).receive().expect(404)

    def realm_names_no_keys(self):
        realm = self.provider.realm("nameless", OLD)
        realm.pages["/jwks"] = publish(OLD.jwk(kid=""))
        yield
        whoami(self.node, realm.token(OLD, {"kid": ""})).expect(200)
        realm.pages["/jwks"] = publish(NEW.jwk(kid=""))
        whoami(self.node, realm.token(NEW, {"kid": ""})).expect(200)

    def realm_follows_cache_control(self):
        brief, calm = self.provider.realm("brief", OLD), self.provider.realm("calm", OLD)
        brief.pages["/jwks"] = publish(OLD.jwk(), max_age=1)
        yield
        self.accepts(brief, OLD)
        self.accepts(calm, OLD)
        wait_for("the brief set is fetched again", lambda: len(brief.fetches()) > 1)
        # Neither of these can be cured by a fetch.
        whoami(self.node, calm.token(NEW, exp=1)).expect(401)
        whoami(self.node, calm.token(NEW, {"kid": OLD.kid})).expect(401)
        expect_equal(len(calm.fetches()), 1)

    def realm_ignores_addresses_in_tokens(self):
        realm, other = self.provider.realm("jku", OLD), self.provider.realm("other", NEW)
        other.lines = lambda: ""
        yield
        whoami(self.node, realm.token(NEW, {"jku": other.url, "x5u": other.url})).expect(401)
        expect_equal(other.requests, [])

    def realm_withdraws_all(self):
        realm = self.provider.realm("empty", OLD)
        yield
        token = realm.token(OLD)
        watch = self.node.send("GET", "/changes?prefix=empty/ann/&follow", token=token)
        feed = watch.getresponse()
        expect_equal(feed.status, 200)
        realm.pages["/jwks"] = publish()
        whoami(self.node, realm.token(NEW)).expect(401)
        with contextlib.suppress(ConnectionResetError, http.client.IncompleteRead):
            feed.read()  # only the server can end it
        whoami(self.node, token).expect(401)

    def realm_publishes_secrets(self):
        realm = self.provider.realm("secrets", OLD)
        realm.pages["/jwks"] = publish(
            OLD.jwk(d=""), {"kty": "oct", "kid": "shared", "k": encode(SECRET.encode())},
            NEW.jwk(d="AQAB"))
        yield
        self.accepts(realm, OLD)
        text = realm.unsigned({"alg": "HS256", "kid": "shared"})
        shared = text + "." + encode(hmac.digest(SECRET.encode(), text.encode(), "sha256"))
        together(lambda: whoami(self.node, shared).expect(401),
                 lambda: whoami(self.node, realm.token(NEW)).expect(401))

    def realm_is_flooded(self):
        realm = self.provider.realm("flood", OLD)
        yield
        self.accepts(realm, OLD)
        count = max(10_000 // ONE_IN, 200)
        requests = "next\n".join(
            f'url = "http://{self.node.address}/whoami"\noutput = /dev/null\nnoproxy = *\n'
            'write-out = "%{http_code} "\n'
            f'oauth2-bearer = {realm.unsigned({"alg": "RS256", "kid": str(i)})}.AAAA\n'
            for i in range(count))
        outcomes = subprocess.run(
            ["curl", "-q", "-s", "-Z", "--parallel-immediate", "--parallel-max", "72", "-K", "-"],
            input=requests, text=True, capture_output=True, check=True).stdout.split()
        assert len(outcomes) == count and set(outcomes) == {"401", "503"}, set(outcomes)
        self.accepts(realm, OLD, sub="bob")
        print(f"{count} unknown keys: {len(realm.fetches()) - 1} fetches, "
              f"{outcomes.count('503')} times 503")

    def fails_later(self, name, cause, behaviour, has_tls=False):
        """The realm NAME works at first. Then its set cannot be fetched, and its old key stays."""
        realm = self.provider.realm(name, OLD, has_tls)
        realm.pages["/new"] = publish(NEW.jwk())
        yield
        self.accepts(realm, OLD)
        realm.pages["/jwks"] = behaviour
        waiting = self.node.send("GET", "/whoami", token=realm.token(NEW))
        wait_for("the next fetch begins", lambda: len(realm.fetches()) > 1)
        self.accepts(realm, OLD, sub="during")
        waiting.receive().expect(UNAVAILABLE)
        self.complains(realm, cause)
        self.accepts(realm, OLD, sub="after")

    def fails_at_once(self, realm, cause):
        yield
        reply = whoami(self.node, realm.token(OLD)).expect(UNAVAILABLE)
        assert reply.field("Retry-After"), reply.fields
        assert b"127.0.0.1" not in reply.body, reply
        self.complains(realm, cause)

    def works_at_once(self, realm):
        yield
        self.accepts(realm, OLD)

    def redirected(self, name, hops, has_tls=False):
        realm = self.provider.realm(name, OLD, has_tls)
        realm.url = f"{realm.iss}/{hops}"
        realm.pages |= {f"/{i}": redirect(str(i - 1) if i > 1 else "jwks") for i in range(1, 5)}
        return realm

    def sized(self, name, size):
        realm = self.provider.realm(name, OLD)
        start = OK_HEAD + b'\r\n{"keys":[%s]}' % str(OLD.jwk()).replace("'", '"').encode()
        realm.pages["/jwks"] = lambda request: request.wfile.write(start.ljust(size))
        return realm

    def failures(self):
        realm, bare = self.provider.realm, self.provider.http
        yield self.fails_later("slow", "timed out", stream(OK_HEAD + b"\r\n", b" ", 0.5))
        yield self.fails_later("endless", "1 MiB", stream(OK_HEAD + b"\r\n", b" " * 2 ** 20))
        yield self.fails_later("headers", "", stream(OK_HEAD, (b"X: %4000d\r\n" % 0) * 300))
        yield self.fails_later("html", "not valid JSON", answer(b"<html>Sign in"))
        yield self.fails_later("json", "not a JWK set", answer({"error": "busy"}))
        yield self.fails_later("blank", "is empty", answer(b""))
        yield self.fails_later("status", "status 500", answer({"keys": []}, 500))
        yield self.fails_later("down", "plain HTTP", redirect(bare + "/down/new"), has_tls=True)
        yield self.fails_later("file", "", redirect("file:///dev/null"))
        yield self.works_at_once(self.redirected("three", 3, has_tls=True))
        yield self.fails_at_once(self.redirected("four", 4), "3 redirects")
        yield self.works_at_once(self.sized("largest", 2 ** 20))
        yield self.fails_at_once(self.sized("larger", 2 ** 20 + 1), "1 MiB")
        untrusted = realm("untrusted", OLD, has_tls=True)
        untrusted.options = ""
        yield self.fails_at_once(untrusted, "certificate")
        foreign = realm("foreign", OLD).discover()
        foreign.pages[CONFIGURATION] = answer(
            {"issuer": foreign.iss + "/", "jwks_uri": foreign.iss + "/jwks"})
        yield self.fails_at_once(foreign, f"which is {foreign.iss}/")
        plain = realm("plain", OLD, has_tls=True).discover()
        plain.pages[CONFIGURATION] = answer({"issuer": plain.iss, "jwks_uri": bare + "/plain/jwks"})
        yield self.fails_at_once(plain, "plain HTTP")

    def prepare(self):
        cases = [getattr(self, name)() for name in dir(self) if name.startswith("realm_")]
        self.cases = cases + list(self.failures())
        for case in self.cases:
            next(case)
        self.site.set_tokens("".join(realm.lines() for realm in self.provider.realms.values()))
        self.node.start()

    def run(self):
        self.node.wait_for_event("serving")
        together(*(lambda case=case: list(case) for case in self.cases))
        for realm in self.provider.realms.values():
            times = realm.fetches()
            assert all(b - a >= 9.99 for a, b in zip(times, times[1:])), (realm.name, times)
        expect_equal(self.provider.realms["plain"].fetches(), [])
        requests = self.provider.realms["down"].requests
        assert "/new" not in dict(requests), requests
        self.stops_while_a_request_waits()

    def stops_while_a_request_waits(self):
        realm = self.provider.realms["calm"]
        realm.pages["/jwks"] = stream(OK_HEAD + b"\r\n", b" ", 0.5)
        waiting = self.node.send("GET", "/whoami", token=realm.token(NEW))
        wait_for("the next fetch begins", lambda: len(realm.fetches()) > 1)
        self.node.stop()
        waiting.receive().expect(UNAVAILABLE)


class Restarts:
    """One node that starts again and again, mostly while its provider is down."""

    def __init__(self, site, provider):
        self.site, self.provider = site, provider
        self.realm = provider.realm("kept", OLD).discover()
        self.token = self.realm.token(OLD)
        site.set_tokens(self.realm.lines())
        site.control_clock()
        self.node = site.node("kept")

    def restart(self, outcome, is_down=True):
        self.node.kill()
        self.provider.is_down = is_down
        whoami(self.node.serve(), self.token).expect(outcome)

    def run(self):
        self.restart(UNAVAILABLE)
        self.node.ask("GET", "/readyz").expect(200)
        self.restart(200, is_down=False)
        self.restart(200)
        self.is_in_no_log_or_backup()
        self.ignores_damage()
        self.is_for_one_issuer_and_url()
        self.cannot_bring_a_key_back()
        self.moves_beside_other_keys()
        self.lasts_seven_days()

    def is_in_no_log_or_backup(self):
        self.node.ask("PUT", "/keys/kept/ann/k", "v", token=self.token).expect(201)
        lines = self.node.ask("GET", "/changes").expect(200).lines()
        expect_equal([line["key"] for line in lines if "key" in line], ["kept/ann/k"])

    def ignores_damage(self):
        [path] = copies(self.node)
        with open(path, "rb") as file:
            whole = file.read()
        for damaged in (whole.replace(b'"fetched":1', b'"fetched":2'), whole[:-30], b""):
            self.site.save(path, damaged)
            self.restart(UNAVAILABLE)
            assert "event=jwks_copy_ignored" in self.node.messages()
        self.restart(200, is_down=False)
        self.restart(200)

    def is_for_one_issuer_and_url(self):
        lines, [path] = self.realm.lines(), copies(self.node)
        os.link(path, path + "-saved")
        self.site.set_tokens(lines.replace(CONFIGURATION, "/jwks"))
        self.restart(200, is_down=False)
        [other] = set(copies(self.node)) - {path + "-saved"}
        assert other != path, path
        os.replace(path + "-saved", other)
        self.restart(UNAVAILABLE)
        # A reload fetches the new URL, and removes the copy of the old one.
        self.provider.is_down = False
        self.site.set_tokens(lines)
        wait_for("only the new URL has a copy", lambda: copies(self.node) == [path])
        becomes(self.node, self.token, "200")

    def cannot_bring_a_key_back(self):
        [path] = copies(self.node)
        os.mkdir(path + ".tmp")  # the copy cannot be written, as on a full disk
        self.realm.pages["/jwks"] = publish(NEW.jwk())
        self.node.kill()
        self.node.serve().wait_for_event("jwks_fetched")
        assert "event=jwks_not_saved" in self.node.messages()
        assert not os.path.exists(path), path
        self.provider.is_down = True
        os.rmdir(path + ".tmp")
        wait_for("the copy is written without a fetch", lambda: copies(self.node) == [path])
        self.token = self.realm.token(NEW)
        self.restart(200)

    def moves_beside_other_keys(self):
        """The new owner has no keys at first. Then a user reaches it through the proxy."""
        self.provider.is_down = True
        owner = self.site.node("owner").serve().wait_for_event("jwks_not_fetched")
        self.node.move("kept/", owner)
        self.node.ask("GET", "/keys/kept/ann/k", token=self.token).expect(UNAVAILABLE)
        assert "event=jwt_refused reason=keys_unavailable" in owner.messages()
        self.provider.is_down = False
        owner.kill()
        owner.serve()
        self.node.ask("GET", "/keys/kept/ann/k", token=self.token).expect(200)

    def lasts_seven_days(self):
        self.node.kill()
        self.site.step_clock(-2 * 3600)
        self.restart(UNAVAILABLE)
        self.site.step_clock(7 * DAY + 3600)
        self.restart(200)
        [path] = copies(self.node)
        os.link(path, self.node.dir + "/saved")
        self.site.step_clock(3600)
        becomes(self.node, self.token, UNAVAILABLE)
        self.node.wait_for_event("jwks_expired")
        expect_equal(copies(self.node), [])
        os.replace(self.node.dir + "/saved", path)
        self.restart(UNAVAILABLE)
        expect_equal(copies(self.node), [])
        self.node.stop()


def main(program):
    with Site(program) as site, Site(program) as other:
        # A request for loopback must not go to a proxy.
        proxy = next_address()
        site.env |= {"http_proxy": proxy, "https_proxy": proxy, "no_proxy": ""}
        one = OneServer(site, Provider(site.folder))
        one.prepare()
        together(one.run, Restarts(other, Provider(other.folder)).run)


if __name__ == "__main__":
    main(*sys.argv[1:])
