"""Uses each pattern in both directions. node.ts starts it with the node's address."""
import os
import sys

from patterns import Pusher, Rpc, Topics, Worker
from peer import Keys, Peer

secret = os.environ.get("COTERIE_SECRET")
peer = Peer("python", keys=Keys.from_secret(secret) if secret else None)
peer.connect("node", sys.argv[1])
rpc, topics, pusher = Rpc(peer), Topics(peer), Pusher(peer, "for-node")

received = []
rpc.serve("demo/Sum", sum)
topics.subscribe("node", "temperature/", lambda topic, degrees: received.append(f"{topic} is {degrees}"))
Worker(peer, "node", lambda task: received.append(f"task: {task}"), "for-python")

print("python:", rpc.call("node", "demo/Greet", {"name": "Ada"}, timeout=60))
pusher.push("resize", timeout=60)
peer.run(until=lambda: topics.subscribers and len(received) == 2, timeout=60)
topics.publish("wind/oslo", 4)
for line in sorted(received):
    print("python:", line)
peer.close()
