import type { Result } from "./commands.ts";
import type { Message } from "./message.ts";
import type { Queue } from "./queue.ts";
import { fresh, type State } from "./state.ts";

/**
 * Commands of operators. They are not part of `Command`, because that type is public: programs may pass logs with the types of
 * an earlier release.
 */
export type Operation = { readonly queue: string; readonly version: 2 } & (
  | { readonly type: "pause"; readonly isPaused: boolean }
  | { readonly type: "delete-messages"; readonly ids: readonly number[] }
  | { readonly type: "move-messages"; readonly ids: readonly number[]; readonly to: string }
  | { readonly type: "reschedule"; readonly ids: readonly number[]; readonly delayMs: number }
);

export function isOperation(command: object): command is Operation {
  return "version" in command && command.version === 2;
}

/** Returns the ids of the messages that were changed. */
export function operate(state: State, operation: Operation): Result {
  const queue = state.queues.get(operation.queue);
  if (queue === undefined) return { refused: "no-queue", queue: operation.queue };
  // Messages for another cluster must leave in the order of their numbers, so none of them may be held back.
  const holdsBack = operation.type === "reschedule" || (operation.type === "pause" && operation.isPaused);
  if (holdsBack && queue.settings.forwards !== undefined) return { refused: "elsewhere", queue: queue.name };
  switch (operation.type) {
    case "pause":
      queue.isPaused = operation.isPaused;
      state.touched.add(queue);
      return { values: [] };
    case "delete-messages":
      return changeWaiting(state, queue, operation.ids, (message) => state.change(message, undefined));
    case "move-messages": {
      const { to, ids } = operation;
      if (!state.queues.has(to)) return { refused: "no-queue", queue: to };
      return changeWaiting(state, queue, to === queue.name ? [] : ids, (message) =>
        state.add(message, { ...message, ...fresh, queue: to, death: null }),
      );
    }
    case "reschedule": {
      const availableAt = operation.delayMs > 0 ? state.time + operation.delayMs : 0;
      return changeWaiting(state, queue, operation.ids, (message) =>
        state.change(message, { ...message, availableAt }),
      );
    }
  }
}

/** Skips messages that are held or not in this queue. Begins with the oldest, so that messages with a key stay in order. */
function changeWaiting(
  state: State,
  queue: Queue,
  ids: readonly number[],
  change: (message: Message) => void,
): Result {
  const values: number[] = [];
  for (const id of [...new Set(ids)].sort((a, b) => a - b)) {
    const message = state.messages.get(id);
    if (message?.queue !== queue.name || message.session !== 0) continue;
    change(message);
    values.push(id);
  }
  return { values };
}
