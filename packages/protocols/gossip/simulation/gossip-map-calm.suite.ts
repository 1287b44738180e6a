import type { Host, Wait } from "@coterie/host";
import { jsonCodec, type Suite } from "@coterie/simulation";
import { growthOf } from "@coterie/test-support/calm/costs";
import type { Ending, Operation, Sample } from "@coterie/test-support/calm/program";
import { calmSuite } from "@coterie/test-support/calm/suite";
import type { Use } from "@coterie/test-support/calm/use";
import { createReplicatedMap, type ReplicatedMap } from "../src/index.ts";
import { type Traffic, withTraffic } from "./traffic.ts";

interface Node extends Traffic {
  readonly map: ReplicatedMap<string>;
}

interface Call {
  readonly op: "set" | "delete";
  readonly key: string;
  /** The value is this number, padded to `bytes`. */
  readonly index: number;
  readonly bytes: number;
}

/** A sync of equal replicas is one short request and one reply. */
const bytesPerIdleSync = 160;
/** To retire a tombstone, a node descends the tree to its leaf a few times. */
const bytesPerTombstone = 3_000;

/** A map grows, shrinks and restarts, without faults. At the end, each node has the latest writes and nothing else, and is idle. */
export const suite: Suite<Node, Call> = calmSuite<Host, Node, Call>({
  name: "gossip-map-calm",
  dimensions: {
    callers: [
      { nodes: "one", perSecond: 100, forMs: 5_000 },
      { nodes: "all", perSecond: 100, forMs: 5_000 },
    ],
    overlap: [5],
    bursts: [
      { calls: 2_000, bytes: 10 },
      { calls: 20, bytes: 65_530 },
    ],
    sizes: [200],
    keys: [10, 50],
    members: [2, 6, 12],
    starts: [300, 20_000],
    age: [240_000, 1_200_000],
    habits: ["timeouts", "aborts", "retries", "listeners"],
    options: { dormantMs: [0], dormantCopies: [2], entriesMax: [400, 1_000_000], treeDepth: [2] },
    rollingOptions: {
      intervalMs: [500],
      rumorsMax: [16],
      messageBytesMax: [4_096],
      journalSegmentBytes: [262_144],
    },
  },
  async open(host, _, peers, use) {
    const traffic = { bytes: 0 };
    const options = { ...retentionOf(use), ...use.options, peers, codec: jsonCodec<string>() };
    const map = await createReplicatedMap(withTraffic(host, traffic), options);
    if (use.habits === "listeners")
      map.watch(({ key, value }) => {
        // The map may be full or closing.
        if (key.endsWith("00") && map.get(key) === value) map.delete(`echo of ${host.id}`).catch(() => {});
      });
    return Object.assign(traffic, { map });
  },
  // A write is acknowledged by its own node alone, so it needs time to spread.
  remove: (world) => world.until(() => false, 5_000),
  close: ({ map }) => map[Symbol.asyncDispose](),
  workload: {
    draw(random, { index, key = "", deletes, bytes = 0 }) {
      const op = deletes || random.between(0, 2) === 0 ? "delete" : "set";
      // No later write hides the loss of a key that is written only once.
      return { op, key: !deletes && random.between(0, 4) === 0 ? `once${index}` : key, index, bytes };
    },
    perform: ({ map }, { op, key, index, bytes }, wait: Wait) =>
      op === "set" ? map.set(key, String(index).padEnd(bytes), wait) : map.delete(key, wait),
    hadNoEffect: isFull,
  },
  causeOf: (error) => (isFull(error) ? "full" : undefined),
  measure: ({ map, bytes }) => ({ ...map.metrics(), bytes }),
  judgeEnding(ending) {
    const wrong = judgeLimit(ending);
    if (wrong !== undefined) return wrong;
    // A node that has rejected entries may lack writes, and asks for them again.
    if (growthOf(ending.processes, "full_total") > 0) {
      ending.except("full");
      return judgeTombstones(ending);
    }
    return judgeValues(ending) ?? judgeTombstones(ending) ?? judgeTraffic(ending);
  },
  exceptions: { full: "A node had `entriesMax` entries, and refused or counted a further one." },
});

