import type { Input, NodeState, NodeStates } from "./node-states.ts";
import { type Exit, free, keyOf, type Parties, type Party } from "./party.ts";

/** A state of the search, and the exit that led to it. */
export interface Path {
  readonly parties: readonly Party[];
  readonly before?: { readonly path: Path; readonly at: number; readonly exit: Exit };
}

/** The single steps that lead along a path to these states of the nodes. Goes backwards, from the last exit to the first. */
export function stepsTo(
  parties: Parties,
  path: Path,
  targets: readonly NodeState[],
  first: readonly NodeState[],
): Input[] {
  const wanted = [...targets];
  const steps: Input[] = [];
  /** Goes back through steps without new messages, to the nearest of these states. */
  const rewind = (party: Party, at: number, starts: Iterable<NodeState>): void => {
    const ways = new Map([...starts].map((start) => [start, { start, inputs: [] as Input[] }]));
    for (const [state, { start, inputs }] of ways)
      parties.eachStep(party, state, free, (next, sent, input) => {
        if (sent.length === 0 && !ways.has(next)) ways.set(next, { start, inputs: [...inputs, input] });
      });
    const { start, inputs } = ways.get(wanted[at]!)!;
    steps.unshift(...inputs);
    wanted[at] = start;
  };
  for (let here: Path | undefined = path; here; here = here.before?.path) {
    const { before } = here;
    for (const [at, party] of here.parties.entries())
      if (before === undefined) rewind(party, at, [first[at]!]);
      else rewind(party, at, before.at === at ? before.exit.states : before.path.parties[at]!.states);
    if (before === undefined) break;
    const { at, exit } = before;
    const party = before.path.parties[at]!;
    let found: { readonly state: NodeState; readonly input: Input } | undefined;
    for (const state of party.states)
      parties.eachStep(party, state, exit.cost, (next, sent, input) => {
        if (next === wanted[at] && keyOf(sent) === keyOf(exit.sent)) found ??= { state, input };
      });
    steps.unshift(found!.input);
    wanted[at] = found!.state;
  }
  return steps;
}

/** Leaves out steps as long as the other steps still end in the violation. A step that has become impossible goes too. */
export function shorten(
  nodes: NodeStates,
  first: { readonly states: ReadonlyMap<string, NodeState>; readonly network: readonly Input[] },
  all: readonly Input[],
  isViolation: (states: readonly NodeState[]) => boolean,
  allows: (input: Input, states: readonly NodeState[]) => boolean = () => true,
  completed: (input: Input, states: Iterable<NodeState>) => Input = (input) => input,
): readonly Input[] {
  const replay = (inputs: readonly Input[]): Input[] | undefined => {
    const states = new Map(first.states);
    const sent = new Set(first.network.map(({ number }) => number));
    const taken: Input[] = [];
    for (const input of inputs) {
      const state = states.get(input.to)!;
      const isAction = state.actions.some(({ name }) => nodes.action(input.to, name).number === input.number);
      if (!(isAction ? allows(input, [...states.values()]) : sent.has(input.number))) continue;
      const step = nodes.step(state, completed(input, states.values()));
      states.set(input.to, step.next);
      for (const { number } of step.sent) sent.add(number);
      taken.push(input);
      if (step.next.error !== undefined) break;
    }
    return isViolation([...states.values()]) ? taken : undefined;
  };
  let steps = all;
  // Begins with long stretches, and ends when no single step can go.
  for (let size = Math.ceil(steps.length / 2); size > 0;) {
    const before = steps;
    for (let at = steps.length - size; at >= 0; at = Math.min(at, steps.length) - size)
      steps = replay(steps.toSpliced(at, size)) ?? steps;
    if (steps === before) size = Math.floor(size / 2);
  }
  return steps;
}

export function describeSteps(violation: string, steps: readonly Input[]): string {
  return [violation, ...steps.map(({ to, name }) => `  ${to}: ${name}`)].join("\n");
}
