import { reserveStartOf } from "@coterie/state-machine/internal";
import { usesReserve } from "./capacity/reserve.ts";
import type { Steps } from "./collections.ts";
import type { Result } from "./commands.ts";
import { release } from "./delivery/dispatch.ts";
import { type AcknowledgeLate, acknowledgeLate } from "./delivery/late-acknowledgements.ts";
import { type CancelId, cancelById, cancelMessage } from "./find-by-id.ts";
import { type FlowPut, putFlows } from "./flows/flows.ts";
import type { Report } from "./history/recorder.ts";
import { limits } from "./limits.ts";
import type { Message } from "./message.ts";
import { type PutBatch, putBatch } from "./puts/put-batch.ts";
import type { Queue } from "./queue.ts";
import { mayMove, moveMessage } from "./retries/moves.ts";
import { type Declare, declare } from "./sessions/declarations.ts";
import { closeSession } from "./sessions/leases.ts";
import type { State } from "./state.ts";

/** Commands of operators. */
export type Operation = { readonly queue: string; readonly version: 2 } & (
  | { readonly type: "pause"; readonly isPaused: boolean }
  | { readonly type: "delete-messages"; readonly ids: readonly number[] }
  | { readonly type: "move-messages"; readonly ids: readonly number[]; readonly to: string }
  | {
      readonly type: "reschedule";
      readonly ids: readonly number[];
      readonly delayMs: number;
      readonly dueOrder?: number;
      readonly at?: number;
    }
);

/**
 * A delay that ends earlier than the log time says, unless the message has another `availableAt` by now. Since version 5, the delay
 * also changes to shifted time. It then needs a `dueWall` on which all members agree.
 */
export type Shortened = readonly [id: number, availableAt: number, leftMs: number, dueWall?: number];

/**
 * The other commands of version 3. In addition, `put`, `publish` and `open-queue` may have `version: 3`. `upgrade` only records
 * that all members support this version.
 */
type Version3 = { readonly version: 3 } & (
  | { readonly type: "upgrade" }
  | { readonly type: "put-flows"; readonly flows: readonly (readonly FlowPut[])[]; readonly at: number }
  | { readonly type: "shorten-delays"; readonly delays: readonly Shortened[] }
  /** Like `reschedule`, but the message leaves its place among those of its key until it is due. */
  | {
      readonly type: "set-aside";
      readonly queue: string;
      readonly id: number;
      readonly delayMs: number;
      readonly dueOrder?: number;
      readonly at: number;
    }
);

export type Addition =
  | Version3
  | Report
  | CancelId
  | PutBatch
  | Declare
  | AcknowledgeLate
  /** After a restore or a recovery: continues the ids beyond `to`, and ends all sessions. Repeating it has no effect. */
  | { readonly type: "jump"; readonly version: 8; readonly to: number }
  /** Deletes a message. A held message stays until its delivery ends, and its consumer is told. */
  | { readonly type: "cancel-message"; readonly version: 7; readonly queue: string; readonly id: number }
  /** Discards the outdated ids of queues that get no more puts. */
  | { readonly type: "forget-ids"; readonly version: 4 }
  /** Changes how all later commands treat delays, expired messages and the messages of lost sessions. */
  | { readonly type: "upgrade"; readonly version: 5 }
  /** Brings all delays in shifted time forward, by up to `lostMs`. */
  | { readonly type: "skip-downtime"; readonly version: 5; readonly lostMs: number; readonly at: number }
  /** Sets the group's limit for messages and remembered ids together. */
  | {
      readonly type: "limit";
      readonly version: 5 | 11;
      readonly bytesMax: number;
      readonly steadyBytes?: number;
    }
  /** Lets the limits of queues and of their ids follow the group's limit, and keeps room for replies. */
  | { readonly type: "upgrade"; readonly version: 6 }
  /** Only records that all members support this version. `put`, `publish`, `put-flows` and `open-queue` may also have it. */
  | { readonly type: "upgrade"; readonly version: 7 }
  /** Includes version 5, and replaces its rules for the messages of lost sessions. */
  | { readonly type: "upgrade"; readonly version: 8 }
  /** Includes version 8. Adds the reserve for running work, and lets dead letters expire. */
  | { readonly type: "upgrade"; readonly version: 9 }
  /** Includes version 9. Any other command of version 10 has the same effect. */
  | { readonly type: "upgrade"; readonly version: 10 }
  /** Includes version 10. The other commands of version 11 must follow it. */
  | { readonly type: "upgrade"; readonly version: 11 }
  /** Includes all earlier versions but 6. Changes the effects of existing commands. */
  | { readonly type: "upgrade"; readonly version: 12 }
  /** Includes version 12. Gives `dueOrder` its effect. */
  | { readonly type: "upgrade"; readonly version: 13 };

