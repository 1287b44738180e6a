/** The changes of lattices in a stored history. Each run of lattice changes has its change, or 0 if that was discarded. */
import { equalBytes } from "@coterie/ports";
import type { Reader } from "../../bytes/reader.ts";
import type { Writer } from "../../bytes/writer.ts";
import { InvalidUpdateError } from "../../errors.ts";
import type { Contents } from "../contents/contents.ts";
import { Reading } from "../contents/reading.ts";
import type { Base } from "../history/history.ts";
import type { Change } from "../lattices/change.ts";
import { inOrder, readChange, writeChange } from "./change.ts";
import { readIds, writeWithIds } from "./head.ts";
import type { Section } from "./outline.ts";
import { PathReader, PathWriter } from "./relative-paths.ts";
import { encodeState } from "./state.ts";

const latticeRuns = (sections: readonly Section[]) =>
  sections.flatMap(({ runs }) => runs.filter(({ part }) => part === undefined));

export function writePastChanges(out: Writer, { top }: Contents, sections: readonly Section[]): void {
  const runs = latticeRuns(sections);
  if (runs.length === 0) return;
  writeWithIds(out, (writer) => {
    const places = new PathWriter(writer, top);
    for (const { delta } of runs)
      if (delta === undefined) writer.uint(0);
      else writeChange(writer, places, inOrder(delta));
  });
}

/** Gives the runs their changes. */
export function readPastChanges(reader: Reader, { lattices }: Contents, sections: readonly Section[]): void {
  const runs = latticeRuns(sections);
  if (runs.length > 0) readIds(reader);
  const places = new PathReader(reader, lattices);
  for (const run of runs) {
    const head = reader.uint();
    if (head > 0) run.delta = readChange(reader, places, head);
    if (run.delta && (run.size > 1 || run.delta.deltas.length === 0))
      throw new InvalidUpdateError("a change of lattices is not a single operation");
  }
}

/** Checks that a stored history leads from its initial state to the stored lattices. */
export function checkHistory({ root, lattices }: Contents, base: Base, sections: readonly Section[]): void {
  const { lattices: again } = new Reading(root, base.lattices);
  const changes: Change[] = [];
  for (const { replica, runs } of sections)
    for (const { part, from, size, delta } of runs) {
      if (part !== undefined || from + size <= (base.seen.get(replica) ?? 0)) continue;
      if (delta === undefined) return;
      changes.push(delta.within(again.top));
    }
  again.apply(changes);
  if (!equalBytes(encodeState(lattices.top, lattices.state()), encodeState(again.top, again.state())))
    throw new InvalidUpdateError("its history does not match its content");
}