/** An old world outlives its tombstones twice. */
function retentionOf({ age }: Use): { certificateMs?: number; dormantMs?: number } {
  return age ? { certificateMs: age / 4, dormantMs: age / 4 } : {};
}

function isFull(error: unknown): boolean {
  return (error as Error).name === "MapFullError";
}

function judgeLimit({ use, history, processes, warnings }: Ending<Node, Call>): string | undefined {
  const entriesMax = (use.options.entriesMax as number | undefined) ?? 1_000_000;
  if (history.length < entriesMax / 2) {
    const refuses =
      growthOf(processes, "full_total") > 0 || history.some(({ outcome }) => outcome === "failed");
    return refuses ? "a node was full, far below entriesMax" : undefined;
  }
  const storedIn = ({ values }: Sample): number => values.values! + values.certificates! + values.dormant!;
  for (const { id, samples } of processes) {
    if (warnings.some(({ text, nodes }) => nodes.includes(id) && text.includes("entriesMax"))) continue;
    const beyond = samples.filter((sample) => storedIn(sample) > entriesMax);
    // A node may notice only at its next sweep.
    if (beyond.length > 0 && beyond.at(-1)!.atMs - beyond[0]!.atMs > (use.age ?? 0) / 16)
      return `${id} stored ${Math.max(...beyond.map(storedIn))} entries with entriesMax ${entriesMax}, without a warning`;
  }
  return undefined;
}

function judgeValues({ use, history, running }: Ending<Node, Call>): string | undefined {
  const nodeOf = ({ process }: Operation<Call>): string => process.split(".")[0]!;
  // Timestamps count whole milliseconds. A retry writes again, after later calls of its node.
  const follows = (later: Operation<Call>, earlier: Operation<Call>): boolean =>
    later.invokedAt > earlier.completedAt! + 2 ||
    (use.habits !== "retries" &&
      nodeOf(later) === nodeOf(earlier) &&
      later.input.index > earlier.input.index);
  const effective = history.filter(({ outcome }) => outcome !== "failed");
  for (const [key, writes] of Map.groupBy(effective, ({ input }) => input.key)) {
    const values = new Set(running.map(({ node }) => node.map.get(key)?.trim()));
    if (values.size > 1) return `the nodes disagree on ${key}: ${[...values].map(String)}`;
    const [value] = values;
    const acknowledged = writes.filter(({ outcome }) => outcome === "ok");
    if (value === undefined && acknowledged.length === 0) continue;
    const sources = writes.filter(
      ({ input }) => (input.op === "set" ? String(input.index) : undefined) === value,
    );
    if (sources.every((source) => acknowledged.findLast((later) => follows(later, source))))
      return `${key} is ${value} at the end, although the call ${acknowledged.at(-1)?.process} came later`;
  }
  return undefined;
}

function judgeTombstones({ use, running }: Ending<Node, Call>): string | undefined {
  if (!use.age) return undefined;
  for (const { id, samples } of running) {
    const { certificates, dormant } = samples.at(-1)!.values;
    if (certificates! + dormant! > 0)
      return `${id} has ${certificates! + dormant!} tombstones long after their retention time`;
  }
  return undefined;
}

function judgeTraffic({ use, running, idle }: Ending<Node, Call>): string | undefined {
  const activeAtFirst = running.map(
    ({ samples }) => samples.find(({ atMs }) => atMs >= idle.fromMs)!.values.certificates!,
  );
  const retired = use.age ? Math.max(...activeAtFirst) : 0;
  const bytes = Math.round(growthOf(running, "bytes", idle) / running.length);
  const syncsMax =
    1 + (idle.untilMs - idle.fromMs) / ((use.options.intervalMs as number | undefined) ?? 1_000);
  const bytesMax = Math.round(syncsMax * bytesPerIdleSync + retired * bytesPerTombstone);
  if (bytes <= bytesMax) return undefined;
  return `an idle node received ${bytes} bytes while ${retired} tombstones expired, instead of at most ${bytesMax}`;
}
