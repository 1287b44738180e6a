import { type Random, seededRandom } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { calmDisk, type DiskModel } from "../disk/platter.ts";
import { WorldOptionsError } from "../errors.ts";
import { calmNetwork, type NetworkModel } from "../network/network.ts";
import type { Suite } from "../suite.ts";
import { happens, pick, shuffle } from "../time/chance.ts";
import { namesOf } from "../world/world.ts";
import { drawCut } from "./cuts.ts";
import { drawDeployments } from "./deployments.ts";
import { drawMemberChanges, firstMembers } from "./members.ts";
import { type Fault, type FaultKind, faultKinds, type Plan, type Settings, type Step } from "./plan.ts";

/** Kinds that only occur in suites that name them. */
const onlyWhenNamed: readonly FaultKind[] = ["rot", "wipe"];

/**
 * Draws a plan from a seed. Each seed draws its own mix of faults, and the severity of each kind (Groce et al., "Swarm
 * testing", 2012). A cluster in which everything fails all the time makes no progress, and some bugs only show in the absence
 * of other faults. Throws `WorldOptionsError` for unknown kinds of faults.
 */
export function drawPlan<Node, Call>(suite: Suite<Node, Call>, seed: number): Plan<Call> {
  const random = seededRandom(seed).fork("plan");
  const count = typeof suite.nodes === "number" ? suite.nodes : pick(random.fork("nodes"), suite.nodes);
  const mix = drawMix(suite, random.fork("mix"));
  const durationMs = suite.durationMs ?? 20_000;
  const nodes = namesOf(count);
  const settings = suite.settings && drawSettings(suite.settings, random.fork("settings"));
  const startMs = suite.startMs?.(settings ?? {}) ?? 0;
  const steps = [
    ...drawCalls(suite, nodes, durationMs, random.fork("calls")),
    ...drawFaults(mix, nodes, suite, random.fork("faults")),
    ...(suite.nextRelease ? drawDeployments(nodes, durationMs, random.fork("deployments")) : []),
    ...(suite.members
      ? drawMemberChanges(firstMembers(suite.members, nodes), nodes, durationMs, random.fork("members"))
      : []),
  ].sort((a, b) => a.atMs - b.atMs);
  return {
    format: "coterie-plan/1",
    suite: suite.name,
    seed,
    nodes: count,
    ...(settings ? { settings } : {}),
    network: drawNetwork(mix, random.fork("network")),
    ...(mix.has("delay") ? { spread: pick(random.fork("spread"), [1, 1, 4, 20]) } : {}),
    disk: drawDisk(mix, random.fork("disk")),
    ...(suite.hints ? drawHints(random.fork("hints")) : {}),
    durationMs: startMs + durationMs,
    livenessMs: suite.livenessMs ?? 30_000,
    steps: steps.map((step) => ({ ...step, atMs: startMs + step.atMs })),
  };
}

function drawSettings(choices: NonNullable<Suite<never>["settings"]>, random: Random): Settings {
  return Object.fromEntries(
    Object.entries(choices).map(([name, values]) => [name, pick(random.fork(name), values)]),
  );
}

function drawMix<Node, Call>(suite: Suite<Node, Call>, random: Random): ReadonlySet<FaultKind> {
  const offered = faultsOf(suite);
  if (offered.length === 0) return new Set();
  // One seed in four has few kinds of faults, and the others half of all kinds.
  const chance = random.float() < 0.25 ? 0.2 : 0.5;
  const mix = offered.filter(() => random.float() < chance);
  return new Set(mix.length > 0 ? mix : [pick(random, offered)]);
}

/** Without this check a misspelled fault would silently never occur. */
function faultsOf<Node, Call>({ faults = "everything" }: Suite<Node, Call>): readonly FaultKind[] {
  if (faults === "nothing") return [];
  if (faults === "everything") return faultKinds.filter((kind) => !onlyWhenNamed.includes(kind));
  const unknown = Array.isArray(faults) ? faults.filter((kind) => !faultKinds.includes(kind)) : [faults];
  if (unknown.length === 0) return faults;
  throw new WorldOptionsError(
    `faults must be "everything", "nothing", or a list of ${faultKinds.join(", ")}, not ${unknown.map((kind) => String(JSON.stringify(kind))).join(", ")}.`,
  );
}

