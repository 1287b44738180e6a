import type { Host, NodeId, Wait } from "@coterie/host";
import {
  type Invariant,
  type RegisterCall,
  registers,
  type Settings,
  type Suite,
  type Workload,
} from "@coterie/simulation";
import type { Session } from "../node/proposals/session.ts";
import type { LogOptions } from "../options.ts";
import type { ReplicatedLog } from "../replicated-log.ts";
import { type Command, type History, Registers } from "./registers.ts";

/** A member of a group that keeps registers. */
export type RegistersLog = ReplicatedLog<Command, boolean, string, number | null>;

const sessions: WeakMap<RegistersLog, Promise<Session<Command, boolean>>> = new WeakMap();

/** Writes through the member's session, then repeats the command with the same number. The repetition must change nothing. */
async function putTwice(member: RegistersLog, command: Command, wait: Wait): Promise<boolean> {
  const opening = sessions.get(member) ?? member.openSession(wait);
  sessions.set(member, opening);
  const session = await opening.catch((error) => {
    sessions.delete(member);
    throw error;
  });
  const answer = session.propose(command, wait);
  const number = session.sequence;
  answer.then(() => session.retry(number, command, wait)).catch(() => {});
  return answer;
}

/** Registers that clients write, compare and set, and read linearizably, at any member. */
export function logWorkload<Member extends RegistersLog>(): Workload<Member, RegisterCall> {
  return registers<Member>({
    get: (member, key, wait) => member.read(key, wait),
    put: (member, key, value, wait) =>
      value % 4 === 0 ? putTwice(member, { key, value }, wait) : member.propose({ key, value }, wait),
    cas: (member, key, from, value, wait) => member.propose({ key, value, from }, wait),
    hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
  });
}

/** Small limits, so that every world takes, sends and installs snapshots. */
const small = {
  group: "registers",
  journalSegmentBytes: 32_768,
  commandBytesMax: 1_024,
  snapshotEntries: 40,
  trailingEntries: 10,
  snapshotBytesPerSecond: 65_536,
  snapshotTransfersMax: 1,
} as const;

export interface LogSuiteParts<Member extends RegistersLog>
  extends Omit<Suite<Member, RegisterCall>, "node" | "workload" | "invariants" | "converged"> {
  /** Starts a member with these options and any options that the protocol needs. */
  readonly node: (
    host: Host,
    voters: readonly NodeId[],
    options: LogOptions<Command, boolean, string, number | null>,
    settings: Settings,
  ) => Promise<Member>;
}

/**
 * The guarantees of every replicated log, as a suite for the simulator. Messages are lost, repeated and delayed, members pause
 * and crash at any point, and disks fail. Histories must be linearizable. A command takes effect at most once, and exactly once
 * through a session. Members that have applied the same number of entries have the same state, and no member undoes what it has
 * applied. Once enough members are healthy, the group continues.
 */
export function logSuite<Member extends RegistersLog>(
  parts: LogSuiteParts<Member>,
): Suite<Member, RegisterCall> {
  const machines: WeakMap<Member, Registers> = new WeakMap();
  return {
    ...parts,
    async node(host, voters, settings) {
      const stateMachine = new Registers();
      const member = await parts.node(host, voters, { ...small, stateMachine }, settings);
      machines.set(member, stateMachine);
      return member;
    },
    workload: logWorkload<Member>(),
    invariants: () => [sameHistories((member) => machines.get(member)!.history), inOrder()],
    converged: (members) => new Set(members.map((member) => member.status().appliedIndex)).size === 1,
  };
}

/** Registers remember what they have applied: two members at the same index must have applied the same commands. */
function sameHistories<Member>(of: (member: Member) => History): Invariant<Member> {
  const digests = new Map<number, number>();
  return {
    name: "members that have applied as much hold the same",
    check(member, id) {
      const { index, digest } = of(member);
      const known = digests.get(index) ?? digest;
      digests.set(index, known);
      return known === digest
        ? undefined
        : `${id} has come to entry ${index} by other commands than the rest`;
    },
  };
}

function inOrder<Member extends RegistersLog>(): Invariant<Member> {
  const seen = new WeakMap<Member, number>();
  return {
    name: "a member applies what is committed, and takes nothing back",
    check(member, id) {
      const { appliedIndex, commitIndex } = member.status();
      const before = seen.get(member) ?? 0;
      seen.set(member, appliedIndex);
      if (appliedIndex < before) return `${id} had applied ${before}, and is at ${appliedIndex}`;
      return appliedIndex <= commitIndex
        ? undefined
        : `${id} applied ${appliedIndex} before it was committed`;
    },
  };
}
