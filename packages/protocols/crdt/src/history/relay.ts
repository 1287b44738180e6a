import { mayOverwrite, missingAt } from "../document/exchange/outgoing.ts";
import { FORMAT, isStored } from "../document/formats/head.ts";
import { decodeUpdate, encodeUpdate } from "../document/formats/update.ts";
import { countOf } from "../document/history/history.ts";
import type { DocumentVersion } from "../document/version.ts";
import { type Content, stateOf, type VersionOf } from "./content.ts";

/**
 * Like `updateSince(before)`, for content that `update` has brought from `before` to its current version. If the content keeps no
 * history, the result lacks what the update has deleted or overwritten. It usually lists only the dependencies of `update`, where
 * `updateSince` lists all past writers.
 */
export function rewriteUpdate<C extends Content>(
  content: C,
  before: VersionOf<C>,
  update: Uint8Array,
): Uint8Array {
  const state = stateOf(content);
  if (state !== undefined && update[1] === FORMAT && !isStored(update)) {
    const [missing, arrived] = [missingAt(state, before as DocumentVersion), decodeUpdate(update, state)];
    if ("sections" in arrived && arrived.sections.length === 1 && missing.sections.length === 1) {
      const [news, all] = [missing.sections[0]!, arrived.sections[0]!];
      const isContained =
        news.replica === all.replica &&
        news.from >= all.from &&
        news.from + countOf(news.runs) === all.from + countOf(all.runs);
      if (isContained && !missing.withBase && !mayOverwrite(news.runs))
        return encodeUpdate(state, { ...missing, causes: arrived.causes, isOwn: true });
    }
  }
  return content.updateSince(before as never);
}
