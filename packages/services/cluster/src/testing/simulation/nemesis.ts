import type { World } from "@coterie/simulation";
import type { Story } from "../story.ts";
import { type Fault, keyOf, type Place, type Visit } from "./fault-plan.ts";

/** How long a fault waits for the end of a call on its node. */
const patienceMs = 200;
/** After a partition, the node needs this long to rejoin and to open new sessions. */
const rejoinMs = 5_000;

/** Causes the faults of a plan, one at a time, so that two of three nodes are always up. */
export class Nemesis {
  readonly visits: Visit[] = [];
  readonly caused: Fault[] = [];
  /** The nodes that must stay healthy, once for each call that they serve. */
  readonly spared: string[] = [];
  /** The node that is down, cut off, or recovering. */
  victim: string | undefined;
  hasBegun = false;
  /** Whether a fault has passed a node that was spared. */
  hasMissed = false;
  readonly #world: World<unknown>;
  readonly #story: Story;
  readonly #waiting: Set<Fault>;
  readonly #counts: Map<string, number> = new Map();
  /** The faults whose place was visited, and that have not begun. */
  #due = 0;
  #hasEnded = false;

  constructor(world: World<unknown>, story: Story, faults: readonly Fault[]) {
    this.#world = world;
    this.#story = story;
    this.#waiting = new Set(faults);
  }

  get isCalm(): boolean {
    return this.victim === undefined && this.#due === 0;
  }

  /** Call this when all nodes have started. There are no faults before that. */
  begin(): void {
    this.hasBegun = true;
    void this.visit({ type: "test", name: "" }, "", "");
  }

  /** Call this when the test has ended. No fault begins after that. */
  end(): void {
    this.#hasEnded = true;
  }

  /** Call this when a node has started its application. */
  onStarted(node: string): void {
    if (this.victim === node) this.victim = undefined;
  }

  /** A node passes a place. If a promise is returned, the node's code must wait for it. `when` describes a crash at this place. */
  visit(place: Place, node: string, when: string): Promise<void> | undefined {
    if (!this.hasBegun || this.#hasEnded) return undefined;
    const world = this.#world;
    const key = keyOf(place);
    const count = this.#counts.get(key) ?? 0;
    this.#counts.set(key, count + 1);
    this.visits.push({ ...place, atMs: world.now });
    const fault = [...this.#waiting].find((one) => keyOf(one.place) === key && one.skips <= count);
    if (fault === undefined || !this.isCalm) return undefined;
    this.#waiting.delete(fault);
    this.#due++;
    const victim = fault.node ?? node;
    const isExact = fault.delayMs === 0 && victim === node;
    const until = world.now + fault.delayMs + patienceMs;
    const { promise, resolve } = Promise.withResolvers<void>();
    const attempt = (): void => {
      const isSpared = this.spared.includes(victim);
      if (isSpared && world.now < until) return world.at(world.now + 1, attempt);
      this.#due--;
      this.hasMissed ||= isSpared;
      if (isSpared) this.#waiting.add(fault);
      else if (!this.#hasEnded) this.#cause(fault, victim, isExact ? when : "");
      // Does nothing if the node has crashed.
      if (isExact) world.on(node, () => resolve());
    };
    world.at(world.now + fault.delayMs, attempt);
    return isExact ? promise : undefined;
  }

  #cause(fault: Fault, node: string, when: string): void {
    const world = this.#world;
    const later = (ms: number, act: () => void): void => world.at(world.now + ms, act);
    this.victim = node;
    this.caused.push(fault);
    if (fault.kind === "crash") {
      this.#story.fault(node, `Node ${node} CRASHES${when && ` ${when}`}.`, "crashed");
      world.crash(node);
      later(fault.durationMs, () => {
        this.#story.add(`Node ${node} starts again.`);
        world.start(node);
      });
      return;
    }
    this.#story.fault(
      node,
      `Node ${node} is CUT OFF from the other nodes, but keeps running.`,
      "was cut off",
    );
    this.#story.cutOff = node;
    const heal = world.partition(
      [node],
      world.ids.filter((id) => id !== node),
    );
    later(fault.durationMs, () => {
      this.#story.add(`Node ${node} is connected again.`);
      this.#story.cutOff = undefined;
      heal();
      later(rejoinMs, () => (this.victim = undefined));
    });
  }
}
