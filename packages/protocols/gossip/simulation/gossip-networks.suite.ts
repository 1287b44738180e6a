import {
  jsonCodec,
  type Plan,
  type Stage,
  type Suite,
  simulatedAddress,
  wideAreaNetwork,
  wideAreaSettings,
} from "@coterie/simulation";
import { createMembership, createReplicatedMap, type Membership, type ReplicatedMap } from "../src/index.ts";

interface Member {
  readonly membership: Membership;
  readonly map: ReplicatedMap<string>;
}

const mapBytes = 300_000;

/**
 * A membership and a map on slow links, with default options. One node misses a burst of writes, and must catch up. A burst of
 * events must be delivered or refused. No member may report a healthy one as failed.
 */
export const suite: Suite<Member> = {
  name: "gossip-networks",
  nodes: [3, 3, 5],
  settings: { ...wideAreaSettings, keys: [20, 300, 2_000], events: [10, 600] },
  node: async (host, peers) => ({
    membership: createMembership(host, { seeds: peers.map(simulatedAddress) }),
    map: await createReplicatedMap<string>(host, { peers, codec: jsonCodec() }),
  }),
  faults: "nothing",
  calls: 0,
  workload: { draw() {}, perform() {} },
  script: (plan) => ({
    machines: [],
    history: [],
    world: { network: wideAreaNetwork(plan) },
    run: (stage) => run(stage, plan),
  }),
};

async function run({ world, stop, violate }: Stage<Member>, { settings, nodes }: Plan): Promise<void> {
  const absent = world.ids.at(-1)!;
  /** Runs until the condition holds on each node that is up. */
  const until = async (what: string, holds: (member: Member) => boolean): Promise<void> => {
    const lagging = () =>
      world.ids.filter((id) => world.isUp(id) && !(world.node(id) && holds(world.node(id)!)));
    for (
      const end = world.now + 120_000;
      !stop() && lagging().length > 0;
      await world.run(world.now + 500, stop)
    )
      if (world.now >= end) violate("no convergence", `after two minutes, [${lagging()}] lack ${what}`);
  };
  await until("members", ({ membership }) => membership.alive().length === nodes);
  if (stop()) return;
  const heard = new Map<Membership, number>();
  for (const id of world.ids) {
    const { membership } = world.node(id)!;
    membership.on("event", () => heard.set(membership, (heard.get(membership) ?? 0) + 1));
    membership.on("failed", (other) => {
      if (other.id !== absent) violate("false failure", `${id} reports ${other.id} as failed`);
    });
  }
  let accepted = 0;
  await world.call("n1", ({ membership }) => {
    try {
      for (; accepted < Number(settings!.events); accepted++)
        membership.broadcast("news", new Uint8Array(20));
    } catch (error) {
      if (accepted === 0) throw error;
    }
  });
  await until("events", ({ membership }) => heard.get(membership) === accepted);
  const write = async (prefix: string, length: number, bytes: number): Promise<number> => {
    if (stop()) return 0;
    const value = "v".repeat(bytes);
    await world.call("n1", ({ map }) =>
      Promise.all(Array.from({ length }, (_, i) => map.set(`${prefix}${i}`, value))),
    );
    const { size } = world.node("n1")!.map;
    await until(`${prefix} keys`, ({ map }) => map.size === size);
    return size;
  };
  await write("old", 200, 10);
  world.crash(absent);
  const size = await write("new", Number(settings!.keys), mapBytes / Number(settings!.keys));
  // The rumors end, so only a sync can bring the keys.
  await world.run(world.now + 30_000, stop);
  world.start(absent);
  await until("missed keys", ({ map }) => map.size === size);
  await until("members", ({ membership }) => membership.alive().length === nodes);
}
