// A worker thread that uses a transport, and ends in the requested way.
import { parentPort, workerData } from "node:worker_threads";
import { createZmqTransport, jsonCodec } from "@coterie/transport";

const { how, sockets } = workerData;
const [a, b] = await Promise.all(
  ["a", "b"].map((id) => createZmqTransport({ id, listen: "tcp://127.0.0.1:*", sockets })),
);
const heard = new Promise((resolve) => b!.open("x", jsonCodec()).receive(resolve));
a!.connect("b", b!.address);
a!.open("x", jsonCodec()).send("b", "hello");
await heard;
if (how === "exit") process.exit();
if (how === "terminate") for (const transport of [a!, b!]) await transport[Symbol.asyncDispose]();
parentPort!.postMessage("terminate me");