const additions = new Set<string>([
  "upgrade",
  "put-flows",
  "put-batch",
  "jump",
  "declare",
  "acknowledge-late",
  "shorten-delays",
  "set-aside",
  "cancel-message",
  "cancel-id",
  "report",
  "forget-ids",
  "skip-downtime",
  "limit",
] satisfies Addition["type"][]);

export function isAddition(command: { readonly type: string }): command is Addition {
  return additions.has(command.type);
}

export function* performAddition(state: State, command: Addition, index: number): Steps<Result> {
  switch (command.type) {
    case "upgrade":
      if (command.version === 5) allowManyJudges(state);
      if (command.version === 8) dismissJudges(state);
      if (command.version === 9) beginVersion9(state);
      if (command.version === 6) state.followsQuota = true;
      if (command.version >= 11) state.isVersion11 = true;
      if (command.version >= 12) beginVersion12(state);
      if (command.version >= 13) state.isVersion13 = true;
      return { values: [] };
    case "forget-ids":
      for (const queue of state.queues.values()) yield* forgetIds(state, queue);
      return { values: [] };
    case "cancel-message":
      return cancel(state, command.queue, command.id);
    case "cancel-id":
      return cancelById(state, command);
    case "declare":
      return declare(state, command, index);
    case "acknowledge-late":
      return acknowledgeLate(state, command);
    case "jump":
      return jump(state, command.to);
    case "report":
      return state.history.report(command);
    case "skip-downtime":
      state.timers.skip(state.time, command.at, command.lostMs);
      return { values: [] };
    case "limit":
      state.quota = command.bytesMax;
      // The default limit only tells a cluster to manage the limit again.
      if (command.version === 11) state.steadyBytes = command.steadyBytes;
      else if (command.bytesMax !== limits.bytesMax) state.steadyBytes &&= command.bytesMax;
      if (state.reserveStart !== undefined) placeReserve(state);
      return { values: [] };
    case "put-batch":
      return putBatch(state, command);
    case "put-flows":
      return putFlows(state, command.flows, command.at, usesReserve(command));
    case "shorten-delays":
      for (const [id, availableAt, leftMs, dueWall = 0] of command.delays) {
        const message = state.messages.get(id);
        if (message?.session !== 0 || message.availableAt !== availableAt) continue;
        const delay = state.until(leftMs > 0 ? Math.min(availableAt, state.time + leftMs) : 0);
        state.update(message, state.hasManyJudges ? { ...delay, dueWall } : delay);
        state.collections.makeRoom();
        yield;
      }
      return { values: [] };
    case "set-aside": {
      const queue = state.queues.get(command.queue);
      if (queue === undefined) return { refused: "no-queue", queue: command.queue };
      if (queue.settings.forwards !== undefined) return { refused: "elsewhere", queue: queue.name };
      const delay = { ...state.after(command.delayMs), dueOrder: state.dueOrderOf(command) };
      return yield* changeWaiting(state, queue, [command.id], (message) => {
        if (delay.availableAt === 0) state.update(message, delay);
        else state.add(message, { ...message, ...delay, isAside: true });
      });
    }
  }
}

