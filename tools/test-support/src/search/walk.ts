// Seeded random walks through the nodes of the search, for scopes that are too large to search. See README.md.
import { describeSteps, shorten } from "./counterexample.ts";
import { Draws } from "./draws.ts";
import { type Input, type NodeState, NodeStates } from "./node-states.ts";
import type { Scene } from "./scene.ts";
import { budgetsOf, firstScene, type Scope, violationIn } from "./scope.ts";

export interface WalkedScope<View = never> extends Omit<Scope<View>, "lost" | "situations"> {
  /** Whether the fault model allows an action now, if that depends on other nodes. Default: it does. */
  readonly allows?: (action: Input, views: readonly View[]) => boolean;
  /** A last argument for an action, if the node needs a fact about other nodes for its history. No comma or space. */
  readonly argumentOf?: (action: Input, views: readonly View[]) => number | string | undefined;
  /** Chooses the steps, for situations that single random steps hardly reach. Yields `undefined` for a random step. */
  readonly guide?: (walk: Guided<View>) => Iterator<Input | undefined, void>;
}

export interface Guided<View> {
  /** All messages so far, oldest first. */
  readonly sent: readonly Input[];
  views(): readonly View[];
  /** The allowed actions of a node whose names match. */
  actions(id: string, names: RegExp): readonly Input[];
}

export interface Walks<View = never> {
  readonly name: string;
  /** Draws the features and the faults of one walk, and leaves the others out (swarm testing). */
  readonly draw: (draws: Draws) => WalkedScope<View>;
  readonly stepsMax: number;
  /** The rare situations that the walks must reach together. */
  readonly situations: readonly string[];
}

export interface WalksResult {
  readonly walks: number;
  readonly steps: number;
  /** For each listed situation: the number of walks that have reached it. */
  readonly reached: ReadonlyMap<string, number>;
  readonly missed: readonly string[];
  /** The failed walk with its seed, the violated property, and the steps that lead there. */
  readonly violation: string | undefined;
}

/** Walks with each seed from `firstSeed` on, while `goesOn` returns true and no walk fails. */
export function walk<View>(
  { name, draw, stepsMax, situations }: Walks<View>,
  firstSeed: number,
  goesOn: (walks: number) => boolean,
): WalksResult {
  const reached = new Map(situations.map((situation) => [situation, 0]));
  let [walks, steps] = [0, 0];
  let violation: string | undefined;
  for (; violation === undefined && goesOn(walks); walks++) {
    const draws = new Draws(firstSeed + walks);
    const scope = draw(draws);
    const one = new Walk(scope, draws);
    const found = one.run(stepsMax / draws.pick([1, 1, 2, 4]));
    if (found !== undefined) violation = `${name}:${firstSeed + walks} (${scope.name}): ${found}`;
    steps += one.steps.length;
    for (const [situation, count] of reached)
      reached.set(situation, count + Number(one.reached.has(situation)));
  }
  return { walks, steps, reached, missed: situations.filter((one) => reached.get(one) === 0), violation };
}

/** A step that is possible now: a message in flight, or one of a node's actions of one kind. */
interface Choice {
  readonly weight: number;
  readonly inputs: readonly Input[];
  readonly budget?: { count: number } | undefined;
}

const viewsOf = <View>(states: readonly NodeState[]): View[] => states.map(({ view }) => view as View);

/** A walk ends early if the checks have seen no change for this number of steps. */
const idleStepsMax = 60;

/**
 * A walk has periods. In each, some nodes, links, disks and kinds of messages are slow, and each fault of each node has its own rate.
 * With equal chances for all steps, no message would be late for long, and faults would hardly meet.
 */
class Walk<View> {
  readonly steps: Input[] = [];
  readonly reached: Set<string> = new Set();
  readonly #scope: WalkedScope<View>;
  readonly #draws: Draws;
  readonly #nodes: NodeStates;
  readonly #first: Scene;
  readonly #states: Map<string, NodeState>;
  readonly #budgets: { readonly kind: string; readonly nodes: string; count: number }[];
  /** The chances that a message is lost, a part is slow, a node stalls and a period ends, and a factor for all rates. */
  readonly #mix: Readonly<Record<"loss" | "slowness" | "stall" | "change" | "pace", number>>;
  readonly #weights: Map<string, number> = new Map();
  readonly #inFlight: Map<Input, Choice> = new Map();
  readonly #actions: Map<string, readonly Choice[]> = new Map();
  /** Each message that was ever sent may arrive again. */
  readonly #sent: Input[] = [];

  constructor(scope: WalkedScope<View>, draws: Draws) {
    this.#scope = scope;
    this.#draws = draws;
    this.#nodes = new NodeStates(scope.create, scope.codec, false);
    this.#first = firstScene(scope, this.#nodes);
    this.#states = new Map(this.#first.states);
    this.#budgets = budgetsOf(scope);
    this.#mix = {
      loss: draws.pick([0, 0, 0.05, 0.3]),
      slowness: draws.pick([0.05, 0.1, 0.2, 0.3]),
      stall: draws.pick([0.1, 0.4, 1]),
      change: draws.pick([0.01, 0.04, 0.15]),
      pace: draws.pick([0.03, 0.2, 1]),
    };
    for (const message of this.#first.network) this.#send(message);
    this.#beginPeriod();
  }

