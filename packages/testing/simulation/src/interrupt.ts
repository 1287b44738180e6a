import { deepStrictEqual } from "node:assert/strict";
import { getEventListeners } from "node:events";
import { isDeepStrictEqual } from "node:util";
import type { NodeId } from "@coterie/ports";
import { isAmbientUse } from "./plan/causes.ts";
import type { World } from "./world/world.ts";

/** The options that a call accepts if it waits. */
export interface WaitOptions {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

/**
 * How a call is interrupted: the caller aborts it, its timeout expires, or its node loses all connections and the timeout
 * expires before they are back.
 */
export type Interruption = "abort" | "timeout" | "disconnect";

/** What `interruptCall` needs to know about a call. */
export interface InterruptedCall<Node, Prepared = void> {
  /** The node that makes the call. */
  readonly at: NodeId;
  /** Called before each call, and never interrupted. Prepares what the call needs, such as a message to acknowledge. */
  readonly prepare?: (node: Node) => Promise<Prepared>;
  /** Makes the call with these options. Throws if the result is wrong. */
  readonly call: (node: Node, wait: WaitOptions, prepared: Prepared) => Promise<unknown>;
  /**
   * Returns everything that an interrupted call must not leave behind, such as the number of waiting calls or the free capacity.
   * It is compared before the first call and after each call.
   */
  readonly left?: (node: Node) => unknown;
  /** Default: all. */
  readonly interruptions?: readonly Interruption[];
  /** How long after an interruption `left` is read, in virtual milliseconds. Default: 1,000. */
  readonly settleMs?: number;
  /** The timeout of calls that are not interrupted, in virtual milliseconds. Default: 30,000. */
  readonly timeoutMs?: number;
}

/** The part of a world that `interruptCall` uses. */
type Stage<Node> = Pick<World<Node>, "failures" | "ids" | "now" | "on" | "partition" | "runFor" | "until">;

/** How late a call may end after its timeout, in virtual milliseconds. An aborted call must end at once. */
const lateMsMax = 10;
/** At most so many places are tried for each interruption, spread over the whole call. `EVERY_PLACE=1` tries all. */
const placesMax = process.env.EVERY_PLACE ? 1_000 : 4;

/** How often `left` is compared, and the virtual time between two comparisons. */
const samplesMax = 5;
const sampleEveryMs = 70;

type Ending<Value> = { readonly value: Value } | { readonly error: unknown };

/**
 * Interrupts a call at the points where it waits, one point at a time. It samples up to four points for each kind of
 * interruption, or all of them with `EVERY_PLACE=1`. After each interruption, the same call must succeed without leaking
 * anything. Throws an error that identifies the interruption and the point.
 *
 * Returns how many of the interrupted calls failed. If it is 0, the call never waits, and the test shows nothing.
 */
export async function interruptCall<Node, Prepared = void>(
  world: Stage<Node>,
  check: InterruptedCall<Node, Prepared>,
): Promise<number> {
  const calls = new Calls(world, check);
  await calls.succeed();
  const before = await calls.samples();
  const times = await calls.succeed();
  const step = Math.max(1, times.length / placesMax);
  let failed = 0;
  const interruptions = check.interruptions ?? (["abort", "timeout", "disconnect"] as const);
  // Each interruption tries other places.
  for (const [i, interruption] of interruptions.entries())
    for (let place = (i * step) / interruptions.length; place < times.length; place += step) {
      const afterMs = times[Math.floor(place)]!;
      try {
        if (!(await calls.interrupt(interruption, afterMs))) failed++;
        await calls.demandNothingLeft(before);
        await calls.succeed();
      } catch (error) {
        const { message } = error as Error;
        throw new Error(`${interruption} after ${afterMs.toFixed(3)} ms: ${message}`, { cause: error });
      }
    }
  return failed;
}

/** Makes one kind of call in a world, with and without interruptions. */
class Calls<Node, Prepared> {
  readonly #world: Stage<Node>;
  readonly #check: InterruptedCall<Node, Prepared>;
  readonly #timeoutMs: number;
  readonly #settleMs: number;

  constructor(world: Stage<Node>, check: InterruptedCall<Node, Prepared>) {
    this.#world = world;
    this.#check = check;
    this.#timeoutMs = check.timeoutMs ?? 30_000;
    this.#settleMs = check.settleMs ?? 1_000;
  }

