// One of our members. It takes the same orders as main.go. Its argument, if any, is `crashGraceMs`.
import { once } from "node:events";
import { createServer } from "node:net";
import { serveLines } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { freePort } from "@coterie/test-support";
import { keysFromSecret } from "@coterie/transport";
import { createMembership, type GossipMembership } from "../../src/index.ts";
import { forward, type Traffic } from "../traffic.ts";

interface Start {
  readonly do: "start";
  readonly id: string;
  readonly secret: string;
  readonly directory: string;
  readonly port: number;
  readonly seeds: readonly number[];
}

type Order =
  Start | { readonly do: "update"; readonly news: string } | { readonly do: "alive" | "bytes" | "events" };

const traffic: Traffic = { bytes: 0, connections: 0, open: new Set() };
const address = (port: number): string => `tcp://127.0.0.1:${port}`;
let members: GossipMembership;
let seen: Record<string, number> = {};

function see(event: string): void {
  seen[event] ??= Date.now();
}

async function start({ id, secret, directory, port, seeds }: Start): Promise<void> {
  const inner = await freePort();
  const transport = { advertise: address(port), security: keysFromSecret(secret) };
  const host = await createHost({ id, listen: address(inner), directory, transport });
  // The proxy that counts the bytes is in this process, so that it dies and freezes with the member.
  const proxy = createServer({ noDelay: true }, (client) => forward(client, inner, traffic));
  await once(proxy.listen(port, "127.0.0.1"), "listening");
  members = createMembership(host, {
    seeds: seeds.map(address),
    crashGraceMs: Number(process.argv[2] ?? "Infinity"),
  });
  members.on("failed", (member) => see(`failed ${member.id}`));
  members.on("updated", (member) => see(`news ${member.metadata.news}`));
}

await serveLines((order: Order) => {
  switch (order.do) {
    case "start":
      return start(order);
    case "update": {
      const at = Date.now();
      members.update({ news: order.news });
      return at;
    }
    case "alive":
      return members.alive().length;
    case "bytes":
      return traffic.bytes;
    case "events": {
      const events = seen;
      seen = {};
      return events;
    }
  }
});
