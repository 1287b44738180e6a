import type { Cursor } from "../sequence/cursor.ts";

/** A writer's selection in a text. */
export interface Place {
  readonly anchor: Cursor;
  readonly head: Cursor;
}

/** What a writer tells other writers about themselves. */
export interface Person {
  readonly name: string;
  /** Any CSS color. */
  readonly color: string;
}

export type Presence = Person & Partial<Place>;

/** Shares the presence of all writers. Implement it with a few lines around `createAwareness`, or use a server's client. */
export interface PresenceChannel {
  /** The presence of each writer, by replica id. */
  readonly states: ReadonlyMap<string, Presence>;
  /** Publishes this writer's presence. */
  set(presence: Presence): void;
  /** Registers a listener for changes to `states`; returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
}

/** The writer's color; gray if the received color is not a valid CSS color. */
export function colorOf({ color }: Presence): string {
  return /^[\w#(),.%/ -]{1,64}$/.test(String(color)) ? String(color) : "gray";
}
