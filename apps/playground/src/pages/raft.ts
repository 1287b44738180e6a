import { pick } from "@coterie/simulation";
import { listOf, names, type Setup, type Story } from "../run/setup.ts";
import { common, createGroup, has, leaderAmong, type Node, type State, settled } from "./raft/group.ts";
import { members } from "./raft/members.ts";

const nodes = names("n", 5);

const stories: Story<State>[] = [
  {
    name: "election",
    title: "Elect a leader and write",
    async play(d) {
      d.say("All five nodes are followers. Each waits for a leader, for a random time.");
      const [asked] = await d.untilSent(({ topic }) => topic === "elections");
      d.say(
        `${asked!.from} has waited long enough. It first asks whether it could win (a pre-vote), and then asks for real votes.`,
      );
      const candidates = new Set<string>();
      await d.until(() => {
        for (const id of nodes) if (d.state(id).role !== "follower") candidates.add(id);
        return leaderAmong(d, nodes);
      });
      const leader = leaderAmong(d, nodes)!;
      const rivals = [...candidates].filter((id) => id !== leader);
      const late =
        rivals.length > 0 ? ` The pre-vote of ${listOf(rivals)} came too late, so the others refuse it.` : "";
      d.say(
        `${leader} has the votes of a majority, so it leads term ${d.state(leader).term}.${late} Heartbeats prevent further elections.`,
      );
      await settled(d, nodes);
      await d.act("write", leader);
      await d.untilSent(({ what }) => what === "append x=1");
      d.say(
        `A client writes x=1. ${leader} appends the entry to its log and sends it to the followers. The entry is dashed: it is not committed yet.`,
      );
      await d.until(() => d.state(leader).commitIndex === d.state(leader).log.length);
      d.say(`A majority has stored x=1, so ${leader} commits the entry and answers the client.`);
      await settled(d, nodes);
      d.say(
        "The followers have learned of the commit. Every future leader will have this entry, because it needs a vote from that majority.",
      );
    },
  },
  {
    name: "crash",
    title: "The leader crashes",
    async play(d) {
      d.say("The nodes will elect a leader, and a client will write x=1.");
      const old = await settled(d, nodes);
      await d.act("write", old);
      await settled(d, nodes);
      await d.act("crash", old);
      d.say(`x=1 is committed. Now the leader ${old} crashes, and its heartbeats stop.`);
      const others = nodes.filter((id) => id !== old);
      const next = await settled(d, others);
      d.say(
        `The other four are still a majority. They have elected ${next}, whose log has x=1. Next, a client writes x=2.`,
      );
      await d.act("write", next);
      await settled(d, others);
      await d.act("restart", old);
      await d.wait(50);
      d.say(`${old} restarts as a follower. It has the log from its disk, which lacks x=2.`);
      await settled(d, nodes);
      d.say(`${next} has sent the missing entries to ${old}. All logs are equal again.`);
    },
  },
  {
    name: "discard",
    title: "An uncommitted entry is discarded",
    async play(d) {
      d.say("The nodes will elect a leader. Then we cut all of its links.");
      const old = await settled(d, nodes);
      const others = nodes.filter((id) => id !== old);
      await d.act("cut", old);
      await d.act("write", old);
      await d.wait(100);
      d.say(
        `${old} is cut off, but does not know it yet. It appends a client's write, x=1. The entry reaches no other node, so it cannot be committed.`,
      );
      const next = await settled(d, others);
      await d.act("write", next);
      await settled(d, others);
      d.say(
        `${listOf(others)} have elected ${next} and committed x=2. The log of ${old} now conflicts with theirs. Next, we heal the links.`,
      );
      await d.act("heal", old);
      await d.until(() => !has(d.state(old), "x=1"));
      await settled(d, nodes);
      d.say(
        `The leader of the later term wins: ${old} has discarded x=1. No promise is broken, because the client never got a confirmation.`,
      );
      await d.act("read", old);
      await d.wait(2_000);
      d.say(
        `A read on ${old} returns x=2. The checker finds an order of the calls that explains all answers: the history is linearizable.`,
      );
    },
  },
];

const raft: Setup<Node, State> = {
  ...common,
  name: "raft",
  hint: "Try to make Raft discard an entry. Play until there is a leader. Open it, cut all its links, and write to it at once. Play on, and heal its links when the others have a new leader.",
  // With this seed, only one node asks for real votes in the first election.
  seed: 13,
  leaderOutageMs: 10_000,
  groups: [{ nodes }],
  work: { everyMs: 3_500, next: (random) => [pick(random, ["write", "write", "read"])] },
  stories,
  create: (context) => createGroup(nodes, nodes, context),
};

export const setups: readonly Setup[] = [raft, members];
