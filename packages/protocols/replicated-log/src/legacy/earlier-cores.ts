// For protocols that still use the names of commit 9f053788, before release 0.1.0.
import type { Entry } from "@coterie/log-engine";
import * as leader from "@coterie/raft/leader";
import { MemberState } from "@coterie/raft/leader";

/** Any member's state. Earlier versions of the class have other properties than `MemberState`. */
interface AnyState {
  readonly id: string;
  readonly term: number;
}

type ForAnyState<Function> = Function extends (state: never, ...rest: infer Rest) => infer Result
  ? (state: AnyState, ...rest: Rest) => Result
  : never;

const forAnyState = <Function>(named: Function): ForAnyState<Function> => named as ForAnyState<Function>;

export const appendMissing: ForAnyState<typeof leader.appendMissing> = forAnyState(leader.appendMissing);
export const becomeFollower: ForAnyState<typeof leader.becomeFollower> = forAnyState(leader.becomeFollower);
export const becomeLeader: ForAnyState<typeof leader.becomeLeader> = forAnyState(leader.becomeLeader);
export const leaderIsAlive: ForAnyState<typeof leader.leaderIsAlive> = forAnyState(leader.leaderIsAlive);
export const mayCampaign: ForAnyState<typeof leader.mayCampaign> = forAnyState(leader.mayCampaign);
export const restartElectionTimer: ForAnyState<typeof leader.restartElectionTimer> = forAnyState(
  leader.restartElectionTimer,
);
/** @deprecated Use `isUnconfirmed`. */
export const isNewborn: ForAnyState<typeof leader.isUnconfirmed> = forAnyState(leader.isUnconfirmed);

type State = MemberState<{ $case: string; value: unknown }, never>;

interface EarlierProposals {
  settle(entries: readonly Entry[], self: string): void;
  flush(state: AnyState): void;
  beginAnew(from: string): void;
  grew(from: string): void;
  receive(state: AnyState, from: string, request: leader.ProposeRequest, ofNewborn: boolean): void;
}

interface EarlierReads {
  answered(ticket: number): boolean;
  flush(state: AnyState): void;
  surveyed(state: AnyState, from: string, answer: leader.ReadResponse): void;
}

/** @deprecated Use `MemberState`. */
export class LedState<Body extends { $case: string; value: unknown }, Own> extends MemberState<Body, Own> {
  declare readonly proposals: State["proposals"] & EarlierProposals;
  declare readonly reads: State["reads"] & EarlierReads;
  declare readonly freshness: State["freshness"] & { heard(heartbeat: leader.Heartbeat): void };

  constructor(...options: ConstructorParameters<typeof MemberState>) {
    super(...options);
    const { proposals, reads, freshness } = this;
    Object.assign(proposals, {
      settle: proposals.arrived,
      flush: leader.flushProposals,
      beginAnew: proposals.followerHasNewDisk,
      grew: proposals.followerIsConfirmed,
      receive: leader.onProposeRequest,
    });
    Object.assign(reads, {
      answered: (ticket: number) => reads.asked.delete(ticket),
      flush: leader.flushReads,
      surveyed: (s: State, from: string, answer: leader.ReadResponse) =>
        leader.onQuorumRead(s, from, {
          $case: "readResponse",
          value: { ...answer, surveyed: true },
        } as never),
    });
    Object.assign(freshness, { heard: freshness.returned });
  }
}
