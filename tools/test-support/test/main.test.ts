import test from "ava";
import { fingerprint } from "../src/search/fingerprint.ts";
import { InputCoverage } from "../src/search/inputs.ts";
import { type Input, type NodeState, NodeStates } from "../src/search/node-states.ts";
import type { Scope } from "../src/search/scope.ts";
import { demand, search } from "../src/search/search.ts";
import { type Effect, SearchedNode } from "../src/search/searched-node.ts";
import { walk } from "../src/search/walk.ts";

const codec = {
  encode: (number: number) => ({ finish: () => Uint8Array.of(number) }),
  decode: (bytes: Uint8Array) => bytes[0],
};

/** Remembers the order in which it first hears 1 and 2. After a timeout, it sends 1. It stores a 1, and responds with 2. */
class Gossip {
  readonly heard: number[] = [];
  deadline = 0;
  #effects: object[] = [];
  readonly #peers: readonly string[];

  constructor(id: string) {
    this.#peers = [..."abc"].filter((peer) => peer !== id);
  }

  advance(): void {
    this.deadline = Number.POSITIVE_INFINITY;
    this.#effects.push(...this.#peers.map((to) => ({ type: "send", to, message: 1 })));
  }

  receive(_: string, number: number): void {
    if (this.heard.includes(number)) return;
    this.heard.push(number);
    const whenDurable = this.#peers.map((to) => ({ type: "send", to, message: 2 }));
    if (number === 1) this.#effects.push({ type: "persist", records: [1], whenDurable });
  }

  drain(): Effect[] {
    return this.#effects.splice(0) as Effect[];
  }
}

class GossipNode extends SearchedNode<Gossip> {
  stored = 0;

  protected open(): Gossip {
    return new Gossip(this.id);
  }

  protected store(): void {
    this.stored++;
  }

  protected perform(): void {}

  view(): string {
    return `${this.core.heard.join("")}/${this.stored}/${this.starts}/${this.pending.length}`;
  }
}

const scope: Scope<string> = {
  name: "gossip",
  nodes: "abc",
  create: (id) => new GossipNode(id),
  codec,
  budgets: { timeout: 1, crash: 1, stall: 1 },
  check: () => {},
  situations: [],
};

/** Interleaves all single steps, without any of the search's shortcuts. */
function viewsByBruteForce(budgets: Record<string, number>): Set<string> {
  const nodes = new NodeStates(scope.create, codec);
  const ids = [...scope.nodes];
  const seen = new Map<string, { states: NodeState[]; sent: Input[]; left: Record<string, number> }>();
  seen.set("", { states: ids.map((id) => nodes.first(id).next), sent: [], left: budgets });
  for (const { states, sent, left } of seen.values()) {
    const actions = states.flatMap(({ actions }, at) =>
      actions.map(({ name, kind }) => [nodes.action(ids[at]!, name), kind] as const),
    );
    for (const [input, kind] of [...actions, ...sent.map((message) => [message, undefined] as const)])
      for (const [variant, stall] of [[input], [input.stalling!, "stall"]] as const) {
        const rest = { ...left };
        for (const cost of [kind, stall]) if (cost !== undefined) rest[cost]!--;
        const at = ids.indexOf(input.to);
        if (Object.values(rest).includes(-1)) continue;
        const step = nodes.step(states[at]!, variant);
        const next = {
          states: states.with(at, step.next),
          sent: [...new Set([...sent, ...step.sent])],
          left: rest,
        };
        const key = `${next.states.map(({ number }) => number)} ${next.sent.map(({ number }) => number).sort()} ${Object.values(rest)}`;
        if (!seen.has(key) && (stall === undefined || step.mayStall)) seen.set(key, next);
      }
  }
  return new Set([...seen.values()].map(({ states }) => states.map(({ view }) => view).join()));
}

test("the search checks exactly the combinations that single steps can reach", (t) => {
  const checked = new Set<string>();
  const { violation } = search({
    ...scope,
    check: (views: readonly string[]) => void checked.add(views.join()),
  });
  t.is(violation, undefined);
  t.true(checked.size > 200);
  t.deepEqual([...checked].sort(), [...viewsByBruteForce(scope.budgets)].sort());
});

