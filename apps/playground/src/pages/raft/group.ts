// Runs a Raft group, describes its messages and logs, and checks it.
import { checkLinearizable, createRecorder, type RegisterInput, register } from "@coterie/checker";
import { createRaft, type Entry, type Raft } from "@coterie/raft";
import { decodeCommand, stateMachine, values } from "@coterie/state-machine";
import type { Look, Panel, Verdict } from "../../recording.ts";
import type { Context, Description, Director, Model, OneOf, Setup } from "../../run/setup.ts";

export type Node = Raft<number, null, null, number | null>;

export interface State {
  readonly role: string;
  readonly term: number;
  readonly votedFor: string | null;
  readonly leader: string | null;
  readonly commitIndex: number;
  readonly voters: readonly string[];
  /** During a change, a majority of these must agree, too. */
  readonly oldVoters: readonly string[];
  readonly learners: readonly string[];
  /** The node has the entries up to this index only as a snapshot. `log` lists them, too. */
  readonly snapshotIndex: number;
  readonly log: readonly { readonly term: number; readonly what: string }[];
}

const group = "x";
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

/** An entry is a command, the empty entry that a new leader appends, or a list of members. */
const whatOf = ({ kind, data }: Entry): string =>
  kind === 0 ? commandOf(data) : kind === 1 ? "no-op" : "config";

/** Names a change of members in a few letters. */
function changeOf(before: State, after: Pick<State, "voters" | "oldVoters" | "learners">): string {
  if (after.oldVoters.length > 0) return "joint";
  const voters = before.oldVoters.length > 0 ? before.oldVoters : before.voters;
  const [were, are] = [
    [...voters, ...before.learners],
    [...after.voters, ...after.learners],
  ];
  const name = (verb: string, ids: readonly string[], except: readonly string[]): string[] =>
    ids.filter((id) => !except.includes(id)).map((id) => `${verb} ${id}`);
  return (
    name("add", are, were)[0] ??
    name("drop", were, are)[0] ??
    name("voter", after.voters, voters)[0] ??
    "config"
  );
}

function describe(channel: string, { term, body }: { term: number; body?: OneOf }): Description {
  if (channel.startsWith("placement/")) return { topic: "probes", what: "measures the link" };
  if (body === undefined)
    return channel === `raft/${group}`
      ? { topic: "heartbeats", what: "am I still a member?", body: { term } }
      : { topic: "unknown", what: `a message on ${channel}` };
  const { $case: type, value } = body;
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
    case "rollCall":
      return say("founding", "roll call: who has data?");
    case "proposeResponse":
      return say("clients", "answers the forwarded write");
    case "readRequest":
      return say("clients", "asks how far the log is committed, for a read");
    case "readResponse":
      return say("clients", "answers the request for a read");
    case "timeoutNow":
      return say("elections", "asks the receiver to take over");
    case "transferRefused":
      return say("elections", "refuses to take over");
    case "removed":
      return say("heartbeats", "you are no longer a member");
    case "machine":
      return say("state checks", "reports on its state machine");
    case "chunk":
      return say("log", "a part of a snapshot");
    case "ack":
      return say("log", "confirms a part of a snapshot");
    default:
      // The tests fail on this topic.
      return say("unknown", type);
  }
}

function logsOf(nodes: readonly string[], { state }: Context<State>): Panel {
  const first = Math.max(0, ...nodes.map((id) => state(id)!.log.length - columns));
  const rows = nodes.map((id) => {
    const { log, commitIndex, snapshotIndex } = state(id)!;
    const squares = Array.from({ length: columns }, (_, i) => {
      const [entry, index] = [log[first + i], first + i + 1];
      if (entry === undefined) return undefined;
      const { term, what } = entry;
      const name = `Entry ${index}, term ${term}`;
      if (index <= snapshotIndex)
        return { term, isCommitted: true, text: "snapshot", title: `${name}: the snapshot replaces ${what}` };
      const isCommitted = index <= commitIndex;
      return {
        term,
        isCommitted,
        text: what,
        title: `${name}, ${isCommitted ? "committed" : "not committed"}`,
      };
    });
    if (first === 0 || log.length > first) return { id, squares };
    return {
      id,
      squares,
      note: log.length > 0 ? `behind: its log ends at entry ${log.length}` : "no entries yet",
    };
  });
  const about =
    "Each term has its own color. An entry is dashed until the node knows that it is committed. A new leader appends a no-op: an empty entry that lets it commit the earlier ones. A node with an empty log gets earlier writes as a snapshot of the state.";
  return { kind: "logs", title: "Logs", about, caption: `From entry ${first + 1}`, rows };
}

