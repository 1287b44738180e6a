import type { Host } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import {
  type Invariant,
  type RegisterCall,
  registers,
  type Settings,
  type Suite,
  type Workload,
} from "@coterie/simulation";
import { type LogPosition, SessionExpiredError } from "@coterie/state-machine";
import type { Session } from "../node/proposals/session.ts";
import type { LogOptions } from "../options.ts";
import type { ReplicatedLog } from "../replicated-log.ts";
import { type Command, type History, Registers } from "./registers.ts";
import { SessionCalls, sessionLimitsOf, sessionSettings } from "./session-calls.ts";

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
  answer
    .then(() => session.retry(number, command, wait))
    .catch((error) => {
      if (error instanceof SessionExpiredError && sessions.get(member) === opening) sessions.delete(member);
    });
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

/** Registers that pass each applied command on. */
class WatchedRegisters extends Registers {
  /** The commands since the last check, with their indexes. */
  readonly #applied: [value: number, index: number][] = [];

  override apply(command: Command, at: LogPosition): boolean {
    this.#applied.push([command.value, at.index]);
    return super.apply(command, at);
  }

  takeApplied(): readonly [value: number, index: number][] {
    return this.#applied.splice(0);
  }
}

/**
 * The guarantees of every replicated log, as a suite for the simulator. Messages are lost, repeated and delayed, members pause
 * and crash at any point, and disks fail. Histories must be linearizable. A command takes effect at most once, and exactly once
 * through a session. Members that have applied the same number of entries have the same state, and no member undoes what it has
 * applied. Once enough members are healthy, the group continues. In half of the worlds, sessions have small limits.
 */
export function logSuite<Member extends RegistersLog>(
  parts: LogSuiteParts<Member>,
): Suite<Member, RegisterCall> {
  const machines: WeakMap<Member, WatchedRegisters> = new WeakMap();
  const clients: WeakMap<Member, SessionCalls> = new WeakMap();
  const workload = logWorkload<Member>();
  return {
    ...parts,
    settings: { ...sessionSettings, ...parts.settings },
    async node(host, voters, settings) {
      const stateMachine = new WatchedRegisters();
      const limits = sessionLimitsOf(settings);
      const options = { ...small, stateMachine, ...(limits && { sessions: limits }) };
      const member = await parts.node(host, voters, options, settings);
      machines.set(member, stateMachine);
      if (limits) clients.set(member, new SessionCalls(member, host.random.fork("sessions")));
      return member;
    },
    workload: {
      ...workload,
      perform(member, call, wait) {
        clients.get(member)?.call(wait);
        return workload.perform(member, call, wait);
      },
    },
    invariants: () => [
      sameHistories((member) => machines.get(member)!.history),
      inOrder(),
      atMostOnce((member) => machines.get(member)!),
      sameSessions((member) => clients.has(member)),
      { name: "a session returns each command's own result", check: (member) => clients.get(member)?.wrong },
    ],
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

/** Each command has its own value. Only the probe of the second phase is repeated. */
function atMostOnce<Member>(of: (member: Member) => WatchedRegisters): Invariant<Member> {
  const indexes = new Map<number, number>();
  const probeValue = -1;
  return {
    name: "a command takes effect at most once",
    check(member, id) {
      for (const [value, index] of of(member).takeApplied()) {
        const known = indexes.get(value) ?? index;
        if (value !== probeValue) indexes.set(value, known);
        if (known !== index) return `${id} applies the command of entry ${known} again at entry ${index}`;
      }
      return undefined;
    },
  };
}

function sameSessions<Member extends RegistersLog>(
  hasLimits: (member: Member) => boolean,
): Invariant<Member> {
  const counts = new Map<number, number | undefined>();
  const seen = new WeakMap<Member, number>();
  return {
    name: "members that have applied as much have as many sessions",
    check(member, id) {
      if (!hasLimits(member)) return undefined;
      const { appliedIndex } = member.status();
      if (seen.get(member) === appliedIndex) return undefined;
      seen.set(member, appliedIndex);
      const count = member.metrics().sessions;
      const known = counts.get(appliedIndex) ?? count;
      counts.set(appliedIndex, known);
      return known === count
        ? undefined
        : `${id} has ${count} sessions at entry ${appliedIndex}, not ${known}`;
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
