import { byKey, byTurn, type Message, type Place, placeOf, sizeOf } from "./message.ts";
import { PutIds } from "./put-ids.ts";
import type { Consumer } from "./sessions.ts";
import { type Tree, tree } from "./tree.ts";

/** The settings of a queue. Durations are in milliseconds of log time. Snapshots contain these field names. */
export interface QueueSettings {
  readonly attemptsMax: number;
  readonly backoffMs: number;
  readonly backoffMsMax: number;
  readonly holdMsMax: number;
  readonly ttlMs: number;
  readonly bytesMax: number;
  readonly deadLetters: string | null;
  readonly rememberMs: number;
  /** For a queue of another cluster: the name by which that cluster recognises the messages of this queue. */
  readonly forwards?: string | undefined;
  /** Subject patterns. The queue gets a copy of each message that is published under a matching subject. */
  readonly subjects?: readonly string[] | undefined;
}

/** Totals since the queue was created. */
export interface Totals {
  put: number;
  acknowledged: number;
  refused: number;
  expired: number;
  died: number;
}

/** A queue. There is one sorted tree of messages for each `Place`, and one of consumers. So a delivery takes O(log n). */
export class Queue {
  readonly name: string;
  settings: QueueSettings;
  readonly places: Readonly<Record<Place, Tree<Message>>> = {
    ready: tree(byTurn),
    suspect: tree(byTurn),
    delayed: tree(byTurn),
    behind: tree(byKey),
    held: tree(byTurn),
  };
  /** The ids of all messages, oldest first. `State` updates them, because they do not change with a message's place. */
  readonly numbers: Tree<number> = tree((a, b) => a - b);
  /** Consumers that can get a message. The consumer that has waited longest comes first. */
  readonly takers: Tree<Consumer> = tree((a, b) => a.turn - b.turn);
  /** Keys with a message that is ready, delayed or held. Later messages with the same key wait for that message. */
  readonly keys: Set<string> = new Set();
  readonly ids: PutIds = new PutIds();
  /** The session that tries the suspects one by one; 0: none. */
  judge = 0;
  /** Whether deliveries are suspended. */
  isPaused = false;
  consumers = 0;
  bytes = 0;
  totals: Totals = { put: 0, acknowledged: 0, refused: 0, expired: 0, died: 0 };

  constructor(name: string, settings: QueueSettings) {
    this.name = name;
    this.settings = settings;
  }

  enter(message: Message): void {
    this.places[placeOf(message)].set(message, undefined);
    this.bytes += sizeOf(message);
    if (message.key !== "" && !message.isBehind) this.keys.add(message.key);
  }

  leave(message: Message): void {
    this.places[placeOf(message)].delete(message);
    this.bytes -= sizeOf(message);
    if (message.key !== "" && !message.isBehind) this.keys.delete(message.key);
  }

  /** The next waiting message with this key. */
  nextOf(key: string): Message | undefined {
    const next = this.places.behind.getPairOrNextHigher({ key, id: 0 } as Message)?.[0];
    return next?.key === key ? next : undefined;
  }

  /** Messages that no consumer holds, at most `count`, in the order of delivery. */
  waiting(count: number): Message[] {
    const found: Message[] = [];
    for (const place of ["suspect", "ready", "delayed", "behind"] as const)
      for (const message of this.places[place].keys()) {
        if (found.length === count) return found;
        found.push(message);
      }
    return found;
  }
}
