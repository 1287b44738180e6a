import {
  anyFolder,
  type Change,
  empty,
  has,
  type Log,
  Logs,
  type Marks,
  markOf,
  nameOf,
  original,
  unmarked,
} from "./logs.ts";
import type { Planted, Scene } from "./scene.ts";
import { fieldsIn } from "./search.ts";

// The state of a group, and rule 1: which folders count.

export const Role = { follower: 0, candidate: 1, leader: 2, calling: 3, collecting: 4 } as const;

const nodeFields = [
  /** The mark, plus `original`. */
  "folder",
  "term",
  "vote",
  "log",
  /** The charter of a folder that has no entries under it yet. */
  "charter",
  "isPromised",
  "isOpen",
  "isAdopted",
  /** The folder knows that its history has committed something, and refuses all others. */
  "isBound",
  "role",
  "commit",
  /** Logs that this node has had, and that are no part of its log. A fault may restore them. */
  "past",
  "older",
  /** A restored folder that is not listed yet, and whether its peers have agreed that it counts in a group of two. */
  "isCopy",
  "standsIn",
  /** The log or charter that the host remembers from `destroy`, and the one that it really had. */
  "destroyed",
  "gaveUp",
] as const;

export type Node = Record<(typeof nodeFields)[number], number> & {
  readonly id: number;
  readonly name: string;
  readonly isWitness: boolean;
  /** For each node, the folder that has answered this one in its current role. */
  readonly heard: Uint16Array;
  /** For each node: on a leader the length that it has acknowledged, otherwise the log that it has reported. */
  readonly reported: Uint16Array;
};

const runFields = [
  /** The longest log that was committed. */
  "acknowledged",
  "termMax",
  "faults",
  "delays",
  "writes",
  "changes",
  "adoptions",
  "recoveries",
  /** A bit for each node that has destroyed the group. */
  "destroys",
  /** A lost folder has not been replaced in a committed configuration yet. */
  "isMending",
  /** Something has happened after which the group may wait for its operator. */
  "mayWait",
] as const;

export const Kind = {
  ask: 1,
  grant: 2,
  append: 3,
  ack: 4,
  call: 5,
  present: 6,
  charter: 7,
  promise: 8,
} as const;
const messageFields = ["kind", "from", "to", "term", "folder", "log", "extra", "toFolder"] as const;
/**
 * `folder` is the sender's, and an answer names the asker's in `toFolder`. `extra` says that the leader has committed, that the
 * receiver is asked as a peer, or which charter the sender has promised.
 */
export type Message = Record<(typeof messageFields)[number], number>;

export class Group {
  readonly scene: Scene;
  readonly state: Uint16Array;
  readonly logs: Logs = new Logs();
  readonly nodes: readonly Node[];
  readonly founders: readonly Node[];
  readonly run: Record<(typeof runFields)[number], number>;
  /** The delayed message, unless its kind is 0. */
  readonly held: Message;

  constructor(scene: Scene) {
    const { nodes: count, voters } = scene;
    const width = nodeFields.length + 2 * count;
    const state = new Uint16Array(count * width + runFields.length + messageFields.length);
    this.scene = scene;
    this.state = state;
    this.nodes = Array.from({ length: count }, (_, id) => {
      const end = (id + 1) * width;
      return Object.assign(fieldsIn(state, id * width, nodeFields), {
        id,
        name: nameOf(id),
        isWitness: scene.witness && id === voters - 1,
        heard: state.subarray(end - 2 * count, end - count),
        reported: state.subarray(end - count, end),
      });
    });
    this.founders = this.nodes.slice(0, voters);
    this.run = fieldsIn(state, count * width, runFields);
    this.held = fieldsIn(state, count * width + runFields.length, messageFields);
  }

  /** Whether this fault is planted in the rules. */
  is(planted: Planted): boolean {
    return this.scene.planted.length > 0 && this.scene.planted.includes(planted);
  }

  dropHeld(): void {
    this.state.fill(0, -messageFields.length);
  }

