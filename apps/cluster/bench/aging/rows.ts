import { setTimeout as sleep } from "node:timers/promises";
import * as clocks from "@coterie/clocks";
import { type CoordinatorOptions, createCoordinator, keyValueSession, openKeyValues } from "@coterie/commit";
import { createDocument, createText, decode, encode, orSet, schema, text } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import { createDht, createKademlia, createMulticast } from "@coterie/dht";
import * as gossip from "@coterie/gossip";
import { BoundedLoads, HashRing } from "@coterie/hashing";
import type { Host } from "@coterie/host";
import { createPaxos, createSynod } from "@coterie/paxos";
import { createRaft } from "@coterie/raft";
import { stateMachine } from "@coterie/state-machine";
import * as transport from "@coterie/transport";
import type { Fixture } from "./fixture.ts";
import type { Call } from "./measure.ts";

export interface Row {
  /** At least three times the operation's largest limit, but at most eight times, so that the young subject stays below it. */
  readonly calls: number;
  /** Why the heap must grow. The package's manual then states the bytes per call. */
  readonly grows?: string;
  start(fixture: Fixture): Call | Promise<Call>;
}

const row = (calls: number, start: Row["start"]): Row => ({ calls, start });
const growing = (grows: string, calls: number, start: Row["start"]): Row => ({ calls, grows, start });

/** The number of keys that exist at a time. */
const LIVE = 100;
const two = ["a", "b"] as const;
const three = ["a", "b", "c"] as const;
const codec = transport.jsonCodec<unknown>();
const echo = { name: "aging/Echo", request: codec, response: codec };
/** 1,000 of these overflow an outbox. */
const large = new Uint8Array(10_000);
const bytes = transport.bytesCodec;

