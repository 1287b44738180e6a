// One run of an operation, with at most one fault.
import type { NodeId } from "@coterie/ports";
import type { Fate, NodeStep } from "../machine.ts";
import { isAmbientUse } from "../plan/causes.ts";
import type { CrashKind, World } from "../world/world.ts";

/**
 * What happens at a step. `kill`: the node's process is killed. `power`: the node loses power. `blackout`: all nodes do. `error`:
 * the step fails, or the message is lost. `slow`: it is held back. `cut`: the node loses its connections for as long.
 * `twice`: the same call starts again. `meanwhile`: the operation's function of that name runs.
 */
export type StepFault = "kill" | "power" | "blackout" | "error" | "slow" | "cut" | "twice" | "meanwhile";

/** What a caller has learned. The outcome is unknown if the caller's process ended first. */
export type CallOutcome<Value> =
  | { readonly is: "value"; readonly value: Value }
  | { readonly is: "error"; readonly error: unknown }
  | { readonly is: "unknown" };

/** A world that is ready for an operation. */
export interface Scene<Node> {
  readonly world: World<Node>;
  /** The node that calls. It is read again for each retry. */
  readonly at: NodeId;
  /** The node that makes the second call of the fault `twice`. Default: `at`. */
  readonly secondAt?: NodeId;
}

/** A scene as a parameter. A new method of `World` must not change which arguments the compiler accepts. */
export interface GivenScene<Node> extends Omit<Scene<Node>, "world"> {
  readonly world: Pick<World<Node>, "node" | "onStep">;
}

/** The current run of an operation. */
export interface Trial<Value> {
  /** Undefined in the first run, which records the steps. */
  readonly fault: StepFault | undefined;
  /** The outcomes of the calls so far, in the order in which they ended. */
  readonly outcomes: readonly CallOutcome<Value>[];
  /** Cuts the power of these running nodes, or of all. They lose all unsynced writes, and start again after `downMs`. */
  cutPower(ids?: readonly NodeId[]): void;
}

/** What `faultAtEveryStep` needs to know about an operation. Times are virtual. */
export interface SteppedOperation<Node, Prepared, Value, Setting = Scene<Node>> {
  /** Builds a new world, the same each time. */
  readonly prepare: () => Promise<Prepared & Setting>;
  /** Runs the operation on the calling node. It is called again until it succeeds. */
  readonly call: (node: Node, scene: Prepared, trial: Trial<unknown>) => Promise<Value>;
  /** Acts on a success in the same instant. */
  readonly atOnce?: (value: Value, scene: Prepared, trial: Trial<Value>) => void;
  /** Called before each retry, when the crashed nodes have been started again. It may run the world. */
  readonly failed?: (outcome: CallOutcome<Value>, scene: Prepared, trial: Trial<Value>) => unknown;
  /** Throws unless the promise of the operation holds. `value` is that of the first success. It may run the world. */
  readonly check: (value: Value, scene: Prepared, trial: Trial<Value>) => unknown;
  /** Starts something else, in an event of its own right after a step has begun. */
  readonly meanwhile?: (scene: Prepared, trial: Trial<Value>) => void;
  /** Default: all except `cut` and `twice`. */
  readonly faults?: readonly StepFault[];
  /** Selects the steps that get faults. Default: all. */
  readonly only?: (step: NodeStep, scene: Prepared) => boolean;
  /** How many syncs or outside steps of the same kind get each fault. Default: 4. */
  readonly repeats?: number;
  /** Limits the trials of a sampled run, which are then chosen evenly. Default: no limit. */
  readonly trialsMax?: number;
  /** How long a crashed node stays down. Default: 500. */
  readonly downMs?: number;
  /** How long a slow step is held back, or a node is cut off. Default: 5,000. */
  readonly slowMs?: number;
  /** The time within which a call must end. Default: 120,000. */
  readonly timeoutMs?: number;
}

/** A fault, and the number of the step at which it happens. */
export interface Place {
  readonly fault: StepFault;
  readonly index: number;
}

const attemptsMax = 6;
const retryAfterMs = 1_000;

export class TrialRun<Node, Prepared, Value> implements Trial<Value> {
  readonly outcomes: CallOutcome<Value>[] = [];
  /** The steps of the first call, up to the fault. */
  readonly steps: NodeStep[] = [];
  readonly #operation: SteppedOperation<Node, Prepared, Value>;
  readonly #scene: Prepared & Scene<Node>;
  readonly #world: World<Node>;
  readonly #place: Place | undefined;
  /** The calls without an outcome. */
  readonly #calls = new Set<{ readonly at: NodeId; readonly incarnation: number }>();
  /** How many restarts and other planned events are still to come. */
  #waiting = 0;
  /** The position in `world.failures` of the node that stopped itself after a failed step. */
  #excused = -1;
  #hookError: { readonly error: unknown } | undefined;

  constructor(
    operation: SteppedOperation<Node, Prepared, Value>,
    scene: Prepared & Scene<Node>,
    place?: Place,
  ) {
    this.#operation = operation;
    this.#scene = scene;
    this.#world = scene.world;
    this.#place = place;
  }

  get fault(): StepFault | undefined {
    return this.#place?.fault;
  }

