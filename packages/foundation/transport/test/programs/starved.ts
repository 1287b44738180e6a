// Has no free file descriptor while its connection to a peer breaks, and then sends again.
import { closeSync, openSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { createZmqTransport } from "@coterie/transport";
import { text } from "../support/text.ts";

await using transport = await createZmqTransport({ id: "starved", listen: "tcp://127.0.0.1:*" });
const channel = transport.open("text", text);
transport.connect("peer", process.argv[2]!);
let said = "first";
const held: number[] = [];
const timer = setInterval(() => channel.send("peer", said), 10);
for await (const _ of createInterface(process.stdin)) {
  console.log("starving");
  // Also takes the descriptor of the connection, as soon as ZeroMQ frees it.
  for (const end = performance.now() + 300; performance.now() < end;)
    try {
      held.push(openSync("/dev/null", "r"));
    } catch {}
  await sleep(100);
  for (const fd of held) closeSync(fd);
  said = "again";
}
clearInterval(timer);