/** `founders` are the first voters. */
export function createGroup(
  nodes: readonly string[],
  founders: readonly string[],
  context: Context<State>,
): Model<Node, State> {
  const { note, now } = context;
  const recorder = createRecorder<RegisterInput<unknown>, unknown>();
  const leaders = new Map<number, string>();
  const committed: State["log"][number][] = [];
  /** The text of each entry, by its index and term. A restarted node does not have its entries in memory. */
  const texts = new Map<string, string>();
  /** The last election timer of each process. */
  const timers = new WeakMap<Node, Look["timer"]>();
  /** How far each node's clock is ahead of the run's time. */
  const offsets = new Map<string, number>();
  let [calls, written, reads] = [0, 0, 0];
  let wrong: string | undefined;
  let history: ReturnType<typeof checkLinearizable>["verdict"] = "unknown";

  function check(id: string, { role, term, log, commitIndex }: State, hasRestarted: boolean): void {
    const before = context.state(id);
    if (role === "leader" && !leaders.has(term)) {
      leaders.set(term, id);
      note(id, `becomes the leader of term ${term}`, "leader");
    }
    if (role === "leader" && leaders.get(term) !== id) wrong ??= `Term ${term} has two leaders.`;
    for (const [i, entry] of log.slice(0, commitIndex).entries()) {
      committed[i] ??= entry;
      if (JSON.stringify(committed[i]) !== JSON.stringify(entry))
        wrong ??= `${id} has committed a different entry ${i + 1}.`;
    }
    for (const [i, entry] of before?.log.entries() ?? []) {
      if (log[i]?.term === entry.term) continue;
      if (hasRestarted) note(id, `does not find the entry ${entry.what} on its disk`, "lost");
      else note(id, `discards the uncommitted entry ${entry.what}`, "discards");
    }
  }

  function verdict(): Verdict {
    if (wrong) return { ok: false, text: wrong };
    const safe = "No term has two leaders, and no committed entry has changed.";
    if (history === "unknown") return { ok: true, text: safe };
    return history !== "illegal"
      ? { ok: true, text: `${safe} The clients' history is linearizable.` }
      : { ok: false, text: "The clients' history is not linearizable." };
  }

  return {
    start(host) {
      offsets.set(host.id, host.clock.now() - now());
      return createRaft(host, {
        group,
        voters: founders.includes(host.id) ? founders : [],
        stateMachine: machine(),
        electionTimeoutMs: 5_000,
        heartbeatIntervalMs: 1_600,
        // Each action repeats the run, and a node reads a whole segment at its start.
        journalSegmentBytes: 1 << 18,
        commandBytesMax: 1 << 10,
      });
    },
    observe(node, id) {
      const {
        role,
        term,
        vote,
        leader,
        commitIndex,
        log,
        members,
        electionDeadline = Infinity,
      } = node.inspect();
      const { voters, outgoing: oldVoters, learners } = members;
      const before = context.state(id);
      const entries = Array.from({ length: log.lastIndex }, (_, i) => {
        // A snapshot tells only the term of its last entry. The earlier ones are those that its sender has committed.
        const [entry, term] = [log.entry(i + 1), log.term(i + 1) ?? committed[i]?.term ?? 0];
        // The leader has each entry first, and follows a change of members at once.
        if (entry && !texts.has(`${i} ${term}`)) {
          const isChange = before !== undefined && members.index === i + 1;
          texts.set(
            `${i} ${term}`,
            isChange ? changeOf(before, { voters, oldVoters, learners }) : whatOf(entry),
          );
        }
        return { term, what: texts.get(`${i} ${term}`) ?? "" };
      });
      const state = {
        role,
        term,
        votedFor: vote,
        leader,
        commitIndex,
        voters,
        oldVoters,
        learners,
        snapshotIndex: log.base.index,
        log: entries,
      };
      check(id, state, !timers.has(node));
      const to = electionDeadline - offsets.get(id)!;
      if (timers.get(node)?.to !== to) timers.set(node, { from: now(), to });
      if (role !== "leader" && !members.isVoter(id))
        return { role: learners.includes(id) ? "learner" : "outside", note: "does not vote", state };
      const timer = role !== "leader" && Number.isFinite(to) && { timer: timers.get(node)! };
      const tone = role === "leader" ? "lead" : role === "follower" ? undefined : "warn";
      return {
        tone,
        role: role === "pre-candidate" ? "pre-vote" : role,
        note: `term ${term}`,
        ...timer,
        state,
      };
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
      if (reads > 0 && history !== "illegal")
        history = checkLinearizable(recorder.history(), register).verdict;
    },
    overview: () => ({ verdict: verdict(), panels: [logsOf(nodes, context)] }),
  };
}

export const leaderAmong = ({ state }: Director<State>, ids: readonly string[]): string | undefined =>
  ids.find((id) => state(id).role === "leader");

/** Waits until one of these nodes leads, and all of them have committed its whole log. */
export async function settled(d: Director<State>, ids: readonly string[]): Promise<string> {
  await d.until(() => {
    const leader = leaderAmong(d, ids);
    const { log = [], term = 0 } = leader ? d.state(leader) : {};
    return log.at(-1)?.term === term && ids.every((id) => d.state(id).commitIndex === log.length);
  });
  return leaderAmong(d, ids)!;
}

export const has = ({ log }: State, what: string): boolean => log.some((entry) => entry.what === what);

/** What the setups of the page share. */
export const common = {
  latencyMs: 380,
  jitterMs: 30,
  fromMs: 4_000,
  toMs: 124_000,
  topics: ["elections", "heartbeats", "log", "clients", "founding", "probes", "state checks"],
  hidden: ["founding", "probes", "state checks"],
  hasDisks: true,
  commands: [
    { verb: "write", label: "Write x" },
    { verb: "read", label: "Read x" },
  ],
} satisfies Partial<Setup>;
