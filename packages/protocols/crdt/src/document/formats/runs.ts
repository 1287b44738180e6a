/**
 * The operations of a stored document, by replica.
 *
 * Layout: the number of replicas, and for each its id, its first operation and its runs. A run in a text or list is the part's
 * number from 1, its size and its first sequence number in the part. A run of lattice changes is 0 and its size.
 */
import type { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { InvalidUpdateError } from "../../errors.ts";
import type { Run } from "../history/history.ts";
import { readReplica } from "../version.ts";
import type { Section } from "./outline.ts";

/** With `joinsChanges`, consecutive runs of lattice changes become one. */
export function writeSections(
  out: Writer,
  sections: readonly Section[],
  numbers: ReadonlyMap<string, number>,
  joinsChanges: boolean,
): void {
  const writer = new Writer();
  out.uint(sections.length);
  for (const { replica, from, runs } of sections) {
    let count = 0;
    for (let at = 0; at < runs.length; count++) {
      const { part, seq, from } = runs[at++]!;
      if (part === undefined && joinsChanges) while (at < runs.length && runs[at]!.part === undefined) at++;
      writer.uint(part === undefined ? 0 : numbers.get(part)!);
      writer.uint(runs[at - 1]!.from + runs[at - 1]!.size - from);
      if (part !== undefined) writer.uint(seq);
    }
    out.text(replica);
    out.uint(from);
    out.uint(count);
    out.append(writer);
    writer.reset();
  }
}

/** Reads up to the end. `more` reads what follows a run of lattice changes in older formats. */
export function readSections(reader: Reader, keys: readonly string[], more?: (run: Run) => void): Section[] {
  const sections: Section[] = [];
  for (let left = reader.count(3); left > 0; left--) {
    const replica = readReplica(reader);
    let from = reader.uint();
    const section = { replica, from, runs: [] as Run[] };
    for (let runs = reader.count(2); runs > 0; runs--) {
      const number = reader.uint();
      const size = reader.uint();
      if (size === 0 || !Number.isSafeInteger(from + size))
        throw new InvalidUpdateError("a run has an invalid size");
      const part = number > 0 ? keys[number - 1] : undefined;
      if (number > 0 && part === undefined)
        throw new InvalidUpdateError("it refers to a part outside its table");
      const run = { from, size, part, seq: number > 0 ? reader.uint() : 0, delta: undefined };
      if (number === 0) more?.(run);
      from += size;
      section.runs.push(run);
    }
    sections.push(section);
  }
  reader.finish();
  return sections;
}
