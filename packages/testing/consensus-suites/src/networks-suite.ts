import { Registers } from "@coterie/log-engine/contract";
import type { Wait } from "@coterie/ports";
import {
  checkHeavyLoad,
  type HeavyLoad,
  type Plan,
  type RegisterCall,
  type Stage,
  type Suite,
  wideAreaNetwork,
  wideAreaSettings,
} from "@coterie/simulation";
import type { RegistersMember } from "./calls.ts";
import { type Tried, workload } from "./consensus-suites.ts";
import { leaderInvariants } from "./invariants.ts";

/** Heavy load on slow links, with default options. Nothing fails, so the group must keep its leader and use its links. */
export function networksSuite({ name, create }: Tried): Suite<RegistersMember, RegisterCall> {
  return {
    name: `${name}-networks`,
    nodes: [3, 3, 5],
    settings: {
      ...wideAreaSettings,
      load: ["one value", "import", "burst"],
      // How long a value of an import or a burst occupies a link.
      valueMs: [80, 20, 400],
      caller: ["leader", "follower"],
      // Whether the links are fast until the load begins.
      narrowsSuddenly: [false, true],
    },
    node: (host, voters) => create(host, { group: "registers", voters, stateMachine: new Registers() }),
    invariants: leaderInvariants,
    faults: "nothing",
    calls: 0,
    workload,
    script(plan) {
      const network = wideAreaNetwork(plan);
      const unlimited = { ...network, bytesPerMs: 0, uplinkBytesPerMs: 0 };
      return {
        machines: [],
        history: [],
        world: { network: plan.settings?.narrowsSuddenly ? unlimited : network },
        run: (stage) => run(stage, plan),
      };
    },
  };
}

async function run({ world, stop, violate, count }: Stage<RegistersMember>, plan: Plan): Promise<void> {
  const { load, valueMs, caller, bytesPerMs, roundTripMs } = plan.settings!;
  const statuses = () => world.ids.map((id) => world.node(id)?.status());
  const agree = (): boolean =>
    statuses().every(
      (one, _, [first]) => one?.leader && one.appliedIndex > 0 && one.appliedIndex === first?.appliedIndex,
    );
  await world.run(60_000, () => stop() || agree());
  await world.run(world.now + 5_000, stop);
  if (!agree()) return violate("no progress", "the group has no leader");
  const { leader, term } = statuses()[0]!;
  const id = world.ids.find((one) => (one === leader) === (caller === "leader"))!;
  const valueBytes = load === "one value" ? 900_000 : Number(valueMs) * Number(bytesPerMs);
  const call = { op: "put", key: "k".repeat(valueBytes), value: 1 } as const;
  const write = (wait: Wait): Promise<unknown> =>
    new Promise((resolve) => world.on(id, (member) => resolve(workload.perform(member, call, wait))));
  let isOver = false;
  count(String(load));
  world.network.remodel(world.ids, wideAreaNetwork(plan));
  world.at(world.now, async () => {
    const wrong = await checkHeavyLoad(world, {
      kind: load as HeavyLoad["kind"],
      valueBytes,
      bytesPerMs: Number(bytesPerMs),
      roundTripMs: Number(roundTripMs),
      hops: id === leader ? 1 : 2,
      write,
    });
    if (wrong) violate("collapse", wrong);
    isOver = true;
  });
  await world.run(world.now + 300_000, () => stop() || (isOver && agree()));
  if (statuses().some((one) => one?.term !== term))
    violate("election", `the healthy leader ${leader} has lost its term`);
  if (!(isOver && agree())) violate("no convergence", "a call has not ended, or a member has not caught up");
}
