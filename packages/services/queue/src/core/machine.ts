import { type ByteCodec, type LogPosition, type StateMachine, values } from "@coterie/state-machine";
import { bytesOf } from "./body.ts";
import { shownSettings } from "./capacity/quota.ts";
import type { Steps } from "./collections.ts";
import type { Answer, Command, CommandOf, Peeked, Query, Result } from "./commands.ts";
import { consume, endTimers, settle } from "./delivery/deliveries.ts";
import { applyKeyLimits, dispatch, removeConsumer } from "./delivery/dispatch.ts";
import { askHistory, type HistoryQuery, isHistoryQuery } from "./history/queries.ts";
import { countsOf, type Inspection, inspect, isInspection } from "./inspection.ts";
import { limits } from "./limits.ts";
import { isSkippable, type Message } from "./message.ts";
import {
  type Addition,
  beginVersion10,
  isAddition,
  isOperation,
  type Operation,
  operate,
  performAddition,
} from "./operations.ts";
import { urgencyOf } from "./overload.ts";
import { endForwarded, receive } from "./puts/forwarding.ts";
import { move, openQueue, publish, purge, put, removeQueue } from "./puts/puts.ts";
import type { Queue } from "./queue.ts";
import { needsSignOfLife } from "./retries/suspects.ts";
import type { Session } from "./session.ts";
import { changeSettings, reviewSettings } from "./sessions/declarations.ts";
import { closeSession, endSessions, openSession, renew } from "./sessions/leases.ts";
import type { Change } from "./settings/origins.ts";
import { readSnapshot, writeSnapshot } from "./snapshot.ts";
import { State } from "./state.ts";

/** The state machine of a group's queues, wherever it keeps its state. */
export class QueuesMachine {
  readonly commands: ByteCodec<Command> = values<Command>();
  readonly results: ByteCodec<Result> = values<Result>();
  /** Version 1: `purge` and `move` of messages with keys. Version 2: `Operation`. Versions 3 to 13: `Addition`. */
  readonly version = 13;
  state: State = new State();
  /** The number of the latest delivery passed to `onDelivered`. A restored snapshot may contain older and newer deliveries. */
  #reported = 0;
  /** Called once for each delivery that has not ended by the time this member learns of it. */
  onDelivered: (message: Message) => void = () => {};
  /** Called when a delivery has ended because it took longer than `holdMsMax`. */
  onOverdue: (message: Message) => void = () => {};
  /** Called when a held message was cancelled, perhaps more than once. */
  onCancelled: (message: Message) => void = () => {};
  /** Called when a held message was superseded and should not start, perhaps more than once. */
  onSuperseded: (message: Message) => void = () => {};
  /** Called when a message has become a dead letter, or was deleted in place of that. */
  onDied: (message: Message, reason: string) => void = () => {};
  /** Called when an override that a definition had suspended is in force again. */
  onOverrideReturned: (queue: string, option: string) => void = () => {};
  /** Called when the state was replaced. Deliveries may have ended without a call of `onOverdue`. */
  onRestored: () => void = () => {};
  /** Called after each command with its index, and when the state was replaced. */
  onChange: (index?: number) => void = () => {};
  readonly urgencyOf?: typeof urgencyOf = urgencyOf;

  versionOf(command: Command | Operation | Addition): number {
    return "version" in command ? command.version! : 0;
  }

  apply(command: Command | Operation | Addition, at: LogPosition): Result {
    const steps = this.stepsOf(command, at);
    for (;;) {
      const step = steps.next();
      if (step.done) return step.value;
    }
  }

  /** Applies a command. It pauses only between the messages of timers, deliveries and bulk changes, never within a put. */
  protected *stepsOf(command: Command | Operation | Addition, { index, time }: LogPosition): Steps<Result> {
    const state = this.state;
    state.time = time;
    state.wall = ("at" in command && command.at) || 0;
    state.isUpgraded ||= this.versionOf(command) >= 3;
    state.isVersion7 ||= this.versionOf(command) >= 7;
    state.delivered = [];
    state.overdue = [];
    state.died = [];
    state.cancelled = [];
    if (state.superseded.length > 0) state.superseded = [];
    state.passedOver = 0;
    if (state.changedOutgoing.size > 0) state.changedOutgoing.clear();
    state.observer?.onCommand(index);
    state.history.onCommand();
    endSessions(state);
    yield* endTimers(state);
    if (!state.isVersion10 && this.versionOf(command) >= 10) beginVersion10(state);
    const result = yield* performAny(state, command, index);
    if (state.toReview.size > 0) yield* reviewSettings(state);
    yield* dispatch(state);
    if (state.isVersion7) yield* state.history.archive.trim();
    for (const message of state.overdue) this.onOverdue(message);
    for (const { message, reason } of state.died) this.onDied(message, reason);
    for (const { queue, option } of state.returnedOverrides.splice(0)) this.onOverrideReturned(queue, option);
    this.#report(state.delivered);
    for (const message of state.cancelled) this.onCancelled(message);
    for (const message of state.superseded) this.onSuperseded(message);
    this.onChange(index);
    return result;
  }

  query(query: Query | Inspection | HistoryQuery): Answer {
    if (isHistoryQuery(query)) return askHistory(this.state, query) as unknown as Answer;
    return isInspection(query) ? (inspect(this.state, query) as Answer) : ask(this.state, query);
  }

  digest(): string {
    const { lastId, turn, bytes, messages, sessions } = this.state;
    return [lastId, turn, bytes, messages.size, sessions.size].join();
  }

  snapshot(): Iterable<Uint8Array> {
    return writeSnapshot(this.state);
  }

