// Other nodes see only what a node sends. So the search does not interleave the steps that send nothing new. It keeps the set
// of all states that the node may have reached through such steps.
import type { Input, NodeState, NodeStates, Step } from "./node-states.ts";

/** A run ends before a node has more pending jobs, because duplicates could add jobs forever. */
const pendingMax = 2;

/** What an action costs: the kind of its budget, or "" if it is free, and whether it also stalls. */
export interface Cost {
  readonly kind: string;
  readonly stalls: boolean;
}

export const free: Cost = { kind: "", stalls: false };

/** A step that sends new messages or spends a budget, with all states that it can lead to. */
export interface Exit {
  readonly cost: Cost;
  readonly sent: readonly Input[];
  readonly states: Set<NodeState>;
  party?: Party;
}

/** One node: the states that it may be in, the messages that it may receive, and those that it has sent. */
export interface Party {
  readonly id: string;
  readonly states: ReadonlySet<NodeState>;
  readonly inbox: ReadonlySet<Input>;
  readonly outbox: ReadonlySet<Input>;
  /** Equal for parties with the same states. */
  readonly statesNumber: number;
  /** One state for each distinct view. */
  readonly samples: readonly NodeState[];
  readonly exits: Map<Cost, readonly Exit[]>;
  readonly received: Map<Input, Party>;
}

export class Parties {
  readonly #nodes: NodeStates;
  readonly #reach: (situation: string) => void;
  readonly #isLost: (message: Input) => boolean;
  readonly #parties: Map<string, Party> = new Map();
  readonly #stateSets: Map<string, number> = new Map();

  constructor(nodes: NodeStates, reach: (situation: string) => void, isLost: (message: Input) => boolean) {
    this.#nodes = nodes;
    this.#reach = reach;
    this.#isLost = isLost;
  }

  first(id: string, state: NodeState, network: readonly Input[]): Party {
    const [inbox, outbox] = [
      network.filter(({ to }) => to === id),
      network.filter(({ from }) => from === id),
    ];
    return this.#close(id, [state], new Set(inbox), new Set(outbox));
  }

  receive(party: Party, message: Input): Party {
    const { id, states, inbox, outbox, received } = party;
    if (!received.has(message))
      received.set(message, this.#close(id, states, new Set(inbox).add(message), outbox));
    return received.get(message)!;
  }

  exits(party: Party, cost: Cost): readonly Exit[] {
    if (party.exits.has(cost)) return party.exits.get(cost)!;
    const exits = new Map<string, Exit>();
    for (const state of party.states)
      this.eachStep(party, state, cost, (next, sent) => addExit(exits, cost, sent, next));
    party.exits.set(cost, [...exits.values()]);
    return party.exits.get(cost)!;
  }

  leave({ id, inbox, outbox }: Party, exit: Exit): Party {
    exit.party ??= this.#close(id, exit.states, inbox, new Set([...outbox, ...exit.sent]));
    return exit.party;
  }

  /** Visits the steps that a state can take at this cost, with the messages that each sends for the first time. */
  eachStep(
    { id, inbox, outbox }: Pick<Party, "id" | "inbox" | "outbox">,
    state: NodeState,
    { kind, stalls }: Cost,
    visit: (next: NodeState, sent: readonly Input[], input: Input) => void,
  ): void {
    if (state.error !== undefined) return;
    const take = (plain: Input): void => {
      if (stalls && !this.#step(state, plain).mayStall) return;
      const input = stalls ? plain.stalling! : plain;
      const { next, sent } = this.#step(state, input);
      if ((next === state && sent.length === 0) || next.pending > pendingMax) return;
      visit(
        next,
        sent.filter((message) => !outbox.has(message) && !this.#isLost(message)),
        input,
      );
    };
    if (kind === "") for (const message of inbox) take(message);
    for (const action of state.actions)
      if ((action.kind ?? "") === kind) take(this.#nodes.action(id, action.name));
  }

  #step(state: NodeState, input: Input): Step {
    const step = this.#nodes.step(state, input);
    for (const situation of step.reached) this.#reach(situation);
    return step;
  }

  /** Adds all states that follow from free steps without new messages. */
  #close(
    id: string,
    from: Iterable<NodeState>,
    inbox: ReadonlySet<Input>,
    outbox: ReadonlySet<Input>,
  ): Party {
    const states = new Set(from);
    const boxes = `${keyOf(inbox)}/${keyOf(outbox)}`;
    const seeds = `${keyOf(states)}/${boxes}`;
    if (this.#parties.has(seeds)) return this.#parties.get(seeds)!;
    const exits = new Map<string, Exit>();
    for (const state of states)
      this.eachStep({ id, inbox, outbox }, state, free, (next, sent) => {
        if (sent.length === 0) states.add(next);
        else addExit(exits, free, sent, next);
      });
    const statesKey = keyOf(states);
    if (!this.#stateSets.has(statesKey)) this.#stateSets.set(statesKey, this.#stateSets.size);
    const party = this.#parties.get(`${statesKey}/${boxes}`) ?? {
      ...{ id, states, inbox, outbox },
      statesNumber: this.#stateSets.get(statesKey)!,
      samples: [...new Map([...states].map((state) => [state.viewNumber, state])).values()],
      exits: new Map([[free, [...exits.values()]]]),
      received: new Map(),
    };
    this.#parties.set(`${statesKey}/${boxes}`, party).set(seeds, party);
    return party;
  }
}

function addExit(exits: Map<string, Exit>, cost: Cost, sent: readonly Input[], next: NodeState): void {
  const key = keyOf(sent);
  if (!exits.has(key)) exits.set(key, { cost, sent, states: new Set() });
  exits.get(key)!.states.add(next);
}

/** Equal for sets with the same items. */
export function keyOf(items: Iterable<{ readonly number: number }>): string {
  return Uint32Array.from(items, ({ number }) => number)
    .sort()
    .join();
}