test("a violation comes with the steps that it needs, and no others", (t) => {
  const check = ([, b]: readonly string[]): void => demand(b!.split("/")[1] !== "2", "b stores twice");
  const { violation } = search({ ...scope, budgets: { "timeout a": 1, crash: 1 }, check });
  const steps = ["a: timeout", "b: receives from a 1", "b: restart", "b: receives from a 1"];
  t.is(violation, ["Error: b stores twice", ...steps].join("\n  "));
});

test("an error of a core is a violation", (t) => {
  const create = (id: string) =>
    Object.assign(new GossipNode(id), { store: () => demand(false, "disk is full") });
  t.regex(search({ ...scope, create }).violation!, /disk is full\n {2}a: timeout\n {2}.: receives from a 1$/);
});

test("a situation that the search never reaches is reported", (t) => {
  const check: Scope<string>["check"] = ([a], { reach }) => reach(a!.split("/")[0]!);
  t.deepEqual(search({ ...scope, check, situations: ["21", "11"] }).missed, ["11"]);
});

test("the fingerprint sees private fields, also those of a base class", (t) => {
  class Base {
    readonly #items = new Map<string, number[]>();
    add(item: number): this {
      this.#items.set("", [item]);
      return this;
    }
  }
  class Derived extends Base {}
  t.is(fingerprint(new Derived().add(1)), fingerprint(new Derived().add(1)));
  t.not(fingerprint(new Derived().add(1)), fingerprint(new Derived().add(2)));
});

test("the audit finds state that a closure hides from the fingerprint", (t) => {
  const create = (id: string): GossipNode => {
    const node = new GossipNode(id);
    let received = 0;
    node.receive = (from, message) => node.core.receive(from, received++ > 1 ? 2 : (message as number));
    return node;
  };
  t.throws(() => search({ ...scope, create }, 1_000), { message: /one fingerprint/ });
});

test("an input is missing unless a search gives it to a stalled node, or the leader changes", (t) => {
  const encode = (kind: string) => {
    switch (kind) {
      case "unsent":
        return codec.encode(0);
      default:
        return codec.encode(1);
    }
  };
  const core = { classes: [Gossip], codec: { ...codec, encode } };
  const prepare: Scope["prepare"] = (scene) => scene.act("a", "timeout");
  const missing = (changes: Partial<Scope>): string[] =>
    new InputCoverage(core, [{ ...scope, nodes: "ab", prepare, budgets: {}, ...changes }]).missing();
  const unsearched = ["Gossip.advance", "message unsent"];
  t.true(missing({}).includes("Gossip.receive"));
  t.deepEqual(missing({ budgets: { stall: 1 } }), unsearched);
  t.deepEqual(missing({ check: (_, { reach }) => reach("leader changes") }), unsearched);
  t.deepEqual(missing({ budgets: { stall: 1, timeout: 1 } }), ["message unsent"]);
});

const walksOf = (changes, situations = []) => ({
  name: "gossip",
  draw: (draws) => ({
    ...scope,
    budgets: { "timeout a": 1, ...draws.some({ crash: 9, stall: 9 }) },
    ...changes,
  }),
  stepsMax: 100,
  situations,
});

test("a failed walk is shortened, and its seed repeats it", (t) => {
  const check = ([, b]) => demand(b.split("/")[1] !== "2", "b stores twice");
  const { violation, walks } = walk(walksOf({ check }), 1, (count) => count < 1_000);
  const steps = ["a: timeout", "b: receives from a 1", "b: restart", "b: receives from a 1"];
  t.is(
    violation.replaceAll(", and stalls", "").replaceAll("\n  b: finish write", ""),
    [`gossip:${walks} (gossip): Error: b stores twice`, ...steps].join("\n  "),
  );
  t.is(walk(walksOf({ check }), walks, (count) => count < 1).violation, violation);
});

test("walks keep to their budgets and their fault model, and count the situations that they reach", (t) => {
  const check = (views, { reach }) => {
    for (const [at, view] of views.entries()) reach(`${"abc"[at]} starts ${view.split("/")[2]} times`);
  };
  const changes = { check, budgets: { "crash ab": 1 }, allows: ({ to }) => to !== "b" };
  const never = ["a starts 3 times", "b starts 2 times", "c starts 2 times"];
  const { reached, missed } = walk(
    walksOf(changes, ["a starts 2 times", ...never]),
    1,
    (count) => count < 20,
  );
  t.true(reached.get("a starts 2 times") > 10);
  t.deepEqual(missed, never);
});
