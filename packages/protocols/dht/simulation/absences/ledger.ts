// The judge. It knows only the calls and their results. The calls of one key never overlap.

export interface Write {
  readonly key: string;
  /** Its place among all writes. A put writes this number as its item. */
  readonly number: number;
  readonly deletes: boolean;
  /** It replaces the key's writes with lower numbers than this. */
  readonly replacesBelow: number;
  readonly isAcknowledged: boolean;
  readonly holders: readonly string[] | undefined;
  /** When its call ended, in world time. */
  readonly atMs: number;
  /** The true times between which its value expires. */
  readonly expiry: { readonly fromMs: number; readonly untilMs: number } | undefined;
  readonly text: string;
}

/** An excused write counts as failed. Only after `discarded`, it still replaces the earlier ones. */
export type Loss = "accepted-loss" | "clock-order" | "stand-in-room" | "discarded";

export class Ledger {
  readonly #kind: string;
  readonly #writes: Map<string, Write[]> = new Map();
  readonly #losses: Map<Write, Loss> = new Map();
  /** The excused writes that no folder needs to keep any longer, with the number of the next write at that time. */
  readonly #writtenOff: Map<Write, number> = new Map();
  /** After a wrong clock, a failed write may have a later date than the writes that follow it. */
  hasWrongDates = false;

  constructor(kind: string) {
    this.#kind = kind;
  }

  of(key: string): readonly Write[] {
    return this.#writes.get(key) ?? [];
  }

  add(write: Write): void {
    this.#writes.set(write.key, [...this.of(write.key), write]);
  }

  excuse(loss: Loss, writes: readonly Write[]): void {
    for (const write of writes)
      if (this.#losses.get(write) !== "accepted-loss") this.#losses.set(write, loss);
  }

  writeOff(next: number): void {
    for (const write of this.#losses.keys())
      if (!this.#writtenOff.has(write)) this.#writtenOff.set(write, next);
  }

  /** The values that some folder must have. */
  kept(nowMs: number): readonly Write[] {
    return [...this.#writes.values()]
      .flat()
      .filter((write) => !this.#writtenOff.has(write) && !this.#isOvertaken(write))
      .filter((write) => this.#losses.get(write) !== "clock-order")
      .filter((write) => this.#isDue(write, undefined, nowMs, true));
  }

  /** What is wrong with a read between these true times. A loss that explains it is passed to `except`. */
  judge(
    key: string,
    items: readonly number[],
    [fromMs, untilMs]: readonly [number, number],
    except: (loss: Loss) => void,
  ): string | undefined {
    const writes = this.of(key);
    const unknown = items.find((item) => !writes.some(({ number }) => number === item));
    if (unknown !== undefined) return `has ${unknown}, which was never written`;
    const faultOf = (write: Write, isStrict: boolean): string | undefined => {
      const { number, expiry, isAcknowledged } = write;
      if (!items.includes(number))
        return this.#isDue(write, items, untilMs, isStrict) ? `lacks ${number}` : undefined;
      if (isAcknowledged && expiry && expiry.untilMs < fromMs) return `has ${number}, which has expired`;
      const later = writes.find(
        (one) =>
          this.#holds(one, isStrict) &&
          one.replacesBelow > number &&
          !this.#isConcurrent(write, one.replacesBelow, isStrict),
      );
      return later && `has ${number}, which ${later.number} has removed`;
    };
    for (const write of writes.filter((one) => faultOf(one, true))) {
      const fault = faultOf(write, false);
      if (fault) return fault;
      except(this.#losses.get(write) ?? this.#losses.get(writes.findLast((one) => this.#losses.has(one))!)!);
    }
    return undefined;
  }

  #holds(write: Write, isStrict: boolean): boolean {
    return write.isAcknowledged && (isStrict || (this.#losses.get(write) ?? "discarded") === "discarded");
  }

  /** Whether a write counts as failed, and may also win against the later write with this number. */
  #isConcurrent(write: Write, number: number, isStrict: boolean): boolean {
    if (this.#holds(write, isStrict) || !(this.hasWrongDates || this.#kind === "siblings")) return false;
    return !write.isAcknowledged || number <= (this.#writtenOff.get(write) ?? number);
  }

  /** With `merge`, a lost node's deletion is concurrent with the puts before that node's return, and may remove them. */
  #isOvertaken({ key, number }: Write): boolean {
    const isLost = (one: Write): boolean =>
      this.#losses.get(one) === "accepted-loss" &&
      number < (this.#writtenOff.get(one) ?? Number.POSITIVE_INFINITY);
    return this.#kind === "merge" && this.of(key).some((one) => one.deletes && isLost(one));
  }

  /** Whether a read that has returned `items` must return this value. */
  #isDue(write: Write, items: readonly number[] | undefined, nowMs: number, isStrict: boolean): boolean {
    const isEmpty = ({ deletes, expiry }: Write): boolean => deletes || (!!expiry && expiry.fromMs <= nowMs);
    if (
      !write.isAcknowledged ||
      isEmpty(write) ||
      (!isStrict && (this.#losses.has(write) || this.#isOvertaken(write)))
    )
      return false;
    const isDatedLater = (one: Write): boolean =>
      this.#kind !== "siblings" && one.replacesBelow > 0 && this.#isConcurrent(one, write.number, isStrict);
    // A failed put explains a missing value only if the read returns that put instead.
    const shows = (one: Write): boolean =>
      one.isAcknowledged || this.#kind !== "plain" || isEmpty(one) || (items?.includes(one.number) ?? true);
    return !this.of(write.key).some(
      (one) => one !== write && (one.replacesBelow > write.number || isDatedLater(one)) && shows(one),
    );
  }
}