export const rows: Readonly<Record<string, Row>> = {
  "transport.send": row(600_000, (fixture) => channel(fixture, new Uint8Array(16))),
  "transport.send.large": row(30_000, (fixture) => channel(fixture, large)),
  "transport.call": row(150_000, async (fixture) => {
    const [a, b] = (await fixture.hosts(two)).map((host) => transport.createRpc(host));
    b!.serve(echo, (value) => value);
    return (at) => a!.call("b", echo, at);
  }),
  "transport.call.once": row(240_000, async (fixture) => {
    const [a, b] = (await fixture.hosts(two)).map((host) => transport.createRpc(host));
    b!.serve(echo, (value) => value, { once: true });
    return (at) => a!.call("b", echo, at, { retryMs: 1_000 });
  }),
  "transport.callGroup": row(45_000, async (fixture) => {
    const rpcs = (await fixture.hosts(three)).map((host) => transport.createRpc(host));
    for (const rpc of rpcs) rpc.serve(echo, (value) => value);
    return (at) => transport.callGroup(rpcs[0]!, three, echo, at, { need: "majority" });
  }),
  "transport.publish": row(240_000, async (fixture) => {
    const hosts = await fixture.hosts(two);
    const [a, b] = hosts.map((host) => transport.createTopics(host, codec, { retainedMax: 50_000 }));
    b!.subscribe("a", "topic/", fixture.receiver());
    await sleep(500);
    return (at) => a!.publish(`topic/${at}`, at);
  }),
  "transport.subscribe": row(30_000, async (fixture) => {
    const [, b] = (await fixture.hosts(two)).map((host) => transport.createTopics(host, codec));
    return async (at) => {
      using _ = b!.subscribe("a", `topic/${at}/`, () => {});
      await sleep(0);
    };
  }),
  "transport.push": row(90_000, async (fixture) => {
    const [a, b] = await fixture.hosts(two);
    const pusher = transport.createPusher(a, codec);
    transport.createWorker(b, codec, ["a"], () => {}, { credit: 100 });
    return (at) => pusher.push(at);
  }),
  "transport.fetch": row(30_000, async (fixture) => {
    const [a, b] = (await fixture.hosts(two)).map((host) => transport.createStreams(host));
    return async (at) => {
      using _ = a!.offer(`file ${at}`, (offset) => large.subarray(offset, 100));
      for await (const _piece of b!.fetch("a", `file ${at}`));
    };
  }),

  "clocks.lamport": row(1_000_000, () => {
    const [a, b] = two.map((id) => clocks.createLamportClock(id));
    return () => b!.receive(a!.tick());
  }),
  "clocks.hybrid": row(1_000_000, () => {
    const [a, b] = two.map(() => clocks.createHybridClock({ wall: Date.now }));
    return () => b!.receive(a!.now());
  }),
  "clocks.vector": row(300_000, () => {
    const all = three.map((id) => clocks.createVectorClock(id));
    return (at) => all[at % 3]!.receive(all[(at + 1) % 3]!.send());
  }),
  "clocks.matrix": row(150_000, () => {
    const all = three.map((id) => clocks.createMatrixClock(id, three));
    return (at) => all[at % 3]!.receive(all[(at + 1) % 3]!.send());
  }),
  "clocks.context": row(1_000_000, () => {
    const context = clocks.mutableCausalContext();
    // Each run of 64 events arrives in reverse order.
    return (at) => context.add("a", (at ^ 63) + 1);
  }),
  "clocks.siblings": row(300_000, () => {
    let set = clocks.dottedVersionVectorSet<number>();
    return (at) => (set = set.update(three[at % 3]!, at, set.join()));
  }),
  "clocks.intervalTree": row(300_000, () => {
    let clock = clocks.intervalTreeClock();
    return () => {
      const [left, right] = clock.fork();
      clock = left.event().join(right.event());
    };
  }),
  "clocks.stability": row(150_000, () => {
    const tracker = clocks.createStabilityTracker(three);
    return (at) => {
      tracker.join(`guest ${at}`, tracker.stable());
      tracker.observe(three[at % 3]!, clocks.versionVector({ a: at + 1 }));
      tracker.leave(`guest ${at - 3}`);
    };
  }),
  "clocks.delivery": row(300_000, () => {
    const [a, b] = two.map((id) => clocks.createCausalDelivery<number>(id));
    return (at) => [a!.broadcast(at), a!.broadcast(at)].reverse().map((message) => b!.receive(message));
  }),

  "crdt.orSet": row(150_000, () => {
    const type = orSet(text);
    const [a, b] = [type.bottom(), type.bottom()];
    return (at) => {
      type.merge(b, decode(type, encode(type, type.add(a, "a", `key ${at}`))));
      type.merge(b, type.remove(a, `key ${at - LIVE}`));
    };
  }),
  "crdt.text": growing("a text keeps its history", 150_000, () => {
    const [a, b] = two.map((replica) => createText({ replica }));
    return (at) => {
      a!.insert((at * 7) % (Math.min(at, LIVE) + 1), "x");
      if (at >= LIVE) a!.remove((at * 13) % LIVE, 1);
      b!.apply(a!.takeUpdate()!);
    };
  }),
  "crdt.document.counter": row(150_000, () => edits((root) => root.hits.add(1))),
  "crdt.document.register": row(150_000, () => edits((root, at) => root.last.set(at))),
  "crdt.document.orSet": row(90_000, () =>
    edits((root, at) => {
      root.tags.add(`key ${at}`);
      root.tags.delete(`key ${at - LIVE}`);
    }),
  ),
  "crdt.document.record": row(60_000, () => edits(replaceLogin)),
  "crdt.document.list": growing("a list keeps its history", 60_000, () =>
    edits((root, at) => {
      root.queue.insert(Math.min(at, LIVE), [at]);
      if (at >= LIVE) root.queue.remove(0, 1);
    }),
  ),

  "documents.change": row(30_000, async (fixture) => {
    const site = await (await documents(fixture)).open("site");
    return () => site.change((root) => root.hits.add(1));
  }),
  "documents.change.record": row(30_000, async (fixture) => {
    const site = await (await documents(fixture)).open("site");
    return (at) => site.change((root) => replaceLogin(root, at));
  }),
  "documents.open": row(30_000, async (fixture) => {
    const server = await documents(fixture);
    return async (at) => {
      await using cart = await server.open(`cart ${at % LIVE}`);
      await cart.change((root) => root.last.set(at));
    };
  }),

  "hashing.owners": row(1_000_000, () => {
    const ring = new HashRing([...three]);
    return (at) => ring.owners(`key ${at}`, 2);
  }),
  "hashing.add": row(15_000, () => {
    const ring = new HashRing([...three]);
    return (at) => {
      ring.add(`node ${at}`);
      ring.owner(at);
      ring.remove(`node ${at}`);
    };
  }),
  "hashing.assign": row(600_000, () => {
    const loads = new BoundedLoads(new HashRing([...three]));
    return (at) => [loads.assign(`key ${at}`), loads.release(`key ${at - LIVE}`)];
  }),

  "gossip.flooding": row(240_000, async (fixture) => {
    const hosts = await fixture.hosts(two);
    return tell(fixture, hosts, (host) => gossip.createFlooding(host, { neighbours: two, codec }));
  }),
  "gossip.broadcast": row(240_000, async (fixture) => {
    const options = { neighbours: two, codec, keepBytesMax: 1_000_000 };
    return tell(fixture, await fixture.hosts(two), (host) => gossip.createBroadcast(host, options));
  }),
  "gossip.rumors": row(210_000, async (fixture) => {
    const options = { peers: two, codec, periodMs: 2, k: 1 };
    return tell(fixture, await fixture.hosts(two), (host) => gossip.createRumors(host, options));
  }),
  "gossip.map.set": row(90_000, async (fixture) => {
    const map = await replicatedMap(fixture);
    return (at) => map.set(`key ${at % LIVE}`, at);
  }),
  "gossip.map.delete": row(60_000, async (fixture) => {
    const map = await replicatedMap(fixture);
    return (at) => Promise.all([map.set(`key ${at}`, at), map.delete(`key ${at - LIVE}`)]);
  }),
  "gossip.membership.update": row(60_000, async (fixture) => {
    const [a, b] = await fixture.hosts(two);
    gossip.createMembership(a, { seeds: [] });
    const members = gossip.createMembership(b, { seeds: [a.transport.address] });
    await members.ready();
    return (at) => members.update({ load: String(at) });
  }),

  "dht.put": row(45_000, async (fixture) => {
    const table = await dht(fixture);
    return (at) => table.put(`key ${at % LIVE}`, at);
  }),
  "dht.get": row(45_000, async (fixture) => {
    const table = await dht(fixture);
    return (at) => table.get(`key ${at}`);
  }),
  "dht.delete": row(30_000, async (fixture) => {
    const table = await dht(fixture);
    return (at) => table.put(`key ${at}`, at).then(() => table.delete(`key ${at}`));
  }),
  "dht.kademlia": row(15_000, async (fixture) => {
    const [a, b] = await fixture.hosts(two);
    await createKademlia(a, { seeds: [] });
    const table = await createKademlia(b, { seeds: [a.transport.address] });
    return (at) => (at % 2 ? table.get(`missing ${at}`) : table.put(`key ${at % LIVE}`, at));
  }),
  "multicast.send": row(240_000, (fixture) => multicast(fixture, new Uint8Array(16))),
  "multicast.send.large": row(30_000, (fixture) => multicast(fixture, large)),

  "commit.local": row(60_000, (fixture) => transactions(fixture, ["a"], { keysMax: 15_000 })),
  "commit.twoPhase": row(15_000, (fixture) => transactions(fixture, two, {})),
  "commit.threePhase": row(9_000, (fixture) => transactions(fixture, three, { termination: "quorum" })),
  "commit.paxos": row(9_000, (fixture) =>
    transactions(fixture, three, { termination: "paxos", acceptors: three }),
  ),

  ...logRows("raft", createRaft),
  ...logRows("paxos", createPaxos),
  "paxos.synod": row(6_000, async (fixture) => {
    const [host] = await fixture.hosts(["a"]);
    return async (at) => {
      await using synod = await createSynod(host, { name: `choice-${at}`, acceptors: ["a"] });
      await synod.propose(at);
    };
  }),
};

