import type { LogEvents, LogStatus, ReplicatedLog } from "@coterie/log-engine";
import type { Evidence } from "../core/votes/evidence.ts";
import type { Validator, Vote } from "../gen/bft.ts";

export interface BftStatus extends LogStatus {
  /** The height that is being decided, and its current round. */
  readonly height: number;
  readonly round: number;
  /** The validators at this height. */
  readonly validators: readonly Validator[];
}

export interface BftEvents extends LogEvents {
  /** A validator has broken the rules, as proven by two of its votes. Emitted once for each validator and height. */
  evidence: Evidence;
}

/** A member of a replicated log that tolerates Byzantine members. */
export interface Bft<Command, Result, Query, Answer> extends ReplicatedLog<Command, Result, Query, Answer> {
  status(): BftStatus;
  /** The known votes of the current and the previous height, for `drawHeight` and `findEvidence`. */
  readonly votes: readonly Vote[];
  /** Returns a function that removes the listener. */
  on<Name extends keyof BftEvents>(name: Name, listener: (event: BftEvents[Name]) => void): () => void;
}
