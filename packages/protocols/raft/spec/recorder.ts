// Turns what the real cores do into the steps of group.pml. It only names the changes; the specification judges them.
import type { NodeId } from "@coterie/host";
import type { Member } from "@coterie/log-engine";
import type { ConsensusProtocol, LeaderBody, LeaderMessage } from "@coterie/replication/internal";
import { groupIdOf, type HeldCharter, logIdOf } from "@coterie/replication/test/internals";
import type { Step } from "@coterie/test-support/spin";
import type { Body, State } from "../src/core/election.ts";
import { RaftCore } from "../src/core/raft-core.ts";
import * as errors from "../src/errors.ts";
import { Message } from "../src/gen/raft.ts";
import { ids, Numbers, numberOf } from "./numbers.ts";

/** The kinds of steps that only races or faults bring about. */
export const rareKinds: readonly string[] = ["dropCharter", "dropLog", "drawMark", "fail"];

/** The kinds of steps, in the order of group-replay.pml. */
export const kinds: readonly string[] = [
  ...["state", "stepDown", "campaign", "vote", "win", "append", "follow", "commit", "bind", "change", "wipe"],
  ...["restore", "askPeers", "draft", "promiseCharter", "openCharter", "completeAdoption", "adopt"],
  ...["takeCharter", "useRecord", "recover", ...rareKinds],
];

/** What has happened to a node's folder before its next start. */
export type Beginning = "wipe" | "restore" | "adopt" | "recover";

/** The inputs that can change what the specification describes. */
const inputs = [
  "receive",
  "advance",
  "stored",
  "drain",
  "changeMembers",
  "leaveJoint",
  "campaign",
  "install",
] as const;

type Received = LeaderMessage<Body | LeaderBody>;

/** One process of a node. */
interface Life {
  readonly s: State;
  /** The core as the recorded steps have left it. */
  seen: Seen;
  /** The message that the core is handling, and its sender. */
  input: readonly [NodeId?, Received?];
}

interface Seen {
  readonly term: number;
  readonly vote: NodeId | null;
  readonly role: State["role"];
  readonly last: { readonly index: number; readonly term: number };
  readonly commit: number;
  readonly mark: number;
  readonly isBound: boolean;
}

function look(s: State): Seen {
  const { term, vote, role, log, commit } = s;
  return {
    term,
    vote,
    role,
    last: log.last,
    commit,
    mark: s.folder.mark,
    isBound: groupIdOf(s) !== undefined,
  };
}

const historyIn = (message: Received | undefined): number | undefined =>
  message?.groupId ?? message?.charterId;

export class Recorder {
  /** Raft, with cores that report to this recorder. */
  readonly protocol: ConsensusProtocol<Body> = {
    name: "raft",
    errors,
    messages: Message,
    createCore: (...parts) => this.#watch(new RaftCore(...parts)),
  };
  /** The caller sets this before it starts a node. The first start is on an empty folder. */
  readonly beginnings: Map<NodeId, Beginning> = new Map(ids.map((id) => [id, "wipe"]));
  readonly numbers: Numbers = new Numbers();
  readonly steps: Step[] = [];
  readonly #states = new Map<NodeId, string>();

  /** Set once a copy stands in for its original, which only the model in `folders` describes. The record then ends. */
  hasEnded = false;

