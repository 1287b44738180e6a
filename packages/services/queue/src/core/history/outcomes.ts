import type { State } from "../state.ts";
import { type EndState, homeOf, isDeadLetter, type MessageNews } from "./life.ts";
import { findLife } from "./lookup.ts";

/** What the state knows about a message, for a caller that may have missed news. */
export function findNews(state: State, id: number): MessageNews {
  const { archive } = state.history;
  const message = state.messages.get(id);
  if (message !== undefined && !isDeadLetter(message)) {
    const progress = archive.blobs.contentOf(message.life?.progress);
    return { id, queue: homeOf(message), ...latest(progress && new Uint8Array(progress)) };
  }
  const life = findLife(state, id);
  if (life !== null) {
    const { queue, attempt, result, reason = "", error = "", hasChildren = false } = life;
    return {
      id,
      queue,
      ...latest(life.progress),
      outcome: { state: life.state as EndState, attempt, result, reason, error, hasChildren },
    };
  }
  const kept = archive.findOutcome(id);
  if (kept === undefined) return { id, queue: "", outcome: null };
  const { key: queue, worker: onlyFor, attempt, result } = kept;
  const { reason = "", error = "", hasChildren = false } = kept.extras ?? {};
  return {
    id,
    queue,
    onlyFor,
    ...latest(kept.extras?.progress),
    outcome: { state: kept.state, attempt, result, reason, error, hasChildren },
  };
}

function latest(progress: Uint8Array | undefined): Pick<MessageNews, "progress" | "mayRepeat"> | undefined {
  return progress && { progress, mayRepeat: true };
}
