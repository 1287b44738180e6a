/** Rewrites decoded bytes with the keys that this replica uses. They differ if two fields of different kinds share a name. */

import type { Run } from "../history/history.ts";
import { Change } from "../lattices/change.ts";
import type { AnyLattices } from "../lattices/lattices.ts";
import { adoptKinds, type Rename } from "../schema/hidden-fields.ts";
import type { Section, Update } from "./update.ts";

export function withLocalKeys(update: Update, lattices: AnyLattices): Update {
  const rename = adoptKinds(lattices, update.kinds);
  if (rename === undefined) return update;
  return {
    ...update,
    ...(update.lattices && lattices.renamed(update.lattices, update.lengths, true, rename)),
    parts: new Map([...update.parts].map(([key, operations]) => [rename(key), operations])),
    sections: renamedSections(update.sections, lattices, rename),
  };
}

export function renamedSections(
  sections: readonly Section[],
  lattices: AnyLattices,
  rename: Rename,
): Section[] {
  const renamed = (run: Run): Run => {
    if (run.delta === undefined) return { ...run, part: run.part && rename(run.part) };
    const change = lattices.renamed(run.delta.bytes, run.delta.lengths, false, rename);
    const delta = Change.from(change.lattices);
    delta.lengths = change.lengths;
    return { ...run, delta };
  };
  return sections.map((section) => ({ ...section, runs: section.runs.map(renamed) }));
}
