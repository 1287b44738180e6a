import { InvalidUpdateError } from "../errors.ts";
import { eachRemoved } from "../sequence/history/time-travel.ts";
import { INSERT_LEFT, ROOT } from "../sequence/log.ts";
import type { Sequence } from "../sequence/sequence.ts";
import { elementsOf, type RichUnits } from "./rich-units.ts";

/**
 * Hides the marks of a decoded text. The document's list of hidden elements is not trusted, so this function also verifies that
 * each mark is a separate element below the root. Throws InvalidUpdateError.
 */
export function hideMarks(sequence: Sequence, units: RichUnits): void {
  const { log, replicas } = sequence;
  log.eachRun((replica, run) => {
    if (log.kind(run) > INSERT_LEFT) return;
    const alone = log.size(run) === 1 && log.refReplica(run) === ROOT;
    for (let i = 0; i < log.size(run); i++)
      if (units.hides(replica, log.content(run) + i)) {
        if (!alone) throw new InvalidUpdateError("a mark is not a child of the root");
        sequence.hide(replica, log.seq(run), 1);
      }
  });
  if (units.hasContentMarks)
    eachRemoved(sequence, (replica, seq) =>
      units.removeHidden(replica, log.contentOf(replica, seq), 1, false),
    );
  units.newlyRemoved = [];
  for (const applied of units.marks)
    for (const { replica, seq } of elementsOf(applied)) {
      const known = replicas.find(replica);
      if (known === undefined || !log.isElement(known, seq))
        throw new InvalidUpdateError("a mark refers to a character that never existed");
    }
}
