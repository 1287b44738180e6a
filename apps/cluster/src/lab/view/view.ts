import type { ConsensusName } from "../../consensus.ts";
import type { MemberStatus } from "../../node/replicated-store.ts";

/** The data that the page shows. A node or the laboratory's server sends this data to the browser. */
export interface View {
  readonly cluster: string;
  /** The node that collected the data; undefined if the supervisor has asked each process directly. */
  readonly seenFrom: string | undefined;
  readonly nodes: readonly NodeView[];
  /** The keys on the node that has applied the most log entries. */
  readonly keys: KeysView;
  /** Whether the nodes keep shared texts. */
  readonly hasDocuments: boolean;
  /** Faults and load; undefined on the page of a single node, which cannot inject faults. */
  readonly lab?: LabView;
}

export interface NodeView {
  readonly id: string;
  /** Undefined while the node does not respond. */
  readonly report: Report | undefined;
}

/** The state of one member, and how this member sees the other members. */
export interface Report extends MemberStatus {
  readonly consensus: ConsensusName;
  /** The sockets that the node's transport uses. */
  readonly sockets: "net" | "libzmq" | undefined;
  /** Each member's health according to gossip: `alive`, `suspect`, `failed` or `left`. Empty without gossip. */
  readonly health: Readonly<Record<string, string>>;
  /** The round-trip time to each other node in milliseconds; null when the last request got no response. */
  readonly links: Readonly<Record<string, number | null>>;
  /** This node's state of the groups that share the keys. `term`, `leader` and `log` belong to the first group. */
  readonly groups: readonly GroupView[];
  /** The last entries of the member's log, in order. */
  readonly log: readonly LogView[];
  /** The member's latest role changes, the newest last. */
  readonly elections: readonly Election[];
}

/** One of the replicated groups that share the keys. */
export interface GroupView {
  readonly name: string;
  readonly leader: string | undefined;
  readonly term: number;
  readonly keys: number;
  /** The ranges of keys that the group owns, in order. If there are many, only the first few. */
  readonly ranges: readonly RangeView[];
  readonly rangeCount: number;
  /** The range that is moving to another group, and that group's name. */
  readonly leaving: (RangeView & { readonly to: string }) | undefined;
}

export interface RangeView {
  readonly from: string;
  /** The end of the range, exclusive; undefined for a range without an end. */
  readonly until: string | undefined;
}

export interface LogView {
  readonly index: number;
  readonly term: number;
  /** A description of the log entry, such as `put greeting`. */
  readonly what: string;
}

export interface Election {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly role: string;
  readonly term: number;
  readonly leader: string | undefined;
}

/** The prefix of the load's keys. */
export const loadPrefix = "load/";

export interface KeysView {
  readonly count: number;
  /** The keys written last, the newest first. The load's keys are omitted, because they change too fast to be read. */
  readonly latest: readonly KeyView[];
}

export interface KeyView {
  readonly key: string;
  readonly revision: number;
  /** The group that owns the key; undefined while the key moves between groups. */
  readonly group?: string | undefined;
  readonly bytes: number;
  /** The beginning of the value, if it is text. */
  readonly text: string | undefined;
}

/** The part of the view that a single node knows. */
export interface OwnView {
  readonly cluster: string;
  readonly report: Report;
  readonly keys: KeysView;
}

export type ProcessState = "starting" | "running" | "paused" | "down";

export interface LabView {
  readonly processes: Readonly<Record<string, ProcessState>>;
  /** The links that are cut, each in one direction. */
  readonly cuts: readonly (readonly [from: string, to: string])[];
  /** The links with an added delay, each in one direction. */
  readonly slowed: readonly (readonly [from: string, to: string, ms: number])[];
  /** The faults that were injected or noticed, the newest last. */
  readonly faults: readonly Fault[];
  readonly load: LoadView;
  readonly bank: BankView;
}

/** Transfers between bank accounts, which run until they are switched off. */
export interface BankView {
  readonly isOn: boolean;
  /** The number of acknowledged transfers. */
  readonly moved: number;
  /** How often the balances of all accounts were added up. */
  readonly sums: number;
  /** The last sum that was not 0, which means that money was lost or created. 0 if there was no such sum. */
  readonly missingCents: number;
}

export interface Fault {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  /** A description of the fault, such as `kill n3`. */
  readonly what: string;
}

export interface LoadView {
  readonly isOn: boolean;
  /** Completed calls that were checked, since the load was switched on. */
  readonly calls: number;
  /** Writes with an unknown outcome. */
  readonly unknown: number;
  /** Undefined before the first call. */
  readonly verdict: "linearizable" | "illegal" | "unknown" | undefined;
  /** A file with a diagram of the first violation, if there was one. */
  readonly proof: string | undefined;
  /** A sample for each second of the last three minutes, the newest last. */
  readonly samples: readonly Sample[];
}

/** The calls of one second. */
export interface Sample {
  /** The end of the second, in milliseconds since the Unix epoch. */
  readonly at: number;
  readonly callsPerSecond: number;
  /** The median latency; undefined if no call has completed. */
  readonly medianMs: number | undefined;
  /** The 99th percentile of the latency. */
  readonly slowMs: number | undefined;
}
