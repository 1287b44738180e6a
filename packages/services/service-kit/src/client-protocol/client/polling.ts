import { sleep, withoutContext } from "@coterie/node-kit";
import type { Link } from "./link.ts";
import type { CallOptions } from "./open-calls.ts";

export interface Polling<News> {
  /** Ends the polling. */
  readonly signal: AbortSignal;
  /** The pause after a poll has failed. */
  readonly retryMs: number;
  /** The pause after an answer. Default: until the end of the turn, so that the poll shares a frame with the calls that the answer causes. */
  readonly pauseMs?: number;
  /** Makes one call with these options. */
  readonly poll: (options: CallOptions) => Promise<News>;
  /** Gets each answer that arrives before the signal is aborted. It may call `stop` to end the polling. */
  readonly take?: (news: News, stop: () => void) => void;
}

/**
 * Repeats a poll until the polling ends or the link stops. The polls run outside the caller's context, and do not keep the process
 * running. Rejects only if `take` throws.
 */
export function keepPolling<News>(link: Link, polling: Polling<News>): Promise<void> {
  const { signal, retryMs, pauseMs = 0, poll, take } = polling;
  const options = { signal, isPoll: true, isBackground: true };
  let isStopped = false;
  const stop = (): void => {
    isStopped = true;
  };
  const isOver = (): boolean => isStopped || signal.aborted || link.stopped.aborted;
  return withoutContext(async () => {
    while (!isOver()) {
      const answer = await poll(options).then(
        (news) => ({ news }),
        () => undefined,
      );
      if (answer && !signal.aborted) take?.(answer.news, stop);
      const ms = answer ? pauseMs : retryMs;
      if (!isOver()) await sleep(link.clock, ms, ms > 0 ? signal : undefined).catch(() => {});
    }
  });
}
