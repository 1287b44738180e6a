// A Raft group whose members change.
import type { Random } from "@coterie/host";
import { pick, simulatedAddress } from "@coterie/simulation";
import type { Panel } from "../../recording.ts";
import {
  type Call,
  type Context,
  listOf,
  type Model,
  names,
  type Setup,
  type Story,
} from "../../run/setup.ts";
import { common, createGroup, has, type Node, type State, settled } from "./group.ts";

const nodes = names("n", 4);
const founders = names("n", 3);
const patience = { timeoutMs: 15_000 };

interface Change {
  readonly label: string;
  readonly done: string;
  run(leader: Node, id: string): Promise<void>;
}

const changes: Readonly<Record<string, Change>> = {
  join: {
    label: "Join as a learner",
    done: "has joined as a learner",
    run: (leader, id) => leader.addLearner(id, simulatedAddress(id), patience),
  },
  promote: {
    label: "Become a voter",
    done: "is now a voter",
    run: (leader, id) => leader.promote(id, patience),
  },
  leave: {
    label: "Leave the group",
    done: "is out of the group",
    run: (leader, id) => leader.remove(id, patience),
  },
};

/** A leader that is cut off may not know yet that it has a successor. */
const leaderOf = ({ state, isUp }: Context<State>): string | undefined =>
  nodes
    .filter((id) => isUp(id) && state(id)!.role === "leader")
    .sort((a, b) => state(b)!.term - state(a)!.term)[0];

const majorityOf = ({ length }: readonly string[]): string[] =>
  length > 0 ? [`${(length >> 1) + 1} of ${length}`] : [];

const membersOf = ({ state }: Context<State>): Panel => ({
  kind: "table",
  title: "The members that each node knows",
  about:
    'A change of members is an entry in the log: "add" for a new learner, "voter" for its promotion, and "drop" for a removal. A node follows it as soon as it has the entry.',
  head: ["node", "voters", "learners", "majority"],
  rows: nodes.map((id) => {
    const { voters, oldVoters, learners } = state(id)!;
    return [id, voters.join(" "), learners.join(" "), listOf([oldVoters, voters].flatMap(majorityOf))];
  }),
});

function create(context: Context<State>): Model<Node, State> {
  const group = createGroup(nodes, founders, context);
  return {
    ...group,
    performer: (verb) => changes[verb] && leaderOf(context),
    async perform(verb, node, id) {
      const change = changes[verb];
      if (change === undefined) return await group.perform(verb, node, id);
      if (node.inspect().role !== "leader")
        return context.note(undefined, "There is no leader that could change the members");
      context.note(undefined, `An operator asks the leader to let ${id} ${change.label.toLowerCase()}`);
      await change.run(node, id);
      context.note(id, change.done, verb);
    },
    overview() {
      const { verdict, panels } = group.overview();
      return { verdict, panels: [...panels, membersOf(context)] };
    },
  };
}

/** The clients write and read, and keep replacing one member with another. */
function next(random: Random, context: Context<State>): Call {
  const { voters, learners } = context.state(leaderOf(context) ?? "n1")!;
  if (random.float() < 0.6) return [pick(random, ["write", "write", "read"]), pick(random, voters)];
  if (learners[0]) return ["promote", learners[0]];
  const outsider = nodes.find((id) => !voters.includes(id));
  return outsider ? ["join", outsider] : ["leave", pick(random, voters)];
}

const story: Story<State> = {
  name: "members",
  title: "The members change",
  async play(d) {
    d.say("n1, n2 and n3 are the voters, so a majority is 2 of 3. n4 runs, but is not a member.");
    const leader = await settled(d, founders);
    const [leaving, staying] = founders.filter((id) => id !== leader) as [string, string];
    await d.act("write", leader);
    await settled(d, founders);
    d.say(`${leader} leads, and x=1 is committed. The log of n4 is empty. Now n4 joins as a learner.`);
    await d.act("join", "n4");
    await settled(d, nodes);
    d.say(
      "n4 has caught up: its log was empty, so it got a snapshot with x=1 instead of the old entries. A learner gets all new entries but does not vote, so the majority is still 2 of 3. Next, n4 becomes a voter.",
    );
    await d.act("promote", "n4");
    await d.until(() => d.state("n4").voters.includes("n4") && d.state("n4").oldVoters.length === 0);
    await settled(d, nodes);
    d.say(
      `n4 is a voter, and a majority is now 3 of 4. To test that, we cut off n4 and ${leaving}, and write x=2.`,
    );
    for (const id of ["n4", leaving]) await d.act("cut", id);
    await d.act("write", leader);
    await d.wait(1_100);
    d.say(
      `${leader} and ${staying} have stored x=2. Two nodes were enough before, but now the entry stays uncommitted. We heal the links.`,
    );
    for (const id of ["n4", leaving]) await d.act("heal", id);
    await settled(d, nodes);
    d.say(`The others have stored x=2, and it is committed. Now ${leaving} leaves the group.`);
    await d.act("leave", leaving);
    const rest = nodes.filter((id) => id !== leaving);
    await d.until(() => !d.state("n4").voters.includes(leaving) && d.state("n4").oldVoters.length === 0);
    await settled(d, rest);
    d.say(
      `The voters are ${listOf(rest)}, so a majority is 2 of 3 again. ${leaving} gets no more entries, so its own list is old. We turn off both ${leaving} and ${staying}, and write x=3.`,
    );
    for (const id of [leaving, staying]) await d.act("crash", id);
    await d.act("write", leader);
    await d.until(() => has(d.state("n4"), "x=3"));
    await settled(d, [leader, "n4"]);
    d.say(`${leader} and n4 have committed x=3, although two of the first three voters are down.`);
  },
};

export const members: Setup<Node, State> = {
  ...common,
  name: "members",
  hint: "Play until there is a leader. Open n4, let it join, and make it a voter. What happens if the leader itself leaves?",
  groups: [{ nodes }],
  commands: [...common.commands, ...Object.entries(changes).map(([verb, { label }]) => ({ verb, label }))],
  work: { everyMs: 3_500, next },
  stories: [story],
  create,
};
