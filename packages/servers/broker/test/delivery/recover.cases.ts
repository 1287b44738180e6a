// What `basic.recover` and later deliveries do to the acknowledgements of an open transaction. The results are RabbitMQ 4.2.5's.
import test from "ava";
import { HeldNode } from "../support/held-node.ts";

const ack = (tag, multiple = false) => [1, "basic.ack", { tag, multiple }];
const reject = (tag, requeue) => [1, "basic.reject", { tag, requeue }];
const recover = [1, "basic.recover", { requeue: true }];
const recoverAsync = [1, "basic.recover-async", { requeue: true }];
const get = [1, "basic.get", { queue: "q", noAck: false }];
const commit = [1, "tx.commit"];
const rollback = [1, "tx.rollback"];

/** The requests of a client that holds three of four messages, the queue afterwards, and how many messages the client still holds. */
const scripts = [
  [[ack(1), recover, commit], "234", 0],
  [[ack(2), recoverAsync, commit], "134", 0],
  [[ack(1), recover, rollback], "234", 1],
  [[ack(1), recover, rollback, ack(1), commit], "234", 0],
  [[ack(1), recover, rollback, recover], "1234", 0],
  [[ack(2, true), recover, commit], "34", 0],
  [[ack(2, true), commit, get, recover], "34", 0],
  [[reject(1, false), recover, commit], "234", 0],
  [[reject(1, true), recover, commit], "1234", 0],
  [[ack(2), recover, get, ack(4, true), commit], "34", 0],
  [[ack(0, true), recover, commit], "4", 0],
  [[ack(0, true), get, recover, commit], "4", 0],
  [[ack(0, true), get, commit], "", 1],
  [[ack(0, true), get, ack(4), commit], "", 0],
];

test("a transaction settles exactly the messages that the client has named", async (t) => {
  for (const [requests, waiting, held] of scripts) {
    const node = await HeldNode.start();
    const client = await node.amqp();
    const publish = (text) => [1, "basic.publish", { exchange: "", key: "q" }, Buffer.from(text)];
    await client.ask(...[..."1234"].map(publish), [1, "tx.select"], get, get, get);
    for (const request of requests) t.notRegex(await client.ask(request), /close/);
    const queue = node.state.vhost("/").queues.get("q");
    const bodies = queue.peek(9).map(({ body }) => Buffer.from(body));
    t.deepEqual([bodies.join(""), queue.unacked], [waiting, held], JSON.stringify(requests));
  }
});
