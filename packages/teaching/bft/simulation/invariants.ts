import type { Invariant } from "@coterie/simulation";
import { contradict } from "../src/core/votes/evidence.ts";
import type { Vote } from "../src/gen/bft.ts";
import type { BftNode } from "../src/node/bft-node.ts";
import { byzantineOf } from "./members.ts";

/** A member with any state machine. */
export type Inspected = Pick<BftNode<never, unknown, never, unknown>, "inspect" | "votes">;

/** Invariants that are checked after every event of every member. */
export function bftInvariants(): readonly Invariant<Inspected>[] {
  return [oneBlockPerHeight(), noFalseEvidence()];
}

function oneBlockPerHeight(): Invariant<Inspected> {
  const decided = new Map<number, string>();
  return {
    name: "only one block is ever decided at a height",
    check(member, id) {
      const { height, previous, isDurable } = member.inspect();
      if (byzantineOf(member).has(id) || !isDurable) return undefined;
      const known = decided.get(height) ?? previous;
      decided.set(height, known);
      return known === previous
        ? undefined
        : `${id} has decided ${previous} before height ${height}, another ${known}`;
    },
  };
}

/** Checks all votes that other members have received: an honest member never contradicts itself, even after crashes. */
function noFalseEvidence(): Invariant<Inspected> {
  const seen = new WeakSet<Vote>();
  const votesOf = new Map<string, Vote[]>();
  const looked = new WeakMap<Inspected, number>();
  return {
    name: "no honest member is ever proven to have broken the rules",
    check(member, id) {
      const { votesReceived } = member.inspect();
      if (looked.get(member) === votesReceived) return undefined;
      for (const vote of member.votes) {
        // Votes that a member has signed but not sent yet may be lost in a crash.
        if (seen.has(vote) || vote.validator === id || byzantineOf(member).has(vote.validator)) continue;
        seen.add(vote);
        const place = `${vote.height}/${vote.validator}`;
        const earlier = votesOf.get(place) ?? [];
        const other = earlier.find((one) => contradict(one, vote));
        if (other) return `${vote.validator} has signed ${JSON.stringify(other)} and ${JSON.stringify(vote)}`;
        votesOf.set(place, [...earlier, vote]);
      }
      looked.set(member, votesReceived);
      return undefined;
    },
  };
}
