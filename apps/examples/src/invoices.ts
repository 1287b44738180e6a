// Sends each invoice once, even if a customer clicks twice or the mail server fails at first. One address is wrong.
import { setTimeout as sleep } from "node:timers/promises";
import { createHost } from "@coterie/host";
import { createQueues, type Delivery } from "@coterie/queue";
import { createRaft } from "@coterie/raft";

await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory: "data/invoices" });
await using queues = await createQueues(host, { log: createRaft, voters: ["a"] });
const invoices = await queues.open<{ to: string }>("invoices", { backoffMs: 10 });

async function send({ body: { to }, attempt, reject }: Delivery<{ to: string }>): Promise<void> {
  if (to === "atlantis") return reject({ reason: "no such address", retryAfterMs: Number.POSITIVE_INFINITY });
  if (to === "bob" && attempt < 3) throw new Error("the mail server is busy");
  console.log(`${to} has the invoice, at attempt ${attempt}`);
}

// When the handler throws, the message is delivered again.
await using _worker = invoices.notify(send, { onError: () => {} });
await invoices.put({ to: "ann" }, { id: "order 1" });
await invoices.put({ to: "ann" }, { id: "order 1" });
await invoices.put({ to: "atlantis" }, { id: "order 2" });
await invoices.put({ to: "bob" }, { id: "order 3" });
while ((await invoices.counts()).bytes > 0) await sleep(10);
const dead = await queues.open<{ to: string }>("invoices.dead");
for (const { body, death } of await dead.peek()) console.log(`${body.to} has none: ${death?.reason}`);
