// Breadth-first search. A state is an array of 16-bit numbers, and states are compared in full, not by their hashes.

/** A broken promise. The message is the verdict. */
export class Violation extends Error {}

/** Offers a step. `change` edits the state. It may throw a `Violation`, or return false to leave the result out. */
export type Offer = (label: string, change: () => unknown) => void;

export interface Model {
  /** The state that `starts`, `steps` and `check` read, and that the changes edit. */
  readonly state: Uint16Array;
  starts(offer: Offer): void;
  steps(offer: Offer): void;
  /** Throws a `Violation`. It may edit the state. */
  check?(): void;
}

export interface Result {
  /** "holds", "unfinished", or the broken promise. */
  readonly verdict: string;
  readonly states: number;
  /** The fewest steps that break the promise. */
  readonly trace: readonly string[];
}

/** Named numbers that are stored in `state`, from `offset` on. */
export function fieldsIn<Name extends string>(
  state: Uint16Array,
  offset: number,
  names: readonly Name[],
): Record<Name, number> {
  const fields = {};
  for (const [position, name] of names.entries()) {
    const at = offset + position;
    const set = (value: number): void => {
      state[at] = value;
    };
    Object.defineProperty(fields, name, { get: () => state[at], set });
  }
  return fields as Record<Name, number>;
}

const chunkStates = 1 << 16;
const slotCount = 1 << 25;
const statesMax = 2e7;

/** The states that were reached, numbered in that order. */
class Reached {
  count = 0;
  readonly parents: Int32Array = new Int32Array(statesMax);
  readonly #slots = new Int32Array(slotCount);
  readonly #chunks: Uint16Array[] = [];
  readonly #state: Uint16Array;

  constructor(state: Uint16Array) {
    this.#state = state;
  }

  at(number: number): Uint16Array {
    const start = (number % chunkStates) * this.#state.length;
    return this.#chunks[number >> 16]!.subarray(start, start + this.#state.length);
  }

  isCurrent(number: number): boolean {
    const state = this.#state;
    const chunk = this.#chunks[number >> 16]!;
    const start = (number % chunkStates) * state.length;
    for (let k = 0; k < state.length; k++) if (chunk[start + k] !== state[k]) return false;
    return true;
  }

  addCurrent(parent: number): void {
    const state = this.#state;
    let hash = 0;
    for (let k = 0; k < state.length; k++) hash = Math.imul(hash ^ state[k]!, 0x9e37_79b1) ^ (hash >>> 15);
    let slot = (hash ^ (hash >>> 13)) & (slotCount - 1);
    for (; this.#slots[slot]; slot = (slot + 1) & (slotCount - 1))
      if (this.isCurrent(this.#slots[slot]! - 1)) return;
    if (this.count % chunkStates === 0) this.#chunks.push(new Uint16Array(chunkStates * state.length));
    this.#chunks[this.count >> 16]!.set(state, (this.count % chunkStates) * state.length);
    this.parents[this.count] = parent;
    this.#slots[slot] = ++this.count;
  }
}

/** Gives up after `secondsMax` of processor time. */
export function search(model: Model, secondsMax: number): Result {
  const { state } = model;
  const reached = new Reached(state);
  const began = process.cpuUsage();
  let failing: string | undefined;

  /** Calls `visit` in each state that follows this one. The state 0 is blank, and the starts follow it. */
  function expand(number: number, visit: (label: string) => void): void {
    const from = reached.at(number);
    state.set(from);
    model[number === 0 ? "starts" : "steps"]((label, change) => {
      failing = label;
      if (change() !== false) visit(label);
      state.set(from);
    });
    failing = undefined;
  }

  function traceTo(number: number): string[] {
    if (number === 0) return [];
    let found: string | undefined;
    expand(reached.parents[number]!, (label) => {
      if (reached.isCurrent(number)) found ??= label;
    });
    return [...traceTo(reached.parents[number]!), found!];
  }

  reached.addCurrent(0);
  for (let number = 0; number < reached.count; number++) {
    const isLate = number % 4_096 === 0 && process.cpuUsage(began).user > secondsMax * 1e6;
    if (isLate || reached.count > statesMax - 1_000)
      return { verdict: "unfinished", states: reached.count, trace: [] };
    try {
      state.set(reached.at(number));
      if (number > 0) model.check?.();
      expand(number, () => reached.addCurrent(number));
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      const last = failing ? [failing] : [];
      return { verdict: error.message, states: reached.count, trace: [...traceTo(number), ...last] };
    }
  }
  return { verdict: "holds", states: reached.count, trace: [] };
}
