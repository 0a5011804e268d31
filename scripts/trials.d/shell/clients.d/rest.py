"""Uses the HTTP interface of a cluster by consensus, with the package requests:

    python3 rest.py PORT PORT PORT

The ports are those of three empty nodes, each alone in its cluster. The program
makes one cluster of them, gives each a third of the slots, and prints a line for
each step.
"""

import sys
import time

import requests

ports = [int(port) for port in sys.argv[1:4]]
nodes = [f"127.0.0.1:{port}" for port in ports]
PATIENCE_SECONDS = 60


def call(method, path, body=None, port=ports[0]):
    answer = requests.request(method, f"http://127.0.0.1:{port}{path}", json=body, timeout=PATIENCE_SECONDS)
    assert answer.ok, f"{method} {path}: {answer.status_code} {answer.text}"
    return answer.json()


def passed(use):
    print("ok", f"requests {requests.__version__}", use, sep="\t")


def finish(operation):
    """Waits for the end of an operation."""
    end = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < end:
        state = call("GET", operation["href"])
        assert state["state"] != "failed", state
        if state["state"] == "done":
            return state
        time.sleep(0.1)
    raise AssertionError(f"not done: {state}")


for port in ports:
    alone = call("GET", "/v1/cluster/nodes", port=port)["nodes"]
    assert [n["port"] for n in alone] == [port], alone
passed("each node is alone")

created = call("POST", "/v1/cluster/create", {"cluster_id": "thirds", "nodes": nodes})
assert sorted(n["port"] for n in created["nodes"]) == sorted(ports), created
passed("they form a cluster")

third = created["slot_count"] // 3 + 1
last = created["slot_count"] - 1
moved = finish(call("POST", "/v1/cluster/slots/allocate", {"allocations": [
    {"node": node, "slot_start": i * third, "slot_end": min((i + 1) * third - 1, last)} for i, node in enumerate(nodes)
]}))
assert moved["slots_moved"] == last + 1 - third, moved
passed("each gets a third of the slots")

for port in ports:
    for i, node in enumerate(nodes):
        slot = call("GET", f"/v1/cluster/slots/{i * third}", port=port)
        assert slot["owned"] and slot["node"] == node, slot
passed("every node knows whose slot it is")

health = call("GET", "/v1/cluster/health")
assert health["status"] == "ok", health
leaving = next(n["id"] for n in created["nodes"] if n["port"] == ports[2])
finish(call("DELETE", f"/v1/cluster/nodes/{leaving}"))
left = call("GET", "/v1/cluster/nodes")["nodes"]
assert sorted(n["port"] for n in left) == sorted(ports[:2]) and sum(n["slot_count"] for n in left) == last + 1, left
passed("a node leaves, and the others have its slots")