  #add({ id, standIn }: State, kind: string, ...args: number[]): void {
    this.hasEnded ||= standIn !== undefined;
    if (!this.hasEnded) this.steps.push([kind, numberOf(id), ...args]);
  }

  #watch(core: RaftCore): RaftCore {
    const { s } = core as unknown as { s: State };
    const life: Life = { s, seen: { ...look(s), isBound: false }, input: [] };
    this.#begin(s);
    this.#record(life, 0);
    for (const name of inputs) {
      const input = (core[name] as (...args: unknown[]) => unknown).bind(core);
      const recorded = (...args: unknown[]): unknown => {
        const count = this.steps.length;
        life.input = name === "receive" ? (args as [NodeId, Received]) : [];
        const result = input(...args);
        this.#record(life, count);
        return result;
      };
      Object.assign(core, { [name]: recorded });
    }
    // One input may take several steps of a founding, so they are recorded as they happen.
    const ask = s.ask.bind(s);
    s.ask = (effect) => {
      if (effect.type === "ask-peers") this.#add(s, "askPeers");
      ask(effect);
    };
    let { charter } = s;
    const set = (held: HeldCharter | undefined): void => {
      this.#recordCharter(life, charter, held);
      charter = held;
    };
    Object.defineProperty(s, "charter", { get: () => charter, set });
    return core;
  }

  #begin(s: State): void {
    const { numbers } = this;
    const beginning = this.beginnings.get(s.id);
    this.beginnings.delete(s.id);
    if (beginning === "wipe") {
      this.#add(
        s,
        "wipe",
        s.members.voters.reduce((set, id) => set | (1 << numberOf(id)), 0),
      );
      if (s.charter?.isOpen) this.#add(s, "useRecord");
      if (s.charter?.isOpen) numbers.addCharter(s.charter.charter!.groupId);
    } else if (beginning === "restore" || beginning === "adopt")
      this.#add(s, beginning, this.#entryAt(s, s.log.lastIndex), numbers.charter(this.#historyOf(s)), s.term);
    else if (beginning === "recover") {
      numbers.addEntry(this.#historyOf(s), s.log.last);
      this.#add(s, "recover", s.term);
    } else this.#add(s, "stepDown", s.term);
  }

  #recordCharter(life: Life, before: HeldCharter | undefined, held: HeldCharter | undefined): void {
    const { s, input } = life;
    const { numbers } = this;
    const [, message] = input;
    this.#recordDroppedLog(life);
    if (held === undefined) return this.#add(s, "dropCharter", numbers.charter(historyIn(message)));
    const { groupId, configuration, adoption } = held.charter!;
    if (message !== undefined) {
      // A leader's charter is open, and one that a roll call passes on only if a record has opened it.
      const isPassedOn =
        message.body!.$case === "rollCall" && (!held.isOpen || before?.charter?.groupId === groupId);
      this.#add(s, isPassedOn ? "promiseCharter" : "takeCharter", numbers.charter(groupId));
    } else if (!before?.isPromised || before.charter!.groupId !== groupId) {
      numbers.addCharter(groupId, this.#historyOf(s));
      this.#add(s, "draft", this.#list(configuration!.voters) | this.#list(configuration!.outgoing));
    } else if (adoption === undefined) this.#add(s, "openCharter");
    else {
      const last = { index: s.log.lastIndex + 1, term: adoption.term };
      numbers.addEntry(groupId, last);
      this.#add(s, "completeAdoption", adoption.term);
      life.seen = { ...life.seen, term: adoption.term, vote: null, last };
    }
  }

  #recordDroppedLog(life: Life): void {
    const { s, seen, input } = life;
    if (s.log.lastIndex > 0 || seen.last.index === 0) return;
    this.#add(s, "dropLog", this.numbers.charter(historyIn(input[1])));
    life.seen = { ...seen, last: s.log.last };
  }

  /** `count`: the number of steps before the input. */
  #record(life: Life, count: number): void {
    this.#recordDroppedLog(life);
    const { s, seen: was, input } = life;
    const { numbers } = this;
    const [from, message] = input;
    if (s.folder.mark !== was.mark) this.#add(s, "drawMark");
    const hasVoted = s.vote !== null && (s.vote !== was.vote || s.term !== was.term);
    if (hasVoted && message?.body?.$case === "voteRequest") {
      const { lastLogIndex: index, lastLogTerm: term } = message.body.value;
      const log = numbers.entry(historyIn(message), { index, term });
      this.#add(s, "vote", numberOf(from!), numbers.mark(from!, message.mark!), message.term, log);
    } else if (hasVoted) this.#add(s, "campaign", s.term);
    const hasLed = was.role === "leader" && was.term === s.term;
    if (hasLed || s.role === "leader") this.#recordLeader(s, was);
    else if (s.log.last.index !== was.last.index || s.log.last.term !== was.last.term) {
      // A snapshot comes without a message. It has only committed entries, which the leader of this term holds.
      const leaders = message
        ? numbers.lastOfTerm(historyIn(message), message.term)
        : numbers.lastOfTerm(this.#historyOf(s), s.term);
      this.#add(s, "follow", leaders, this.#entryAt(s, s.log.lastIndex));
    }
    const follows = (role: string): boolean => role !== "leader" && role !== "candidate";
    if (follows(s.role) && !hasVoted && (s.term !== was.term || !follows(was.role)))
      this.#add(s, "stepDown", s.term);
    life.seen = look(s);
    if (life.seen.isBound && !was.isBound) this.#add(s, "bind");
    this.#recordState(s, this.steps.length > count);
  }

  #recordLeader(s: State, was: Seen): void {
    if (s.commit > was.commit) this.#add(s, "commit", this.#entryAt(s, s.commit));
    for (let index = was.last.index + 1; index <= s.log.lastIndex; index++) {
      this.numbers.addEntry(this.#historyOf(s), { index, term: s.log.term(index)! });
      const members = s.history.at(index);
      const { voters, outgoing } = members.configuration;
      if (was.role !== "leader" && index === was.last.index + 1) this.#add(s, "win");
      else if (members.index === index) this.#add(s, "change", this.#list(voters), this.#list(outgoing));
      else this.#add(s, "append");
    }
  }

  #recordState(s: State, hasStepped: boolean): void {
    const { voters, outgoing } = s.members.configuration;
    const leading = s.commit >= s.termStart ? 3 : 2;
    const state = [
      s.term,
      s.role === "leader" ? leading : Number(s.role === "candidate"),
      this.#entryAt(s, s.log.lastIndex),
      this.numbers.mark(s.id, s.folder.mark),
      this.#list(voters),
      this.#list(outgoing),
      this.#entryAt(s, s.commit),
      Number(s.vote !== null),
    ];
    if (hasStepped || this.#states.get(s.id) !== state.join()) this.#add(s, "state", ...state);
    this.#states.set(s.id, state.join());
  }

  /** A list of voters as in group.pml; 0 if they have no marks. */
  #list(voters: readonly Member[]): number {
    const listing = ({ id, mark }: Member): number =>
      mark === undefined ? 0 : (mark === 0 ? 31 : this.numbers.mark(id, mark)) << (5 * numberOf(id));
    return voters.reduce((list, voter) => list | listing(voter), 0);
  }

  /** A copy that knows of no commit may not name its history. */
  #historyOf(s: State): number | undefined {
    return logIdOf(s) ?? this.numbers.latestHistoryWith(s.log.last);
  }

  #entryAt(s: State, index: number): number {
    return this.numbers.entry(this.#historyOf(s), { index, term: s.log.term(index) ?? 0 });
  }
}
