import type { NodeId, Random } from "@coterie/host";
import { type Invariant, jsonCodec, type Suite } from "@coterie/simulation";
import { createReplicatedMap, type ReplicatedMap } from "../src/index.ts";
import { exceptions, MapJudge } from "./map-judge.ts";

export interface MapCall {
  readonly op: "set" | "delete";
  readonly key: string;
}

export interface Member {
  readonly id: NodeId;
  readonly map: ReplicatedMap<number>;
  readonly keepsTombstones: boolean;
  /** Set after the node's first event. */
  judge?: MapJudge;
}

const keys = ["k1", "k2", "k3", "k4", "k5", "k6", "k7", "k8"];

/** Messages are small, so that syncs take several steps. */
const retentions = {
  seconds: {
    intervalMs: 200,
    certificateMs: 1_000,
    dormantMs: 1_500,
    dormantCopies: 2,
    messageBytesMax: 200,
  },
  "less than a sync": {
    intervalMs: 100,
    certificateMs: 150,
    dormantMs: 50,
    dormantCopies: 1,
    messageBytesMax: 60,
  },
  "dormant to the end": { intervalMs: 200, certificateMs: 1_000, dormantMs: 1e9, messageBytesMax: 200 },
};

/**
 * Tombstones are active for a second at most, nodes are away for up to ten, and wall clocks jump by up to 100 s. No node shows a
 * value again that it has overruled, and no value goes without a later deletion.
 */
export const suite: Suite<Member, MapCall> = {
  name: "gossip-map",
  nodes: [3, 5],
  settings: { retention: Object.keys(retentions) },
  async node(host, peers, { retention }) {
    const map = await createReplicatedMap<number>(host, {
      peers,
      codec: jsonCodec<number>(),
      answerTimeoutMs: 400,
      driftMaxMs: 1_000_000,
      treeDepth: 1,
      journalSegmentBytes: 32_768,
      rumors: { periodMs: 50, k: 1 },
      ...retentions[retention as keyof typeof retentions],
    });
    return { id: host.id, map, keepsTombstones: retention === "dormant to the end" };
  },
  invariants: () => [judged()],
  exceptions,
  workload: {
    draw: (random: Random) => ({
      op: random.float() < 0.4 ? "delete" : "set",
      key: keys[random.between(0, keys.length - 1)]!,
    }),
    perform: ({ id, map, judge }, { op, key }, wait) => judge!.write(id, map, key, op === "delete", wait),
    probe: { op: "set", key: "probe" },
  },
  heals: "all",
  converged(members) {
    const { judge, map } = members[0]!;
    return judge?.agree(members.map((member) => member.map)) === true && !judge.findLoss(map);
  },
  calls: 120,
  durationMs: 25_000,
};

function judged(): Invariant<Member> {
  let judge: MapJudge | undefined;
  return {
    name: "only what was deleted goes, and stays deleted",
    check(member, id, except) {
      judge ??= new MapJudge([...keys, "probe"], member.keepsTombstones);
      member.judge = judge;
      return judge.check(id, member.map, except);
    },
  };
}
