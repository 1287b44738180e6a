"""A Celery application, and a client that submits work and reports the results as JSON."""

import json
import os
import sys
import time

from celery import Celery, chord
from kombu import Exchange, Queue

DELAY_SECONDS = 25
COUNT = 10

app = Celery("shop", broker=os.environ["BROKERS"], backend="file://" + os.environ["RESULTS"])
app.conf.update(
    broker_transport_options={"confirm_publish": True},
    broker_connection_retry_on_startup=True,
    broker_connection_max_retries=None,
    task_acks_late=True,
    task_publish_retry_policy={"max_retries": None, "interval_start": 0.5, "interval_max": 1},
)
if os.environ["QUEUE_TYPE"] == "quorum":
    # With a quorum queue on a topic exchange, delayed tasks wait in the broker instead of the worker.
    app.conf.update(
        task_queues=[
            Queue("celery", Exchange("tasks", "topic"), "celery", queue_arguments={"x-queue-type": "quorum"})
        ],
        task_default_exchange="tasks",
        task_default_exchange_type="topic",
    )


def has_restarted():
    return os.path.exists(os.environ["RESTARTED"])


@app.task(name="square")
def square(number):
    return number * number


@app.task(name="total")
def total(numbers):
    return sum(numbers)


@app.task(name="flaky", bind=True, max_retries=None)
def flaky(self, number):
    """Fails at least twice, and until the broker has restarted."""
    if self.request.retries < 2 or not has_restarted():
        raise self.retry(countdown=3)
    return number


@app.task(name="delayed")
def delayed(due):
    return {"early": due - time.time(), "afterRestart": has_restarted(), "key": delayed.request.delivery_info["routing_key"]}


def submit():
    # One task of each chord cannot finish before the restart, so each chord is open during the restart.
    chords = [chord([square.s(n) for n in range(10)] + [flaky.s(i)])(total.s()) for i in range(COUNT)]
    retries = [flaky.delay(i) for i in range(COUNT)]
    delays = [delayed.apply_async([time.time() + DELAY_SECONDS], countdown=DELAY_SECONDS) for _ in range(COUNT)]
    return {"chords": [r.id for r in chords], "retries": [r.id for r in retries], "delays": [r.id for r in delays]}


def collect(submitted):
    return {kind: [app.AsyncResult(id).get(interval=0.5) for id in ids] for kind, ids in submitted.items()}


if __name__ == "__main__":
    if sys.argv[1] == "ping":
        print(json.dumps(app.control.ping(timeout=3, limit=1)))
    elif sys.argv[1] == "submit":
        print(json.dumps(submit()))
    else:
        print(json.dumps(collect(json.loads(sys.argv[2]))))