function* forgetIds({ time, collections }: State, { memories, ownIds }: Queue): Steps {
  for (const [ids, forMs] of Object.values(memories))
    if (ids.areOutdated(time, forMs)) ids.rotate(time, forMs);
  for (let i = 0; i < limits.stepMax && ownIds?.areOutdated(time); i++) {
    ownIds.deleteFirst();
    collections.makeRoom();
    yield;
  }
}

function beginVersion9(state: State): void {
  if (!state.isVersion8) dismissJudges(state);
  placeReserve(state);
}

export function beginVersion10(state: State): void {
  if (state.reserveStart === undefined) beginVersion9(state);
  state.isVersion10 = true;
}

function beginVersion12(state: State): void {
  state.isVersion12 = true;
  // A queue may have dropped an option that a running worker declares.
  for (const name of [...state.queues.keys()].sort()) state.toReview.add(name);
}

function placeReserve(state: State): void {
  state.reserveStart = reserveStartOf(state.bytesMax, state.usedBytes, state.reserveStart);
}

function jump(state: State, to: number): Result {
  if (to === state.jumpedTo) return { values: [] };
  state.jumpedTo = to;
  state.lastId = Math.max(state.lastId, to);
  // A consumer that is still running remembers deliveries that the group has forgotten. Its messages are not to blame.
  for (const session of [...state.sessions.values()]) closeSession(state, session, false);
  return { values: [] };
}

function cancel(state: State, queue: string, id: number): Result {
  if (!state.queues.has(queue)) return { refused: "no-queue", queue };
  const message = state.messages.get(id);
  if (message?.queue !== queue) return { values: [] };
  cancelMessage(state, message);
  return { values: [id] };
}

function allowManyJudges(state: State): void {
  state.hasManyJudges = true;
  for (const name of [...state.queues.keys()].sort()) {
    const queue = state.queues.get(name)!;
    queue.judge = 0;
    state.touched.add(queue);
  }
}

function dismissJudges(state: State): void {
  allowManyJudges(state);
  state.isVersion8 = true;
  for (const session of state.sessions.values()) if (session.judges !== null) release(state, session);
}

export function isOperation(command: object): command is Operation {
  return "version" in command && command.version === 2;
}

/** Returns the ids of the messages that were changed. */
export function* operate(state: State, operation: Operation): Steps<Result> {
  const queue = state.queues.get(operation.queue);
  if (queue === undefined) return { refused: "no-queue", queue: operation.queue };
  // Messages for another cluster must leave in the order of their numbers, so none of them may be held back.
  const holdsBack = operation.type === "reschedule" || (operation.type === "pause" && operation.isPaused);
  if (holdsBack && queue.settings.forwards !== undefined) return { refused: "elsewhere", queue: queue.name };
  switch (operation.type) {
    case "pause":
      queue.isPaused = operation.isPaused;
      state.limited.onChange(queue);
      state.touched.add(queue);
      return { values: [] };
    case "delete-messages":
      return yield* changeWaiting(state, queue, operation.ids, (message) => state.delete(message));
    case "move-messages": {
      const { to, ids } = operation;
      if (!state.queues.has(to)) return { refused: "no-queue", queue: to };
      return yield* changeWaiting(
        state,
        queue,
        to === queue.name ? [] : ids,
        (message) => moveMessage(state, message, to),
        (message) => mayMove(message, to),
      );
    }
    case "reschedule": {
      const delay = { ...state.after(operation.delayMs), dueOrder: state.dueOrderOf(operation) };
      return yield* changeWaiting(state, queue, operation.ids, (message) => state.update(message, delay));
    }
  }
}

/** Skips messages that are held or not in this queue. Begins with the oldest, so that messages with a key stay in order. */
function* changeWaiting(
  state: State,
  queue: Queue,
  ids: readonly number[],
  change: (message: Message) => void,
  isWanted: (message: Message) => boolean = () => true,
): Steps<Result> {
  const values: number[] = [];
  for (const id of [...new Set(ids)].sort((a, b) => a - b)) {
    const message = state.messages.get(id);
    if (message?.queue !== queue.name || message.session !== 0 || !isWanted(message)) continue;
    change(message);
    values.push(id);
    state.collections.makeRoom();
    yield;
  }
  return { values };
}