  cutPower(ids: readonly NodeId[] = this.#world.ids): void {
    for (const id of ids.filter((one) => this.#world.isUp(one))) {
      this.#world.platter(id).doomUnsynced();
      this.#crash(id, "power");
    }
  }

  /** Calls until the operation succeeds, checks it, and disposes of the world. */
  run(): Promise<void> {
    return this.#run().finally(() => this.#world[Symbol.dispose]());
  }

  async #run(): Promise<void> {
    const world = this.#world;
    const earlier = world.failures.length;
    world.onStep((step) => this.#decide(step));
    for (let attempt = 1; ; attempt++) {
      await this.#attempt();
      const success = this.outcomes.find((outcome) => outcome.is === "value");
      if (success) {
        await this.#operation.check(success.value, this.#scene, this);
        break;
      }
      const last = this.outcomes.at(-1)!;
      const cause = last.is === "error" ? last.error : world.failures.at(-1)?.error;
      if (attempt === attemptsMax || this.#place === undefined)
        throw new Error(`call ${attempt} failed: ${String(cause)}`, { cause });
      await this.#operation.failed?.(last, this.#scene, this);
      // The first retry comes at once, while the process still remembers the failed call.
      await world.runFor((attempt - 1) * retryAfterMs);
    }
    const failure = world.failures.find((_, i) => i >= earlier && i !== this.#excused);
    if (failure)
      throw new Error(`${failure.node ?? "a promise"} ${failure.how}: ${String(failure.error)}`, {
        cause: failure.error,
      });
  }

  /** Makes a call. Waits until all calls have ended and all crashed nodes have been started. */
  async #attempt(): Promise<void> {
    const world = this.#world;
    const { timeoutMs = 120_000 } = this.#operation;
    const { at } = this.#scene;
    if (!(await world.until(() => world.node(at) !== undefined, timeoutMs)))
      throw new Error(`${at} did not start`, { cause: world.failures.at(-1)?.error });
    this.#call(at);
    const hasEnded = await world.until(() => this.#isQuiet(), timeoutMs);
    if (this.#hookError) throw this.#hookError.error;
    if (!hasEnded) throw new Error(`a call did not end within ${timeoutMs} ms`);
  }

  #isQuiet(): boolean {
    for (const call of this.#calls)
      if (!this.#isRunning(call.at, call.incarnation)) {
        this.#calls.delete(call);
        this.#ended({ is: "unknown" });
      }
    return this.#calls.size === 0 && this.#waiting === 0;
  }

  #isRunning(id: NodeId, incarnation: number): boolean {
    return this.#world.isUp(id) && this.#world.incarnationOf(id) === incarnation;
  }

  #call(at: NodeId): void {
    const call = { at, incarnation: this.#world.incarnationOf(at) };
    this.#calls.add(call);
    this.#world.on(at, async (node) => {
      let outcome: CallOutcome<Value>;
      try {
        outcome = { is: "value", value: await this.#operation.call(node, this.#scene, this) };
      } catch (error) {
        // A retry would hide that the code for a failure has not run to its end.
        if (isAmbientUse(error)) this.#hookError ??= { error };
        outcome = { is: "error", error };
      }
      // The code of a crashed process runs on until it waits for its host. No caller sees its results.
      if (this.#isRunning(at, call.incarnation) && this.#calls.delete(call)) this.#ended(outcome);
    });
  }

  #ended(outcome: CallOutcome<Value>): void {
    this.#world.onStep(undefined);
    this.outcomes.push(outcome);
    try {
      if (outcome.is === "value") this.#operation.atOnce?.(outcome.value, this.#scene, this);
    } catch (error) {
      this.#hookError ??= { error };
    }
  }

  #decide(step: NodeStep): Fate {
    if (this.#operation.only?.(step, this.#scene) === false) return 0;
    if (this.steps.push(step) - 1 !== this.#place?.index) return 0;
    const world = this.#world;
    world.onStep(undefined);
    switch (this.#place.fault) {
      case "error":
        if (step.type !== "message") this.#restartIfItStops(step.node);
        return "fails";
      case "slow":
        return this.#operation.slowMs ?? 5_000;
      case "kill":
        this.#crash(step.node, "process");
        break;
      case "power":
        this.cutPower([step.node]);
        break;
      case "blackout":
        for (const id of world.ids) this.#crash(id, "power");
        break;
      case "cut": {
        const others = world.ids.filter((id) => id !== step.node);
        this.#later(this.#operation.slowMs ?? 5_000, world.partition([step.node], others));
        break;
      }
      case "twice":
        this.#call(this.#scene.secondAt ?? this.#scene.at);
        break;
      case "meanwhile":
        this.#later(0, () => this.#operation.meanwhile?.(this.#scene, this));
    }
    return 0;
  }

  #restartIfItStops(id: NodeId): void {
    const world = this.#world;
    world.host(id)?.failed.addEventListener("abort", () => {
      this.#excused = world.failures.length;
      this.#later(this.#operation.downMs ?? 500, () => world.start(id));
    });
  }

  #crash(id: NodeId, kind: CrashKind): void {
    if (!this.#world.isUp(id)) return;
    this.#world.crash(id, kind);
    this.#later(this.#operation.downMs ?? 500, () => this.#world.start(id));
  }

  #later(afterMs: number, act: () => void): void {
    this.#waiting++;
    this.#world.at(this.#world.now + afterMs, () => {
      this.#waiting--;
      act();
    });
  }
}
