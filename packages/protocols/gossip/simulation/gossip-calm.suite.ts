import type { Host } from "@coterie/host";
import { type Suite, simulatedAddress } from "@coterie/simulation";
import { growthOf } from "@coterie/test-support/calm/costs";
import type { Ending } from "@coterie/test-support/calm/program";
import { type Change, changesNear } from "@coterie/test-support/calm/program";
import { calmSuite } from "@coterie/test-support/calm/suite";
import { createMembership, type Membership } from "../src/index.ts";
import { type Traffic, withTraffic } from "./traffic.ts";

interface Node extends Traffic {
  readonly membership: Membership;
  readonly failed: ReadonlySet<string>;
  /** How often each event has arrived, by its name. */
  readonly events: ReadonlyMap<string, number>;
}

interface Call {
  readonly op: "alive" | "update" | "broadcast";
  readonly text?: string;
}

/** The time in which all members must learn of a change. */
const spreadMs = 5_000;
/** From this many leavers at once, all who hear a farewell may be leaving too. */
const manyLeavers = 5;
/** The time in which a few members notice that many others have stopped. */
const detectionMs = 120_000;
/** A probe and its answer in each period, and a comparison of the lists now and then. */
const idleBytesPerSecond = 200;

/** Members join, leave and restart, without faults. All learn of it, and none is reported as failed. Metadata and events arrive. */
export const suite: Suite<Node, Call> = calmSuite<Host, Node, Call>({
  name: "gossip-calm",
  dimensions: {
    callers: [
      { nodes: "one", perSecond: 50, forMs: 10_000 },
      { nodes: "all", perSecond: 50, forMs: 10_000 },
    ],
    overlap: [5],
    bursts: [
      { calls: 1_000, bytes: 10 },
      { calls: 200, bytes: 480 },
    ],
    sizes: [100, 480],
    members: [2, 8, 12, 24],
    starts: [300, 3_000],
    age: [600_000],
    habits: ["listeners"],
    rollingOptions: {
      seedsAtOnce: [3],
      detector: ["phi"],
      crashGraceMs: [1_000],
      settings: [{ forgetAfterMs: 120_000 }],
    },
  },
  async open(host, { members }, _, { options, habits }) {
    const traffic = { bytes: 0 };
    const seeds = members.map(simulatedAddress);
    const membership = createMembership(withTraffic(host, traffic), { ...options, seeds, preset: "lan" });
    const [failed, events] = [new Set<string>(), new Map<string, number>()];
    membership.on("failed", ({ id }) => void failed.add(id));
    membership.on("event", ({ name }) => void events.set(name, (events.get(name) ?? 0) + 1));
    if (habits === "listeners")
      membership.on("joined", ({ id }) => membership.update({ ...membership.self.metadata, met: id }));
    await membership.ready();
    return Object.assign(traffic, { membership, failed, events });
  },
  async close({ membership }) {
    await membership.leave();
    await membership[Symbol.asyncDispose]();
  },
  workload: {
    draw(random, { index, bytes = 0 }) {
      const op = (["alive", "alive", "update", "broadcast"] as const)[random.between(0, 3)]!;
      return op === "alive" ? { op } : { op, text: String(index).padEnd(bytes, "x") };
    },
    perform({ membership }, { op, text = "" }) {
      if (op === "update") return membership.update({ text });
      if (op === "broadcast") return membership.broadcast(text);
      return membership.alive().map(({ id }) => id);
    },
    final: { calls: [{ op: "alive" }] },
  },
  measure: ({ bytes }) => ({ bytes }),
  judgeEnding: (ending) =>
    judgeMembers(ending) ?? judgeMetadata(ending) ?? judgeEvents(ending) ?? judgeTraffic(ending),
  exceptions: { "many-leavers": "Very many members left at once, and some were reported as failed instead." },
});

/** Whether the member has left together with most others. */
function leftInCrowd(changes: readonly Change[], id: string): boolean {
  return changes.some(
    ({ kind, nodes, members }) =>
      kind === "shrink" && nodes.length >= manyLeavers && nodes.length > members.length && nodes.includes(id),
  );
}

function judgeMembers({ history, changes, processes, except }: Ending<Node, Call>): string | undefined {
  for (const { id, node } of processes)
    for (const failed of node.failed) {
      if (!leftInCrowd(changes, failed)) return `${id} has reported ${failed} as failed`;
      except("many-leavers");
    }
  for (const call of history) {
    if (call.input.op !== "alive" || call.outcome !== "ok" || changesNear(changes, call, spreadMs).length > 0)
      continue;
    const recent = changesNear(changes, call, detectionMs);
    const listed = call.output as string[];
    const counted = listed.filter((id) => !leftInCrowd(recent, id));
    const { members } = changes.findLast(({ fromMs }) => fromMs <= call.invokedAt)!;
    if (counted.toSorted().join() !== members.toSorted().join())
      return `the call ${call.process} at ${call.invokedAt} ms lists ${listed}, not ${members}`;
    if (counted.length < listed.length) except("many-leavers");
  }
  return undefined;
}

function judgeMetadata({ running }: Ending<Node, Call>): string | undefined {
  for (const { id, node: owner } of running)
    for (const other of running)
      if (other.node.membership.member(id)?.metadata.text !== owner.membership.self.metadata.text)
        return `${other.id} has old metadata of ${id} at the end`;
  return undefined;
}

function judgeEvents({ history, changes, processes }: Ending<Node, Call>): string | undefined {
  for (const call of history) {
    if (call.input.op !== "broadcast" || call.outcome !== "ok") continue;
    const isCalm =
      changesNear(changes, { ...call, completedAt: call.invokedAt + 2 * spreadMs }, spreadMs).length === 0;
    for (const { id, node, samples } of processes) {
      const times = node.events.get(call.input.text!) ?? 0;
      const isDue = isCalm && samples[0]!.atMs <= call.invokedAt && call.invokedAt <= samples.at(-1)!.atMs;
      if (times > 1 || (isDue && times === 0))
        return `${id} got the event of the call ${call.process} at ${Math.round(call.invokedAt)} ms ${times} times`;
    }
  }
  return undefined;
}

function judgeTraffic({ running, idle }: Ending<Node, Call>): string | undefined {
  const perSecond =
    (growthOf(running, "bytes", idle) / running.length / (idle.untilMs - idle.fromMs)) * 1_000;
  return perSecond > idleBytesPerSecond
    ? `an idle member received ${Math.round(perSecond)} bytes a second`
    : undefined;
}
