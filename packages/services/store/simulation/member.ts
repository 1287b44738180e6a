import type { Host, NodeId } from "@coterie/host";
import { createRaft, createRaftGroups } from "@coterie/raft";
import type { Settings } from "@coterie/simulation";
import { Machine } from "../src/core/machine.ts";
import { type State, type StateLimits, stateLimits } from "../src/core/state.ts";
import { CompactedError } from "../src/errors.ts";
import type { Change } from "../src/index.ts";
import type { Group } from "../src/node/group.ts";
import { openStore } from "../src/node/open.ts";
import { Shards } from "../src/node/shards/shards.ts";
import type { StoreNode } from "../src/node/store-node.ts";

/** One node of the worlds: a store, and a client there that watches everything from the beginning. */
export interface Member {
  readonly store: StoreNode;
  /** What it holds of each group; undefined where others have the keys. */
  readonly states: () => readonly (State | undefined)[];
  /** Lets time pass on this node. */
  readonly pause: (ms: number) => Promise<void>;
  /** What the watch has returned in this process, and where it had to restart because of a compaction. */
  readonly told: (Change | { readonly beginsBehind: number })[];
}

/** Small, so that every world takes, sends and installs snapshots, and forgets revisions. */
const limits: StateLimits = {
  ...stateLimits,
  bytesMax: 2 ** 20,
  changesMax: 100,
  leasesMax: 100,
  givenBytesMax: 3_000,
  rangesMax: 300,
  hotWrites: 3,
  stepKeys: 2,
  history: { revisionsMax: 60, bytesMax: 2 ** 20 },
};

const small = {
  electionTimeoutMs: 500,
  heartbeatIntervalMs: 50,
  journalSegmentBytes: 32_768,
  snapshotEntries: 40,
  trailingEntries: 10,
  // A narrow link takes no message that is longer than what may wait for it.
  messageBytesMax: 1_000,
} as const;

/** Longer than a plan waits for nodes that come back. */
const absentMs = 7_000;

/** More nodes than these have no vote, unless it is said how many have one in a group. */
const votersMax = 3;

export async function startMember(
  host: Host,
  nodes: readonly NodeId[],
  { groups = 1, replicas = 0, roams = 0, sharesJournal = 0 }: Settings = {},
): Promise<Member> {
  const { clock } = host;
  const voters = replicas ? nodes : nodes.slice(0, votersMax);
  /** One node after another is to hold nothing for a while. */
  const members = (): { readonly id: NodeId }[] => {
    const absent = nodes[Math.floor(clock.now() / absentMs) % nodes.length];
    return nodes.flatMap((id) => (id === absent ? [] : [{ id }]));
  };
  const { electionTimeoutMs, heartbeatIntervalMs, journalSegmentBytes, ...ofGroup } = small;
  const ofHost = { electionTimeoutMs, heartbeatIntervalMs, journalSegmentBytes };
  const shared = sharesJournal ? await createRaftGroups(host, ofHost) : undefined;
  const store = await openStore(
    host,
    (on, { group, ...options }) =>
      shared?.open(group, { ...options, ...ofGroup }) ?? createRaft(on, { group, ...options, ...small }),
    {
      group: "store",
      groups: Number(groups),
      replicas: Number(replicas) || voters.length,
      voters,
      votes: voters.includes(host.id),
      ...(replicas && roams ? { members } : {}),
    },
    (group) => new Machine(limits, group),
  );
  const pause = (ms: number) => new Promise<void>((resolve) => clock.wake(clock.now() + ms, resolve));
  const { base } = store;
  const states = (): readonly (State | undefined)[] =>
    base instanceof Shards ? base.all.map(({ state }) => state) : [(base as Group).state];
  const member: Member = { store, states, pause, told: [] };
  watchAll(member).catch(() => {});
  return member;
}

export async function watchAll({ store, told }: Member): Promise<void> {
  for (let from = 2; ;) {
    try {
      for await (const change of store.watch({}, { from })) told.push(change);
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error;
      told.push({ beginsBehind: error.compacted });
      from = error.compacted + 1;
    }
  }
}
