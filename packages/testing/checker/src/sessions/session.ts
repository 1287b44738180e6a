import { describeValue, isId } from "../arguments.ts";
import { HistoryError } from "../errors.ts";
import { assertHistory, type History } from "../history/operation.ts";

/** The four session guarantees of Terry et al. 1994, which hold regardless of the replicas that a session uses. */
export type SessionGuarantee =
  /** A read sees the session's earlier writes. */
  | "read-your-writes"
  /** A read sees the writes that the session's earlier reads saw. */
  | "monotonic-reads"
  /** A read that sees a write also sees its session's earlier writes. */
  | "monotonic-writes"
  /** A read that sees a write also sees the writes that its session had read before. */
  | "writes-follow-reads";

/** One completed operation of a session. */
export interface SessionOperation<Action> {
  /** Index in the history. */
  readonly index: number;
  readonly action: Action;
}

/**
 * Returns the completed operations of each session (process) on each object, in order. Operations with unknown outcome give no
 * guarantees. Throws `HistoryError` for an action that `shape` does not accept.
 */
export function sessionsOf<Input, Output, Action extends { readonly object: string | number }>(
  history: History<Input, Output>,
  actionOf: (input: Input, output: Output) => Action | undefined,
  shape: { accepts(action: Action): boolean; readonly usage: string },
): SessionOperation<Action>[][] {
  assertHistory(history);
  const completed = history
    .flatMap((operation, index) => (operation.outcome === "ok" ? [{ index, operation }] : []))
    .sort((a, b) => a.operation.invokedAt - b.operation.invokedAt || a.index - b.index);
  const sessions = new Map<string, SessionOperation<Action>[]>();
  for (const { index, operation } of completed) {
    const action = actionOf(operation.input, operation.output);
    if (action === undefined) continue;
    if (!isId(action?.object) || !shape.accepts(action))
      throw new HistoryError(`its action must be ${shape.usage}, not ${describeValue(action)}`, {
        operation: index,
      });
    const place = JSON.stringify([operation.process, action.object]);
    const entry = { index, action };
    if (!sessions.get(place)?.push(entry)) sessions.set(place, [entry]);
  }
  return [...sessions.values()];
}

/** Returns a function that tells whether an operation belongs to these sessions. */
export function inSessions(
  sessions: readonly (readonly SessionOperation<unknown>[])[],
): (index: number) => boolean {
  const indexes = new Set(sessions.flat().map(({ index }) => index));
  return (index) => indexes.has(index);
}

/** Every guarantee relates two operations of a session. Returns the gap of a check that saw no such pair. */
export function sessionGap(sessions: readonly (readonly unknown[])[]): string | undefined {
  if (sessions.some((session) => session.length > 1)) return undefined;
  return "any guarantee: no process completed two operations on one object";
}
