import type { Closable, Host } from "@coterie/host";
import { createSynod, type Synod } from "@coterie/paxos";
import type { Color, Verdict } from "../recording.ts";
import {
  type Context,
  type Description,
  type Director,
  type Model,
  names,
  type OneOf,
  type Setup,
  type Story,
} from "../run/setup.ts";

interface Ballot {
  readonly number: number;
  readonly node: string;
}

interface Proposal {
  readonly ballot: Ballot;
  readonly value: Uint8Array;
}

/** A synod also has `inspect`, for checks of invariants. */
interface Inspected extends Synod<Color>, Closable {
  inspect(): { readonly acceptor: { readonly promised: Ballot; readonly accepted: Proposal | undefined } };
}

/** A synod chooses only once, so each new choice has its own. */
interface Node {
  readonly host: Host;
  synod: Inspected;
  choice: Choice;
  isOpening: boolean;
}

interface Choice {
  readonly name: string;
  readonly proposed: Set<Color>;
  readonly chosen: Set<Color>;
}

interface State {
  readonly promised: string | null;
  readonly accepted: { readonly ballot: string; readonly color: Color } | null;
  readonly chosen: Color | null;
}

const nodes = names("n", 5);
const colors: Readonly<Record<string, Color>> = {
  n1: "red",
  n2: "green",
  n3: "gold",
  n4: "pink",
  n5: "blue",
};

/** Ballots are ordered by their number, and then by their node. */
const ballotOf = ({ number, node }: Ballot): string => `${number}.${node}`;
const colorOf = (value: Uint8Array): Color => JSON.parse(new TextDecoder().decode(value));
const colorCodec = {
  encode: (color: Color) => new TextEncoder().encode(JSON.stringify(color)),
  decode: colorOf,
};
const proposalOf = ({ ballot, value }: Proposal) => ({ ballot: ballotOf(ballot), color: colorOf(value) });

function describe(_: string, { body: { $case: type, value } }: { body: OneOf<unknown> }): Description {
  const say = (topic: string, what: string, fields: object): Description => ({
    topic,
    what,
    body: { type, ...fields },
  });
  switch (type) {
    case "rollCall":
    case "standing":
      return say("founding", type === "rollCall" ? "roll call: who has data?" : "answers the roll call", {});
    case "prepare":
    case "refused": {
      const ballot = ballotOf(value as Ballot);
      return type === "prepare"
        ? say("phase 1", `prepare ${ballot}`, { ballot })
        : say("refusals", `refused: has promised ${ballot}`, { promised: ballot });
    }
    case "promise": {
      const promise = value as { ballot: Ballot; accepted?: Proposal };
      const [ballot, accepted] = [ballotOf(promise.ballot), promise.accepted && proposalOf(promise.accepted)];
      return say("phase 1", `promise ${ballot}${accepted ? `, has accepted ${accepted.color}` : ""}`, {
        ballot,
        accepted,
      });
    }
    case "accept":
    case "accepted": {
      const proposal = proposalOf(value as Proposal);
      return say("phase 2", `${type} ${proposal.color} in ${proposal.ballot}`, proposal);
    }
    default: {
      const color = colorOf(value as Uint8Array);
      return say("results", `${color} is ${type}`, { color });
    }
  }
}

function verdictOf({ proposed, chosen }: Choice): Verdict {
  const [color, other] = chosen;
  if (color === undefined) return { ok: true, text: "No node knows a chosen color yet." };
  if (other) return { ok: false, text: `Both ${color} and ${other} were chosen.` };
  return proposed.has(color)
    ? { ok: true, text: `Only one color is chosen, ${color}, and a node has proposed it.` }
    : { ok: false, text: `${color} is chosen, but no node has proposed it.` };
}

const choiceOf = (name: string): Choice => ({ name, proposed: new Set(), chosen: new Set() });

const open = async (host: Host, { name }: Choice): Promise<Inspected> =>
  (await createSynod<Color>(host, {
    values: colorCodec,
    name,
    acceptors: nodes,
    retryMs: 4_000,
    timeoutMs: 120_000,
  })) as Inspected;

function create({ note, state }: Context<State>): Model<Node, State> {
  const choices = [choiceOf("color")];
  const latest = (): Choice => choices.at(-1)!;
  const verdict = (): Verdict => choices.map(verdictOf).find(({ ok }) => !ok) ?? verdictOf(latest());

  async function moveOn(node: Node): Promise<Node> {
    while (!node.isOpening && node.choice !== latest()) {
      const [old, choice] = [node.synod, latest()];
      node.isOpening = true;
      Object.assign(node, { synod: await open(node.host, choice), choice, isOpening: false });
      await old[Symbol.asyncDispose]();
    }
    return node;
  }

  return {
    async start(host) {
      const choice = latest();
      return await moveOn({ host, choice, synod: await open(host, choice), isOpening: false });
    },
    observe({ synod, choice }, id) {
      const { promised, accepted } = synod.inspect().acceptor;
      const now: State = {
        promised: promised.number > 0 ? ballotOf(promised) : null,
        accepted: accepted ? proposalOf(accepted) : null,
        chosen: synod.chosen ?? null,
      };
      if (now.chosen) choice.chosen.add(now.chosen);
      if (now.chosen && !state(id)?.chosen) note(id, `learns that ${now.chosen} is chosen`);
      return {
        tone: now.chosen ?? now.accepted?.color,
        isHollow: !now.chosen,
        role: now.chosen ?? (now.accepted ? `${now.accepted.color}?` : undefined),
        note: now.promised ? `promised ${now.promised}` : undefined,
        state: now,
      };
    },
    describe,
    prepare(verb) {
      if (verb !== "again") return;
      choices.push(choiceOf(`color-${choices.length + 1}`));
      note(
        undefined,
        `Choice ${choices.length} begins. It is a new instance of Paxos, and changes no earlier choice`,
      );
    },
    async perform(verb, node, id) {
      if (verb === "again") return void moveOn(node).catch((error) => node.host.fail(error));
      const color = colors[id]!;
      node.choice.proposed.add(color);
      note(id, `proposes ${color}`, color);
      note(id, `answers its caller: ${await node.synod.propose(color)}`);
    },
    overview: () => ({
      verdict: verdict(),
      panels: [
        {
          kind: "table",
          title: `What each node has on its disk${choices.length > 1 ? ` for choice ${choices.length}` : ""}`,
          about:
            "A ballot such as 1.n5 is a number and its proposer. Ballots are ordered by number, and then by name.",
          head: ["node", "promised", "accepted", "knows as chosen"],
          rows: nodes.map((id) => {
            const { promised, accepted, chosen } = state(id)!;
            const vote = accepted ? `${accepted.color} in ${accepted.ballot}` : "";
            return [id, promised ?? "", vote, chosen ? { text: chosen, tone: chosen } : ""];
          }),
        },
      ],
    }),
  };
}