  /** Returns the violation with its shortest steps, if there is one. */
  run(stepsMax: number): string | undefined {
    const guide = this.#scope.guide?.({
      sent: this.#sent,
      views: () => viewsOf([...this.#states.values()]),
      actions: (id, names) =>
        this.#states
          .get(id)!
          .actions.filter(({ name }) => names.test(name))
          .map(({ name }) => this.#nodes.action(id, name))
          .filter((action) => this.#allows(action, [...this.#states.values()])),
    });
    for (let count = 0, idle = 0; count < stepsMax && idle < idleStepsMax; count++, idle++) {
      const guided = guide?.next().value;
      if (guided) {
        this.#inFlight.delete(guided);
        idle = 0;
      }
      const input = guided ?? this.#choose();
      if (input === undefined || !this.#take(input)) continue;
      idle = 0;
      const violation = this.#check(false);
      if (violation !== undefined) return violation;
    }
    return this.#check(true);
  }

  #check(isLast: boolean): string | undefined {
    const reach = (situation: string, isReached = true): void => {
      if (isReached) this.reached.add(situation);
    };
    const judge = (states: readonly NodeState[]): string | undefined =>
      violationIn(this.#scope, this.#first, states, { reach, isLast });
    const violation = judge([...this.#states.values()]);
    if (violation === undefined) return undefined;
    const fails = (states: readonly NodeState[]): boolean => judge(states) === violation;
    const steps = shorten(this.#nodes, this.#first, this.steps, fails, this.#allows, this.#completed);
    return describeSteps(violation, steps);
  }

  #choose(): Input | undefined {
    const copies: Choice = {
      weight: this.#sent.length > 0 ? this.#rate("late copy") : 0,
      inputs: this.#sent,
    };
    const choice = this.#draws.weighted(
      [copies, ...this.#inFlight.values()].concat(...this.#actions.values()),
    );
    if (choice === undefined) return undefined;
    const input = this.#draws.pick(choice.inputs);
    if (input.from === undefined && !this.#allows(input, [...this.#states.values()])) return undefined;
    this.#inFlight.delete(input);
    if (choice.budget !== undefined && --choice.budget.count === 0) this.#beginPeriod();
    const stalls = this.#budget("stall", input.to);
    if (stalls === undefined || this.#speed(`jobs ${input.to}`, this.#mix.stall) === 1) return input;
    stalls.count--;
    return input.stalling;
  }

  /** Returns whether the checks can see a change. */
  #take(input: Input): boolean {
    const before = this.#states.get(input.to)!;
    const { next, sent, reached } = this.#nodes.step(before, this.#completed(input, this.#states.values()));
    this.steps.push(input);
    this.#states.set(input.to, next);
    for (const message of sent) this.#send(message);
    for (const situation of reached) this.reached.add(situation);
    if (!this.#draws.chance(this.#mix.change)) this.#listActions(input.to);
    else {
      for (const name of this.#weights.keys()) if (this.#draws.chance(0.5)) this.#weights.delete(name);
      this.#beginPeriod();
    }
    return next.viewNumber !== before.viewNumber;
  }

  #beginPeriod(): void {
    for (const message of this.#inFlight.keys()) this.#listMessage(message);
    for (const id of this.#states.keys()) this.#listActions(id);
  }

  #send(message: Input): void {
    if (!this.#states.has(message.to)) return;
    this.#sent.push(message);
    if (!this.#draws.chance(this.#mix.loss)) this.#listMessage(message);
  }

  #listMessage(message: Input): void {
    const kind = Object.values(message.message as object).find((field) => field?.$case)?.$case;
    const { from, to } = message;
    const parts = [`${from}>${to}`, `message ${kind}`, `node ${from}`, `node ${to}`];
    const weight = Math.min(...parts.map((part) => this.#speed(part)));
    this.#inFlight.set(message, { weight, inputs: [message] });
  }

  #listActions(id: string): void {
    const choices: Choice[] = [];
    for (const [key, actions] of Map.groupBy(
      this.#states.get(id)!.actions,
      ({ name, kind }) => kind ?? name,
    )) {
      const isFree = actions[0]!.kind === undefined;
      const budget = isFree ? undefined : this.#budget(key, id);
      if (!isFree && budget === undefined) continue;
      const weight = isFree ? this.#speed(`${key} ${id}`) : this.#rate(`${key} ${id}`);
      choices.push({ weight, budget, inputs: actions.map(({ name }) => this.#nodes.action(id, name)) });
    }
    this.#actions.set(id, choices);
  }

  readonly #allows = (action: Input, states: readonly NodeState[]): boolean =>
    this.#scope.allows?.(action, viewsOf(states)) ?? true;

  readonly #completed = (input: Input, states: Iterable<NodeState>): Input => {
    const argument = input.from ? undefined : this.#scope.argumentOf?.(input, viewsOf([...states]));
    if (argument === undefined) return input;
    const action = this.#nodes.action(input.to, `${input.name.split(",")[0]} ${argument}`);
    return input.stalling ? action : action.stalling!;
  };

  #budget(kind: string, id: string): { count: number } | undefined {
    return this.#budgets.find((one) => one.kind === kind && one.nodes.includes(id) && one.count > 0);
  }

  #speed(name: string, slowness: number = this.#mix.slowness): number {
    if (!this.#weights.has(name)) this.#weights.set(name, this.#draws.chance(slowness) ? 0.000_03 : 1);
    return this.#weights.get(name)!;
  }

  #rate(name: string): number {
    if (!this.#weights.has(name))
      this.#weights.set(name, this.#mix.pace * this.#draws.pick([0.003, 0.02, 0.1, 0.5]));
    return this.#weights.get(name)!;
  }
}
