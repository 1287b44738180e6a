import type { NodeId } from "@coterie/ports";
import type { DiskModel } from "../disk/platter.ts";
import { PlanError } from "../errors.ts";
import type { Release } from "../machine.ts";
import type { HintModel } from "../network/hints.ts";
import type { NetworkModel, Pair } from "../network/network.ts";
import type { CrashKind } from "../world/world.ts";

/** The kinds of faults, as suites name them. */
export const faultKinds = [
  "loss", // messages are lost
  "duplicate", // messages arrive twice
  "reorder", // messages arrive out of order
  "delay", // messages are slow
  "bandwidth", // bandwidth is limited
  "partition", // links are cut: halves, one node, one way, bridges, flapping
  "slow", // some links become slow for a while
  "crash", // nodes crash, one by one or all at once, and come back
  "coup", // for a while, every new leader (`Suite.isChief`) is soon isolated, paused or crashed
  "pause", // nodes stop for a while: garbage collection, a stalled event loop
  "freeze", // nodes stop for a while and their clocks with them: a stopped virtual machine
  "clock", // clocks run fast or slow; wall clocks jump
  "disk-slow", // writes and syncs are slow
  "disk-full", // nothing can grow for a while
  "sync-fails", // a sync fails, and its data may be lost
  "rot", // a bit flips on the disk of a minority
  "wipe", // a node of a minority returns with an empty disk; with `Suite.hasCaughtUp`, any node returns with an older disk
] as const;
export type FaultKind = (typeof faultKinds)[number];

interface At {
  /** Virtual time at which the step begins. */
  readonly atMs: number;
}

interface Lasting extends At {
  readonly forMs: number;
}

interface Aimed {
  /** If set, this name in the step is replaced by the leader (`Suite.isChief`), if there is one when the step begins. */
  readonly chief?: NodeId;
  /** For `wipe` and `rot`: the most nodes that may lose data. Beyond that, the step hits one of those again. Default: all. */
  readonly lostDisksMax?: number;
}

/** A fault or a call. The step of a fault includes its end, so that any step can be removed from a plan. */
export type Step<Call = unknown> =
  | (At & {
      readonly do: "call";
      readonly client: number;
      readonly node: NodeId;
      readonly call: Call;
    })
  | MemberChange
  | Fault;

/** It begins once all earlier changes have succeeded. See `Suite.members`. */
export type MemberChange = At &
  ({ readonly do: "add"; readonly node: NodeId } | { readonly do: "remove"; readonly node: NodeId });

/** A fault that the nemesis injects. */
export type Fault = Aimed &
  (
    | (Lasting & {
        readonly do: "crash";
        readonly node: NodeId;
        readonly kind: CrashKind;
        /** Makes the step a deployment: the node restarts with this release, unless it has it already. */
        readonly release?: Release;
      })
    | (Lasting & { readonly do: "blackout"; readonly kind: CrashKind })
    | (Lasting & {
        readonly do: "crash-at";
        readonly node: NodeId;
        /** The name of the point. Default: any point. */
        readonly point?: string;
        readonly nth: number;
        /** How long after the point to crash. 0: exactly there, in the middle of the node's event. Default: 0. */
        readonly afterMs?: number;
        readonly kind: CrashKind;
      })
    | (Lasting & {
        readonly do: "coups";
        readonly how: "cut" | "pause" | CrashKind;
        /** The longest time that a node is the leader before it fails. */
        readonly reignMs: number;
        /** The longest time that the failed leader is unavailable. */
        readonly outMs: number;
      })
    | (Lasting & {
        readonly do: "wipe";
        readonly node: NodeId;
        /** Copies the disk now, and restores the copy after this time. Default: the disk is replaced by an empty one. */
        readonly ageMs?: number;
      })
    | (Lasting & { readonly do: "pause"; readonly node: NodeId; readonly stopped: boolean })
    | (Lasting & {
        readonly do: "cut";
        readonly shape: string;
        readonly pairs: readonly Pair[];
        /** The partition alternates between cut and healed, each for this long. 0: it stays cut. */
        readonly flapMs: number;
      })
    | (Lasting & { readonly do: "slow"; readonly pairs: readonly Pair[]; readonly factor: number })
    | (Lasting & { readonly do: "drift"; readonly node: NodeId; readonly ppm: number })
    | (At & { readonly do: "jump"; readonly node: NodeId; readonly byMs: number })
    | (Lasting & { readonly do: "disk-full" | "sync-fails" | "rot"; readonly node: NodeId })
  );

/** The drawn settings of a run, by name. */
export type Settings = Readonly<Record<string, number | string | boolean>>;

