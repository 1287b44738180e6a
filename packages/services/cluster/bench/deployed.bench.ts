// Coterie as it is deployed, next to its peers: processes of the built `openCluster`, with a secret and the default storage.
// npm run bench -- deployed [--only PART,PART] [--against FOLDER] [--rounds N] [--quick]
// `--against` adds another installed checkout of Coterie to the same rounds. `--quick` only shows that everything runs.
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { BareGroup, type Bench, type Contender } from "@coterie/bench";
import { root } from "../../../../tools/launch/projects.mjs";
import { type FilledNode, fillNode } from "./deployed/catch-up.ts";
import { build, type Checkout } from "./deployed/checkout.ts";
import { bullMq, coterieEtcd, etcd, pgBoss } from "./deployed/contenders.ts";
import { Deployment, firstWriteMs, ids, type Setup } from "./deployed/coterie.ts";
import type { Kind } from "./deployed/process.ts";
import { Run } from "./deployed/run.ts";
import { compareLatencies, compareSteadily, type Entrant, sample } from "./deployed/steady-state.ts";

export const peers: Readonly<Record<string, string>> = {
  bullmq: "6.7.12",
  etcd3: "1.1.2",
  ioredis: "6.2.0",
  "pg-boss": "12.40.0",
};

const parts: Readonly<Record<string, (run: Run) => Promise<void>>> = {
  put: (run) => compareSteadily(run, "put", [64, 1], [...threeNodes(run, "put"), etcdPeer(run, "put")]),
  tasks: (run) =>
    compareSteadily(
      run,
      "job with a result",
      [64, 1],
      [...threeNodes(run, "job"), ...bullMqs(run, "job"), pgBossPeer(run)],
    ),
  workflows: (run) =>
    compareSteadily(
      run,
      "workflow of three steps",
      [64],
      [...threeNodes(run, "workflow"), ...bullMqs(run, "workflow")],
    ),
  objects: (run) =>
    compareSteadily(run, "call to an object", [1], [...threeNodes(run, "object"), ...bullMqs(run, "object")]),
  locks: (run) =>
    compareSteadily(run, "lock and release", [1], [...threeNodes(run, "lock"), etcdPeer(run, "lock")]),
  async latency(run) {
    // These systems run at the same time, so there is no room for another checkout.
    await compareLatencies(run, "put", [...ourSetups(run, 3, "put"), etcdPeer(run, "put")]);
    const [synced] = bullMqs(run, "job");
    await compareLatencies(run, "job with a result", [...ourSetups(run, 3, "job"), synced, pgBossPeer(run)]);
  },
  async "one-node"(run) {
    const entrants = (kind: "job" | "workflow"): Entrant[] => [
      ...ourSetups(run, 1, kind),
      ...bullMqs(run, kind),
    ];
    await compareSteadily(run, "job with a result", [64, 1], [...entrants("job"), pgBossPeer(run)]);
    await compareSteadily(run, "workflow of three steps", [64], entrants("workflow"));
  },
  async "catch-up"(run) {
    await run.stopUnused();
    await using stack = new AsyncDisposableStack();
    const [keys, rounds] = [run.isQuick ? 20_000 : 500_000, Math.ceil(run.rounds / 2)];
    const nodes = new Map<Checkout, FilledNode>();
    const fill = (checkout: Checkout): Promise<boolean> =>
      run.attempt(`filling a node of ${checkout.cluster}`, async () => {
        nodes.set(checkout, stack.use(await fillNode(checkout, keys, rounds)));
      });
    await Promise.all([fill(run.ours), run.against && fill(run.against)]);
    const name = `catch-up with ${keys.toLocaleString("en")} keys of 1 KB`;
    await compareTimes(run, name, async (checkout) => nodes.get(checkout)?.catchUpMs() ?? Number.NaN, rounds);
  },
  overhead: (run) =>
    compareSteadily(
      run,
      "overhead of a put",
      [64, 1],
      [
        coterie(run, "ours", run.ours, "embedded", 3, "put"),
        coterie(run, "unencrypted", run.ours, "unencrypted", 3, "put"),
        { name: "bare", role: "three nodes", start: () => BareGroup.start() },
      ],
    ),
  etcd(run) {
    const servers = (name: string, checkout: Checkout | undefined): Entrant[] =>
      checkout ? [{ name, role: "three nodes", start: () => coterieEtcd(run.bench, checkout) }] : [];
    const entrants = [...servers("ours", run.ours), ...servers("against", run.against), etcdPeer(run, "put")];
    return compareSteadily(run, "put of etcd's client", [64, 1], entrants);
  },
  async failover(run) {
    // Sixteen callers soon reach an object of the killed node.
    for (const [name, kind, callers] of [
      ["store", "put", 1],
      ["objects", "object", 16],
    ] as const)
      await compareTimes(run, `longest call after kill -9 of the leader, ${name}`, async (checkout) => {
        await using deployment = await Deployment.start(checkout, "embedded", 3);
        await deployment.open(kind);
        await sample(deployment, { callers, durationMs: run.turnMs / 2 });
        return await deployment.longestCallAfterKill(callers);
      });
  },
  async start(run) {
    await compareTimes(run, "one new node, until its first write", (checkout) =>
      firstWriteMs(checkout, ["a"]),
    );
    await compareTimes(run, "three new nodes, until each has written", (checkout) =>
      firstWriteMs(checkout, ids),
    );
  },
};

