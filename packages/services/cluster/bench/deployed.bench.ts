// Coterie as it is deployed, next to its peers: three processes of the built `openCluster`, with a secret and the default storage.
// npm run bench -- deployed [--only put,tasks,locks,objects,workflows,etcd,failover,start] [--against FOLDER] [--rounds N] [--quick]
// `--against` adds another installed checkout of Coterie to the same rounds. `--quick` only shows that everything runs.
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { type Bench, type Contender, untilQuiet } from "@coterie/bench";
import { root } from "../../../../tools/launch/projects.mjs";
import { build, type Checkout } from "./deployed/checkout.ts";
import { bare, bullMq, coterieEtcd, etcd, pgBoss, type System } from "./deployed/contenders.ts";
import { Deployment, firstWriteMs, ids } from "./deployed/coterie.ts";
import type { Kind } from "./deployed/process.ts";

export const peers: Readonly<Record<string, string>> = {
  bullmq: "6.7.12",
  etcd3: "1.1.2",
  ioredis: "6.2.0",
  "pg-boss": "12.40.0",
};

interface Run {
  readonly bench: Bench;
  readonly ours: Checkout;
  readonly against: Checkout | undefined;
  readonly rounds: number;
  /** How long the callers stay at one node. */
  readonly turnMs: number;
  /** Waits until the other contenders are idle. */
  settle(): Promise<void>;
}

/** Resolves with undefined if the system is not installed. */
type Starter = () => Promise<System | undefined>;

interface Starters {
  readonly ours: Starter;
  readonly others: Readonly<Record<string, Starter>>;
  readonly peers: Readonly<Record<string, Starter>>;
}

/** Each part starts its own servers, and stops them at its end. */
const parts: Readonly<Record<string, (run: Run) => Promise<void>>> = {
  put(run) {
    const { ours, others } = deployments(run, "put");
    const unencrypted = () => Deployment.start(run.ours, "put", "unencrypted");
    const peers = { etcd: () => etcd(run.bench, "put") };
    return compareRates(run, "put", [1, 64], { ours, others: { ...others, unencrypted, bare }, peers });
  },
  tasks(run) {
    const peers = { ...bullMqs(run, "job"), "pg-boss": () => pgBoss(run.bench) };
    return compareRates(run, "tasks.run", [1, 64], { ...deployments(run, "job"), peers });
  },
  locks(run) {
    const peers = { etcd: () => etcd(run.bench, "lock") };
    return compareRates(run, "lock and release", [1], { ...deployments(run, "lock"), peers });
  },
  objects: (run) =>
    compareRates(run, "call to an object", [1], {
      ...deployments(run, "object"),
      peers: bullMqs(run, "object"),
    }),
  workflows: (run) =>
    compareRates(run, "workflow of three steps", [64], {
      ...deployments(run, "workflow"),
      peers: bullMqs(run, "workflow"),
    }),
  etcd(run) {
    const { bench, ours, against } = run;
    return compareRates(run, "put of etcd's client", [1, 64], {
      ours: () => coterieEtcd(bench, ours),
      others: against ? { against: () => coterieEtcd(bench, against) } : {},
      peers: { etcd: () => etcd(bench, "put") },
    });
  },
  async failover(run) {
    // Sixteen callers soon reach an object of the killed node.
    for (const [name, kind, callers] of [
      ["store", "put", 1],
      ["objects", "object", 16],
    ] as const)
      await compareTimes(run, `longest call after kill -9 of the leader, ${name}`, async (checkout) => {
        await using deployment = await Deployment.start(checkout, kind, "embedded");
        await rateOf(deployment, callers, run.turnMs / 2);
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
  const rounds = Number(values.rounds ?? (values.quick ? 1 : 3));
  if (!Number.isInteger(rounds) || rounds < 1) throw new Error("--rounds must be a whole number above 0");
  const waits = { all: 0, inVain: 0 };
  const run: Run = {
    bench,
    // npm runs its scripts in the repository's root, and names the user's folder in INIT_CWD.
    against:
      values.against === undefined ? undefined : build(resolve(process.env.INIT_CWD ?? "", values.against)),
    ours: build(root),
    rounds,
    turnMs: values.quick ? 100 : 400,
    async settle() {
      waits.all++;
      if (!(await untilQuiet(values.quick ? 100 : 1_500))) waits.inVain++;
    },
  };
  bench.note(
    "ours: embedded, with a secret. client: the same program in clients. The ratio compares ours with the best peer.",
  );
  for (const name of names) await parts[name]!(run);
  bench.note(`The machine was still busy before ${waits.inVain} of ${waits.all} measurements.`);
}

function deployments({ ours, against }: Run, kind: Kind): Omit<Starters, "peers"> {
  return {
    ours: () => Deployment.start(ours, kind, "embedded"),
    others: {
      client: () => Deployment.start(ours, kind, "client"),
      ...(against && { against: () => Deployment.start(against, kind, "embedded") }),
    },
  };
}

function bullMqs({ bench }: Run, kind: "job" | "object" | "workflow"): Starters["peers"] {
  return {
    "BullMQ, synced": () => bullMq(bench, "always", kind),
    "BullMQ, default": () => bullMq(bench, "default", kind),
  };
}

/** A follower forwards each write to the leader, so the callers are at each node in turn. */
async function rateOf(system: System, callers: number, turnMs: number): Promise<number> {
  let sum = 0;
  for (const node of ids.keys()) sum += await system.rate(node, callers, turnMs);
  return sum / ids.length;
}

/** Reports one row for each number of callers. */
async function compareRates(
  run: Run,
  name: string,
  counts: readonly number[],
  starters: Starters,
): Promise<void> {
  const { bench, rounds, turnMs } = run;
  await using stack = new AsyncDisposableStack();
  const start = async (starter: Starter): Promise<System | undefined> => {
    const system = stack.use(await starter());
    // Code is slow until it is compiled, and a lone caller takes other paths than many.
    if (system) await rateOf(system, 64, 1.5 * turnMs);
    if (system && counts.includes(1)) await rateOf(system, 1, turnMs / 2);
    return system;
  };
  const startAll = async (all: Starters["peers"]): Promise<[string, System | undefined][]> => {
    const systems: [string, System | undefined][] = [];
    for (const [name, starter] of Object.entries(all)) systems.push([name, await start(starter)]);
    return systems;
  };
  const ours = await start(starters.ours);
  if (ours === undefined) return;
  const [others, peers] = [await startAll(starters.others), await startAll(starters.peers)];
  for (const callers of counts) {
    const measure =
      (system: System): Contender =>
      () =>
        run.settle().then(() => rateOf(system, callers, turnMs));
    const measureAll = (systems: typeof peers) =>
      Object.fromEntries(systems.map(([name, system]) => [name, system && measure(system)]));
    await bench.compare({
      case: `${name}, ${callers} ${callers === 1 ? "caller" : "callers"}`,
      unit: "calls/s",
      better: "higher",
      rounds,
      ours: measure(ours),
      others: measureAll(others),
      peers: measureAll(peers),
    });
  }
}

async function compareTimes(
  run: Run,
  name: string,
  timeMs: (checkout: Checkout) => Promise<number>,
): Promise<void> {
  const { bench, rounds, ours, against } = run;
  const measure =
    (checkout: Checkout): Contender =>
    () =>
      run.settle().then(() => timeMs(checkout));
  await bench.compare({
    case: name,
    unit: "ms",
    better: "lower",
    rounds,
    ours: measure(ours),
    others: against ? { against: measure(against) } : {},
    peers: {},
  });
}