  get acknowledged(): Log {
    return this.logs.at(this.run.acknowledged);
  }

  logOf(node: Node): Log {
    return this.logs.at(node.log);
  }

  /** The log whose last entry has the node's configuration. */
  membersOf(node: Node): Log {
    return this.logs.at(node.log || (node.isOpen ? node.charter : 0));
  }

  /** The log or the charter that names the node's history. A folder without entries has none. */
  historyOf(node: Node): Log {
    return node.log ? this.logs.at(node.charter || node.log) : empty;
  }

  counts(listed: number | undefined, folder: number): boolean {
    if (!listed || !folder) return false;
    if (listed === unmarked) return folder >= original || this.is("any folder counts for an unmarked voter");
    return listed === markOf(folder) || listed === anyFolder || this.is("any mark counts");
  }

  isListed({ marks, old }: Log, { id, folder }: Node): boolean {
    return this.counts(marks[id], folder) || this.counts(old?.[id], folder);
  }

  /** Whether the folders that `node` has heard elect it, or else commit its log up to `length`. */
  hasQuorum(node: Node, { marks, old }: Pick<Log, "marks" | "old">, length?: number): boolean {
    return this.#isEnough(node, marks, length) && (!old || this.#isEnough(node, old, length));
  }

  #isEnough({ heard, reported }: Node, marks: Marks, length: number | undefined): boolean {
    let voters = 0;
    let agreeing = 0;
    let copies = 0;
    for (let id = 0; id < marks.length; id++) {
      if (marks[id]) voters++;
      if (!marks[id] || reported[id]! < (length ?? 0)) continue;
      if (this.counts(marks[id], heard[id]!)) agreeing++;
      else if (this.nodes[id]!.standsIn && this.nodes[id]!.folder === heard[id]) copies++;
    }
    const isPair = voters === 2 && !this.scene.commitQuorum && !this.scene.witness;
    if (isPair ? agreeing > 0 || this.is("two copies stand in") : this.is("a copy stands in among three"))
      agreeing += copies;
    const majority = (voters >> 1) + 1;
    const toCommit = Math.min(this.scene.commitQuorum, voters) || majority;
    return agreeing >= (length === undefined ? Math.max(majority, voters - toCommit + 1) : toCommit);
  }

  /** Forgets all answers. */
  become(node: Node, role: number): void {
    node.role = role;
    node.commit = 0;
    for (let id = 0; id < this.nodes.length; id++) node.heard[id] = node.reported[id] = 0;
    if (role !== Role.follower) node.heard[node.id] = node.folder;
  }

  /** A later term ends an election, but not the rounds of a founding. */
  enterTerm(node: Node, term: number): void {
    if (term <= node.term) return;
    node.term = term;
    node.vote = 0;
    if (node.role <= Role.leader) this.become(node, Role.follower);
  }

  store(node: Node, log: Log): void {
    const before = this.logOf(node);
    if (this.scene.restores && this.run.faults < this.scene.faults && !has(log, before))
      [node.older, node.past] = [node.past, before.id];
    node.log = log.id;
    node.charter = node.isPromised = node.isOpen = 0;
    if (log.history !== before.history) node.isAdopted = 0;
    if (this.isListed(log, node)) node.isAdopted = 0;
    if (!log.old && this.isListed(log, node)) node.isCopy = node.standsIn = 0;
  }

  dropCharter(node: Node): void {
    this.become(node, Role.follower);
    node.charter = node.isPromised = node.isOpen = 0;
  }

  extend(node: Node, change?: Change): void {
    this.store(node, this.logs.extend(this.membersOf(node), node.term, change));
  }

  message(kind: number, from: Node, to: number, log: number, extra = 0, toFolder = 0): Message {
    const term = kind < Kind.call ? from.term : 0;
    return { kind, from: from.id, to, term, folder: from.folder, log, extra, toFolder };
  }

  answer(request: Message, kind: number, log: number, extra = 0): Message {
    return this.message(kind, this.nodes[request.to]!, request.from, log, extra, request.folder);
  }
}
