import type { Content } from "../content.ts";
import type { Sequence } from "../sequence.ts";
import { Changes, type Joinable, Steps } from "./changes.ts";

/** Content that events can contain. */
export interface ShownContent<Inserted extends Joinable> extends Content {
  readonly nothing: Inserted;
  join(first: Inserted, second: Inserted): Inserted;
  /** The content of entries `[from, to)`. */
  read(replica: number, from: number, to: number): Inserted;
  /** Called for each visible change. It must not move the cursor of the sequence. */
  readonly onStep?: ((index: number, removed: number, inserted: number) => void) | undefined;
  /** Called when an operation removes entries that were not visible. */
  removeHidden?(replica: number, at: number, count: number, erases: boolean): void;
}

/**
 * Turns changes to a sequence into events. Erases removed content, unless the history is kept. If neither is needed, the
 * sequence is not observed.
 */
export function watch<Inserted extends Joinable>(
  sequence: Sequence,
  content: ShownContent<Inserted>,
  history: boolean,
): Changes<Inserted> {
  const { tree, log } = sequence;
  const changes = new Changes<Inserted>(new Steps(content.nothing, content.join), observe);
  const { recorders, steps } = changes;
  const read = (replica: number, seq: number, size: number): Inserted => {
    const at = log.contentOf(replica, seq);
    return content.read(replica, at, at + size);
  };
  function observe(): void {
    // The observer captures these values. An open edit is still applied with the previous observer.
    const { hasListeners } = changes;
    const recorded = recorders.size > 0;
    if (!hasListeners && history && !recorded && content.plain) {
      sequence.observer = undefined;
      return;
    }
    sequence.observer = {
      inserted(replica, seq, size) {
        if (recorded && changes.isRecording)
          for (const recorder of recorders) recorder.inserted(replica, seq, size);
        content.onStep?.(tree.index() - size, 0, size);
        if (hasListeners) steps.inserted(tree.index() - size, read(replica, seq, size));
      },
      removing(replica, seq, size) {
        if (recorded && changes.isRecording) {
          const removed = read(replica, seq, size);
          for (const recorder of recorders) recorder.removing(replica, seq, size, removed);
        }
        content.onStep?.(tree.index(), size, 0);
        if (hasListeners) steps.removed(tree.index(), size);
        if (!history) content.drop(replica, log.contentOf(replica, seq), size);
      },
      removingHidden(replica, seq, size) {
        content.removeHidden?.(replica, log.contentOf(replica, seq), size, !history);
      },
    };
  }
  observe();
  return changes;
}
