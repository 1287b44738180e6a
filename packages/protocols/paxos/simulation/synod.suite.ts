import type { Host, NodeId, Wait } from "@coterie/host";
import type { Invariant, Operation, Suite } from "@coterie/simulation";
import { createSynod, type Synod } from "../src/index.ts";

/** Proposes a value for one of the agreements, or asks for the chosen one. */
interface Call {
  readonly op: "propose" | "learn";
  readonly about: number;
  readonly value: string;
}

const agreements = 10;

/** A node takes part in several agreements, since a single one would end before many faults occur. */
class Node implements AsyncDisposable {
  readonly synods: readonly Synod<string>[];

  constructor(synods: readonly Synod<string>[]) {
    this.synods = synods;
  }

  static async open(host: Host, acceptors: readonly NodeId[], options: object): Promise<Node> {
    const names = Array.from({ length: agreements }, (_, i) => `value-${i}`);
    return new Node(
      await Promise.all(
        names.map((name) => createSynod<string>(host, { name, acceptors, retryMs: 20, ...options })),
      ),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.synods.map((synod) => synod[Symbol.asyncDispose]()));
  }
}

/** All nodes must know the same chosen value. */
function oneValue(): Invariant<Node> {
  const chosen = new Map<number, string>();
  return {
    name: "at most one value is chosen, for ever",
    check({ synods }, id) {
      for (const [about, synod] of synods.entries()) {
        const value = synod.chosen;
        if (value === undefined) continue;
        const known = chosen.get(about) ?? value;
        chosen.set(about, known);
        if (known !== value) return `${id} knows ${value} as value ${about}, which was ${known}`;
      }
      return undefined;
    },
  };
}

function judge(history: readonly Operation<Call>[]): string | undefined {
  const proposed = new Set(
    history.filter(({ input }) => input.op === "propose").map(({ input }) => input.value),
  );
  const answers = new Map<number, unknown>();
  for (const { input, outcome, output } of history) {
    if (outcome !== "ok") continue;
    const first = answers.get(input.about) ?? output;
    answers.set(input.about, first);
    if (first !== output) return `value ${input.about} is both ${first} and ${output}`;
    if (!proposed.has(String(output))) return `${output} was never proposed`;
  }
  return undefined;
}

/** Agreement on one value, with all faults. */
export const suite: Suite<Node, Call> = {
  name: "synod",
  nodes: [3, 5],
  settings: { distinguished: ["", "n1"], acceptQuorum: [0, 2, 3] },
  node: (host, nodes, settings) => Node.open(host, nodes, settings),
  // Many faults at once, because only those while a value is being chosen matter.
  faults: ["crash", "delay", "loss", "reorder", "duplicate", "disk-slow", "partition"],
  intensity: 6,
  callTimeoutMs: 1_000,
  // With some quorums, a value needs every acceptor.
  heals: "all",
  invariants: () => [oneValue()],
  workload: {
    draw: (random, { client, index }) => ({
      op: random.between(1, 4) === 1 ? "learn" : "propose",
      about: Math.min(agreements - 1, Math.floor(index / 8)),
      value: `${client}/${index}`,
    }),
    perform: ({ synods }, { op, about, value }, wait: Wait) =>
      op === "propose" ? synods[about]!.propose(value, wait) : synods[about]!.learn(wait),
    judge,
    mayGoUnanswered: ({ op }) => op === "learn",
    probe: { op: "propose", about: agreements - 1, value: "probe" },
  },
};
