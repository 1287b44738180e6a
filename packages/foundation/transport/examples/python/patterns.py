"""Request-reply, publish-subscribe and pipelines on a Peer, with bodies in JSON."""
import itertools
import secrets
import time

from messages import ENVELOPE, PIPELINE, PUBLISH, decode, encode, from_json, to_json
from peer import hash_of

LEASE = 15  # seconds


class RemoteError(Exception):
    """A handler of another node has failed. The arguments are the code and the message."""


class Pattern:
    """A channel with the messages of one schema."""

    def __init__(self, peer, channel, schema):
        self.peer, self.channel, self.schema = peer, channel, schema
        self.ids = itertools.count(1)
        self.answers = {}  # by node and id; None while the answer is awaited
        peer.open(channel, lambda node, payload: self.receive(node, decode(schema, payload)))

    def send(self, node, **fields):
        return self.peer.send(node, self.channel, encode(self.schema, **fields))

    def ask(self, node, timeout, **fields):
        """Sends a message once, and waits for its answer. After a TimeoutError, it may have been executed."""
        id = next(self.ids)
        if not self.send(node, incarnation=self.peer.incarnation, id=id, **fields):
            raise ConnectionError(f'"{node}" is unknown or unreachable: connect to it, or try again later')
        self.answers[node, id] = None
        try:
            self.peer.run(lambda: self.answers[node, id], timeout)
        finally:
            answer = self.answers.pop((node, id))
        if self.has_failed(answer):
            raise RemoteError(answer.code, answer.message)
        return answer

    def has_failed(self, answer):
        return bool(answer.code)

    def answered(self, node, answer):
        if answer.incarnation == self.peer.incarnation and (node, answer.id) in self.answers:
            self.answers[node, answer.id] = answer


def failure(error):
    return dict(code="ERR_INTERNAL", message=repr(error))


class Rpc(Pattern):
    REQUEST, RESPONSE, FAILURE = 1, 2, 3

    def __init__(self, peer, channel="rpc"):
        super().__init__(peer, channel, ENVELOPE)
        self.handlers = {}

    def serve(self, method, handler):
        self.handlers[hash_of(method)] = handler

    def call(self, node, method, request, timeout=10):
        fields = dict(method=hash_of(method), timeout_ms=int(timeout * 1000), body=to_json(request))
        answer = self.ask(node, timeout, kind=self.REQUEST, **fields)
        return None if answer.code == "nothing" else from_json(answer.body)

    def has_failed(self, answer):
        return answer.kind == self.FAILURE

    def receive(self, node, message):
        if message.kind in (self.RESPONSE, self.FAILURE):
            self.answered(node, message)
        elif message.kind == self.REQUEST:
            self.send(node, incarnation=message.incarnation, id=message.id, **self.execute(message))

    def execute(self, request):
        if request.method not in self.handlers:
            return dict(kind=self.FAILURE, code="ERR_UNKNOWN_METHOD", message="no such method is served here")
        try:
            return dict(kind=self.RESPONSE, body=to_json(self.handlers[request.method](from_json(request.body))))
        except Exception as error:
            return dict(kind=self.FAILURE, **failure(error))


class Topics(Pattern):
    SUBSCRIBE, PUBLICATION = 1, 2

    def __init__(self, peer, channel="topics"):
        super().__init__(peer, channel, PUBLISH)
        self.subscriptions = {}  # by publisher: the receiver for each prefix
        self.subscribers = {}  # by node
        peer.every_second.append(self.renew)

    def subscribe(self, node, prefix, receiver):
        self.subscriptions.setdefault(node, {})[prefix] = receiver
        self.renew()

    def publish(self, topic, value):
        self.subscribers = {node: s for node, s in self.subscribers.items() if s["until"] > time.monotonic()}
        for node, subscriber in self.subscribers.items():
            if topic.startswith(subscriber["prefixes"]):
                subscriber["sequence"] = (subscriber["sequence"] + 1) % 2**32
                self.send(node, kind=self.PUBLICATION, topic=topic, body=to_json(value), token=subscriber["token"],
                          incarnation=subscriber["incarnation"], sequence=subscriber["sequence"])

    def renew(self):
        for node, receivers in self.subscriptions.items():
            self.send(node, kind=self.SUBSCRIBE, prefixes=list(receivers))

    def receive(self, node, message):
        if message.kind == self.SUBSCRIBE:
            if self.subscribers.get(node, {}).get("token") != message.token:
                self.subscribers[node] = dict(token=message.token, incarnation=secrets.randbits(32), sequence=0)
            self.subscribers[node].update(prefixes=tuple(message.prefixes), until=time.monotonic() + LEASE)
        elif message.kind == self.PUBLICATION:
            for prefix, receiver in list(self.subscriptions.get(node, {}).items()):
                if message.topic.startswith(prefix):
                    receiver(message.topic, from_json(message.body))


READY, TASK, DONE = 1, 2, 3


class Worker(Pattern):
    """Finishes each task before it reads the next message, so its reports never list unfinished tasks."""

    def __init__(self, peer, pusher, handler, channel="pipeline"):
        super().__init__(peer, channel, PIPELINE)
        self.pusher, self.handler = pusher, handler
        peer.every_second.append(lambda: self.send(pusher, kind=READY, incarnation=peer.incarnation, credit=1))

    def receive(self, node, task):
        if task.kind != TASK or node != self.pusher:
            return
        outcome = {}
        try:
            self.handler(from_json(task.body))
        except Exception as error:
            outcome = failure(error)
        self.send(node, kind=DONE, incarnation=task.incarnation, id=task.id, **outcome)


class Pusher(Pattern):
    """Hands out one task at a time, to each worker in turn."""

    def __init__(self, peer, channel="pipeline"):
        super().__init__(peer, channel, PIPELINE)
        self.leases = {}  # by worker: when its lease ends

    def push(self, task, timeout=LEASE):
        self.peer.run(self.workers, timeout)
        worker = self.workers()[0]
        self.leases[worker] = self.leases.pop(worker)
        self.ask(worker, timeout, kind=TASK, body=to_json(task))

    def workers(self):
        self.leases = {node: until for node, until in self.leases.items() if until > time.monotonic()}
        return list(self.leases)

    def receive(self, node, message):
        if message.kind == READY:
            self.leases[node] = time.monotonic() + LEASE if message.credit > 0 else 0
        elif message.kind == DONE:
            self.answered(node, message)
