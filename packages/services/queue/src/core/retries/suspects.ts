// The search for a message that crashes its consumers, since version 8. A message that was lost is _watched_ in its next attempt,
// until it has run for longer than it had at the crash. _Suspects_, which were lost twice, start in groups, each in a session without
// watched messages. Each crash narrows the group, and only suspects ever wait. INTERNALS.md has the reasons.
import { attemptsMaxOf, type Losses, type Message } from "../message.ts";
import { type Consumer, isSilent, type Session } from "../session.ts";
import type { QueueSettings } from "../settings/settings.ts";
import { type Tree, tree } from "../tree.ts";

/** The loss at which a message becomes a suspect. */
const suspectFrom = 2;
/** A first loss is no failure, unless a program allows fewer attempts than this. */
const lenientFrom = 5;
/** From this loss on, every loss counts, so the search ends even if it never separates the suspects. */
const guiltyFrom = 30;
/** The messages that were watched together in a crash start again in this many groups. */
const groups = 4;
const watchMsMin = 400;
/** A new process gets this time to add its consumers, so that the suspects of all its queues start in the right order. */
const startUpMs = 200;
/** After this time, the regular renewals are precise enough. */
const closeWatchMs = 10_000;
/** The patience of a new suspect. It triples with each further loss. */
const patienceMsMin = 700;
const patienceMsMax = 3_600_000;

const noLosses: Losses = {
  count: 0,
  uncounted: 0,
  isAccused: false,
  groupMax: 1,
  watchMs: 0,
  startedAt: 0,
  lostAt: 0,
};

/** Messages that were lost before version 8 have no record. */
function lossesOf({ losses, isSuspect }: Message): Losses {
  return losses ?? (isSuspect ? { ...noLosses, count: suspectFrom } : noLosses);
}

/** The log time of the latest renewal. A dead process keeps its session for a while, so only renewals show what it has survived. */
const aliveAt = ({ expiresAt, leaseMs }: Session): number => expiresAt - leaseMs - 1;

const isStarting = (session: Session): boolean => aliveAt(session) < (session.openedAt ?? 0) + startUpMs;

/** Must be called for each message that a session gets. */
export function watch(session: Session, { id, heldSince, losses }: Message): void {
  if (losses !== null && heldSince + losses.watchMs > aliveAt(session))
    session.watched.set(id, {
      since: heldSince,
      until: heldSince + losses.watchMs,
      groupMax: losses.groupMax,
    });
}

/** Must be called after each renewal. */
export function endWatches(session: Session): void {
  for (const [id, { until }] of session.watched) if (until <= aliveAt(session)) session.watched.delete(id);
}

/** Whether the session should renew again soon. `suspects` is the number that wait in the group. */
export function needsSignOfLife(session: Session, suspects: number): boolean {
  if (suspects > 0 && isStarting(session)) return true;
  for (const { since } of session.watched.values()) if (aliveAt(session) < since + closeWatchMs) return true;
  return false;
}

/** Whether a suspect can begin a group in this session, or join the group that begins now. */
function hasRoom({ watched }: Session, { groupMax }: Losses, time: number): boolean {
  for (const other of watched.values())
    if (other.since !== time || watched.size >= other.groupMax) return false;
  return watched.size < groupMax;
}

export interface Verdict {
  /** How many failures the loss adds. */
  readonly charged: number;
  readonly isSuspect: boolean;
  readonly losses: Losses;
}

/** Judges one message of a lost session. */
export function verdictOn(
  { time, solvedAt }: State,
  message: Message,
  session: Session,
  settings: QueueSettings,
): Verdict {
  const { held, watched, leaseMs } = session;
  const stored = lossesOf(message);
  // A guilty message explains the earlier losses of the others.
  const before = stored.lostAt <= solvedAt ? { ...noLosses, count: Math.min(stored.count, 1) } : stored;
  const count = before.count + 1;
  const isSuspect = count >= suspectFrom;
  const crowd = watched.has(message.id) ? watched.size : held.size;
  const isAccused = message.isSuspect && crowd === 1;
  const { lostAttemptsMax = lenientFrom } = settings;
  const isExcused = count === 1 && Math.min(attemptsMaxOf(message, settings), lostAttemptsMax) >= lenientFrom;
  // One accusation proves nothing, because a new message next to the suspect may have caused the crash.
  const charged =
    isAccused && before.isAccused
      ? Math.max(1, before.uncounted + 1 - suspectFrom)
      : Number((held.size === 1 && !isExcused) || count >= guiltyFrom);
  // Before a first loss, the process renews only at its regular times.
  const endedAt = isSuspect ? aliveAt(session) : Math.min(time, aliveAt(session) + leaseMs / 3);
  const ranMs = message.heldSince && Math.max(0, endedAt - message.heldSince);
  const losses: Losses = {
    count,
    uncounted: before.uncounted + 1 - charged,
    isAccused,
    groupMax: isSuspect ? Math.ceil(crowd / groups) : 0,
    watchMs: Math.max(watchMsMin + Math.ceil(1.5 * ranMs), isAccused ? before.watchMs : 0),
    startedAt: message.heldSince,
    lostAt: time,
  };
  return { charged, isSuspect, losses };
}