export async function run(bench: Bench): Promise<void> {
  const text = { type: "string" } as const;
  const { values } = parseArgs({
    args: [...bench.args],
    options: { only: text, against: text, rounds: text, quick: { type: "boolean" } },
  });
  const names = values.only?.split(",") ?? Object.keys(parts);
  for (const name of names)
    if (!Object.hasOwn(parts, name))
      throw new Error(`there is no part "${name}"; there are: ${Object.keys(parts).join(", ")}`);
  const rounds = Number(values.rounds ?? (values.quick ? 1 : 7));
  if (!Number.isInteger(rounds) || rounds < 1) throw new Error("--rounds must be a whole number above 0");
  await using run = new Run(bench, {
    // npm runs its scripts in the repository's root, and names the user's folder in INIT_CWD.
    against:
      values.against === undefined ? undefined : build(resolve(process.env.INIT_CWD ?? "", values.against)),
    ours: build(root),
    rounds,
    isQuick: values.quick === true,
  });
  bench.note(
    "ours: embedded, with a secret. client: the same program in clients. The ratio compares ours with the best peer.",
  );
  for (const name of names) {
    const began = performance.now();
    await run.attempt(name, () => parts[name]!(run));
    bench.note(`The part ${name} took ${Math.round((performance.now() - began) / 1_000)} s.`);
  }
}

function coterie(run: Run, name: string, checkout: Checkout, setup: Setup, size: 1 | 3, kind: Kind): Entrant {
  return {
    name,
    role: size === 1 ? "one node" : "three nodes",
    start: () => run.coterie(checkout, setup, size, kind),
  };
}

function threeNodes(run: Run, kind: Kind): Entrant[] {
  const ours = ourSetups(run, 3, kind);
  if (!run.against) return ours;
  return [
    ...ours,
    coterie(run, "against", run.against, "embedded", 3, kind),
    coterie(run, "against, client", run.against, "client", 3, kind),
  ];
}

function ourSetups(run: Run, size: 1 | 3, kind: Kind): Entrant[] {
  return [
    coterie(run, "ours", run.ours, "embedded", size, kind),
    coterie(run, "client", run.ours, "client", size, kind),
  ];
}

function pgBossPeer({ bench }: Run): Entrant {
  return { name: "pg-boss", role: "peer", start: () => pgBoss(bench) };
}

function etcdPeer({ bench }: Run, kind: "put" | "lock"): Entrant {
  return { name: "etcd", role: "peer", start: () => etcd(bench, kind) };
}

function bullMqs({ bench }: Run, kind: "job" | "object" | "workflow"): [synced: Entrant, unsynced: Entrant] {
  return [
    { name: "BullMQ, synced", role: "peer", start: () => bullMq(bench, "always", kind) },
    { name: "BullMQ, default", role: "peer", start: () => bullMq(bench, "default", kind) },
  ];
}

async function compareTimes(
  run: Run,
  name: string,
  timeMs: (checkout: Checkout) => Promise<number>,
  rounds: number = run.rounds,
): Promise<void> {
  const { bench, ours, against } = run;
  await run.stopUnused();
  const measure =
    (checkout: Checkout): Contender =>
    () =>
      run.settle(1_500).then(() => timeMs(checkout));
  await run.attempt(name, async () => {
    await bench.compare({
      case: name,
      unit: "ms",
      better: "lower",
      rounds,
      ours: measure(ours),
      others: against ? { against: measure(against) } : {},
      peers: {},
    });
  });
}
