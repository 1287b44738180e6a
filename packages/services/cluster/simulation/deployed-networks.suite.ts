import type { NodeId } from "@coterie/host";
import {
  checkHeavyLoad,
  type HeavyLoad,
  type Plan,
  type Suite,
  wideAreaNetwork,
  wideAreaSettings,
} from "@coterie/simulation";
import { play } from "@coterie/test-support/drills/drill";
import { Deployment, Violation } from "./deployed/deployment.ts";
import { excuses } from "./deployed/excuses.ts";
import type { Process } from "./deployed/processes.ts";
import { callsSucceed, nodesHeal } from "./deployed/progress.ts";
import { choices, type DeployedSettings } from "./deployed/settings.ts";
import { suite as deployed } from "./deployed.suite.ts";

/** A node or a client holds a lock, and writes more than its links can carry. No group may lose its leader, and the lock must stay. */
export const suite: Suite<Process> = {
  name: "deployed-networks",
  nodes: 3,
  settings: {
    ...Object.fromEntries(Object.entries(choices).map(([name, [first]]) => [name, [first]])),
    snapshotEntries: [10_000],
    ...wideAreaSettings,
    load: ["one value", "import", "burst"],
    caller: ["leader", "follower", "client"],
  },
  node: deployed.node,
  faults: "nothing",
  calls: 0,
  exceptions: excuses,
  workload: { draw() {}, perform() {} },
  script(plan) {
    const { machines, world: options } = deployed.script!(plan);
    let deployment: Deployment;
    return {
      machines,
      history: [],
      world: { ...options, start: (host) => deployment.boot(host) },
      async run(stage) {
        deployment = new Deployment(stage, plan.settings as DeployedSettings, plan.nodes, []);
        using _ = deployment.cleanup;
        const fail = (error: Error): void =>
          stage.violate(error instanceof Violation ? error.kind : "unexpected error", error.message);
        await play(stage, () => live(deployment, plan).catch(fail), 600_000);
      },
    };
  },
};

async function live(deployment: Deployment, plan: Plan): Promise<void> {
  const { world, nodes, stage, windows } = deployment;
  const { load, caller, bytesPerMs, roundTripMs } = plan.settings!;
  await nodesHeal(deployment);
  await callsSucceed(deployment);
  const network = wideAreaNetwork(plan);
  world.network.remodel(world.ids, network);
  // Such links count as overloaded from now on, because calls only have to make progress on them.
  if (Number(roundTripMs) > 500 || Number(bytesPerMs) < 125) windows.open("overload");
  await deployment.sleep(10_000);
  const groups = () => deployment.status(nodes[0]!)!.groups;
  const terms = (): string =>
    Object.entries(groups())
      .map(([name, { term }]) => `${name} ${term}`)
      .join(", ");
  const before = terms();
  const id =
    caller === "client"
      ? "admin"
      : nodes.find((one) => (one === groups().store!.leader) === (caller === "leader"))!;
  await holdLock(deployment, id);
  const value = "x".repeat(load === "one value" ? 400_000 : 80 * Number(bytesPerMs));
  deployment.did(String(load), id);
  const overload = windows.open(
    "overload",
    (one, error) => load !== "one value" && one === id && error !== undefined,
  );
  const wrong = await checkHeavyLoad(world, {
    kind: load as HeavyLoad["kind"],
    valueBytes: value.length,
    bytesPerMs: Number(bytesPerMs),
    roundTripMs: Number(roundTripMs),
    hops: ["leader", "follower", "client"].indexOf(String(caller)) + 1,
    write: (wait) =>
      deployment.probe(id, async ({ cluster }) => (await cluster.store()).put("large", value, wait)),
  });
  overload[Symbol.dispose]();
  if (terms() !== before) stage.violate("election", `the terms were ${before}, and are ${terms()}`);
  if (wrong) throw new Violation("collapse", wrong);
  // `ready` takes about five round trips, one after the other.
  await nodesHeal(deployment, 5_000 + 5 * Number(roundTripMs));
}

function holdLock(deployment: Deployment, id: NodeId): Promise<void> {
  return deployment.on(id, async ({ cluster }) => {
    const coordination = await cluster.coordination();
    const { signal } = await new Promise<{ signal: AbortSignal }>((resolve, reject) => {
      coordination.withLock("import", (held) => new Promise(() => resolve(held))).catch(reject);
    });
    signal.addEventListener("abort", () => deployment.stage.violate("lost lock", `${id}: ${signal.reason}`));
  });
}
