import { InvalidArgumentError, InvalidHistoryError, TooLargeError } from "../errors.ts";
import { assertReplicaId, type ReplicaId, show } from "../replica.ts";
import { cellsOf } from "../vector/cells.ts";
import type { ReadonlyVersionVector } from "../vector/version-vector.ts";

/** One event of an execution, as a process logged it. */
export interface LoggedEvent {
  readonly process: ReplicaId;
  /** The event's stamp; its entry for `process` is the event's number. */
  readonly clock: ReadonlyVersionVector;
  /** A description for the reader. */
  readonly label?: string;
}

/** Maximum number of events. Larger diagrams are unreadable. */
export const eventsMax = 10_000;

/** An event with its position in the execution. */
export interface PlacedEvent {
  readonly index: number;
  readonly process: ReplicaId;
  readonly number: number;
  readonly clock: ReadonlyVersionVector;
  readonly label: string;
  /** Length of the longest causal chain that ends here. */
  readonly level: number;
  /** The logged events of other processes that this event learned about directly. */
  readonly causes: readonly PlacedEvent[];
}

/** An execution, reconstructed from its log. */
export interface History {
  /** In order of first appearance in the log. */
  readonly processes: readonly ReplicaId[];
  /** In causal order. */
  readonly events: readonly PlacedEvent[];
}

/** Reconstructs messages from an unordered or incomplete log. Throws `InvalidHistoryError` for contradicting stamps. */
export function historyOf(log: readonly LoggedEvent[]): History {
  if (!Array.isArray(log))
    throw new InvalidArgumentError(`A log must be an array of events, not ${show(log)}.`);
  if (log.length > eventsMax)
    throw new TooLargeError(
      `A diagram can show at most ${eventsMax} events; the log has ${log.length}. Select a part of it.`,
    );
  const placed = new Map<ReplicaId, PlacedEvent[]>();
  const numberedEvents = log.map(numbered);
  for (const { process } of numberedEvents) placed.set(process, []);
  const events: PlacedEvent[] = [];
  for (const event of inCausalOrder(numberedEvents)) {
    const next = place(event, placed);
    placed.get(event.process)!.push(next);
    events.push(next);
  }
  return { processes: [...placed.keys()], events };
}

type Numbered = Omit<PlacedEvent, "level" | "causes">;

/** Sorts events by the sum of their stamp's entries, then by process. The sum grows along every causal path. */
function inCausalOrder(events: readonly Numbered[]): Numbered[] {
  return events
    .map((event) => ({ ...event, sum: sumOf(event.clock) }))
    .sort((a, b) => a.sum - b.sum || (a.process < b.process ? -1 : Number(a.process > b.process)));
}

function numbered(event: LoggedEvent, index: number): Numbered {
  if (event === null || typeof event !== "object")
    throw new InvalidArgumentError(
      `Event ${index} of the log must be { process, clock, label }, not ${show(event)}.`,
    );
  const { process, clock, label } = event;
  assertReplicaId(process);
  cellsOf(clock);
  const number = clock.get(process);
  if (number === 0)
    throw new InvalidHistoryError(`its stamp has no entry for its own process ${show(process)}.`, index);
  return { index, process, number, clock, label: String(label ?? "") };
}

function sumOf(clock: ReadonlyVersionVector): number {
  let sum = 0;
  for (const { counter } of clock) sum += counter;
  return sum;
}

function place(event: Numbered, placed: ReadonlyMap<ReplicaId, readonly PlacedEvent[]>): PlacedEvent {
  const previous = placed.get(event.process)!.at(-1);
  if (previous !== undefined) assertFollows(event, previous);
  const learnt = [...event.clock]
    .filter(({ id, counter }) => id !== event.process && counter > (previous?.clock.get(id) ?? 0))
    .map(({ id, counter }) => placed.get(id)?.findLast(({ number }) => number <= counter))
    .filter((cause) => cause !== undefined);
  for (const cause of learnt) assertFollows(event, cause);
  const causes = learnt.filter(
    (cause) =>
      !(previous?.clock.has(cause.process, cause.number) ?? false) &&
      learnt.every((other) => other === cause || !other.clock.has(cause.process, cause.number)),
  );
  const level = Math.max(0, ...[previous, ...causes].map((cause) => (cause?.level ?? -1) + 1));
  return { ...event, level, causes };
}

function assertFollows(event: Numbered, cause: PlacedEvent): void {
  if (event.clock.dominates(cause.clock)) return;
  const what =
    event.process === cause.process
      ? `its stamp is not later than that of event ${cause.index}, the previous event of ${show(event.process)}.`
      : `its stamp includes event ${cause.index}, but not everything that event ${cause.index} knew.`;
  throw new InvalidHistoryError(what, event.index);
}
