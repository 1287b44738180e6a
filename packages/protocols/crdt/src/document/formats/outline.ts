/** What an update has, before it is encoded and after it is decoded. */
import type { Codec } from "../../kernel/codec.ts";
import type { PartOperations } from "../../sequence/exchange/stage.ts";
import type { Version } from "../../sequence/version.ts";
import type { Contents } from "../contents/contents.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import type { Epoch } from "../epoch.ts";
import type { History, Run } from "../history/history.ts";
import type { Change } from "../lattices/change.ts";
import type { LatticeState, OutgoingState } from "../lattices/lattices.ts";

/** One replica's consecutive operations. */
export interface Section {
  readonly replica: string;
  readonly from: number;
  readonly runs: readonly Run[];
}

/** The operations of some replicas. They depend on those in `causes`. */
export interface Outline {
  readonly epoch: Epoch;
  readonly withBase: boolean;
  readonly causes: Version;
  readonly sections: readonly Section[];
}

export interface Outgoing extends Outline {
  /** Whether each reader has all that the first writer had. The update can then refer to that. */
  readonly isOwn?: boolean;
  /** One of these replaces the single changes of lattices. */
  readonly result?: Change | undefined;
  readonly state?: OutgoingState | undefined;
}

/** The news of a text or list. */
export interface Operations {
  /** Undefined if the update waits for the operation that names the part. */
  readonly entry: Entry | undefined;
  /** Either the operations, which may be an update of their own, or the whole part from a file. */
  readonly operations?: PartOperations | Uint8Array;
  readonly whole?: SequencePart;
  /** Reads the values of a list, if the local codec does not. */
  readonly codec?: Codec<unknown> | undefined;
}

export interface Update extends Outline {
  readonly parts: ReadonlyMap<string, Operations>;
  readonly state?: LatticeState | undefined;
}

/** What an update refers to. */
export interface Known {
  readonly contents: Contents;
  readonly history: History;
}

/** A digest of a replica id that matches no known replica, or more than one. */
export interface UnknownReplica {
  readonly digest: number;
  readonly isAmbiguous: boolean;
}
