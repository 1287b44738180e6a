import * as gossip from "@coterie/gossip";
import type { Host } from "@coterie/host";
import type { Fixture } from "../fixture.ts";
import type { Call } from "../measure.ts";
import { codec, LIVE, type Row, row, two } from "../row.ts";

/** Nodes remember 65,536 ids, and each id gains a digit at the 100,000th message. */
const messages = (start: Row["start"]): Row => ({ calls: 380_000, limit: 220_000, start });
/** Each change of a map is such a message. */
const changes = (perCall: number, start: Row["start"]): Row => ({
  calls: 96_000 / perCall,
  limit: 76_000 / perCall,
  start,
});

export const rows: Readonly<Record<string, Row>> = {
  "gossip.flooding": messages(async (fixture) => {
    const hosts = await fixture.hosts(two);
    return tell(fixture, hosts, (host) => gossip.createFlooding(host, { neighbours: two, codec }));
  }),
  "gossip.broadcast": messages(async (fixture) => {
    const options = { neighbours: two, codec, keepBytesMax: 1_000_000 };
    return tell(fixture, await fixture.hosts(two), (host) => gossip.createBroadcast(host, options));
  }),
  "gossip.rumors": row(60_000, async (fixture) => {
    const options = { peers: two, codec, periodMs: 2, k: 1, rememberMax: 16_384 };
    return tell(fixture, await fixture.hosts(two), (host) => gossip.createRumors(host, options));
  }),
  "gossip.map.set": changes(1, async (fixture) => {
    const map = await replicatedMap(fixture);
    return (at) => map.set(`key ${at % LIVE}`, at);
  }),
  "gossip.map.delete": {
    expiryMs: 2_000,
    ...changes(2, async (fixture) => {
      const times = { certificateMs: 200, dormantMs: 0, intervalMs: 100 };
      const map = await replicatedMap(fixture, fixture.expiresEarly ? times : {});
      return (at) => Promise.all([map.set(`key ${at}`, at), map.delete(`key ${at - LIVE}`)]);
    }),
  },
  "gossip.membership.update": row(30_000, async (fixture) => {
    const [a, b] = await fixture.hosts(two);
    gossip.createMembership(a, { seeds: [] });
    const members = gossip.createMembership(b, { seeds: [a.transport.address] });
    await members.ready();
    return (at) => members.update({ load: String(at) });
  }),
};

function tell(
  fixture: Fixture,
  [a, b]: readonly [Host, Host],
  create: (host: Host) => ReturnType<typeof gossip.createFlooding<unknown>>,
): Call {
  const sender = create(a);
  create(b).receive(fixture.receiver(sender));
  return (at) => sender.tell(at);
}

async function replicatedMap(fixture: Fixture, times: object = {}) {
  const options = { peers: two, codec, ...times };
  const hosts = await fixture.hosts(two);
  return (await Promise.all(hosts.map((host) => gossip.createReplicatedMap(host, options))))[0]!;
}