/** All faults and calls of a run, as plain JSON. Together with the seed it determines the run. */
export interface Plan<Call = unknown> {
  readonly format: "coterie-plan/1";
  readonly suite: string;
  /** The seed of the plan, and of the random latencies and losses during the run. */
  readonly seed: number;
  readonly nodes: number;
  readonly settings?: Settings;
  readonly network: NetworkModel;
  /** Multiplies the latency of each link by a random factor of its own, from 1 to this number. Default: 1. */
  readonly spread?: number;
  readonly disk: DiskModel;
  /** How reliable the hints about crashed processes are. Default: there are no hints. */
  readonly hints?: HintModel;
  /** The first phase, in which any fault may occur. */
  readonly durationMs: number;
  /** The second phase, in which a healthy part of the cluster must make progress. */
  readonly livenessMs: number;
  readonly steps: readonly Step<Call>[];
}

/** Parses a saved plan. Throws `PlanError`, which names the invalid field. */
export function parsePlan(text: string, source = "the plan"): Plan {
  let value: unknown;
  try {
    value = JSON.parse(text.replace(/^\uFEFF/, ""));
  } catch (cause) {
    throw new PlanError(`${source} is not JSON: ${(cause as Error).message}`, { cause });
  }
  const plan = value as Partial<Plan> | null;
  const fail = (why: string): never => {
    throw new PlanError(`${source} cannot be replayed: ${why}.`);
  };
  if (typeof plan !== "object" || plan === null) fail("it is not an object");
  if (plan?.format !== "coterie-plan/1")
    fail(`its format is ${JSON.stringify(plan?.format)}, not "coterie-plan/1"`);
  const { seed, nodes, suite, durationMs, livenessMs, network, disk, steps } = plan as Plan;
  if (typeof suite !== "string") fail("suite must be a name");
  if (!Number.isSafeInteger(seed)) fail("seed must be an integer");
  if (!Number.isInteger(nodes) || nodes < 1 || nodes > 100) fail("nodes must be a number from 1 to 100");
  for (const ms of [durationMs, livenessMs])
    if (!(ms >= 0 && ms <= 1e9)) fail("durationMs and livenessMs must be from 0 to 1e9");
  if (typeof network?.delay?.meanMs !== "number") fail("network.delay is missing");
  if (typeof disk?.sync?.meanMs !== "number") fail("disk.sync is missing");
  if (!Array.isArray(steps)) fail("steps must be a list");
  for (const [i, step] of steps.entries())
    if (!(step?.atMs >= 0) || typeof step.do !== "string") fail(`step ${i} needs atMs and do`);
  return plan as Plan;
}

export function describeStep(step: Step): string {
  const leader =
    "chief" in step && step.chief ? ` (or the leader instead of ${step.chief}, if there is one)` : "";
  return inWords(step) + leader;
}

function inWords(step: Step): string {
  const lasting = "forMs" in step ? ` for ${Math.round(step.forMs)} ms` : "";
  switch (step.do) {
    case "call":
      return `client ${step.client} calls ${step.node}: ${JSON.stringify(step.call)}`;
    case "add":
      return `${step.node} is added`;
    case "remove":
      return `${step.node} is removed`;
    case "crash":
      if (step.release)
        return `${step.node} is ${step.release === 1 ? "rolled back" : "upgraded"} to release ${step.release}; it is down${lasting}`;
      return `${step.node} crashes (${step.kind})${lasting}`;
    case "blackout":
      return `all nodes crash (${step.kind})${lasting}`;
    case "crash-at":
      return `${step.node} crashes (${step.kind}) ${step.afterMs ? `${step.afterMs} ms after it reaches` : "when it reaches"} ${step.point ?? "a point"}, occurrence ${step.nth}${lasting}`;
    case "coups": {
      const { how, reignMs, outMs } = step;
      return `each new leader fails (${how}) within ${reignMs} ms, for up to ${outMs} ms; this continues${lasting}`;
    }
    case "wipe":
      if (step.ageMs === undefined) return `${step.node} loses its disk${lasting}`;
      return `${step.node}'s disk is copied, and restored from the copy after ${Math.round(step.ageMs)} ms; the node is down${lasting}`;
    case "pause":
      return `${step.node} is paused${step.stopped ? ", its clock too," : ""}${lasting}`;
    case "cut":
      return `${step.flapMs > 0 ? "flapping " : ""}${step.shape}${lasting}: ${pairsInWords(step.pairs)}`;
    case "slow":
      return `links ${Math.round(step.factor)} times slower${lasting}: ${pairsInWords(step.pairs)}`;
    case "drift":
      return `${step.node}'s clock drifts by ${step.ppm} ppm${lasting}`;
    case "jump":
      return `${step.node}'s wall clock jumps by ${step.byMs} ms`;
    case "disk-full":
      return `${step.node}'s disk is full${lasting}`;
    case "sync-fails":
      return `${step.node}'s next sync fails; it is restarted after ${Math.round(step.forMs)} ms`;
    case "rot":
      return `a bit flips on ${step.node}'s disk; it is restarted after ${Math.round(step.forMs)} ms`;
  }
}

function pairsInWords(pairs: readonly Pair[]): string {
  const shown = pairs.slice(0, 12).map(([from, to]) => `${from}>${to}`);
  return shown.join(" ") + (pairs.length > 12 ? ` and ${pairs.length - 12} more` : "");
}
