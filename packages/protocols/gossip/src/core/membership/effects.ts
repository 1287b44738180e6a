import type { Effect } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { MemberRecord, Message, UserEvent } from "../../gen/membership.ts";

/** A membership change, as reported to the application. */
export type Change = "joined" | "suspected" | "failed" | "left" | "updated";

/** Effects of the core besides sending. */
export type OwnEffect =
  | { readonly type: "member"; readonly change: Change; readonly record: MemberRecord }
  /** The record of a member that is out of service changed, for instance from dead to left. The application is not told. */
  | { readonly type: "unannounced"; readonly id: NodeId }
  /** The transport should connect to this address of a member. */
  | { readonly type: "connect"; readonly id: NodeId; readonly address: string }
  /** The member was removed from the list. */
  | { readonly type: "forget"; readonly id: NodeId }
  /** A flapping member has returned, and is not reported before this time. */
  | { readonly type: "damped"; readonly id: NodeId; readonly until: number }
  /** A new member was ignored, because the list is full of members in service. Not repeated until a member is added. */
  | { readonly type: "full"; readonly id: NodeId }
  /** Find out which node listens at this address and pass its id to `syncWith`. */
  | { readonly type: "contact"; readonly address: string }
  /** Another node, at that address, uses this node's id. */
  | { readonly type: "conflict"; readonly address: string }
  /** An application event, or a query. */
  | { readonly type: "event"; readonly event: UserEvent }
  /** An answer to one of this node's queries. */
  | { readonly type: "answer"; readonly from: NodeId; readonly number: number; readonly payload: Uint8Array };

export type MembershipEffect = Effect<Message, never, OwnEffect>;
