import type { Core, Effect } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Configuration, Entry, JournalRecord, SnapshotMeta } from "../gen/log.ts";
import type { Log, Position } from "./log.ts";

/**
 * A core that decides the order of commands: Raft, Multi-Paxos, Zab, or a protocol that trusts no peer. The surrounding code
 * does everything else that a replicated log needs, driven by the core's effects.
 *
 * Entries are numbered from 1 without gaps. For the log, an entry has an index, a proposer and, if it is a command, bytes for
 * the state machine. `term` is the core's number for its leaders: a term, ballot, epoch or view.
 */
export interface OrderingCore<Message, Own extends { readonly type: string } = never>
  extends Core<Message, Written, LogEffect | Own> {
  readonly inspection: LogInspection;
  /**
   * Proposes a command. The command is pending until an entry with the returned id and this node as its origin is applied.
   * `isRepeatable`: the command has a session, so the core may append it twice. `version` belongs into the entry.
   */
  propose(data: Uint8Array, now: number, isRepeatable?: boolean, version?: number): number;
  /** Called when the caller has stopped waiting for a proposal. Returns whether the proposal may still be committed. */
  forgetProposal(id: number): boolean;
  /**
   * Returns a ticket for a linearizable read. The effect `read-ready` will contain the ticket. Reads in one turn may share it.
   */
  read(now: number): number;
  forgetRead(ticket: number): void;
  /** Called when the write of this `stored` effect is durable. */
  stored(effect: StoredEffect, now: number): void;
  /** Called when the effect `apply` or `restore` is done up to `index`. */
  applied(index: number): void;
  /** Called with the entries that `fetch` requested. */
  fetched(effect: FetchEffect, entries: Entry[], now: number): void;
  /**
   * Called when a durable snapshot covers the log up to `index`. The core drops those entries that no member needs. `stateBytes`
   * is the size of the snapshot that a member would need instead, if it is known.
   */
  compact(index: number, stateBytes?: number): void;
  /** Like `compact`, but also drops entries that slow members need. Without this method, a damaged journal stops the host. */
  compactFully?(index: number): void;
  /** Called when the member's intake changes. Without this method, the log has no bound while snapshots lag behind. */
  setIntake?(intake: Intake, now: number): void;
  /** Called when a snapshot from `from` is durable here. Its content is committed, even if the sender is no longer a member. */
  install(from: NodeId, meta: SnapshotMeta, now: number, origin?: SnapshotOrigin): void;
  /** Called when the transfer to a member has ended: the member has the snapshot at `index`, or the transfer failed (null). */
  transferred(to: NodeId, index: number | null, now: number): void;
  /** The members as of an applied index, for a snapshot. */
  membersAt(index: number): { readonly configuration: Configuration; readonly index: number };

  /** The index at which a read may be served at once, or undefined without a valid lease. Only in protocols with leases. */
  leaseIndex?(now: number): number | undefined;
  /** Returns a time on this node's clock. The state at `applied` includes everything that was committed before that time. */
  freshAt?(applied: number, now: number): number;
  /** The history that this member's log belongs to. The snapshots that it sends name it. */
  readonly history?: Omit<SnapshotOrigin, "hasState">;
  /** Whether this member may store and install such a snapshot. Without this method, it takes any. */
  acceptsSnapshot?(origin: SnapshotOrigin): boolean;
  /** In protocols that trust no peer: verifies an incoming snapshot before it is installed. */
  judge?(meta: SnapshotMeta): SnapshotJudge;
}

/** What the sender of a snapshot says about it. */
export interface SnapshotOrigin {
  /** The id of the sender's history. */
  readonly groupId?: number | undefined;
  /** The sender's list of first members, with its last recovery. The snapshot's own list may be older. */
  readonly firstMembers?: string | undefined;
  /** False for a witness's snapshot, which has only a position and the members. */
  readonly hasState?: boolean | undefined;
}

/** Which commands a member takes at the moment. */
export interface Intake {
  /** Whether it adds commands to its log. It always adds other entries, because a new leader needs them. */
  readonly appends: boolean;
  /** Whether it forwards its own commands to the leader. */
  readonly forwards: boolean;
}

/** A core of any protocol. */
export type AnyOrderingCore = Omit<OrderingCore<never>, "receive" | "drain">;

/** Receives all bytes of a snapshot, in order. */
export interface SnapshotJudge {
  add(chunk: Uint8Array): void;
  /** Whether a quorum has confirmed the whole snapshot. */
  holds(): boolean | Promise<boolean>;
}

/** The core's state, as far as the log needs it. */
export interface LogInspection {
  readonly term: number;
  /** The leader, as far as this member knows; always null in protocols without one. */
  readonly leader: NodeId | null;
  readonly commitIndex: number;
  readonly log: Pick<Log, "base" | "lastIndex" | "bytesBetween" | "reachBack">;
}

/** The effects of every core, apart from sending and persisting. */
export type LogEffect =
  | StoredEffect
  | FetchEffect
  /** These entries are committed and durable here. Apply them in order, then call `applied`. */
  | { readonly type: "apply"; readonly entries: readonly Entry[] }
  /** Reads with this ticket may be served once `index` is applied. */
  | { readonly type: "read-ready"; readonly ticket: number; readonly index: number }
  /**
   * A member needs a snapshot: the latest one, if that has the entry at `includes`. A member without a state only needs its position.
   * Call `transferred` afterwards.
   */
  | {
      readonly type: "transfer";
      readonly to: NodeId;
      readonly stateless?: boolean;
      readonly includes?: number;
    }
  /** Replace the state with this durable snapshot before any other entry is applied. Then call `applied` with its index. */
  | { readonly type: "restore"; readonly meta: SnapshotMeta }
  /** This member does not know whether these proposals were committed. `endsLater`: those that the core has not got yet fail too. */
  | {
      readonly type: "outcome-unknown";
      readonly ids: readonly number[];
      readonly endsLater?: boolean;
      /** The core proposes them again under the same ids, so they are still pending. */
      readonly areRepeated?: boolean;
    };

/**
 * Everything persisted up to this ticket is durable. Pass this effect back to `stored`. It contains the position of the last
 * entry, so that a write from before a truncation does not count for later entries at the same indexes.
 */
export interface StoredEffect {
  readonly type: "stored";
  readonly ticket: number;
  readonly last: Position;
}

/** Asks for durable entries that are no longer in memory. Pass them to `fetched`: at least one, then as many as fit. */
export interface FetchEffect {
  readonly type: "fetch";
  /** The reader: another member, or this node itself. */
  readonly reader: NodeId;
  readonly from: number;
  readonly to: number;
  readonly bytesMax: number;
}

/** What to write: a journal record, or entries that become one record each. */
export type Written = JournalRecord | WrittenEntries;

export interface WrittenEntries {
  readonly entries: readonly Entry[];
}

export type LogCoreEffect<Message, Own> = Effect<Message, Written, LogEffect | Own>;
