import { Configuration } from "./configuration.ts";
import { Lookahead } from "./lookahead.ts";
import { Memo } from "./memo.ts";
import type { Model, PartKey } from "./model.ts";
import { type Call, States } from "./states.ts";
import { Timeline } from "./timeline.ts";

/** The result of a check. */
export type Verdict = "linearizable" | "illegal" | "unknown";

/** The result for one part of a history. Operations are indexes in the history. */
export interface Judgement {
  readonly part: PartKey | undefined;
  readonly verdict: Verdict;
  /** The longest linearization found; complete if the verdict is `linearizable`. */
  readonly order: readonly number[];
  /**
   * The operation whose completion the search could not pass. If the verdict is `illegal`, the history is linearizable up to
   * that completion, and illegal with it. (If the budget was used up before the first illegal completion was found, this is a
   * later one.) If the verdict is `unknown`, the operation only shows how far the search got.
   */
  readonly blocked: number | undefined;
  /** Number of search steps. */
  readonly steps: number;
}

/**
 * The search of Wing and Gong (1993) with the memo of Lowe (2017), for one part of a history. It linearizes an operation that no other
 * remaining operation must precede, continues from there, and backtracks if no operation is legal. It can be interrupted after any
 * number of steps.
 *
 * Each search node has two phases. *Observing* linearizes all read-only operations that are legal. That excludes no solutions, so no
 * alternatives need to be tried. *Choosing* then tries the other operations one by one.
 */
export class Search<State, Input, Output> implements Judgement {
  readonly part: PartKey | undefined;
  readonly states: States<State, Input, Output>;
  steps = 0;
  verdict: Verdict = "unknown";

  readonly #calls: readonly Call<Input, Output>[];
  readonly #readOnly: Uint8Array;
  readonly #timeline: Timeline;
  readonly #configuration: Configuration;
  readonly #memo: Memo;
  readonly #lookahead: Lookahead | undefined;
  #entry: number;
  #observing = true;
  #state = 0;
  #requiredLeft: number;

  // The linearized operations, the state before each of them, and whether each was added without alternatives.
  readonly #stack: Int32Array;
  readonly #stateBefore: Int32Array;
  readonly #isForced: Uint8Array;
  #depth = 0;

  // The latest return that no order could pass, and the longest order before it.
  #farthest = 0;
  #farthestDepth = 0;
  readonly #farthestStack: Int32Array;

