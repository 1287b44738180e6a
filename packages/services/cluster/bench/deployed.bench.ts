// Coterie as it is deployed, next to its peers: processes of the built `openCluster`, with a secret and the default storage.
// npm run bench -- deployed [--only PART,PART] [--against FOLDER] [--rounds N] [--short] [--quick]
// `--against` adds another installed checkout of Coterie to the same rounds. `--quick` only shows that everything runs.
// `--short` has fewer rounds and half the time for latencies. It measures the other checkout only in embedded puts, a client's
// jobs and embedded workflows.
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import type { Bench } from "@coterie/bench";
import { root } from "../../../../tools/launch/projects.mjs";
import { build } from "./deployed/checkout.ts";
import { ids } from "./deployed/coterie.ts";
import {
  bullMqPeers,
  dbosPeer,
  etcdPeer,
  etcdServers,
  layers,
  ours,
  pgBossPeer,
  threeNodes,
} from "./deployed/entrants.ts";
import { catchUp, failover, firstCalls, firstWrite } from "./deployed/fresh.ts";
import type { Kind } from "./deployed/process.ts";
import { type Entrant, Run, type Step } from "./deployed/run.ts";
import { type Field, latencies, rates } from "./deployed/steady-state.ts";

export const peers: Readonly<Record<string, string>> = {
  "@dbos-inc/dbos-sdk": "5.3.0",
  bullmq: "6.7.12",
  etcd3: "1.1.2",
  ioredis: "6.2.0",
  "pg-boss": "12.40.0",
};

const titles: Readonly<Record<Kind, string>> = {
  put: "put",
  job: "job with a result",
  lock: "lock and release",
  object: "call to an object",
  workflow: "workflow of three steps",
};

/** Each kind of work has its own clusters. So two checkouts hold equal data, even if only one was in an earlier part. */
function fieldOf(title: string, kind: Kind, entrants: readonly Entrant[]): Field {
  const own = (one: Entrant): Entrant => (one.isPeer ? one : { ...one, key: `${one.key}, ${kind}` });
  return { title, kind, entrants: entrants.map(own) };
}

function onThree(kind: Kind, entrants: readonly Entrant[], title: string = titles[kind]): Field {
  return fieldOf(`${title}, three nodes`, kind, entrants);
}

function onOne(run: Run, kind: Kind, ...more: Entrant[]): Field {
  return fieldOf(`${titles[kind]}, one node`, kind, [...ours(run, 1), ...bullMqPeers(run), ...more]);
}

const lone = (run: Run, field: Field): Step => rates(run, field, { lone: run.rounds });
const both = (run: Run, field: Field): Step => rates(run, field, { lone: run.rounds, busy: run.rounds });
/** The main rows are close to their peers with a lone caller, so they get more rounds. */
const close = (run: Run, field: Field): Step =>
  rates(run, field, { lone: (run.isShort ? 5 : 3) * run.rounds, busy: (run.isShort ? 2 : 1) * run.rounds });

/** The parts always run in this order, in which few systems wait for a later part. */
const parts: Readonly<Record<string, (run: Run) => Step[]>> = {
  etcd: (run) => [both(run, onThree("put", [...etcdServers(run), etcdPeer(run)], "put of etcd's client"))],
  put: (run) => [close(run, onThree("put", [...threeNodes(run, "embedded"), etcdPeer(run)]))],
  overhead: (run) => [both(run, onThree("put", layers(run), "overhead of a put"))],
  tasks: (run) => [close(run, onThree("job", [...threeNodes(run, "client"), pgBossPeer(run, 2)]))],
  workflows: (run) => [close(run, onThree("workflow", [...threeNodes(run, "embedded"), dbosPeer(run, 2)]))],
  objects: (run) => [lone(run, onThree("object", threeNodes(run)))],
  locks: (run) => [lone(run, onThree("lock", [...threeNodes(run), etcdPeer(run)]))],
  // These systems run at the same time, so there is no room for another checkout.
  latency: (run) => [
    latencies(run, onThree("put", [...ours(run, 3), etcdPeer(run)])),
    latencies(run, onThree("job", [...ours(run, 3), pgBossPeer(run, 2)])),
  ],
  "one-node": (run) => [
    both(run, onOne(run, "job", pgBossPeer(run, 0))),
    both(run, onOne(run, "workflow", dbosPeer(run, 0))),
    lone(run, onOne(run, "object")),
  ],
  cold: (run) =>
    (["put", "job", "workflow"] as const).map((kind) =>
      firstCalls(run, `${titles[kind]}, three nodes`, kind),
    ),
  "catch-up": (run) => [catchUp(run)],
  // Sixteen callers soon reach an object of the killed node.
  failover: (run) => [failover(run, "store", "put", 1), failover(run, "objects", "object", 16)],
  start: (run) => [
    firstWrite(run, "one new node, until its first write", ["a"]),
    firstWrite(run, "three new nodes, until each has written", ids),
  ],
};

export async function run(bench: Bench): Promise<void> {
  const [text, flag] = [{ type: "string" }, { type: "boolean" }] as const;
  const { values } = parseArgs({
    args: [...bench.args],
    options: { only: text, against: text, rounds: text, short: flag, quick: flag },
  });
  const names = values.only?.split(",") ?? Object.keys(parts);
  for (const name of names)
    if (!Object.hasOwn(parts, name))
      throw new Error(`there is no part "${name}"; there are: ${Object.keys(parts).join(", ")}`);
  const rounds = Number(values.rounds ?? (values.quick ? 1 : values.short ? 3 : 7));
  if (!Number.isInteger(rounds) || rounds < 1) throw new Error("--rounds must be a whole number above 0");
  await using run = new Run(bench, {
    // npm runs its scripts in the repository's root, and names the user's folder in INIT_CWD.
    against:
      values.against === undefined ? undefined : build(resolve(process.env.INIT_CWD ?? "", values.against)),
    ours: build(root),
    rounds,
    isQuick: values.quick === true,
    isShort: values.short === true,
  });
  bench.note(
    "ours: embedded, with a secret. client: the same program in clients. The ratio compares ours with the best peer.",
  );
  const waiting = Object.entries(parts)
    .filter(([name]) => names.includes(name))
    .map(([name, stepsOf]) => ({ name, steps: stepsOf(run) }));
  for (const { name, steps } of waiting) {
    const began = performance.now();
    for (let step = steps.shift(); step; step = steps.shift()) {
      await run.attempt(name, step.measure);
      await run.keepFor(waiting.flatMap((part) => part.steps));
    }
    bench.note(`The part ${name} took ${Math.round((performance.now() - began) / 1_000)} s.`);
  }
}