  /** Continues with another state. */
  protected replace(state: State): void {
    state.observer = this.state.observer;
    this.state = state;
    this.onRestored();
    const { held } = state;
    this.#report(held);
    for (const message of held) if (message.isCancelled) this.onCancelled(message);
    for (const message of held) if (isSkippable(message)) this.onSuperseded(message);
    this.onChange();
  }

  #report(deliveries: readonly Message[]): void {
    for (const message of deliveries) {
      if (message.turn <= this.#reported) continue;
      // A suspect may be delivered to a session that ends later in the same command.
      if (!this.state.sessions.has(message.session)) continue;
      this.#reported = message.turn;
      this.onDelivered(message);
    }
  }
}

/** The state machine with its state in memory. */
export class Machine extends QueuesMachine implements StateMachine<Command, Result, Query, Answer> {
  readonly restoresInPieces = true;

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.replace(await readSnapshot(chunks));
  }
}

function* performAny(state: State, command: Command | Operation | Addition, index: number): Steps<Result> {
  if (isAddition(command)) return yield* performAddition(state, command, index);
  return isOperation(command) ? yield* operate(state, command) : yield* perform(state, command, index);
}

function* perform(state: State, command: Command, index: number): Steps<Result> {
  if (command.type === "open-queue") return yield* performOpening(state, command);
  if (command.type === "receive") return receive(state, command);
  if (command.type === "open") {
    // The log index serves as a unique session id.
    const session = openSession(state, index, command);
    if (session && command.supports) session.supports = command.supports;
    return session
      ? { values: [session.id, ...renewalHintOf(state, session)] }
      : { refused: "full", what: "sessions", limit: limits.sessionsMax };
  }
  if (command.type === "publish") return publish(state, command);
  if (command.type === "tick") return { values: [] };
  const queue = "queue" in command ? state.queues.get(command.queue) : undefined;
  if ("queue" in command && queue === undefined) return { refused: "no-queue", queue: command.queue };
  return "session" in command
    ? yield* performInSession(state, command)
    : yield* performOnQueue(state, command, queue!);
}

function* performOpening(state: State, command: CommandOf<"open-queue">): Steps<Result> {
  const { settings, defaults } = command;
  const current = state.queues.get(command.queue)?.settings;
  const hasOrigins =
    state.isVersion11 &&
    current !== undefined &&
    (current.forwards ?? defaults.forwards) === undefined &&
    ("reset" in settings || (settings.declared ?? current.declared) !== undefined);
  const { reset: _, ...plain } = settings as Change;
  const result: Result = hasOrigins ? { values: [] } : openQueue(state, { ...command, settings: plain });
  if (result.refused !== undefined) return result;
  const queue = state.queues.get(command.queue)!;
  if (hasOrigins) yield* changeSettings(state, queue, command.settings);
  else {
    yield* queue.sortLine();
    if ("keyConcurrencyMax" in settings) yield* applyKeyLimits(state, queue);
  }
  return result;
}

/** A log may have these commands without a version even after version 10, whose rules version 0 does not know. */
function stepVersionOf(state: State, { version }: CommandOf<"purge" | "move">): number | undefined {
  return state.isVersion10 ? 1 : version;
}

function* performOnQueue(
  state: State,
  command: CommandOf<"put" | "remove-queue" | "purge" | "move" | "forwarded">,
  queue: Queue,
): Steps<Result> {
  switch (command.type) {
    case "put":
      return put(state, queue, command);
    case "remove-queue":
      return removeQueue(state, queue);
    case "purge":
      return yield* purge(state, queue, stepVersionOf(state, command));
    case "forwarded":
      return yield* endForwarded(state, queue, command.upTo);
    case "move": {
      const to = state.queues.get(command.to);
      return to
        ? yield* move(state, queue, to, stepVersionOf(state, command), command.afterId)
        : { refused: "no-queue", queue: command.to };
    }
  }
}

function* performInSession(
  state: State,
  command: Extract<Command, { readonly session: number }>,
): Steps<Result> {
  const session = state.sessions.get(command.session);
  if (session === undefined) return { refused: "session" };
  switch (command.type) {
    case "renew":
      renew(state, session);
      if (command.supports) session.supports = command.supports;
      // The node compares this number with its own copy of the state, to notice that the copy has fallen behind.
      return { values: [state.turn, ...renewalHintOf(state, session)] };
    case "close":
      closeSession(state, session, false);
      return { values: [] };
    case "consume": {
      const { queue } = command;
      const isElsewhere = state.queues.get(queue)!.settings.forwards !== undefined;
      return isElsewhere ? { refused: "elsewhere", queue } : yield* consume(state, session, command);
    }
    case "cancel": {
      const consumer = session.consumers.get(command.consumer);
      if (consumer) removeConsumer(state, session, consumer);
      return { values: [] };
    }
    case "settle":
      return settle(state, session, command);
  }
}

/** A second value in the result of `open` and `renew` asks the consumer to renew again soon. */
function renewalHintOf(state: State, session: Session): number[] {
  return state.isVersion8 && needsSignOfLife(session, state.suspects) ? [1] : [];
}

function ask(state: State, query: Query): Answer {
  if (query.type === "queues") return [...state.queues.keys()];
  if (query.type === "find") {
    const message = state.messages.get(query.id);
    if (message === undefined) return null;
    const { queue, session, attempt, death } = message;
    return { queue, isHeld: session !== 0, attempt, death };
  }
  const queue = state.queues.get(query.queue);
  if (queue === undefined) return null;
  if (query.type === "peek") return queue.waiting(query.limit).map(peeked);
  return { counts: countsOf(queue), settings: shownSettings(state, queue) };
}

function peeked({ id, body, priority, key, subject, attempt, death }: Message): Peeked {
  return { id, body: bytesOf(body), priority, key, subject, attempt, death };
}
