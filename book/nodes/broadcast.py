#!/usr/bin/env python3
"""A broadcast node that tolerates partitions (challenge 3c).

The node sends each value from a client to all its peers, and retries until they
acknowledge it.
"""

import json
import sys
import threading
import time
from typing import Any

RETRY_INTERVAL = 0.2  # seconds

Body = dict[str, Any]


class Node:
    def __init__(self) -> None:
        self.lock = threading.Lock()  # guards the other fields, and stdout
        self.id = ""
        self.peers: list[str] = []
        self.values: set[int] = set()
        self.unacknowledged: set[tuple[str, int]] = set()  # (peer, value)

    def send(self, dest: str, body: Body) -> None:
        print(json.dumps({"src": self.id, "dest": dest, "body": body}), flush=True)

    def gossip(self, peer: str, value: int) -> None:
        self.unacknowledged.add((peer, value))
        self.send(peer, {"type": "gossip", "message": value})

    def handle(self, src: str, body: Body) -> None:
        reply = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")}
        if body["type"] == "init":
            self.id = body["node_id"]
            self.peers = [node for node in body["node_ids"] if node != self.id]
        elif body["type"] == "broadcast":
            self.values.add(body["message"])
            for peer in self.peers:
                self.gossip(peer, body["message"])
        elif body["type"] == "read":
            reply["messages"] = sorted(self.values)
        elif body["type"] == "gossip":
            self.values.add(body["message"])
            reply = {"type": "gossip_ok", "message": body["message"]}
        elif body["type"] == "gossip_ok":
            self.unacknowledged.discard((src, body["message"]))
            return
        self.send(src, reply)

    def retry_forever(self) -> None:
        while True:
            time.sleep(RETRY_INTERVAL)
            with self.lock:
                for peer, value in sorted(self.unacknowledged):
                    self.gossip(peer, value)


def main() -> None:
    node = Node()
    threading.Thread(target=node.retry_forever, daemon=True).start()
    for line in sys.stdin:
        message = json.loads(line)
        with node.lock:
            node.handle(message["src"], message["body"])


if __name__ == "__main__":
    main()
