import type { Placement } from "@coterie/hashing";
import type { NodeId, Wait } from "@coterie/ports";
import type { Answer, QueryOptions } from "./queries.ts";

/** A member as the application sees it. */
export interface Member {
  readonly id: NodeId;
  /** The address that the member listens on. */
  readonly address: string;
  /**
   * `suspect`: the member does not reply, but can still refute the suspicion; treat it as alive. `failed`: the member did not
   * refute the suspicion in time. `left`: the member announced its departure, or was removed.
   */
  readonly state: "alive" | "suspect" | "failed" | "left";
  /** What the member published about itself. */
  readonly metadata: Readonly<Record<string, string>>;
  /** Increases with every change to the member's metadata, address or state, even across restarts. */
  readonly incarnation: number;
}

/** The events of a membership, with their values. */
export interface MembershipEvents {
  /** A member joined, or returned. */
  readonly joined: Member;
  /** A member does not reply. Either it refutes the suspicion in time (`updated`), or it fails (`failed`). */
  readonly suspected: Member;
  readonly failed: Member;
  readonly left: Member;
  /** A member changed its metadata or address, or is no longer suspected. */
  readonly updated: Member;
  /** Another node uses this node's id. Stop one of the two. */
  readonly conflict: { readonly address: string };
  /** An application event from any member, including this one. */
  readonly event: ClusterEvent;
}

/** An event sent with `broadcast`. */
export interface ClusterEvent {
  readonly from: NodeId;
  readonly name: string;
  readonly payload: Uint8Array;
}

/** A membership change, as yielded by `for await`. */
export interface MemberChange {
  readonly type: "joined" | "suspected" | "failed" | "left" | "updated";
  readonly member: Member;
}

/** This node's view of the cluster's members, and its own membership. */
export interface Membership extends AsyncDisposable, AsyncIterable<MemberChange> {
  readonly self: Member;
  /** All known members, including this node and members that failed or left. O(n). */
  members(): readonly Member[];
  /** Members that are alive or suspected, including this node but not flapping members. O(n). */
  alive(): readonly Member[];
  member(id: NodeId): Member | undefined;
  /** Resolves once another member has been found, or at once without seeds. Throws `TimeoutError`, `StoppedError`. */
  ready(wait?: Wait): Promise<void>;
  /** Replaces this node's metadata. Throws `OptionError` beyond 512 bytes. */
  update(metadata: Readonly<Record<string, string>>): void;
  /**
   * Sends an event to all members, which deliver it at most once each. It reaches all connected members with high probability.
   * Name and payload have at most 512 bytes together. Throws `BusyError` while too many events wait, `OptionError`, `StoppedError`.
   */
  broadcast(name: string, payload?: Uint8Array): void;
  /**
   * Sends a query to all members and yields their answers until the timeout. Throws `BusyError`, `OptionError`, `StoppedError`, or the
   * signal's reason.
   */
  query(name: string, payload?: Uint8Array, options?: QueryOptions): AsyncIterable<Answer>;
  /** Answers queries with this name; return `undefined` to give no answer. Returns a function that stops answering. */
  answer(name: string, answer: (query: ClusterEvent) => Uint8Array | undefined): () => void;
  /** 16 hex digits that are equal on nodes which see the same members as alive or suspected. O(n). */
  fingerprint(): string;
  /** Returns a function that removes the listener. */
  on<Name extends keyof MembershipEvents>(
    name: Name,
    listener: (event: MembershipEvents[Name]) => void,
  ): () => void;
  /** Leaves the cluster, so that no member reports a failure. Takes at most 5,000 ms, or the timeout in `wait`. */
  leave(wait?: Wait): Promise<void>;
  /** See `ManagedMembership`. Other implementations may lack this method. */
  remove?(id: NodeId): void;
  /** Counters and gauges by name. */
  metrics(): Readonly<Record<string, number>>;
}

/** Options of `ready`. */
export interface ReadyOptions extends Wait {
  /** The number of members to wait for, including this node. Default: any other member, or none without seeds. */
  readonly members?: number;
  /** Whether failed members count for `members`. Default: false. */
  readonly includeFailed?: boolean;
}

/** Options of `follow`. */
export interface FollowOptions {
  /**
   * Whether a failed member keeps its keys until it leaves or is forgotten. A store needs this, because the member still has
   * their data. Default: false, which suits caches.
   */
  readonly includeFailed?: boolean;
  /** Returns a member's weight and zone, for instance from its metadata. Default: equal weights and no zones. */
  readonly nodeOf?: (member: Member) => {
    readonly weight?: number | undefined;
    readonly zone?: string | undefined;
  };
}

/** A membership that can wait for a number of members, and keep a placement up to date. */
export interface GossipMembership extends Membership {
  /**
   * Resolves once `members` members are alive or suspected. Without that option, resolves once another member has been found, or
   * at once without seeds. Waits for 10,000 ms by default. Throws `TimeoutError`, `StoppedError`, `OptionError`.
   */
  ready(options?: ReadyOptions): Promise<void>;
  /**
   * Adds and removes the nodes of a placement, such as a `HashRing`, so that they are the members that are alive or suspected.
   * The placement changes before the listeners are called. Nodes with the same view agree on every key, except with `JumpHash`
   * and `AnchorHash`, which depend on the order of changes. A member that the placement or `nodeOf` rejects is left out, with a
   * process warning. Returns a function that stops following. Throws `OptionError`, `StoppedError`.
   */
  follow(placement: Placement, options?: FollowOptions): () => void;
}

/** The membership that `createMembership` returns. */
export interface ManagedMembership extends GossipMembership {
  /**
   * Tells all members that a failed member will not return. They list it as `left`, stop contacting it, and take it out of
   * their placements. If it does return, it joins again. Throws `OptionError` unless the member has failed or left, and
   * `StoppedError`.
   */
  remove(id: NodeId): void;
}
