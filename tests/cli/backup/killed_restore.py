# SPDX-License-Identifier: MIT
"""killed_restore.py PROGRAM HAS_CLUSTERS: see killed_restore.sh."""
import contextlib
import datetime
import glob
import select
import shutil
import socket
import subprocess
import sys
import threading

from failures import expect_equal, wait_for
from nodes import ADMIN, HOST, LIMITED, Site, json_lines, next_address, token_line

FLAG, FLAG_VALUE = "aryavarth:restoring", "revision 1 of store 2"
KEYS, VALUE = 100, "v" * 1000
WRITER = "writer"  # the token with the least permission that a restore needs


def url(address, token=WRITER):
    return f"http://x:{token}@{address}"


def relay_half(client, node):
    """Drops what CLIENT sends after half of the backup."""
    room = KEYS * len(VALUE) // 2
    with contextlib.suppress(OSError), client, \
            socket.create_connection((HOST, node.port)) as server:
        while data := (source := select.select([client, server], [], [])[0][0]).recv(4096):
            if source is server:
                client.sendall(data)
            elif room > 0:
                server.sendall(data)
                room -= len(data)


def kill_midway(node, words):
    """Runs `restore` with WORDS(address), and kills it when NODE has a part of the keys."""
    with socket.create_server((HOST, 0)) as listener:
        def has_keys():
            assert command.poll() is None, "the restore has ended"
            while select.select([listener], [], [], 0.02)[0]:
                threading.Thread(target=relay_half, args=(listener.accept()[0], node),
                                 daemon=True).start()
            return node.ask("GET", "/stats").json()["keys"] > KEYS // 4

        address = f"{HOST}:{listener.getsockname()[1]}"
        with subprocess.Popen([site.program, "restore", *words(address)], env=site.env) as command:
            try:
                wait_for("a part is restored", has_keys)
            finally:
                command.kill()


def half_restore(node, *words):
    kill_midway(node, lambda address: ("--server", url(address), *words))


def refuses(*words):
    done = site.run(*words, statuses=[3])
    assert "a restore has not finished" in done.stderr, done.said
    return done


def awaits_data(node):
    change = {"cmd": "Set", "key": "p/0", "value": "early"}
    for request in (("GET", "/keys/p/0"), ("PUT", "/keys/p/0", "early"), ("GET", "/keys?prefix=p/"),
                    ("POST", "/changes", json_lines([change]))):
        wait_for(f"{request} is refused",
                 lambda: node.ask(*request).expect(503).outcome() == "503 awaiting-data")
    node.ask("GET", "/readyz?reads").expect(503)


def is_whole(*target):
    expect_equal(site.run("export", *target).stdout, exported)


def now():
    return datetime.datetime.now(datetime.timezone.utc).strftime("%FT%T.%f")[:-3] + "Z"


def server_and_directory():
    node = site.node("single", "--await-data").serve()
    half_restore(node, folder)
    awaits_data(node)
    refuses("backup", "--server", node.admin_url, folder + "-half")
    node.ask("DELETE", "/keys/" + FLAG, token=LIMITED).expect(403)
    node.kill()

    assert b"verdict incomplete" in refuses("verify", "--dir", node.dir).stdout
    site.run("salvage", node.dir, node.dir + "-salvaged", statuses=[0, 1])
    refuses("export", "--dir", node.dir + "-salvaged")
    site.run("import", "--dir", node.dir + "-imported", *glob.glob(node.dir + "/logs/*.log"))
    site.run("verify", "--dir", node.dir + "-imported")
    site.run("compact", "--full", "--dir", node.dir)
    refuses("backup", "--dir", node.dir, folder + "-half")
    for i, words in enumerate([("restore", folder), ("restore", "--merge", folder), ("rm", FLAG)]):
        copy = shutil.copytree(node.dir, f"{node.dir}-{i}")
        site.run(*words, "--dir", copy)
        site.run("verify", "--dir", copy)
        if folder in words:
            is_whole("--dir", copy)

    node.options = ("--history-except", FLAG[0])
    awaits_data(node.serve().wait_for_event("awaiting_data"))
    flagged = node.ask("GET", "/keys/" + FLAG).expect(200).revision()
    midway = now()
    done = site.run("restore", "--server", node.admin_url, empty, statuses=[3])
    assert "a part of another backup" in done.stderr, done.said
    site.run("restore", "--server", url(node.address), folder)
    node.ask("GET", "/readyz").expect(200)
    for _ in "segments", "archive":
        done = site.run("undo", "--at", midway, "--server", node.admin_url, statuses=[1, 3])
        assert "a restore had not finished" in done.stderr, done.said
        node.ask("GET", f"/changes?at={midway}&prefix=p/").expect(410)
        node.ask("GET", f"/changes?undo={now()}").expect(200)
        node.ask("POST", "/compact").expect(200)
    is_whole("--server", node.admin_url)
    expect_equal(node.ask("GET", "/places").json(), {})
    assert FLAG.encode() not in node.ask("GET", f"/changes?after={flagged}").expect(200).body