  /** `calls` are in the order of the history, without failed operations. */
  constructor(
    model: Model<State, Input, Output>,
    part: PartKey | undefined,
    calls: readonly Call<Input, Output>[],
  ) {
    const isReadOnly = (call: Call<Input, Output>): boolean => changesNothing(model, call);
    // A read without a result neither requires nor changes a state.
    const kept = calls.filter((call) => isCompleted(call) || !isReadOnly(call));
    const byCall = kept.sort((a, b) => a.invokedAt - b.invokedAt || a.completedAt - b.completedAt);
    const required = byCall.filter(isCompleted);
    const optional = byCall.filter((call) => !isCompleted(call));
    this.part = part;
    this.states = new States(model, part);
    this.#calls = [...required, ...optional];
    this.#readOnly = Uint8Array.from(this.#calls, (call) => (isReadOnly(call) ? 1 : 0));
    this.#timeline = new Timeline(this.#calls, required.length);
    this.#configuration = new Configuration(this.#timeline);
    this.#memo = new Memo(this.#timeline);
    this.#lookahead = Lookahead.of(model, this.#calls, required.length, this.states);
    this.#entry = this.#timeline.next[0]!;
    this.#requiredLeft = required.length;
    this.#stack = new Int32Array(this.#calls.length);
    this.#stateBefore = new Int32Array(this.#calls.length);
    this.#isForced = new Uint8Array(this.#calls.length);
    this.#farthestStack = new Int32Array(this.#calls.length);
    if (this.#requiredLeft === 0) this.verdict = "linearizable";
  }

  /** Whether `blocked` is the first illegal completion. With lookahead, the search stops before it gets there. */
  get findsFirstViolation(): boolean {
    return this.#lookahead === undefined;
  }

  /** Memory used in addition to the history. */
  get bytes(): number {
    return this.#memo.bytes;
  }

  get order(): number[] {
    const done = this.verdict === "linearizable";
    const stack = done
      ? this.#stack.subarray(0, this.#depth)
      : this.#farthestStack.subarray(0, this.#farthestDepth);
    return Array.from(stack, (operation) => this.#calls[operation]!.index);
  }

  get blocked(): number | undefined {
    if (this.verdict === "linearizable") return undefined;
    const operation = this.#timeline.operation[this.#farthest]!;
    return operation < 0 ? undefined : this.#calls[operation]!.index;
  }

  /** Continues the search for at most `steps` steps. */
  run(steps: number): Verdict {
    const until = this.steps + steps;
    while (this.verdict === "unknown" && this.steps < until) {
      this.steps++;
      if (this.#timeline.isCall(this.#entry)) {
        if (!(this.#observing ? this.#observe() : this.#choose()))
          this.#entry = this.#timeline.next[this.#entry]!;
      } else if (this.#observing) this.#endObserving();
      else this.#backtrack();
    }
    return this.verdict;
  }

  /** Linearizes the current call if it is read-only and legal. */
  #observe(): boolean {
    const operation = this.#timeline.operation[this.#entry]!;
    if (this.#readOnly[operation] === 0 || !this.#isAllowedNow(operation)) return false;
    // A read may reduce a set of possible states. It is then a choice, for which alternatives must be tried.
    if (this.states.step(this.#state, this.#calls[operation]!) !== this.#state) return false;
    const next = this.#timeline.next[this.#entry]!;
    this.#linearize(operation, this.#state, 1);
    this.#entry = next === this.#timeline.return[operation] ? this.#timeline.next[next]! : next;
    return true;
  }

  /** All legal reads are linearized. Continues with choosing, unless this node was visited before. */
  #endObserving(): void {
    this.#rememberFarthest();
    if (!this.#memo.add(this.#configuration, this.#state)) {
      this.#backtrack();
      return;
    }
    this.#observing = false;
    this.#entry = this.#timeline.next[0]!;
  }

  /** Linearizes the current call if it is legal, and moves to the next node. */
  #choose(): boolean {
    const operation = this.#timeline.operation[this.#entry]!;
    if (!this.#isAllowedNow(operation)) return false;
    const next = this.states.step(this.#state, this.#calls[operation]!);
    if (next < 0) return false;
    if (next !== this.#state && this.#lookahead?.isDeadEnd(operation, this.#state)) return false;
    // An optional operation that changes nothing can be omitted.
    if (next === this.#state && operation >= this.#timeline.required) return false;
    this.#linearize(operation, next, 0);
    this.#observing = true;
    this.#entry = this.#timeline.next[0]!;
    return true;
  }

  #isAllowedNow(operation: number): boolean {
    const before = this.#timeline.after[operation]!;
    return before < 0 || this.#configuration.has(before);
  }

  #linearize(operation: number, next: number, forced: 0 | 1): void {
    this.#stack[this.#depth] = operation;
    this.#stateBefore[this.#depth] = this.#state;
    this.#isForced[this.#depth++] = forced;
    this.#state = next;
    this.#configuration.add(operation);
    this.#lookahead?.linearize(operation);
    this.#timeline.remove(operation);
    if (operation < this.#timeline.required && --this.#requiredLeft === 0) this.verdict = "linearizable";
  }

  /** Undoes the last choice and all reads that followed it, and continues with the next choice. */
  #backtrack(): void {
    while (this.#depth > 0) {
      const operation = this.#stack[--this.#depth]!;
      this.#state = this.#stateBefore[this.#depth]!;
      this.#configuration.delete(operation);
      this.#lookahead?.undo(operation);
      this.#timeline.restore(operation);
      if (operation < this.#timeline.required) this.#requiredLeft++;
      if (this.#isForced[this.#depth] === 1) continue;
      this.#observing = false;
      this.#entry = this.#timeline.next[this.#timeline.call[operation]!]!;
      return;
    }
    this.verdict = "illegal";
  }

  #rememberFarthest(): void {
    if (this.#entry < this.#farthest) return;
    if (this.#entry === this.#farthest && this.#depth <= this.#farthestDepth) return;
    this.#farthest = this.#entry;
    this.#farthestDepth = this.#depth;
    this.#farthestStack.set(this.#stack.subarray(0, this.#depth));
  }
}

function isCompleted(call: Call<unknown, unknown>): boolean {
  return call.completedAt < Number.POSITIVE_INFINITY;
}

/** Whether, according to the model, a call changes no state. */
function changesNothing<Input, Output>(
  model: Model<unknown, Input, Output>,
  { input, output }: Call<Input, Output>,
): boolean {
  if (model.readOnly?.(input, output)) return true;
  const access = model.access?.(input, output);
  return access !== undefined && !("leaves" in access);
}
