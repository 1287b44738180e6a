// Lets a session tell its transaction that operations may arrive shortly after the work function has returned.
import type { Perform } from "./participant.ts";

/**
 * Delays the vote until a turn of the event loop has passed without operations. Then calls `check`, which may add one.
 * All sessions of a transaction have the same function.
 */
export type BeforeVote = (check: () => void) => void;

const key: unique symbol = Symbol("beforeVote");
type Extended = Perform & { [key]?: BeforeVote | undefined };

export function withBeforeVote(perform: Perform, beforeVote: BeforeVote | undefined): Perform {
  (perform as Extended)[key] = beforeVote;
  return perform;
}

export function beforeVoteOf(perform: Perform): BeforeVote | undefined {
  return (perform as Extended)[key];
}