async function channel(fixture: Fixture, message: Uint8Array): Promise<Call> {
  const [a, b] = await fixture.hosts(two);
  b.transport.open("aging", bytes).receive(fixture.receiver(a.transport));
  const sender = a.transport.open("aging", bytes);
  return () => sender.send("b", message);
}

const content = schema.map({
  hits: schema.counter(),
  last: schema.lwwRegister<number>(),
  tags: schema.orSet<string>(),
  logins: schema.record(schema.lwwRegister<number>()),
  queue: schema.list<number>(),
});
type Root = ReturnType<typeof createDocument<typeof content>>["root"];

function replaceLogin(root: Root, at: number): void {
  root.logins.at(`key ${at}`).set(at);
  root.logins.delete(`key ${at - LIVE}`);
}

/** Each call is a transaction on one replica, whose update a second replica applies. */
function edits(edit: (root: Root, at: number) => void): Call {
  const [a, b] = two.map((replica) => createDocument(content, { replica, historyBytesMax: 100_000 }));
  return (at) => {
    a!.transact((root) => edit(root, at));
    b!.apply(a!.takeUpdate()!);
  };
}

async function documents(fixture: Fixture) {
  const hosts = await fixture.hosts(two);
  return (
    await Promise.all(hosts.map((host) => serveDocuments(host, { content, peers: two, keepAll: true })))
  )[0]!;
}