/** A random number from 0 to `max`. Small numbers are more likely. */
function severity(random: Random, max: number): number {
  return Math.round(random.float() ** 2 * max * 1000) / 1000;
}

function drawNetwork(mix: ReadonlySet<FaultKind>, random: Random): NetworkModel {
  const meanMs = mix.has("delay") ? pick(random, [1, 5, 20, 50]) : calmNetwork.delay.meanMs;
  const network = {
    delay: { minMs: calmNetwork.delay.minMs, meanMs },
    loss: mix.has("loss") ? severity(random, 0.3) : 0,
    duplicate: mix.has("duplicate") ? severity(random, 0.5) : 0,
    reorder: mix.has("reorder") ? severity(random, 0.5) : 0,
    bytesPerMs: mix.has("bandwidth") ? pick(random, [10, 100, 1000]) : 0,
    linkBytesMax: mix.has("bandwidth")
      ? pick(random, [4 << 10, 64 << 10, 1 << 20])
      : calmNetwork.linkBytesMax,
  };
  if (!mix.has("bandwidth")) return network;
  return {
    ...network,
    ...(happens(random, 0.3) && { uplinkBytesPerMs: 2 * network.bytesPerMs }),
    ...(happens(random, 0.3) && { openingRoundTrips: 4 }),
  };
}

/** Half of the plans have no hints, like a transport without them. */
function drawHints(random: Random): Pick<Plan, "hints"> {
  if (happens(random, 0.5)) return {};
  return {
    hints: { lateMs: pick(random, [0, 0, 30, 2_000]), falseEveryMs: pick(random, [0, 30, 300, 2_000]) },
  };
}

function drawDisk(mix: ReadonlySet<FaultKind>, random: Random): DiskModel {
  if (!mix.has("disk-slow")) return calmDisk;
  return {
    ...calmDisk,
    read: { minMs: 0.02, meanMs: pick(random, [0.03, 0.5, 5, 20]) },
    write: { minMs: 0.01, meanMs: pick(random, [0.02, 0.5, 2]) },
    sync: { minMs: 0.2, meanMs: pick(random, [1, 5, 20, 100]) },
  };
}

function drawCalls<Node, Call>(
  suite: Suite<Node, Call>,
  nodes: readonly NodeId[],
  durationMs: number,
  random: Random,
): Step<Call>[] {
  const clients = suite.clients ?? random.between(1, 6);
  const times = Array.from({ length: suite.calls ?? 200 }, () => random.float() * durationMs);
  return times
    .sort((a, b) => a - b)
    .map((time, index) => {
      const client = random.between(1, clients);
      const atMs = Math.round(time * 10) / 10;
      const call = suite.workload.draw(random, { client, index });
      return { do: "call", atMs, client, node: pick(random, nodes), call };
    });
}

/** Maximum number of steps of each kind in a plan, before `intensity` is applied. */
const often: Readonly<Partial<Record<FaultKind, number>>> = {
  partition: 14,
  slow: 6,
  crash: 20,
  coup: 6,
  pause: 10,
  freeze: 6,
  clock: 6,
  "disk-full": 2,
  "sync-fails": 4,
};

const restoresMax = 4;

function drawFaults<Node, Call>(
  mix: ReadonlySet<FaultKind>,
  nodes: readonly NodeId[],
  { durationMs = 20_000, intensity = 1, isChief, hasCaughtUp }: Suite<Node, Call>,
  random: Random,
): Fault[] {
  const steps: Fault[] = [];
  for (const kind of mix) {
    const own = random.fork(kind);
    const restores = kind === "wipe" && hasCaughtUp !== undefined;
    const times = Math.ceil(own.between(1, restores ? restoresMax : (often[kind] ?? 1)) * intensity);
    for (let i = 0; i < times; i++) {
      const atMs = Math.round(own.float() * durationMs * 0.95);
      const order = shuffle(own, nodes);
      const drawn = restores ? [drawRestore(atMs, order[0]!, own)] : drawFault(kind, atMs, order, own);
      steps.push(...(isChief ? drawn.map((step) => aim(step, order[0]!, own)) : drawn));
    }
  }
  return steps;
}

