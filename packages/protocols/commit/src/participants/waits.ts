// What participants tell coordinators about waiting transactions. Field names are part of the wire format.
import type { NodeId } from "@coterie/ports";
import { crc32 } from "@coterie/storage";
import type { TransactionId } from "../core/transaction-id.ts";
import { type Edge, type Resource, rootFinder } from "../core/wait-for-graph.ts";
import type { Participant } from "./participant.ts";

/** Posted after a deadlock, so that the other coordinators check more often too. */
export const alert: Edge = [0, 0, 0];

/** Returns whether the transaction also uses another participant. Only then can it be in a deadlock across servers. */
export type Spans = () => boolean;

/** What a transaction holds at one participant, and what its pending operation there waits for. */
export interface Position {
  readonly holds: readonly Resource[];
  readonly awaits: readonly Resource[];
  /** What is known: the blocker, only that the operation waits, or not even that. */
  readonly evidence: "blocker" | "wait" | "none";
  /** If the blocker is unknown: a group of all sessions that could be it. */
  readonly suspects?: readonly Resource[];
}

export interface WaitsRequest {
  readonly from: NodeId;
  readonly ids: readonly TransactionId[];
  /** The sender's edges, for the other coordinators that use the participant's server. */
  readonly posted: readonly Edge[];
}

export interface Waits<At = Position & { readonly id: TransactionId }> {
  readonly positions: readonly At[];
  /** The edges from each group to its members: the holders of an exhausted pool, or suspects. */
  readonly groups: readonly Edge[];
  /** The edges of other coordinators. */
  readonly posted: readonly Edge[];
}

export interface ReportsWaits {
  /** The same object for all participants that share a pool. */
  readonly connections?: { readonly size: number; readonly observer: { close(): void } };
  /** The transaction asks for a connection only once `admitted` has resolved. */
  perform(id: TransactionId, operation: unknown, spans?: Spans, admitted?: Promise<void>): Promise<unknown>;
  reportWaits(request: WaitsRequest): Promise<Waits>;
  /** Closes the transaction's connection. If the transaction is prepared, the server keeps it. */
  disconnect?(id: TransactionId): void;
}

export function reporterOf(participant: Participant | undefined): ReportsWaits | undefined {
  return participant && "reportWaits" in participant ? (participant as ReportsWaits) : undefined;
}

/** The waits of a participant without a server. Unless it shows its locks, any operation may wait for any transaction. */
export function plainWaits(site: string, ids: readonly TransactionId[], participant: object = {}): Waits {
  const blockersOf = (participant as { blockersOf?(id: string): string[] }).blockersOf?.bind(participant);
  const lockOf = (id: string): Resource => resourceOf(site, id);
  const rootsOf = blockersOf && rootFinder(blockersOf, lockOf);
  const positionOf = (id: TransactionId): Position =>
    rootsOf
      ? { holds: [lockOf(id)], awaits: rootsOf(id), evidence: "blocker" }
      : { holds: [lockOf("")], awaits: [lockOf("")], evidence: "none" };
  return { positions: ids.map((id) => ({ id, ...positionOf(id) })), groups: [], posted: [] };
}

/** A prepared transaction ends only after all its votes, and a vote can wait for a lock to check a deferred constraint. */
export const votesOf = (id: TransactionId): Resource => resourceOf("votes", id);

export function resourceOf(...names: readonly unknown[]): Resource {
  return (crc32(names.join(" ")) & ~1) >>> 0;
}