function tell(
  fixture: Fixture,
  [a, b]: readonly [Host, Host],
  create: (host: Host) => ReturnType<typeof gossip.createFlooding<unknown>>,
): Call {
  const sender = create(a);
  create(b).receive(fixture.receiver(sender));
  return (at) => sender.tell(at);
}

async function replicatedMap(fixture: Fixture) {
  // Tombstones expire within the run.
  const options = { peers: two, codec, certificateMs: 200, dormantMs: 0, intervalMs: 100 };
  const hosts = await fixture.hosts(two);
  return (await Promise.all(hosts.map((host) => gossip.createReplicatedMap(host, options))))[0]!;
}

async function dht(fixture: Fixture) {
  // Tombstones expire within the run.
  const options = { members: () => three, keepDeletedMs: 500, repairIntervalMs: 500 };
  const hosts = await fixture.hosts(three);
  return (await Promise.all(hosts.map((host) => createDht(host, options))))[0]!;
}

/** The nodes send in turns, because only one of them is the group's root. */
async function multicast(fixture: Fixture, message: Uint8Array): Promise<Call> {
  const hosts = await fixture.hosts(two);
  const nodes = hosts.map((host) => createMulticast(host, { members: two, codec: bytes }));
  const receiver = fixture.receiver(...nodes);
  for (const [at, node] of nodes.entries())
    node.join("news", (_, about) => void (about.from !== two[at] && receiver(_, about)));
  await sleep(2_500);
  return (at) => nodes[at % 2]!.send("news", message);
}

/** Each transaction has an idempotency key, and writes and deletes a new key on each node. */
async function transactions(
  fixture: Fixture,
  ids: readonly string[],
  options: Omit<CoordinatorOptions, "participants">,
): Promise<Call> {
  const start = async (host: Host) => {
    const participants = [await openKeyValues(host, { name: "store" })];
    return createCoordinator(host, { participants, keysMax: 1_000, ...options });
  };
  const [coordinator] = await Promise.all((await fixture.hosts(ids)).map(start));
  return async (at) => {
    const outcome = await coordinator!.transaction(
      async (tx) => {
        for (const node of ids) {
          const store = tx.on({ node, name: "store", session: keyValueSession });
          await store.put(`key ${at}`, at);
          await store.delete(`key ${at}`);
        }
      },
      { key: `order ${at}` },
    );
    if (outcome.status !== "committed")
      throw Object.assign(new Error(outcome.status), { code: outcome.status });
  };
}

/** The calls alternate between three members, so that followers forward two thirds of them. */
function logRows(name: string, create: typeof createRaft | typeof createPaxos): Record<string, Row> {
  const members = async (fixture: Fixture) => {
    const counting = () =>
      stateMachine({
        initial: { total: 0 },
        apply: (state, add: number) => (state.total += add),
        query: (state, _: null) => state.total,
      });
    const start = (host: Host) => create(host, { group: "aging", voters: three, stateMachine: counting() });
    return Promise.all((await fixture.hosts(three)).map(start));
  };
  return {
    [`${name}.propose`]: row(330_000, async (fixture) => {
      const all = await members(fixture);
      return (at) => all[at % 3]!.propose(1);
    }),
    [`${name}.read`]: row(150_000, async (fixture) => {
      const all = await members(fixture);
      return (at) => all[at % 3]!.read(null);
    }),
    [`${name}.session.propose`]: row(330_000, async (fixture) => {
      const sessions = await Promise.all((await members(fixture)).map((member) => member.openSession()));
      return (at) => sessions[at % 3]!.propose(1);
    }),
    [`${name}.openSession`]: row(120_000, async (fixture) => {
      const all = await members(fixture);
      return async (at) => (await all[at % 3]!.openSession()).close();
    }),
  };
}
