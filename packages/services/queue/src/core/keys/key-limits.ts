// Limits for each key, since version 7. Only the first waiting message of a key is ready. Once it is delivered, the next one
// goes to the end of the line, so the keys take turns. The limits are checked just before a delivery, whatever made a message ready.

import { type IdsGroup, RememberedIds } from "../ids/remembered-ids.ts";
import type { Message, Order } from "../message.ts";
import { type QueueSettings, version7Settings } from "../settings/settings.ts";

/** The messages without a key come first here. `Queue.next` gives them one turn together. */
export const keyTurnOrder: Order = {
  compare: (a, b) =>
    b.priority - a.priority ||
    Number(a.key !== "") - Number(b.key !== "") ||
    a.keyTurn - b.keyTurn ||
    a.id - b.id,
  fieldsOf: ({ priority, key, keyTurn, id }) => [-priority, Number(key !== ""), keyTurn, id],
};

export function hasKeyLimits({ keyConcurrencyMax, keyRateMax }: QueueSettings): boolean {
  return keyConcurrencyMax !== undefined || keyRateMax !== undefined;
}

/** Whether a held message lets the next message with its key go ahead. */
export function sharesKeys({ keyConcurrencyMax = 1 }: QueueSettings): boolean {
  return keyConcurrencyMax > 1;
}

export function keyRateWindowOf({
  keyRateWindowMs = version7Settings.keyRateWindowMs,
}: QueueSettings): number {
  return keyRateWindowMs;
}

/** What the keys of one queue use of their limits. */
export class KeyLimits {
  readonly #held: Map<string, number> = new Map();
  /** For each key, its number of deliveries, and the time of each. They are remembered like ids, for at least a window. */
  readonly deliveries: RememberedIds;
  /** The number of the latest delivery of a message without a key. */
  keylessTurn = 0;

  constructor(queue: string, group: IdsGroup) {
    this.deliveries = new RememberedIds(queue, group, "key-");
  }

  countHeld({ key }: Message, change: 1 | -1): void {
    if (key === "") return;
    const count = (this.#held.get(key) ?? 0) + change;
    if (count > 0) this.#held.set(key, count);
    else this.#held.delete(key);
  }

  recount(held: Iterable<Message>): void {
    this.#held.clear();
    for (const message of held) this.countHeld(message, 1);
  }

  heldOf(key: string): number {
    return this.#held.get(key) ?? 0;
  }

  hasRoom(key: string, { keyConcurrencyMax }: QueueSettings): boolean {
    return keyConcurrencyMax === undefined || this.heldOf(key) < keyConcurrencyMax;
  }

  /** The log time from which the key's rate allows a delivery. */
  opensAt(key: string, settings: QueueSettings): number {
    const { keyRateMax = version7Settings.keyRateMax } = settings;
    if (!Number.isFinite(keyRateMax)) return 0;
    const oldest = this.deliveries.get(`${this.#countOf(key) - keyRateMax + 1} ${key}`);
    return oldest === undefined ? 0 : oldest + keyRateWindowOf(settings);
  }

  onDelivered({ key, turn }: Message, time: number, settings: QueueSettings): void {
    if (key === "" && hasKeyLimits(settings)) this.keylessTurn = turn;
    if (key === "" || !Number.isFinite(settings.keyRateMax)) return;
    const count = this.#countOf(key) + 1;
    this.deliveries.add(`${count} ${key}`, time, time, keyRateWindowOf(settings));
    this.deliveries.add(`count ${key}`, count, time, keyRateWindowOf(settings));
  }

  /** Forgets the delivery of a held message, if it still counts. The key's later deliveries move up. */
  remove({ key, heldSince }: Message, time: number, settings: QueueSettings): void {
    const [count, windowMs] = [this.#countOf(key), keyRateWindowOf(settings)];
    const timeOf = (number: number): number => this.deliveries.get(`${number} ${key}`) ?? -1;
    const later: number[] = [];
    let number = count;
    while (timeOf(number) > heldSince) later.push(timeOf(number--));
    if (timeOf(number) !== heldSince) return;
    for (const at of later.reverse()) this.deliveries.add(`${number++} ${key}`, at, time, windowMs);
    this.deliveries.add(`count ${key}`, count - 1, time, windowMs);
  }

  #countOf(key: string): number {
    return this.deliveries.get(`count ${key}`) ?? 0;
  }
}
