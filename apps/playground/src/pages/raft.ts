import { checkLinearizable, createRecorder, type RegisterInput, register } from "@coterie/checker";
import { createRaft, type Entry, type Raft } from "@coterie/raft";
import { decodeCommand, stateMachine, values } from "@coterie/state-machine";
import type { Panel, Verdict } from "../recording.ts";
import {
  type Context,
  type Description,
  type Director,
  listOf,
  type Model,
  names,
  type OneOf,
  type Setup,
  type Story,
} from "../run/setup.ts";

type Node = Raft<number, null, null, number | null>;

interface State {
  readonly role: string;
  readonly term: number;
  readonly votedFor: string | null;
  readonly leader: string | null;
  readonly commitIndex: number;
  readonly log: readonly { readonly term: number; readonly what: string }[];
}

const nodes = names("n", 5);
const columns = 7;
/** A client gives up before a new leader is elected. Otherwise its node would send the write again, to the new leader. */
const patience = { timeoutMs: 4_000 };

const machine = () =>
  stateMachine({
    initial: { x: null as number | null },
    apply(state, x: number) {
      state.x = x;
      return null;
    },
    query: (state) => state.x,
  });

function commandOf(data: Uint8Array): string {
  const logged = decodeCommand(data);
  return "command" in logged ? `x=${values().decode(logged.command)}` : logged.kind;
}

/** The members never change here, so an entry is a command, or the empty entry that a new leader appends. */
const whatOf = ({ kind, data }: Entry): string => (kind === 0 ? commandOf(data) : "no-op");

function describe(channel: string, { term, body }: { term: number; body: OneOf }): Description {
  const { $case: type, value } = body;
  if (channel.startsWith("placement/")) return { topic: "probes", what: "measures the link" };
  const say = (topic: string, what: string, more = {}): Description => ({
    topic,
    what,
    body: { term, type, ...value, ...more },
  });
  const vote = value.preVote ? "pre-vote" : "vote";
  switch (type) {
    case "voteRequest":
      return say("elections", `asks for a ${vote} in term ${term}`);
    case "voteResponse":
      return say("elections", `${value.granted ? "grants" : "refuses"} the ${vote}`);
    case "appendRequest": {
      const entries = (value.entries as Entry[]).map((entry) => ({ term: entry.term, what: whatOf(entry) }));
      return say("log", `append ${entries.map(({ what }) => what).join(", ") || "nothing"}`, { entries });
    }
    case "appendResponse":
      return say("log", value.rejected ? "the logs do not match" : `stored up to entry ${value.index}`);
    case "heartbeat":
      return say("heartbeats", `heartbeat, committed up to entry ${value.leaderCommit}`);
    case "heartbeatResponse":
      return say("heartbeats", "answers the heartbeat");
    case "proposeRequest": {
      const proposals = (value.proposals as Entry[]).map(({ data }) => commandOf(data));
      return say("clients", `forwards ${proposals.join(", ")}`, { proposals });
    }
    default:
      return say(
        type.startsWith("greeting") ? "greetings" : "clients",
        type.replace(/[A-Z]/g, " $&").toLowerCase(),
      );
  }
}

function logsOf({ state }: Context<State>): Panel {
  const first = Math.max(0, ...nodes.map((id) => state(id)!.log.length - columns));
  const rows = nodes.map((id) => {
    const { log, commitIndex } = state(id)!;
    const squares = Array.from({ length: columns }, (_, i) => {
      const [entry, index] = [log[first + i], first + i + 1];
      const isCommitted = index <= commitIndex;
      const title = `Entry ${index}, term ${entry?.term}, ${isCommitted ? "committed" : "not committed"}`;
      return entry && { term: entry.term, isCommitted, text: entry.what, title };
    });
    return { id, squares };
  });
  const about =
    "Each term has its own color. An entry is dashed until the node knows that it is committed. A new leader appends a no-op: an empty entry that lets it commit the earlier ones.";
  return { kind: "logs", title: "Logs", about, caption: `From entry ${first + 1}`, rows };
}