def merge_and_clients():
    node = site.node("merged").serve()
    line = json_lines([{"cmd": "Set", "key": FLAG, "value": FLAG_VALUE}])
    node.ask("PUT", "/keys/" + FLAG, FLAG_VALUE).expect(403)
    node.ask("POST", "/changes", b"[%s]" % line).expect(403)
    node.ask("POST", "/changes?restoring", line, token=LIMITED).expect(403)
    node.ask("POST", "/changes", line).expect(200)
    node.ask("GET", "/readyz").expect(200)
    half_restore(node, "--merge", folder)
    awaits_data(node)
    flagged = node.ask("GET", "/keys/" + FLAG).expect(200).revision()
    site.run("rm", "--server", url(node.address), FLAG)
    node.ask("GET", "/keys/p/0").expect(200)
    for query in f"undo={flagged}", f"at={flagged}", f"after={flagged - 1}":
        assert FLAG.encode() not in node.ask("GET", "/changes?" + query).expect(200).body

    node = site.node("used").serve()
    node.ask("PUT", "/keys/own", "1").expect(201)
    half_restore(node, "--merge", folder)
    node.ask("GET", "/keys/own").expect(200)


def clients_value():
    """An older store may have the flag's key."""
    node, heir, value = site.node("old").serve(), site.node("heir").serve(), FLAG_VALUE + "."
    written = node.ask("PUT", "/keys/" + FLAG, value).expect(201).revision()
    node.ask("DELETE", "/keys/" + FLAG).expect(204)
    site.run("undo", "--at", str(written), "--server", node.admin_url)
    node.stop()
    site.run("verify", "--dir", node.dir)
    site.run("backup", "--dir", node.dir, folder + "-old")
    site.run("restore", "--server", heir.admin_url, folder + "-old")
    heir.move("a", site.node("other").serve())
    heir.ask("GET", "/readyz").expect(200)
    expect_equal(heir.ask("GET", "/keys/" + FLAG).expect(200).body, value.encode())


def too_small():
    node = site.node("small", "--disk-reserve-bytes", str(1 << 50)).serve()
    done = site.run("restore", "--server", node.admin_url, folder, statuses=[3])
    assert "enlarge the volume" in done.stderr, done.said


def cluster():
    """The first node leads, until it hands over at its stop."""
    peers = [next_address() for _ in range(3)]
    nodes = [site.node(f"node{i}", "--peers", ",".join(peers[:i + 1]), "--peer-address", peers[i],
                       "--peer-election-ms", "60000") for i in range(3)]
    nodes[0].serve().wait_until_ready()
    for i in 1, 2:
        nodes[i].start().wait_for_event("listening")
        site.run("cluster", "add", peers[i], "--server", nodes[0].admin_url)
        if i == 1:
            half_restore(nodes[1].wait_until_ready(), folder)
    for node in nodes:
        awaits_data(node)
    nodes[0].stop()
    for node in nodes[1:]:
        awaits_data(node)
        wait_for("a leader", lambda: node.ask("GET", "/readyz?exclude=data").status == 200)
    site.run("restore", "--server", url(nodes[2].address), "--merge", folder)
    for node in nodes[1:]:
        is_whole("--server", node.admin_url)


def shards():
    node, backups = site.node("shard").serve(), folder + "-shards"
    source.move("p/", node)
    shard = node.ask("GET", "/changes?after=now").lines()[-1]["store"]
    site.run("backup", "--server", source.admin_url, backups)
    for is_alone in False, True:
        node.lose_disk()
        node.serve()
        if is_alone:
            half_restore(node, f"{backups}/shard-{shard}")
        else:
            kill_midway(node, lambda address: (backups, f"{shard}={url(address, ADMIN)}"))
        node.kill()
        refuses("verify", "--dir", node.dir)
        node.serve().ask("GET", "/keys/p/0").expect("503 place-unknown")
        if is_alone:
            site.run("places", "--repair", "--server", source.admin_url, statuses=[0, 1])
            awaits_data(node)
        source.ask("GET", "/keys/p/0").expect(503)
        site.run("restore", backups, f"{shard}={node.admin_url}")
        is_whole("--server", source.admin_url, "--prefix", "p/")


with Site(sys.argv[1]) as site:
    site.set_tokens(token_line(WRITER, "write", ""))
    source, folder, empty = site.node("source").serve(), site.folder + "/f", site.folder + "/empty"
    site.run("backup", "--server", source.admin_url, empty)
    # A merge sends the first of these lines without its seq.
    source.ask("POST", "/changes", json_lines(
        {"cmd": "Set", "key": f"p/{name}", "value": VALUE}
        for name in ["first.lock", *range(KEYS)])).expect(200)
    site.run("backup", "--server", source.admin_url, folder)
    exported = site.run("export", "--server", source.admin_url).stdout
    for test in server_and_directory, merge_and_clients, clients_value, too_small, cluster, shards:
        if test is not cluster or sys.argv[2] == "yes":
            print(test.__name__, flush=True)
            test()
