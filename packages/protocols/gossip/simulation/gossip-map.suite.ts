import type { Host, NodeId, Random } from "@coterie/host";
import { type Invariant, jsonCodec, type Suite } from "@coterie/simulation";
import {
  createReplicatedMap,
  type MapVersion,
  type ReplicatedMap,
  type ReplicatedMapOptions,
} from "../src/index.ts";

export interface MapCall {
  readonly op: "set" | "delete";
  readonly key: string;
  readonly value: number;
}

/** A map and the operations of this epoch. */
export interface Member {
  readonly id: NodeId;
  readonly map: ReplicatedMap<number>;
  /** The latest deletion of each key that this node acknowledged in this epoch. */
  readonly deletions: Map<string, MapVersion>;
  /** The latest deletion of each key that any node ever acknowledged. */
  acknowledged: ReadonlyMap<string, MapVersion>;
  /** A deletion whose version was not later than the deleted one. */
  backwards?: string;
}

const keys = ["k1", "k2", "k3", "k4", "k5", "k6", "k7", "k8"];

/** Below 0 if `a` is the earlier write. */
function compare(a: MapVersion, b: MapVersion): number {
  return (
    a.wallMs - b.wallMs || a.logical - b.logical || (a.writer < b.writer ? -1 : a.writer > b.writer ? 1 : 0)
  );
}

/** Creates a member. Its journal is small, so that it is compacted. Wall clocks jump by up to 100 s. */
export async function createMember(
  host: Host,
  peers: readonly NodeId[],
  options: Partial<ReplicatedMapOptions<number>>,
): Promise<Member> {
  const map = await createReplicatedMap<number>(host, {
    peers,
    codec: jsonCodec<number>(),
    answerTimeoutMs: 400,
    driftMaxMs: 1_000_000,
    treeDepth: 1,
    journalSegmentBytes: 32_768,
    rumors: { periodMs: 50, k: 1 },
    ...options,
  });
  return { id: host.id, map, deletions: new Map(), acknowledged: new Map() };
}

/**
 * Tombstones are kept for a second or two here, and nodes are away for up to ten: partitioned, crashed or paused. A node that
 * acknowledged a deletion must never show an older value again, and in the end no node may.
 */
export const suite: Suite<Member, MapCall> = {
  name: "gossip-map",
  nodes: [3, 5],
  // Small messages, so that syncs take several steps.
  node: (host, peers) =>
    createMember(host, peers, {
      intervalMs: 200,
      certificateMs: 1_000,
      dormantMs: 1_500,
      dormantCopies: 2,
      messageBytesMax: 200,
    }),
  invariants: () => [noResurrection()],
  workload: {
    draw: (random: Random, { index }) => ({
      op: random.float() < 0.4 ? "delete" : "set",
      key: keys[random.between(0, keys.length - 1)]!,
      value: index,
    }),
    async perform(member, { op, key, value }, wait) {
      if (op === "set") {
        await member.map.set(key, value, wait);
        return;
      }
      const shown = member.map.version(key);
      const written = member.map.delete(key, wait);
      const version = member.map.version(key)!;
      if (shown && compare(version, shown) <= 0) member.backwards = `${print(version)} after ${print(shown)}`;
      await written;
      keepLatest(member.deletions, key, version);
    },
    probe: { op: "set", key: "probe", value: 1 },
  },
  heals: "all",
  converged: (members) => new Set(members.map(fingerprint)).size === 1 && members.every(showsNothingDeleted),
  calls: 120,
  durationMs: 25_000,
};

/** The keys of a node with their versions. */
function fingerprint({ map }: Member): string {
  const shown = [...map.entries()].map(([key]) => key).sort();
  return JSON.stringify(shown.map((key) => [key, map.version(key)]));
}

function showsNothingDeleted({ map, acknowledged }: Member): boolean {
  return [...acknowledged].every(([key, gone]) => !map.has(key) || compare(map.version(key)!, gone) > 0);
}

/** Nodes are checked against their own deletions at any time, and against those of other nodes at the end. */
function noResurrection(): Invariant<Member> {
  const byNode = new Map<string, MapVersion>();
  const byAnyone = new Map<string, MapVersion>();
  return {
    name: "what was deleted stays deleted",
    check(member, id) {
      member.acknowledged = byAnyone;
      if (member.backwards) return `${id} deleted at ${member.backwards}`;
      for (const [key, version] of member.deletions) {
        keepLatest(byNode, `${id}/${key}`, version);
        keepLatest(byAnyone, key, version);
      }
      for (const key of keys) {
        const gone = byNode.get(`${id}/${key}`);
        if (gone === undefined || !member.map.has(key)) continue;
        const shown = member.map.version(key)!;
        if (compare(shown, gone) < 0)
          return `${id} acknowledged that ${key} was deleted at ${print(gone)}, and shows what was written at ${print(shown)}`;
      }
      return undefined;
    },
  };
}

function keepLatest(versions: Map<string, MapVersion>, key: string, version: MapVersion): void {
  const before = versions.get(key);
  if (before === undefined || compare(before, version) < 0) versions.set(key, version);
}

function print({ wallMs, logical, writer }: MapVersion): string {
  return `${wallMs}.${logical} by ${writer}`;
}
