// Starts a node and demo.py, which use each pattern in both directions. Run: node node.ts
// COTERIE_SECRET encrypts the connections, and PYTHON names an interpreter that has pyzmq.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import {
  createPusher,
  createRpc,
  createTopics,
  createWorker,
  createZmqTransport,
  jsonCodec,
  keysFromSecret,
  systemClock,
} from "@coterie/transport";

const { COTERIE_SECRET: secret, PYTHON: python = "python3" } = process.env;
await using transport = await createZmqTransport({
  id: "node",
  listen: "tcp://127.0.0.1:*",
  ...(secret && { security: keysFromSecret(secret) }),
});
const parts = { transport, clock: systemClock() };
const greet = { name: "demo/Greet", request: jsonCodec<{ name: string }>(), response: jsonCodec<string>() };
const sum = { name: "demo/Sum", request: jsonCodec<number[]>(), response: jsonCodec<number>() };

using topics = createTopics(parts, jsonCodec<number>(), { retainedMax: 1 });
topics.publish("temperature/oslo", -3);
await using pusher = createPusher(parts, jsonCodec<string>(), { channel: "for-python" });

const wind = Promise.withResolvers<string>();
let worker: Disposable | undefined;
using rpc = createRpc(parts);
// With this call the node knows Python's address, so it can now send to Python, too.
rpc.serve(greet, async ({ name }, { from, signal }) => {
  console.log("node: the sum is", await rpc.call(from, sum, [1, 2, 3], { signal, timeoutMs: 60_000 }));
  await pusher.push("transcode");
  topics.subscribe(from, "wind/", (speed, { topic }) => wind.resolve(`${topic} is ${speed}`));
  const work = (task: string): void => console.log("node: task:", task);
  worker = createWorker(parts, jsonCodec<string>(), [from], work, { channel: "for-node" });
  return `Hello, ${name}`;
});

const demo = join(import.meta.dirname, "demo.py");
const { stdout } = await promisify(execFile)(python, ["-B", demo, transport.address]);
console.log("node:", await wind.promise);
console.log(stdout.trim());
worker?.[Symbol.dispose]();
