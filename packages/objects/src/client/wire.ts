// The messages between a page and the gateway. Each is one WebSocket text message with JSON.

export const PROTOCOL = "coterie.objects.1";
/** Like `PROTOCOL`, but the page first proves its origin. */
export const CHECKED_PROTOCOL = "coterie.objects.1.check";

/** Why a call failed, or why an object was closed. docs/browsers.md describes each code. */
export type ProblemCode =
  | "refused"
  | "invalid"
  | "forbidden"
  | "limit"
  | "busy"
  | "internal"
  | "unavailable"
  | "timeout"
  | "closed"
  | "origin"
  | "blocked"
  | "no-upgrade";

export interface Problem {
  readonly code: ProblemCode;
  readonly message: string;
  readonly mayCommit?: boolean;
}

export interface Invocation {
  readonly method: string;
  readonly argument?: unknown;
}

/** A `channel` is one attempt to open an object. A page never reuses its number, so late messages cannot be mistaken. */
export interface Open {
  readonly kind: "open";
  readonly channel: number;
  readonly type: string;
  readonly name: string;
  readonly token: string;
  /** 128 random bits that only the page knows. They are part of the id of each call. */
  readonly session: string;
  /** The last broadcast that the page has. */
  readonly after?: number | undefined;
  readonly load?: Invocation | undefined;
}

export interface Call extends Invocation {
  readonly kind: "call";
  readonly channel: number;
  readonly id: number;
  /** If the call is sent again: the time since it was first sent. */
  readonly ageMs?: number | undefined;
}

export type ToGateway =
  | Open
  | Call
  | { readonly kind: "close"; readonly channel: number }
  | { readonly kind: "ping" };

export interface Limits {
  readonly callsMax: number;
  readonly messageBytesMax: number;
}

export type ChannelEvent =
  | { readonly kind: "loaded"; readonly sequence: number; readonly value: unknown }
  | { readonly kind: "opened"; readonly sequence: number; readonly user: string }
  | { readonly kind: "message"; readonly sequence: number; readonly message: unknown }
  | { readonly kind: "gap" }
  | { readonly kind: "presence"; readonly users: readonly string[]; readonly count: number }
  | { readonly kind: "result"; readonly id: number; readonly value: unknown }
  | { readonly kind: "error"; readonly id: number; readonly problem: Problem }
  /** With the code `unavailable`, the page opens the object again. */
  | { readonly kind: "closed"; readonly problem: Problem };

export type ToPage =
  | (ChannelEvent & { readonly channel: number })
  | ({ readonly kind: "limits" } & Limits)
  | { readonly kind: "pong" };
