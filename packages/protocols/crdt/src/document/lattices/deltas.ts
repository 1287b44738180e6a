import type { Causal } from "../../kernel/dot-store.ts";
import type { Entry } from "../entries/entry.ts";

/** The deltas of one change, with their entries. */
export type Deltas = readonly (readonly [Entry, Causal<unknown>])[];
