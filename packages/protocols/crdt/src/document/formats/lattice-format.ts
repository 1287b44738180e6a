import type { Reader } from "../../bytes/reader.ts";
import type { Writer } from "../../bytes/writer.ts";
import type { Entry } from "../entries/entry.ts";
import { Feature } from "../feature.ts";
import type { Change } from "../lattices/change.ts";
import type { LatticeState, OutgoingState } from "../lattices/lattices.ts";
import { lacksType } from "../schema/hidden-fields.ts";
import type { PathReader, PathWriter } from "./relative-paths.ts";

/** The code for the lattices in an update: see change.ts and state.ts. */
export const latticeFormat: Feature<{
  writeChange(writer: Writer, places: PathWriter, change: Change, last?: Entry): void;
  readChange(reader: Reader, places: PathReader, head: number, last?: Entry, isResult?: boolean): Change;
  writeState(writer: Writer, places: PathWriter, state: OutgoingState): void;
  readState(reader: Reader, places: PathReader): LatticeState;
}> = new Feature();

/** The code for lattices that have arrived. Throws InvalidUpdateError if the program has none. */
export function forReceived<T>({ provided }: Feature<T>): T {
  if (provided === undefined) throw lacksType(undefined);
  return provided;
}
