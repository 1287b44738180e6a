import { type Command, logWorkload, Registers } from "@coterie/log-engine/contract";
import type { Host } from "@coterie/node-kit";
import type { ConsensusOptions } from "@coterie/replication/internal";
import type { RegisterCall, Settings, Suite, Workload } from "@coterie/simulation";
import { type Call, meddled, type RegistersMember } from "./calls.ts";
import { leaderInvariants } from "./invariants.ts";
import { contest, type LeaseHolder, leasesEndFirst } from "./leases.ts";

/** Registers that clients write, compare and set, and read linearizably, at any member. */
export const workload: Workload<RegistersMember, RegisterCall> = logWorkload<RegistersMember>();

/** Small limits, so that every world takes, sends and installs snapshots, and fills its send windows. */
export const small = {
  electionTimeoutMs: 500,
  heartbeatIntervalMs: 50,
  journalSegmentBytes: 32_768,
  commandBytesMax: 1_024,
  snapshotEntries: 40,
  trailingEntries: 10,
  messageBytesMax: 1_000,
  inFlightMessagesMax: 4,
  // Hardly any entries stay in memory, so slow followers are served from the journal.
  logCacheBytes: 500,
  catchUpBytesMax: 2_000,
  snapshotBytesPerSecond: 65_536,
  snapshotTransfersMax: 1,
} as const;

type Options = ConsensusOptions<Command, boolean, string, number | null>;

/** The function under test: `createRaft` or `createPaxos`. */
export interface Tried<Member extends RegistersMember = RegistersMember> {
  /** The prefix for the names of this function's suites. */
  readonly name: string;
  readonly create: (host: Host, options: Options) => Promise<Member>;
}

/** Starts members that keep registers, with options made from a world's settings. */
export function registersNode(
  { create }: Tried,
  settle: (settings: Settings) => Partial<Options> = () => ({}),
): Suite<RegistersMember>["node"] {
  return (host, voters, settings) =>
    create(host, {
      group: "registers",
      voters,
      stateMachine: new Registers(),
      ...small,
      ...settle(settings),
    });
}

/** All faults at once, with linearizable reads, stale reads and leadership changes. */
export function everythingSuite(tried: Tried): Suite<RegistersMember, Call> {
  return {
    name: tried.name,
    nodes: [3, 5],
    hints: true,
    node: registersNode(tried),
    isChief: (member) => member.status().role === "leader",
    invariants: leaderInvariants,
    workload: meddled(workload, [
      { consistency: "linearizable" },
      { consistency: "linearizable" },
      { consistency: "linearizable" },
      { consistency: "stale" },
    ]),
    converged: (members) => new Set(members.map((member) => member.status().appliedIndex)).size === 1,
  };
}

/**
 * Constant elections: network delays often exceed the timeouts, nodes crash and restart during a vote, and leaders crash with
 * entries that no other member has. This finds double votes, forgotten terms, leaders that lack entries, and entries that are
 * committed too early (figure 8 of the Raft paper).
 */
export function electionsSuite(tried: Tried): Suite<RegistersMember, RegisterCall> {
  return {
    ...everythingSuite(tried),
    name: `${tried.name}-elections`,
    settings: {
      // With one entry per message, a leader's entries are acknowledged in many steps, with faults in between.
      messageBytesMax: [65_536, 1],
      // Constant snapshots: a member that was down for a moment needs a snapshot to catch up.
      snapshotEntries: [10_000, 8],
      trailingEntries: [2, 0],
    },
    node: (host, voters, settings) =>
      tried.create(host, {
        group: "elections",
        voters,
        stateMachine: new Registers(),
        electionTimeoutMs: 60,
        heartbeatIntervalMs: 20,
        journalSegmentBytes: 32_768,
        commandBytesMax: 1_024,
        ...settings,
      }),
    workload,
    faults: ["coup", "crash", "delay", "loss", "reorder", "duplicate", "disk-slow", "partition"],
    intensity: 6,
    callTimeoutMs: 1_000,
    durationMs: 20_000,
  };
}

/**
 * Reads by the leader's lease, and stale reads with a bound. Both rely on clocks that never stop, and leases also rely on
 * clocks that run at nearly the same rate. So no world violates these assumptions. Some worlds have a preferred leader,
 * and in some the followers keep trying to replace the leader.
 */
export function leaseSuite(tried: Tried): Suite<RegistersMember, Call> {
  const start = registersNode(tried, ({ prefers }) => ({
    priorities: { n1: Number(prefers), n2: Number(prefers) / 3 },
  }));
  const holders = new WeakMap<RegistersMember, LeaseHolder>();
  return {
    ...everythingSuite(tried),
    name: `${tried.name}-lease`,
    settings: { prefers: [0, 3], contested: [false, true] },
    async node(host, voters, settings) {
      const member = await start(host, voters, settings);
      holders.set(member, { member, clock: host.clock, read: (options) => member.read("k1", options) });
      if (settings.contested) contest(member, host);
      return member;
    },
    invariants: () => [
      ...leaderInvariants(),
      leasesEndFirst((member: RegistersMember) => holders.get(member)),
    ],
    faults: [
      "loss",
      "duplicate",
      "reorder",
      "delay",
      "bandwidth",
      "partition",
      "slow",
      "crash",
      "coup",
      "pause",
      "clock",
      "disk-slow",
      "disk-full",
      "sync-fails",
    ],
    workload: meddled(workload, [
      { consistency: "lease" },
      { consistency: "linearizable" },
      { consistency: "stale", maxStalenessMs: 0 },
      { consistency: "stale", maxStalenessMs: 150 },
      { consistency: "stale", maxStalenessMs: 1_000 },
    ]),
  };
}
