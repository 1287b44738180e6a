/** What a search of one group begins with, and how often each event may happen. */
export interface Scene {
  /** All nodes are peers, and those that do not vote are learners. */
  readonly nodes: number;
  /** The first nodes are the founders. */
  readonly voters: number;
  readonly start: Start;
  /** Elections as in Multi-Paxos: the candidate borrows the furthest log. */
  readonly paxos: boolean;
  /** The last founder is a witness. */
  readonly witness: boolean;
  /** 0 for a majority. */
  readonly commitQuorum: number;
  /** The terms that may begin after the start. */
  readonly terms: number;
  /** Folders that are emptied or restored. */
  readonly faults: number;
  /** A fault may restore a copy from any earlier moment. */
  readonly restores: boolean;
  /** Messages that arrive at any later time. All others arrive at once, or never. */
  readonly delays: number;
  readonly writes: number;
  readonly changes: number;
  readonly adoptions: number;
  readonly recoveries: number;
  /** So many of the first nodes may each destroy the group once, and open it again. */
  readonly destroys: number;
  /** How many nodes may be in the rounds of a founding at the same time. */
  readonly rounds: number;
  /** Also demands that the group settles from each state. */
  readonly progress: boolean;
  /** Also demands that it settles from each state once all folders are adopted. */
  readonly wayOut: boolean;
  /** Faults in the rules, which the search must find. */
  readonly planted: readonly Planted[];
}

export type Start =
  /** Empty folders, which need all founders. */
  | "empty"
  /** Empty folders with `needsAllFounders: false`. Later folders are opened without voters. */
  | "majority"
  /** Empty folders with one founders' record. */
  | "record"
  /** The same, but any hosts have crashed between entering the name and storing the hard state. */
  | "crashed"
  /** A host was replaced, and each host has the earlier record, the later one, or none. */
  | "records"
  /** A founded group, in which a majority has the first entry. */
  | "running"
  /** Folders of 1.x, of which one may be unconfirmed. */
  | "upgraded"
  /** Folders of 1.x, after b and c were removed and added again while the last voter was down. */
  | "added again";

export const usualScene: Scene = {
  nodes: 3,
  voters: 3,
  start: "empty",
  paxos: false,
  witness: false,
  commitQuorum: 0,
  terms: 2,
  faults: 0,
  restores: false,
  delays: 0,
  writes: 0,
  changes: 0,
  adoptions: 0,
  recoveries: 0,
  destroys: 0,
  rounds: 2,
  progress: false,
  wayOut: false,
  planted: [],
};

export type Planted =
  | "any folder counts for an unmarked voter"
  | "any mark counts"
  | "a leaving voter never campaigns"
  | "a candidate leads after it has borrowed other members"
  | "an id binds before a commit"
  | "no vote counts across charters"
  | "one entry replaces a mark"
  | "a change does not wait for a quorum"
  | "no change is joint"
  | "peers are asked once"
  | "peers are not asked"
  | "an adoption needs equal ids"
  | "any folder campaigns after a recovery"
  | "any adopted log wins"
  | "a renewal leaves any folder listed"
  | "a majority founds"
  | "a charter is open at once"
  | "an adoption skips no terms"
  | "a copy stays original"
  | "a new mark keeps the promise"
  | "an empty folder keeps the mark"
  | "a copy keeps its mark"
  | "an emptied folder does not need all founders"
  | "a destroyed history is taken again"
  | "a destroyed history is never taken again"
  | "a destroyed charter is promised again"
  | "a destroyed learner is filled again"
  | "any later configuration ends a destroy"
  | "destroy forgets a promised charter"
  | "a copy stands in among three"
  | "a copy stands in without the peers"
  | "two copies stand in"
  | "a copy never campaigns";
