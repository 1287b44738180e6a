import * as consensusErrors from "./consensus-errors.ts";
import * as errors from "./errors.ts";

/** The error codes, without the protocol's prefix. For example, the code of Raft's `StaleError` is `RAFT_STALE`. */
const codes = {
  InvariantError: "INVARIANT",
  OptionError: "OPTION",
  TimeoutError: "TIMEOUT",
  StaleError: "STALE",
  BusyError: "BUSY",
  CommandTooLargeError: "COMMAND_TOO_LARGE",
  OutcomeUnknownError: "OUTCOME_UNKNOWN",
  MembersBehindError: "MEMBERS_BEHIND",
  DivergedError: "DIVERGED",
  StateMachineError: "STATE_MACHINE",
  StoppedError: "STOPPED",
  GroupStateError: "GROUP_STATE",
  WitnessError: "WITNESS",
  FirstMembersError: "FIRST_MEMBERS",
  LostDiskError: "LOST_DISK",
  NotLeaderError: "NOT_LEADER",
  MembersChangeError: "MEMBERS_CHANGE",
  TransferFailedError: "TRANSFER_FAILED",
} as const;

/** The classes in errors.ts, or a protocol's subclasses. */
export type LogErrors = Pick<typeof errors, keyof typeof codes & keyof typeof errors>;

/** The error classes of a log that elects a leader. */
export type ConsensusErrors = LogErrors & typeof consensusErrors;

// biome-ignore lint/suspicious/noExplicitAny: TypeScript adds a class to another only with these parameters.
type WithCode<Code, Name> = new (...args: any[]) => { readonly code: Code; readonly name: Name };

/** The errors of a replicated log, with the codes of one protocol. */
export type ProtocolErrors<Prefix extends string> = {
  readonly [Name in keyof ConsensusErrors]: ConsensusErrors[Name] &
    WithCode<`${Prefix}_${(typeof codes)[Name]}`, Name>;
};

/** Base classes for the errors that a protocol exports. */
export function protocolErrors<Prefix extends string>(prefix: Prefix): ProtocolErrors<Prefix> {
  const classes: ConsensusErrors = { ...errors, ...consensusErrors };
  const own = Object.entries(codes).map(([name, code]) => {
    const Base = classes[name as keyof ConsensusErrors] as new (...args: never[]) => Error;
    const WithCode = class extends Base {
      readonly code = `${prefix}_${code}`;
    };
    return [name, WithCode];
  });
  return Object.fromEntries(own);
}

/** What the log needs to know about the protocol that orders its entries. */
export interface Protocol {
  /** The protocol's name in folders (such as `raft/<group>`), channels and crash points. Must never change. */
  readonly name: string;
  /** The smallest difference between the terms of two leaders. Default: 1. */
  readonly termStep?: number;
  /** Whether a member may replace its state with the snapshot of any other member. Default: false. */
  readonly trustsMembers?: boolean;
  readonly errors: LogErrors;
}

/** The folder with all data that a host has for a protocol's groups. */
export function groupsFolder({ name }: Pick<Protocol, "name">): string {
  return `${name}-groups`;
}

/** The name of a call in a `TimeoutError`. A host may have many groups, so the error must say which one is in trouble. */
export const inGroup = (what: string, group: string): string => `${what} in group "${group}"`;