function create(context: Context<State>): Model<Node, State> {
  const { note, now } = context;
  const recorder = createRecorder<RegisterInput<unknown>, unknown>();
  const leaders = new Map<number, string>();
  const committed: string[] = [];
  let [calls, written, reads] = [0, 0, 0];
  let wrong: string | undefined;
  let linearizable = true;

  function check(id: string, { role, term, log, commitIndex }: State): void {
    const before = context.state(id);
    if (role === "leader" && !leaders.has(term)) {
      leaders.set(term, id);
      note(id, `becomes the leader of term ${term}`, "leader");
    }
    if (role === "leader" && leaders.get(term) !== id) wrong ??= `Term ${term} has two leaders.`;
    for (const [i, entry] of log.slice(0, commitIndex).entries()) {
      committed[i] ??= JSON.stringify(entry);
      if (committed[i] !== JSON.stringify(entry)) wrong ??= `${id} has committed a different entry ${i + 1}.`;
    }
    for (const [i, entry] of before?.log.entries() ?? [])
      if (log[i]?.term !== entry.term) note(id, `discards the uncommitted entry ${entry.what}`, "discards");
  }

  function verdict(): Verdict {
    if (wrong) return { ok: false, text: wrong };
    const safe = "No term has two leaders, and no committed entry has changed.";
    if (reads === 0) return { ok: true, text: safe };
    return linearizable
      ? { ok: true, text: `${safe} The clients' history is linearizable.` }
      : { ok: false, text: "The clients' history is not linearizable." };
  }

  return {
    start: (host) =>
      createRaft(host, {
        group: "x",
        voters: nodes,
        stateMachine: machine(),
        electionTimeoutMs: 5_000,
        heartbeatIntervalMs: 1_600,
        // Each action repeats the run, and a node reads a whole segment at its start.
        journalSegmentBytes: 1 << 18,
        commandBytesMax: 1 << 10,
      }),
    observe(node, id) {
      const { role, term, vote, leader, commitIndex, log } = node.inspect();
      const entries = Array.from({ length: log.lastIndex }, (_, i) => {
        const entry = log.entry(i + 1);
        return {
          term: log.term(i + 1) ?? 0,
          what: entry ? whatOf(entry) : (context.state(id)?.log[i]?.what ?? ""),
        };
      });
      const state = { role, term, votedFor: vote, leader, commitIndex, log: entries };
      check(id, state);
      const tone = role === "leader" ? "lead" : role === "follower" ? undefined : "warn";
      return { tone, role: role === "pre-candidate" ? "pre-vote" : role, note: `term ${term}`, state };
    },
    describe,
    async perform(verb, node, id) {
      const x = verb === "write" ? ++written : undefined;
      const call = recorder.invoke(
        ++calls,
        now(),
        x === undefined ? { op: "read" } : { op: "write", value: x },
      );
      const what = x === undefined ? "the read" : `the write x=${x}`;
      note(id, `receives ${what}`, x === undefined ? "read" : `x=${x}`);
      try {
        const answer = await (x === undefined ? node.read(null, patience) : node.propose(x, patience));
        call.ok(now(), answer);
        note(id, x === undefined ? `answers the read: x=${answer ?? "nothing"}` : `confirms ${what}`);
      } catch {
        const outlook = x === undefined ? "" : ", but the write may still commit";
        return note(id, `has not confirmed ${what} in time, so the client gives up${outlook}`);
      }
      // Writes alone cannot contradict each other.
      if (x === undefined) reads++;
      if (reads > 0) linearizable = checkLinearizable(recorder.history(), register).verdict !== "illegal";
    },
    overview: () => ({ verdict: verdict(), panels: [logsOf(context)] }),
  };
}

const leaderAmong = ({ state }: Director<State>, ids: readonly string[]): string | undefined =>
  ids.find((id) => state(id).role === "leader");

/** Waits until one of these nodes leads, and all of them have committed its whole log. */
async function settled(d: Director<State>, ids: readonly string[]): Promise<string> {
  await d.until(() => {
    const leader = leaderAmong(d, ids);
    const { log = [], term = 0 } = leader ? d.state(leader) : {};
    return log.at(-1)?.term === term && ids.every((id) => d.state(id).commitIndex === log.length);
  });
  return leaderAmong(d, ids)!;
}

const has = ({ log }: State, what: string): boolean => log.some((entry) => entry.what === what);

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
      await d.until(() => leaderAmong(d, nodes));
      const leader = leaderAmong(d, nodes)!;
      d.say(
        `${leader} has the votes of a majority, so it leads term ${d.state(leader).term}. Its heartbeats keep the others from starting an election.`,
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
  name: "raft",
  hint: "Try to make Raft discard an entry. Play until there is a leader. Open it, cut all its links, and write to it at once. Play on, and heal its links when the others have a new leader.",
  // With this seed, the first election has a single candidate.
  seed: 13,
  groups: [{ nodes }],
  latencyMs: 380,
  jitterMs: 30,
  fromMs: 4_000,
  toMs: 124_000,
  topics: ["elections", "heartbeats", "log", "clients", "greetings", "probes"],
  hidden: ["greetings", "probes"],
  hasDisks: true,
  commands: [
    { verb: "write", label: "Write x" },
    { verb: "read", label: "Read x" },
  ],
  stories,
  create,
};

export const setups: readonly Setup[] = [raft];
