import { ValueFormatError } from "../errors.ts";
import { kinds } from "./kinds.ts";

/** About how many bytes of memory a decoded value and a decoded object take, besides their content. */
const costs = { value: 16, object: 200 };
/** The code that takes a stranger's value may be recursive. */
const depthMax = 1_001;

/**
 * Limits a value from an untrusted sender. A few bytes can describe a huge value, so this adds up the memory that the value
 * takes. An object that occurs twice counts twice, because a copy of the value would contain it twice.
 */
export class CostMeter {
  cost = 0;
  readonly #costMax: number;
  /** By the number of the object. It is 0 until the object is complete. */
  readonly #objectCosts: number[] = [];
  /** The number of each incomplete object, and the cost before it. */
  readonly #begun: (readonly [number, number])[] = [];

  constructor(costMax: number) {
    this.#costMax = costMax;
  }

  /** Called before a value is decoded, with the number that follows its kind. Throws `RangeError` if the cost is too high. */
  add(kind: number, number: number, bytes: number, isKey: boolean): void {
    const before = this.cost;
    const isObject = kind >= kinds.date && kind <= kinds.set;
    this.cost += bytes;
    if (!isKey && kind !== kinds.hole) this.cost += isObject ? costs.object : costs.value;
    if (kind === kinds.again) this.cost += this.#objectCosts[number] ?? 0;
    // Parsing a number takes more than linear time.
    else if (kind === kinds.bigint) this.cost += 100 * number;
    else if (kind === kinds.units) this.cost += 8 * number;
    if (this.cost > this.#costMax) throw new RangeError("The value is too large.");
    if (!isObject) return;
    if (kind < kinds.array || number === 0) this.#objectCosts.push(this.cost - before);
    else if (this.#begun.push([this.#objectCosts.push(0) - 1, before]) > depthMax)
      throw new ValueFormatError();
  }

  /** Called after the last value in an object. */
  leave(): void {
    const [number, before] = this.#begun.pop()!;
    this.#objectCosts[number] = this.cost - before;
  }
}