export type Suspect = Losses & { readonly id: number };

/** The message that started last before a crash is its likeliest cause. A job also starts later than the job that waits for it. */
const byLikelihood = (a: Suspect, b: Suspect): number => b.startedAt - a.startedAt || b.id - a.id;

/** The suspects that wait in one queue. There are no more than consumers have held, so the index stays in memory. */
export class Suspects {
  readonly #byLikelihood: Tree<Suspect> = tree(byLikelihood);
  readonly #byPatience: Tree<Suspect> = tree(
    (a, b) => a.count - b.count || a.lostAt - b.lostAt || a.id - b.id,
  );

  add(message: Message): void {
    const suspect = { ...lossesOf(message), id: message.id };
    this.#byLikelihood.set(suspect, undefined);
    this.#byPatience.set(suspect, undefined);
  }

  delete(message: Message): void {
    const suspect = { ...lossesOf(message), id: message.id };
    this.#byLikelihood.delete(suspect);
    this.#byPatience.delete(suspect);
  }

  get likeliest(): Suspect | undefined {
    return this.#byLikelihood.minKey();
  }

  /** A suspect that has waited long enough for this session, and now starts next to the watched messages. */
  overdueFor(session: Session, solvedAt: number): Suspect | undefined {
    const first = this.#byPatience.minKey();
    if (first === undefined) return undefined;
    const count = first.lostAt <= solvedAt ? suspectFrom : first.count;
    const patienceMs = Math.min(patienceMsMax, patienceMsMin * 3 ** (count - suspectFrom));
    return Math.max(first.lostAt, session.openedAt ?? 0) + patienceMs <= aliveAt(session) ? first : undefined;
  }
}

/** The parts of the state on which the choice of a suspect depends. */
interface State {
  readonly time: number;
  readonly solvedAt: number;
  readonly sessions: ReadonlyMap<number, Session>;
  readonly queues: ReadonlyMap<string, { readonly suspects: Suspects } & Availability>;
}

interface Availability {
  readonly takers: Tree<Consumer>;
  readonly isPaused: boolean;
  readonly opensAt: number;
}

export interface Trial {
  readonly suspect: Suspect;
  readonly consumer: Consumer;
}

/**
 * The suspect that a consumer of this queue should get if the queue's limits allow it, or a likelier suspect that the same session
 * can get from another queue. Changes nothing.
 */
export function nextTrial(state: State, queue: string): Trial | undefined {
  const { suspects, takers } = state.queues.get(queue)!;
  const { likeliest } = suspects;
  if (likeliest === undefined) return undefined;
  let overdue: Trial | undefined;
  for (const consumer of takers.keys()) {
    const session = state.sessions.get(consumer.session)!;
    if (isSilent(session, state.time)) continue;
    // A consumer that asks for a single message may not come back after the start.
    if (consumer.wants > 1 && isStarting(session)) continue;
    if (hasRoom(session, likeliest, state.time)) {
      const trial = likeliestFor(state, session, { suspect: likeliest, consumer });
      if (hasRoom(session, trial.suspect, state.time)) return trial;
    }
    const suspect = suspects.overdueFor(session, state.solvedAt);
    overdue ??= suspect && { suspect, consumer };
  }
  return overdue;
}

function likeliestFor(state: State, session: Session, first: Trial): Trial {
  let best = first;
  for (const consumer of session.consumers.values()) {
    const { suspects, takers, isPaused, opensAt } = state.queues.get(consumer.queue)!;
    const suspect = suspects.likeliest;
    if (suspect === undefined || isPaused || opensAt > state.time || !takers.has(consumer)) continue;
    if (byLikelihood(suspect, best.suspect) < 0) best = { suspect, consumer };
  }
  return best;
}
