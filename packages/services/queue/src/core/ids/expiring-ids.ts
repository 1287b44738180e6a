import { areTooManyIds } from "../capacity/quota.ts";
import type { Sorted } from "../collections.ts";
import { type IdsGroup, idBytes } from "./remembered-ids.ts";

/** Almost 9,000 years of log time. */
const endMax = 2 ** 48;
const endDigits = String(endMax).length;
const placeOf = (id: string, end: number): string => String(end).padStart(endDigits, "0") + id;

/** The ids of puts that have their own `rememberMs`, since version 10. Each id ends at its own time. */
export class ExpiringIds {
  /** The number of the message with each id. */
  readonly numbers: Sorted<string, number>;
  /** The log time at which each id ends. */
  readonly ends: Sorted<string, number>;
  /** The shapes of flows, by the numbers of their roots. */
  readonly shapes: Sorted<number, string>;
  /** The same as `ends`, sorted by time. */
  readonly #line: Sorted<string, number>;
  readonly #group: IdsGroup;
  #bytes = 0;

  constructor(queue: string, group: IdsGroup) {
    const { collections } = group;
    this.numbers = collections.names(`ownIds ${queue}`);
    this.ends = collections.names(`ownEnds ${queue}`);
    this.shapes = collections.shapes(`ownShapes ${queue}`);
    this.#line = collections.names(`ownLine ${queue}`);
    this.#group = group;
  }

  get bytes(): number {
    return this.#bytes;
  }

  set bytes(bytes: number) {
    this.#group.idBytes += bytes - this.#bytes;
    this.#bytes = bytes;
  }

  /** The number of the message that was put with this id; undefined if the id is unknown or has ended. */
  get(id: string): number | undefined {
    return (this.ends.get(id) ?? 0) > this.#group.time ? this.numbers.get(id) : undefined;
  }

  shapeOf(root: number): string | undefined {
    return this.shapes.get(root);
  }

  add(id: string, message: number, forMs: number, shape?: string): void {
    const { time } = this.#group;
    // Ended ids leave faster than new ones come.
    for (let i = 0; i < 2; i++) if (this.areOutdated(time) || this.#areTooMany) this.deleteFirst();
    const end = Math.max(Math.min(Math.ceil(time + forMs), endMax), this.ends.get(id) ?? 0);
    this.#delete(id);
    this.set(id, message, end, shape);
  }

  /** They get as much room as two generations. */
  get #areTooMany(): boolean {
    return areTooManyIds(this.#group, this.numbers.size / 2, this.#bytes / 2);
  }

  /** The id must be new. */
  set(id: string, message: number, end: number, shape = ""): void {
    this.numbers.set(id, message);
    this.ends.set(id, end);
    this.#line.set(placeOf(id, end), 0);
    if (shape !== "") this.shapes.set(message, shape);
    this.bytes += idBytes(id);
  }

  /** Whether an id has ended, and still takes room. */
  areOutdated(time: number): boolean {
    return this.#bytes > 0 && Number(this.#line.minKey()!.slice(0, endDigits)) <= time;
  }

  /** Deletes the id that ends first. */
  deleteFirst(): void {
    this.#delete(this.#line.minKey()!.slice(endDigits));
  }

  #delete(id: string): void {
    const end = this.ends.get(id);
    if (end === undefined) return;
    this.shapes.delete(this.numbers.get(id)!);
    this.numbers.delete(id);
    this.ends.delete(id);
    this.#line.delete(placeOf(id, end));
    this.bytes -= idBytes(id);
  }

  clear(): void {
    for (const all of [this.numbers, this.ends, this.shapes, this.#line]) all.clear();
    this.bytes = 0;
  }
}
