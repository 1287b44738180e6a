import { decodedPart, type SequencePart, sequenceOptionsOf } from "../document/contents/sequences.ts";
import { isDiscarded } from "../document/history/history.ts";
import { encodedLattices } from "../document/lattices/lattice-plugin.ts";
import { dropRemoved } from "../sequence/history/time-travel.ts";
import type { SequenceOptions } from "../sequence/options.ts";
import type { Version } from "../sequence/version.ts";
import { type Content, decodeLike, engineOf, stateOf } from "./content.ts";

/**
 * Encodes the current state without any removed content. `encode()` is not enough for this: with the option `history`, it
 * includes what was removed from rich texts and movable lists.
 */
export function encodeWithoutHistory(content: Content): Uint8Array {
  if (stateOf(content) === undefined) return content.encode();
  return decodeLike(content, content.encode(), { unsafeReplicaId: content.replica }).encode();
}

/**
 * Erases all removed and overwritten content on this replica, so that its history begins at the current version. Tombstones
 * remain, so other replicas are not affected, and cursors stay valid. A document with movable lists loses its undo steps.
 */
export function eraseHistory(content: Content): void {
  const state = stateOf(content);
  if (state === undefined) {
    const engine = engineOf(content);
    dropRemoved(engine.sequence, engine.content);
    return;
  }
  const { contents, history } = state;
  const options = sequenceOptionsOf(state.options);
  const parts = new Map(contents.sequences);
  let isReplaced = false;
  for (const [key, part] of parts)
    if (part.schema.kind === "movableList") {
      parts.set(key, withoutOverwritten(part, options));
      isReplaced = true;
    } else dropRemoved(part.engine.sequence, part.engine.content);
  if (isReplaced) {
    contents.replaceSequences(parts);
    state.events.unfollowOthers();
    state.writing.forgetSteps();
  }
  history.restart(encodedLattices(contents.lattices));
}

/** A movable list finds its overwritten values while it is decoded. */
function withoutOverwritten(list: SequencePart, options: SequenceOptions): SequencePart {
  const bare = decodedPart(list.entry, list.encode({}), { ...options, history: false });
  return decodedPart(list.entry, bare.encode({}), options);
}

/**
 * Whether a document's history lacks changes, so that `at` fails for all later versions until `eraseHistory` is called. This
 * happens when a replica without history sends its whole state in place of single changes. With `since`, tells
 * whether a replica at that version would get a gap from `updateSince`.
 */
export function hasHistoryGap(content: Content, since?: Version): boolean {
  const history = stateOf(content)?.history;
  if (history?.base === undefined) return false;
  const seen = since ?? history.base.seen;
  return [...history.replicas()].some((id) => history.since(id, seen.get(id) ?? 0).some(isDiscarded));
}
