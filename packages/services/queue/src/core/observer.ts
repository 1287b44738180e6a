import type { Message } from "./message.ts";

/** How an attempt has ended. `lost`: with its session, so its duration is unknown. */
export type AttemptEnd = "completed" | "failed" | "lost";

/** Follows the messages while commands are applied. It is no part of the state, so it must neither change the state nor throw. */
export interface StateObserver {
  /** Called before the command with this log index is applied. */
  onCommand(index: number): void;
  /** Called before a record is replaced. */
  onChange(before: Message | undefined, after: Message | undefined): void;
  /** Called while the message is still held. An attempt that was returned, postponed or cancelled has no such end. */
  onAttemptEnded(message: Message, end: AttemptEnd): void;
}
