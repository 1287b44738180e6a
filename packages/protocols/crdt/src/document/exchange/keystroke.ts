import type { Update } from "../formats/outline.ts";
import { latticePlugin } from "../lattices/lattice-plugin.ts";
import { type Replica, stage } from "./exchange.ts";

/**
 * Applies an update that is a known writer's next edits of one known text or list. Most updates are of this kind, and
 * need none of the tables of `check`. Returns the number of new operations. For any other update, changes nothing and returns -1.
 */
export function applyKeystroke({ contents, history, epoch }: Replica, update: Update): number {
  const { sections, causes } = update;
  if (sections.length !== 1 || update.state) return -1;
  if (update.epoch.number !== epoch.number || update.epoch.mark !== epoch.mark) return -1;
  const { replica, from, runs } = sections[0]!;
  if (runs.length !== 1 || from === 0 || from !== history.next(replica)) return -1;
  const { part: key, seq, size } = runs[0]!;
  if (key === undefined) return -1;
  const part = contents.sequences.get(key);
  const operations = update.parts.get(key);
  if (operations?.operations === undefined || part?.next(replica) !== seq) return -1;
  if (causes.size > 0) for (const [id, count] of causes) if (history.next(id) < count) return -1;
  const { engine, changes } = part.open();
  if (stage(part, operations) !== undefined || !engine.staging.isOnly(replica, size)) {
    engine.staging.clear();
    return -1;
  }
  changes.begin("remote");
  latticePlugin.provided?.noteChange(part.entry);
  engine.staging.commit();
  history.addPartOperations(replica, key, seq, size);
  changes.end("remote");
  return size;
}
