import type { NodeId } from "@coterie/ports";
import type { Message } from "../../gen/membership.ts";

/** The body of a membership message. */
export type MessageKind = NonNullable<Message["kind"]>;

/** What a failure detector may read and do. */
export interface DetectorContext {
  /** Number of other members in service. */
  readonly inService: number;
  /** The next member to probe. Each member, or each neighbor, is returned once per round. */
  next(): NodeId | undefined;
  /** Reports the member that has answered a probe: its target, or a helper. */
  answered?(by: NodeId): void;
  /** Random members that can probe `except` on behalf of this node. */
  helpers(count: number, except: NodeId): readonly NodeId[];
  /** The members in service that follow this member on the circle of id hashes. */
  successors(count: number): readonly NodeId[];
  isInService(id: NodeId): boolean;
  /** How long a reply of this member may take on this network; 0 if that is unknown. */
  replyMs(id: NodeId): number;
  /** Returns a function that tells, a limited number of times, whether data has moved to or from the member since the previous call. */
  watch(id: NodeId): () => boolean;
  /** A new sequence number, which the reply to a ping repeats. */
  sequence(): number;
  send(to: NodeId, kind: MessageKind): void;
  /** Reports that a member does not reply. The membership handles the suspicion. */
  suspect(id: NodeId, now: number): void;
}

/**
 * Detects members that do not reply. Pure, like a core: it sends messages only through its `DetectorContext`. `ProbeRelays`
 * handles the replies to pings that were sent on behalf of other members.
 */
export interface FailureDetector {
  /** When `advance` must be called next; Infinity if nothing is due. */
  readonly deadline: number;
  advance(now: number): void;
  acknowledged(from: NodeId, sequence: number, now: number): void;
  /** A helper is up, but got no reply from the target either. */
  notAcknowledged(from: NodeId, sequence: number, now: number): void;
  /** Extends all timeouts by the time that this process was stalled. */
  postpone(ms: number): void;
  metrics(): Readonly<Record<string, number>>;
}
