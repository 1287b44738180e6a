import { setTimeout as sleep } from "node:timers/promises";
import { createDht, createKademlia, createMulticast } from "@coterie/dht";
import { bytesCodec } from "@coterie/host";
import type { Fixture } from "../fixture.ts";
import type { Call } from "../measure.ts";
import { LIVE, large, type Row, row, three, two } from "../row.ts";

export const rows: Readonly<Record<string, Row>> = {
  "dht.put": row(15_000, async (fixture) => {
    const table = await dht(fixture);
    return (at) => table.put(`key ${at % LIVE}`, at);
  }),
  "dht.get": row(15_000, async (fixture) => {
    const table = await dht(fixture);
    return (at) => table.get(`key ${at}`);
  }),
  "dht.delete": {
    calls: 24_000,
    expiryMs: 4_000,
    async start(fixture) {
      const table = await dht(
        fixture,
        fixture.expiresEarly ? { keepDeletedMs: 2_000, repairIntervalMs: 500 } : {},
      );
      return (at) => table.put(`key ${at}`, at).then(() => table.delete(`key ${at}`));
    },
  },
  "dht.kademlia": row(6_000, async (fixture) => {
    const [a, b] = await fixture.hosts(two);
    await createKademlia(a, { seeds: [] });
    const table = await createKademlia(b, { seeds: [a.transport.address] });
    return (at) => (at % 2 ? table.get(`missing ${at}`) : table.put(`key ${at % LIVE}`, at));
  }),
  "multicast.send": row(72_000, (fixture) => multicast(fixture, new Uint8Array(16))),
  "multicast.send.large": row(4_800, (fixture) => multicast(fixture, large)),
};

async function dht(fixture: Fixture, times: object = {}) {
  const options = { members: () => three, ...times };
  const hosts = await fixture.hosts(three);
  return (await Promise.all(hosts.map((host) => createDht(host, options))))[0]!;
}

/** The nodes send in turns, because only one of them is the group's root. */
async function multicast(fixture: Fixture, message: Uint8Array): Promise<Call> {
  const hosts = await fixture.hosts(two);
  const nodes = hosts.map((host) => createMulticast(host, { members: two, codec: bytesCodec }));
  const receiver = fixture.receiver(...nodes);
  for (const [at, node] of nodes.entries())
    node.join("news", (_, about) => void (about.from !== two[at] && receiver(_, about)));
  await sleep(2_500);
  return (at) => nodes[at % 2]!.send("news", message);
}
