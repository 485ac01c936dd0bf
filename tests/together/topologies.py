# SPDX-License-Identifier: MIT
"""The ways in which a node can stand to the keys that a client asks it for."""
import collections

from nodes import PREFIX, next_address

# NODE gets the requests. OWNER is a node of the store that has the keys below PREFIX.
Topology = collections.namedtuple("Topology", "name node owner")

# Every topology has this key before the tests begin. It is not below PREFIX.
FOREIGN_KEY, FOREIGN_VALUE = "other/secret", b"of somebody else"
# So long that no follower starts an election, however busy the machine is.
ELECTION = ("--peer-election-ms", "60000")


def fill(node):
    node.ask("PUT", "/keys/" + FOREIGN_KEY, FOREIGN_VALUE).expect(201)
    node.ask("PUT", f"/keys/{PREFIX}/first", b"was here before").expect(201)
    return node


def one_node(site):
    node = fill(site.node("single").serve())
    return [Topology("one node", node, node)]


def cluster(site, *options):
    """The leader begins alone, so it is known who leads."""
    addresses = [next_address() for _ in range(3)]
    leader, follower, replica = (
        site.node(name, "--peers", ",".join(addresses[:i + 1]), "--peer-address", addresses[i],
                  *ELECTION, *options) for i, name in enumerate(("leader", "follower", "replica")))
    fill(leader.serve().wait_until_ready())
    for node, address, flags in (follower, addresses[1], ()), (replica, addresses[2], ["--copy"]):
        node.start().wait_for_event("listening")
        site.run("cluster", "add", address, *flags, "--server", leader.admin_url)
        node.wait_until_ready()
    return [Topology("follower", follower, follower), Topology("read replica", replica, replica)]


def proxy(site):
    source, owner = fill(site.node("proxy").serve()), site.node("owner").serve()
    source.move(PREFIX + "/", owner)
    return [Topology("proxy", source, owner)]


def restored(site):
    node = fill(site.node("restored").serve())
    backup = node.ask("GET", "/changes").expect(200).body
    node.lose_disk()
    node.serve().ask("POST", "/changes", backup).expect(200)
    return [Topology("restored", node, node)]


def start_all(site, has_clusters):
    kinds = [one_node, proxy, restored] + [cluster] * has_clusters
    return [topology for kind in kinds for topology in kind(site)]
