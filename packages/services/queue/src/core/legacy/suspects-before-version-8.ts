// The rules for suspects before version 8, by which the log entries before the `upgrade` to that version replay.
// A judge is a session that is reserved for one suspect. It gets no other messages, and gets the suspect once it holds none.
import type { Sorted } from "../collections.ts";
import { limits } from "../limits.ts";
import type { Message } from "../message.ts";
import type { Queue } from "../queue.ts";
import { type Consumer, isSilent, type Session } from "../session.ts";

/** The parts of the state on which the choice depends. */
interface State {
  readonly time: number;
  readonly turn: number;
  readonly hasManyJudges: boolean;
  readonly sessions: ReadonlyMap<number, Session>;
  readonly messages: Sorted<number, Message>;
}

/** A lost message is charged with a failure if its session held no other message. */
export function earlierVerdictOn(
  state: State,
  { places }: Queue,
  message: Message,
  { held }: Session,
): { readonly charged: number } & Partial<Pick<Message, "isSuspect" | "wasLost">> {
  if (held.size === 1) return { charged: 1, isSuspect: true };
  // Each suspect occupies a whole session, so many suspects cost more than another crash.
  const areMany = held.size > limits.suspectsMax || places.suspect.size >= limits.suspectsMax;
  if (state.hasManyJudges && areMany && !message.wasLost) return { charged: 0, wasLost: true };
  return { charged: 0, isSuspect: true };
}

/** A consumer whose session is to become a judge. */
export interface Choice {
  readonly consumer: Consumer;
  /** A judge that still works on other messages, and is no longer needed. */
  readonly replaces?: Session;
}

/** The sessions that should become judges of this queue now, if its limits allow deliveries. Changes nothing. */
export function chooseJudges(state: State, queue: Queue): Choice[] {
  if (queue.places.suspect.size === 0 || queue.takers.size === 0) return [];
  if (!state.hasManyJudges) return queue.judge === 0 ? [{ consumer: soleJudge(state, queue) }] : [];
  const judges = [...queue.sessions.keys()].filter((session) => session.judges !== null);
  const own = judges.filter((session) => session.judges === queue.name);
  const busy = own.filter((session) => !oldestOf(state, session)?.isSuspect);
  // Half of the sessions remain for other messages. Every queue may have one judge, whatever other queues need.
  const room = Math.max(Math.ceil(queue.sessions.size / 2) - judges.length, own.length === 0 ? 1 : 0);
  let wanted = Math.min(room, queue.places.suspect.size - busy.length);
  if (wanted <= 0 && busy.length === 0) return [];
  busy.sort((a, b) => busySince(state, a) - busySince(state, b));
  const choices: Choice[] = [];
  for (const [session, consumer] of candidates(state, queue, wanted <= 0)) {
    if (wanted-- > 0) choices.push({ consumer });
    else if (busy.length > 0 && session.held.size === 0) choices.push({ consumer, replaces: busy.shift()! });
    else break;
  }
  return choices;
}

/** Before version 5, a queue has one judge. */
function soleJudge(state: State, queue: Queue): Consumer {
  for (const consumer of queue.takers.keys())
    if (state.sessions.get(consumer.session)!.held.size === 0) return consumer;
  return queue.takers.minKey()!;
}

/** Sessions that can get a suspect, the best judge first. A session with an old delivery may be in the middle of a long job. */
function candidates(state: State, queue: Queue, onlyIdle: boolean): [Session, Consumer][] {
  const found = new Map<Session, Consumer>();
  for (const consumer of queue.takers.keys()) {
    const session = state.sessions.get(consumer.session)!;
    if (found.has(session) || isSilent(session, state.time) || (onlyIdle && session.held.size > 0)) continue;
    found.set(session, consumer);
  }
  return [...found].sort(([a], [b]) => busySince(state, b) - busySince(state, a));
}

/** The number of the oldest delivery that the session holds. For an idle session, a number that is higher than all others. */
function busySince(state: State, session: Session): number {
  return oldestOf(state, session)?.turn ?? state.turn + 1;
}

function oldestOf(state: State, { held }: Session): Message | undefined {
  const [id] = held;
  return id === undefined ? undefined : state.messages.get(id);
}
