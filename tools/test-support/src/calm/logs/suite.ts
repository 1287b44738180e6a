// The calm suite of Raft, Paxos and Zab.
import type { Change, Program } from "../program.ts";
import { calmSuite } from "../suite.ts";
import type { Dimensions } from "../use.ts";
import { type Call, Calls, isNamed } from "./calls.ts";
import { judge } from "./ending.ts";
import { episodesOf } from "./episodes.ts";
import { follower, type Host, type Node, openNode, type Product } from "./node.ts";

export type { Call, Node };

const dimensions: Dimensions = {
  callers: [
    { nodes: "one", perSecond: 300, forMs: 1_000 },
    { nodes: "all", perSecond: 300, forMs: 1_000 },
  ],
  overlap: [3, 12],
  bursts: [
    { calls: 1_200, bytes: 0 },
    { calls: 40, bytes: 50_000 },
  ],
  members: [2, 3, 5],
  starts: [1_000],
  habits: ["timeouts", "timeouts", "aborts"],
  options: { sessions: [{ answersMax: 8 }, { answersMax: 64 }] },
  rollingOptions: {
    pendingMax: [200, 1_000],
    pendingBytesMax: [1 << 20, 16 << 20],
    messageBytesMax: [4_096],
    inFlightMessagesMax: [4],
    uncommittedBytesMax: [256 << 10],
    snapshotEntries: [100, 500],
    trailingEntries: [20],
    logCacheBytes: [16 << 10],
  },
  traits: {
    groups: [2, 2, 12],
    priorities: [true],
    machine: ["class", "class", "failing class", "async"],
    sessions: ["all", "some"],
    urgent: [true],
    outage: ["cut", "cut", "pause"],
    // The follower's bursts. They exceed the answers that a member keeps for repeated requests, or the outbox of a link.
    follower: [
      { calls: 2_000, bytes: 0 },
      { calls: 110, bytes: 100_000 },
    ],
    duplicate: [0.05, 0.3],
  },
};

const exceptions = {
  busy: "The open calls exceeded `pendingMax` or `pendingBytesMax`, or a call ran out of time behind earlier ones.",
  outage: "A call timed out or lost its result, because a member was cut off or paused.",
  "result-in-snapshot": "A member got its command inside a snapshot, and so has no result for it.",
  "member-closes": "A follower's command timed out, because its member closed.",
  "once-refused": "A follower has refused the option `once`.",
};

function causeOf(
  calls: Calls,
  error: Error,
  during: readonly Change[],
  call: Call,
  others: readonly Call[],
): keyof typeof exceptions | "caller-gave-up" | undefined {
  const { pendingMax = 65_536, pendingBytesMax = 64 << 20, trailingEntries } = calls.use.options;
  const proposal = calls.proposals.get(call);
  if (call.isOnce && isNamed(error, "OptionError")) return "once-refused";
  if (isNamed(error, "BusyError")) {
    const bytes = [call, ...others].reduce((sum, one) => sum + (one.bytes ?? 0) + 100, 0);
    const isFull = others.length >= (pendingMax as number) || bytes > (pendingBytesMax as number);
    return isFull || calls.impatient.has(call) || (proposal?.inSession && calls.inOutage.has(call))
      ? "busy"
      : undefined;
  }
  if (calls.inOutage.has(call) && isNamed(error, "TimeoutError", "OutcomeUnknownError")) return "outage";
  if (trailingEntries && isNamed(error, "OutcomeUnknownError")) return "result-in-snapshot";
  if (!isNamed(error, "TimeoutError")) return undefined;
  if (call.timeoutMs) return "caller-gave-up";
  const closes = during.some(({ kind }) => kind === "restart" || kind === "shrink");
  return closes && proposal?.node.host.id === follower ? "member-closes" : undefined;
}

function measure({ host, logs }: Node): Record<string, number> {
  const metrics = logs.map((log) => log.metrics());
  const total = (name: string): number => metrics.reduce((sum, one) => sum + (one[name] ?? 0), 0);
  return {
    pending: total("pending_proposals") + total("pending_reads"),
    entries: total("last_index"),
    copies: total("restored_total"),
    sent: host.transport.metrics!().recordsSent!,
  };
}

function programOf(name: string, product: Product): Program<Host, Node, Call> {
  const calls = new Calls();
  const founders = new Map<string, readonly string[]>();
  return {
    name,
    dimensions,
    exceptions,
    outsiders: [follower],
    workload: calls,
    network: ({ traits = {} }) => ({ bytesPerMs: 125_000, duplicate: (traits.duplicate as number) ?? 0 }),
    episodes: (use) => episodesOf(calls, use),
    open(host, change, _, use) {
      calls.use = use;
      return openNode(product, host, change, use, founders);
    },
    close: (node) => node.close(),
    isLeader: ({ logs }) => logs.some((log) => log.status().role === "leader"),
    add: ({ logs }, ids) => Promise.all(logs.flatMap((log) => ids.map((id) => log.addVoter(id)))),
    remove: (world, id) => world.call(id, ({ logs }) => Promise.all(logs.map((log) => log.removeVoter(id)))),
    causeOf: (...failure) => causeOf(calls, ...failure),
    measure,
    judgeEnding: (ending) => judge(ending, calls),
  };
}

/** A log grows, shrinks and restarts. Each world also draws some of: bursts, busy sessions, a follower, and many groups. */
export function calmLogSuite(name: string, product: Product) {
  return {
    ...calmSuite(programOf(name, product)),
    script: () => calmSuite(programOf(name, product)).script(),
  };
}