  /** What `left` returns without an interruption. There are several samples, because a node also has calls of its own. */
  async samples(): Promise<readonly unknown[]> {
    await this.#world.runFor(this.#settleMs);
    const samples = [];
    for (let i = 0; i < samplesMax; i++) {
      samples.push(await this.#left());
      await this.#world.runFor(sampleEveryMs);
    }
    return samples;
  }

  /** Lets the interrupted call settle. Throws if `left` then does not return one of these samples within a moment. */
  async demandNothingLeft(samples: readonly unknown[]): Promise<void> {
    await this.#world.runFor(this.#settleMs);
    let now: unknown;
    for (let i = 0; i < samplesMax; i++) {
      now = await this.#left();
      if (samples.some((sample) => isDeepStrictEqual(now, sample))) return;
      await this.#world.runFor(sampleEveryMs);
    }
    deepStrictEqual(now, samples[0], "the interrupted call left something behind");
  }

  #left(): Promise<unknown> {
    return this.#finish("left", async (node) => this.#check.left?.(node));
  }

  /** Makes the call without an interruption. Returns the times at which it waited, in milliseconds since its start. */
  async succeed(): Promise<readonly number[]> {
    const prepared = await this.#prepare();
    const { signal } = new AbortController();
    const wait = { signal, timeoutMs: this.#timeoutMs };
    const began = this.#world.now;
    const times = new Set([0]);
    await this.#finish(
      "the next call",
      (node) => this.#check.call(node, wait, prepared),
      () => times.add(this.#world.now - began),
    );
    const listeners = getEventListeners(signal, "abort").length;
    if (listeners > 0) throw new Error(`the call ended, and left ${listeners} listeners on its signal`);
    return [...times];
  }

  /** Returns whether the call succeeded nevertheless. */
  async interrupt(interruption: Interruption, afterMs: number): Promise<boolean> {
    const world = this.#world;
    const { at, call } = this.#check;
    const prepared = await this.#prepare();
    const controller = new AbortController();
    const timeoutMs = {
      abort: this.#timeoutMs,
      timeout: afterMs,
      disconnect: afterMs + this.#settleMs,
    }[interruption];
    const ending = this.#start((node) => call(node, { signal: controller.signal, timeoutMs }, prepared));
    await world.until(() => ending() !== undefined, afterMs);
    let endMs = timeoutMs - afterMs + lateMsMax;
    let reconnect = (): void => {};
    if (interruption === "abort") {
      world.on(at, () => controller.abort());
      endMs = 0;
    }
    if (interruption === "disconnect") {
      const others = world.ids.filter((id) => id !== at);
      reconnect = world.partition([at], others);
    }
    await world.until(() => ending() !== undefined, endMs);
    reconnect();
    const ended = ending();
    if (ended === undefined)
      throw new Error(`the call did not end within ${endMs.toFixed(0)} ms of the interruption`);
    if ("error" in ended && isAmbientUse(ended.error))
      throw new Error(`the call failed: ${String(ended.error)}`, { cause: ended.error });
    return "value" in ended;
  }

  async #prepare(): Promise<Prepared> {
    const { prepare } = this.#check;
    return (prepare && (await this.#finish("prepare", prepare))) as Prepared;
  }

  /** Does something on the node, and returns a function that says how it ended, once it has. */
  #start<Value>(act: (node: Node) => Promise<Value>): () => Ending<Value> | undefined {
    let ending: Ending<Value> | undefined;
    this.#world.on(this.#check.at, async (node) => {
      try {
        ending = { value: await act(node) };
      } catch (error) {
        ending = { error };
      }
    });
    return () => ending;
  }

  /** Does something on the node, which must succeed. Calls `onWait` after each event before its end. */
  async #finish<Value>(
    what: string,
    act: (node: Node) => Promise<Value>,
    onWait: () => void = () => {},
  ): Promise<Value> {
    const world = this.#world;
    const ending = this.#start(act);
    const hasEnded = (): boolean => {
      if (ending() === undefined) onWait();
      return ending() !== undefined;
    };
    await world.until(hasEnded, this.#timeoutMs + lateMsMax);
    const ended = ending();
    if (ended === undefined)
      throw new Error(`${what} did not end within ${this.#timeoutMs} ms`, {
        cause: world.failures.at(-1)?.error,
      });
    if ("error" in ended) throw new Error(`${what} failed: ${String(ended.error)}`, { cause: ended.error });
    return ended.value;
  }
}
