import { type Ballot, isBefore } from "../ballot.ts";

/** A proposal that was accepted. */
export interface Accepted {
  readonly ballot: Ballot;
  readonly value: Uint8Array;
}

/** The state of an acceptor. It must be durable before a response that depends on it is sent. */
export interface Acceptor {
  /** Ballots below this ballot are refused. */
  readonly promised: Ballot;
  readonly accepted: Accepted | undefined;
}

/** Phase 1 (b): promises to refuse lower ballots. Undefined if a higher ballot was already promised. */
export function promise(acceptor: Acceptor, ballot: Ballot): Acceptor | undefined {
  return isBefore(ballot, acceptor.promised) ? undefined : { ...acceptor, promised: ballot };
}

/** Phase 2 (b): accepts the proposal. Undefined if a higher ballot was promised (P1a). */
export function accept(acceptor: Acceptor, proposal: Accepted): Acceptor | undefined {
  return isBefore(proposal.ballot, acceptor.promised)
    ? undefined
    : { promised: proposal.ballot, accepted: proposal };
}
