import type { Compression } from "../../sequence/formats/body.ts";
import type { SequenceOptions } from "../../sequence/options.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Epoch } from "../epoch.ts";
import type { Base } from "../history/history.ts";
import type { LatticeState } from "../lattices/lattices.ts";
import type { Section } from "./outline.ts";
import type { Packing } from "./packing.ts";

export interface DecodeOptions extends SequenceOptions {
  readonly compression?: Compression;
  readonly historyBytesMax: number;
}

/** A file that was read for a document, but not yet taken into it. In its runs, the index of a part stands for its key. */
export interface Stored {
  readonly epoch: Epoch;
  readonly sections: readonly Section[];
  readonly parts: readonly SequencePart[];
  readonly state: LatticeState | undefined;
  /** The start of its history. */
  readonly base?: Base | undefined;
  /** Has taken the parts already, and keeps their runs. */
  readonly packed?: { readonly packing: Packing; readonly runs: Uint8Array } | undefined;
}
