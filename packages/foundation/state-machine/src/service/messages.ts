// The commands and queries of a service. Commands and outcomes are stored, so their field names are part of the format.

/** The serving node writes its limits into each command. So members cannot disagree, and a release may change them. */
export type ServiceLimits = readonly [keyTimeoutMs: number, keysMax: number, eventsMax: number];

/** An idempotency key, and the fingerprint of the commands that it stands for. */
export type Key = readonly [key: string, fingerprint: number];

export type ServiceCommand<Command = unknown> = { readonly limits?: ServiceLimits } & (
  | { readonly op: "apply"; readonly command: Command; readonly key?: Key }
  | {
      readonly op: "prepare";
      readonly id: string;
      readonly commands: readonly Command[];
      readonly key?: Key;
      /** The transaction's other participants, for the node that finishes it. */
      readonly participants: unknown;
    }
  | { readonly op: "commit" | "abort"; readonly id: string }
  /** Changes nothing. It only adds an entry to the log. */
  | { readonly op: "tick" }
);

export type ServiceOutcome<Result = unknown> =
  | { readonly is: "applied"; readonly result?: Result }
  | { readonly is: "refused"; readonly reason: string }
  /** `check` has refused only because of another transaction's prepared commands. Nothing is stored, and the caller tries again. */
  | { readonly is: "blocked"; readonly reason: string }
  /** The command was applied, but its result cannot be stored. */
  | { readonly is: "not-kept"; readonly reason: string }
  /** `held`: an undecided transaction has the key. `full`: there is no room for another key. */
  | { readonly is: "prepared" | "reused" | "held" | "full" };

/** Identifies an event. Its number alone would not, because a recovered group gives lost numbers to other events. */
export type EventPosition = readonly [number: number, term: number, index: number];

export interface EventPage {
  /** Each event is encoded with `values()`. */
  readonly events: readonly (readonly [EventPosition, Uint8Array])[];
}

export interface PreparedEntry {
  readonly transaction: string;
  readonly participants: unknown;
}

export interface PositionedAnswer<Answer = unknown> {
  readonly answer: Answer;
  readonly position: EventPosition;
}

export type ServiceQuery<Query = unknown> =
  /** Returns a `PositionedAnswer`. */
  | { readonly op: "read"; readonly query: Query }
  /** Returns an `EventPage`, or null if the position is lost. */
  | { readonly op: "events"; readonly after: EventPosition }
  /** Returns a list of `PreparedEntry`. */
  | { readonly op: "prepared" }
  /** Returns whether a transaction with this id or key is prepared. */
  | { readonly op: "holds"; readonly id: string; readonly key?: string | undefined };
