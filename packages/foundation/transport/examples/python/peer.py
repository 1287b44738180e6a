"""A peer for Coterie's transport, as docs/wire-format.md describes it. It needs pyzmq, and cryptography for a secret or keys.

It has one thread, and works only inside `run`. A handler must therefore return within a few seconds.
"""
import hashlib
import hmac
import secrets
import struct
import time

import zmq
from zmq.utils import z85

from messages import HELLO, LINK, decode, encode

RECORDS = b"\xc7\x01"
CONTROL = b"\xc8"
QUESTION, ANSWER, REFUSAL = 4, 5, 6
WIRE = 3
SILENCE_MAX = 50  # seconds; a node forgets a connection after 60


def control(kind, **fields):
    return CONTROL + encode(LINK, kind=kind, **fields)


def hash_of(name):
    """The id of a channel or a method: 32 bits of FNV-1a."""
    value = 0x811C9DC5
    for byte in name.encode():
        value = (value ^ byte) * 0x01000193 & 0xFFFFFFFF
    return value or 1


class Keys:
    """This peer's secret key and the public key of each node, in Z85. The id "*" stands for all other nodes."""

    def __init__(self, secret_key, public_keys):
        self.secret_key, self.public_keys = secret_key, public_keys

    @staticmethod
    def from_secret(secret):
        seed = hashlib.scrypt(secret.encode(), salt=b"coterie transport", n=2**15, r=8, p=1, maxmem=2**26, dklen=32)
        return Keys(z85.encode(seed), {"*": zmq.curve_public(z85.encode(seed))})

    def of(self, node):
        return self.public_keys.get(node) or self.public_keys["*"]

    def proof(self, node, routing_id, hello):
        from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey

        own = X25519PrivateKey.from_private_bytes(z85.decode(self.secret_key))
        shared = own.exchange(X25519PublicKey.from_public_bytes(z85.decode(self.of(node))))
        return hmac.digest(shared, b"coterie link 2%d %b%b" % (len(routing_id), routing_id, hello), "sha256")


class Peer:
    """Receives on one ROUTER, and sends over one DEALER for each node."""

    def __init__(self, id, listen="tcp://127.0.0.1:*", keys=None):
        self.id, self.keys = id, keys
        self.incarnation = secrets.randbits(32)
        self.connections = 0
        self.addresses = {}  # by node
        self.dealers = {}  # by node
        self.sent_at = {}  # by node
        self.senders = {}  # the node and lane of each admitted connection, by routing id
        self.receivers = {}  # by the id of the channel
        self.every_second = [self._heartbeat]
        self.next_second = 0
        self.context = zmq.Context()
        self.router = self.context.socket(zmq.ROUTER)
        if keys:
            self.router.curve_server, self.router.curve_secretkey = True, keys.secret_key
        self.router.bind(listen)

    def connect(self, node, address):
        if node in self.dealers:
            self.dealers[node].close(linger=0)
        self.addresses[node] = address
        self.connections += 1
        dealer = self.dealers[node] = self.context.socket(zmq.DEALER)
        dealer.routing_id = routing_id = f"!{secrets.token_urlsafe(16)[:21]}2".encode()
        hello = encode(HELLO, sender=self.id, wire=WIRE, incarnation=str(self.incarnation), to=node,
                       address=self.router.last_endpoint.decode(), connection=self.connections)
        parts = [control(QUESTION), hello]
        if self.keys:
            dealer.curve_serverkey, dealer.curve_secretkey = self.keys.of(node), self.keys.secret_key
            dealer.curve_publickey = zmq.curve_public(self.keys.secret_key)
            parts.append(self.keys.proof(node, routing_id, hello))
        dealer.connect(address)
        dealer.send_multipart(parts)
        self.sent_at[node] = time.monotonic()

    def open(self, channel, receiver):
        """Calls receiver(node, payload) with each record of the channel."""
        self.receivers[hash_of(channel)] = receiver

    def send(self, node, channel, payload):
        """Returns False if the record was dropped here."""
        return self._send(node, RECORDS + struct.pack("<II", hash_of(channel), len(payload)) + payload)

    def run(self, until, timeout=None):
        """Handles messages until until() is true. Raises TimeoutError, or ConnectionRefusedError with a node's reason."""
        started = time.monotonic()
        while not until():
            now = time.monotonic()
            if timeout is not None and now - started > timeout:
                raise TimeoutError(f"no answer within {timeout} s: check the address, and the secret or keys")
            if now >= self.next_second:
                self.next_second = now + 1
                for task in self.every_second:
                    task()
            readable, _, _ = zmq.select([self.router, *self.dealers.values()], [], [], 0.1)
            for node, dealer in list(self.dealers.items()):
                if dealer in readable:
                    self._on_reply(node, decode(LINK, dealer.recv()[1:]))
            if self.router in readable:
                route, frame, *rest = self.router.recv_multipart()
                if frame == control(QUESTION):
                    self.router.send_multipart([route, self._answer(route, *rest)])
                elif frame.startswith(RECORDS) and route in self.senders:
                    self._deliver(self.senders[route][0], frame)

    def close(self):
        self.context.destroy(linger=1000)

    def _send(self, node, frame):
        if node in self.dealers and time.monotonic() - self.sent_at[node] > SILENCE_MAX:
            self.connect(node, self.addresses[node])
        if node not in self.dealers or not self.dealers[node].poll(0, zmq.POLLOUT):
            return False
        self.dealers[node].send(frame)
        self.sent_at[node] = time.monotonic()
        return True

    def _heartbeat(self):
        # ZeroMQ reconnects by itself, without a Hello. The node then refuses this empty frame, and we start again.
        for node, address in self.addresses.items():
            if node not in self.dealers:
                self.connect(node, address)
            self._send(node, RECORDS)

    def _on_reply(self, node, reply):
        if reply.kind == REFUSAL:
            self.dealers.pop(node).close(linger=0)
            if reply.reason:
                raise ConnectionRefusedError(f'"{node}" refuses this peer: {reply.reason}')

    def _answer(self, route, raw_hello=b"", *proofs):
        if raw_hello:
            try:
                hello = decode(HELLO, raw_hello)
                wanted = self.keys and self.keys.proof(hello.sender, route, raw_hello)
            except (ValueError, KeyError):
                return control(REFUSAL, reason="its Hello is invalid, or its key is unknown")
            if hello.to != self.id:
                return control(REFUSAL, reason=f'this is "{self.id}", not "{hello.to}"')
            if wanted and not any(hmac.compare_digest(wanted, proof) for proof in proofs):
                return control(REFUSAL, reason="it has not proven its id")
            # A new connection replaces the earlier one of its lane.
            lane = (hello.sender, hello.bulk)
            self.senders = {r: other for r, other in self.senders.items() if other != lane} | {route: lane}
            if hello.sender not in self.addresses:
                self.connect(hello.sender, hello.address)
        return control(ANSWER, node=self.id, wire=WIRE)

    def _deliver(self, node, frame):
        at = len(RECORDS)
        while at < len(frame):
            channel, length = struct.unpack_from("<II", frame, at)
            has_parts, length = divmod(length, 2**31)  # only streams and channels with `lend` send further parts
            if channel in self.receivers and not has_parts:
                self.receivers[channel](node, frame[at + 8 : at + 8 + length])
            at += 8 + length