function drawRestore(atMs: number, node: NodeId, random: Random): Fault {
  return { do: "wipe", atMs, forMs: lasting(random), node, ageMs: lasting(random) };
}

/** Half of the faults target the leader, if the suite defines one. */
function aim(step: Fault, first: NodeId, random: Random): Fault {
  if (!("node" in step || "pairs" in step)) return step;
  const chief = "node" in step ? step.node : first;
  return happens(random, 0.5) ? { ...step, chief } : step;
}

/** The duration of a fault: short, long enough for timeouts to expire, or long enough for other nodes to get far ahead. */
function lasting(random: Random): number {
  const form = random.float();
  if (form < 0.4) return random.between(10, 500);
  return form < 0.85 ? random.between(500, 3_000) : random.between(3_000, 10_000);
}

function drawFault(
  kind: FaultKind,
  atMs: number,
  nodes: readonly NodeId[],
  random: Random,
): readonly Fault[] {
  const node = nodes[0]!;
  const forMs = lasting(random);
  switch (kind) {
    case "crash":
      return drawCrash(atMs, forMs, nodes, random);
    case "coup":
      return [drawCoups(atMs, random)];
    case "pause":
      return [{ do: "pause", atMs, forMs, node, stopped: false }];
    case "freeze":
      return [{ do: "pause", atMs, forMs, node, stopped: true }];
    case "partition":
      return nodes.length > 1 ? [drawCut(atMs, forMs, nodes, random)] : [];
    case "slow":
      if (nodes.length === 1) return [];
      return [{ ...drawCut(atMs, forMs, nodes, random), do: "slow", factor: random.between(5, 200) }];
    case "clock":
      return happens(random, 0.5)
        ? [{ do: "jump", atMs, node, byMs: random.between(-100_000, 100_000) }]
        : [{ do: "drift", atMs, forMs, node, ppm: random.between(-50_000, 50_000) }];
    case "disk-full":
    case "sync-fails":
      return [{ do: kind, atMs, forMs, node }];
    case "rot":
    case "wipe": {
      const minority = (nodes.length - 1) >> 1;
      if (minority === 0) return [];
      const fromTheEnd = random.between(0, minority - 1);
      return [{ do: kind, atMs, forMs, node: `n${nodes.length - fromTheEnd}`, lostDisksMax: minority }];
    }
    default:
      return [];
  }
}

/**
 * Makes leaders fail soon after their election. Entries that they have sent to only a few nodes, or to none, are hard to handle
 * for their successors (figure 8 of the Raft paper).
 */
function drawCoups(atMs: number, random: Random): Fault {
  return {
    do: "coups",
    atMs,
    forMs: random.between(500, 5_000),
    how: pick(random, ["cut", "cut", "pause", "process", "power"] as const),
    reignMs: pick(random, [1, 5, 20, 100, 500]),
    outMs: pick(random, [50, 200, 1_000, 3_000]),
  };
}

/** The delay between a point and the crash. After a short delay, a message may have been sent before its data is durable. */
function after(random: Random): number {
  return random.float() < 0.5 ? 0 : random.between(1, 16) / 8;
}

function drawCrash(atMs: number, forMs: number, nodes: readonly NodeId[], random: Random): readonly Fault[] {
  const kind = random.float() < 0.5 ? "power" : "process";
  const form = random.float();
  const node = nodes[0]!;
  if (form < 0.15) return [{ do: "blackout", atMs, forMs, kind }];
  if (form < 0.5)
    return [{ do: "crash-at", atMs, forMs, node, nth: random.between(1, 30), afterMs: after(random), kind }];
  if (form < 0.75) return [{ do: "crash", atMs, forMs, node, kind }];
  // Several nodes crash at points close to each other and restart at once. This tests whether they keep the promises that they
  // made just before the crash.
  return Array.from({ length: random.between(2, 8) }, () => ({
    do: "crash-at",
    atMs: atMs + random.between(0, 1_500),
    forMs: random.between(5, 200),
    node: pick(random, nodes),
    nth: random.between(1, 8),
    afterMs: after(random),
    kind,
  }));
}