const allKnow = (d: Director<State>, ids: readonly string[], color: string): Promise<void> =>
  d.until(() => ids.every((id) => d.state(id).chosen === color));

const stories: Story<State>[] = [
  {
    name: "alone",
    title: "One proposer",
    async play(d) {
      d.say("Every node is an acceptor, and every node may propose. n1 will propose red.");
      await d.act("propose", "n1");
      await d.untilSent(({ what }) => what.startsWith("prepare"));
      d.say(
        "Phase 1: n1 picks the ballot 1.n1. It asks the acceptors to promise that they will refuse all lower ballots.",
      );
      await d.untilSent(({ what }) => what.startsWith("accept red"));
      d.say(
        "Phase 2: a majority has promised, and none of them had accepted a color before. So n1 may ask them to accept its own color.",
      );
      await allKnow(d, nodes, "red");
      d.say(
        "A majority has accepted red in one ballot, so red is chosen. Open n5 and propose: it will get red, too.",
      );
    },
  },
  {
    name: "compete",
    title: "Two proposers compete",
    async play(d) {
      d.say("n1 will propose red. A moment later, n5 will propose blue.");
      await d.act("propose", "n1");
      await d.wait(1_000);
      await d.act("propose", "n5");
      await d.untilSent(({ what }) => what.startsWith("accept red"));
      d.say(
        "n1 has its promises, and asks the acceptors to accept red. But the higher ballot of n5 reaches them first.",
      );
      await d.untilSent(({ topic }) => topic === "refusals");
      d.say(
        "The acceptors have now promised the ballot of n5, so they refuse red. If n1 tried again at once, the two could outbid each other forever. So n1 waits for a random time.",
      );
      await allKnow(d, nodes, "blue");
      d.say("n5 has finished both phases, and blue is chosen. The caller on n1 gets the answer blue, too.");
    },
  },
  {
    name: "adopt",
    title: "A proposer must adopt a value",
    async play(d) {
      d.say("n1 will propose red, and crash in the middle of phase 2.");
      await d.act("propose", "n1");
      // n1 is an acceptor too, so its own report follows its requests.
      for (const { id, to, what } of await d.untilSent(({ topic }) => topic === "phase 2"))
        if (to === "n3" || to === "n5" || what.startsWith("accepted")) await d.act("drop", id);
      for (const { id } of await d.untilSent(({ from, topic }) => from !== "n1" && topic === "phase 2"))
        await d.act("drop", id);
      await d.act("crash", "n1");
      await d.act("crash", "n4");
      await d.wait(700);
      d.say(
        "n1, n2 and n4 have accepted red. They are a majority, so red is chosen. But their reports were lost, and n1 and n4 have crashed. Now n5 proposes blue.",
      );
      await d.act("propose", "n5");
      await d.untilSent(({ what }) => what.endsWith("has accepted red"));
      d.say("Any two majorities share a node. Here it is n2, whose promise says that it has accepted red.");
      await d.untilSent(({ from, what }) => from === "n5" && what.startsWith("accept red"));
      d.say(
        "n5 cannot know whether red was chosen. So it must give up blue, and propose red in its own ballot.",
      );
      await allKnow(d, ["n2", "n3", "n5"], "red");
      d.say("Red is chosen again. This rule is why a chosen value never changes.");
    },
  },
];

const paxos: Setup<Node, State> = {
  name: "paxos",
  hint: "Each node proposes its own color. Try to get two colors chosen: propose on several nodes, drop messages, and crash acceptors.",
  groups: [{ nodes }],
  latencyMs: 800,
  jitterMs: 30,
  // The acceptors have founded the synod by then.
  fromMs: 20_000,
  toMs: 80_000,
  topics: ["phase 1", "phase 2", "results", "refusals", "founding"],
  hidden: ["founding"],
  hasDisks: true,
  commands: [
    { verb: "propose", label: "Propose its color" },
    { verb: "again", label: "Begin a new choice", isJoint: true },
  ],
  work: {
    everyMs: 2_500,
    next: (_, { state, isUp }) => [nodes.filter(isUp).every((id) => state(id)!.chosen) ? "again" : "propose"],
  },
  stories,
  create,
};

export const setups: readonly Setup[] = [paxos];
