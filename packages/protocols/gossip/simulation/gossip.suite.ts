import type { Invariant, Settings, Suite } from "@coterie/simulation";
import { createMembership, type MembershipOptions } from "../src/index.ts";
import { forgetful, Member } from "./member.ts";

/** Updates the metadata, sends an event or sends a query. */
interface Call {
  readonly op: "update" | "tell" | "ask";
  readonly word: number;
}

/** The seeds of all members, including themselves. */
const seeds = ["sim://n1", "sim://n2"];

/** Periods are short, so that a world of twenty seconds has many of them. */
export const settings = {
  probeIntervalMs: 200,
  probeTimeoutMs: 80,
  gossipIntervalMs: 40,
  gossipToTheDeadMs: 1_000,
  syncIntervalMs: 2_000,
  healIntervalMs: 1_000,
  stallToleranceMs: 30,
  flapHalfLifeMs: 500,
} as const;

/**
 * Membership with all kinds of faults. Once all members are healthy, all must see each other as alive with their latest metadata,
 * must have received an event of each one's present epoch, and must answer queries.
 */
export const suite: Suite<Member, Call> = {
  name: "gossip",
  nodes: [2, 3, 5, 9],
  settings: {
    // Whether hosts sometimes reuse an epoch, as after the loss of a disk.
    forgetful: [false, true],
    // With 1, gossip is often lost, and syncs must make up for it.
    retransmitMult: [4, 1],
    detector: ["swim", "phi"],
    crashGraceMs: ["off", 0, 300],
  },
  hints: true,
  node: (host, _, drawn) => {
    const forgets = drawn.forgetful === true;
    return new Member(host, createMembership(forgets ? forgetful(host) : host, options(drawn)), forgets);
  },
  faults: ["loss", "duplicate", "reorder", "delay", "partition", "slow", "crash", "pause", "freeze", "clock"],
  heals: "all",
  calls: 80,
  workload: {
    draw: (random) => ({
      op: (["tell", "tell", "tell", "tell", "update", "ask"] as const)[random.between(0, 5)]!,
      word: random.between(1, 1_000),
    }),
    perform: (member, { op, word }) => {
      if (op === "update") return member.membership.update({ word: String(word) });
      return op === "tell" ? member.tell() : member.ask();
    },
    probe: { op: "ask", word: 0 },
  },
  invariants: () => [recordsOnlyGrow(), aliveToItself, toldOnce],
  converged: (members) => {
    const views = members.map(viewOf);
    return (
      new Set(views).size === 1 &&
      members.every(({ membership }) => membership.alive().length === members.length) &&
      // Events of a reused epoch cannot be told apart from earlier ones.
      members.every((one) => members.every((other) => other.forgets || one.hasHeard(other)))
    );
  },
};

function options({ retransmitMult, detector, crashGraceMs }: Settings): MembershipOptions {
  return {
    seeds,
    settings: { ...settings, retransmitMult: Number(retransmitMult) },
    detector: detector === "phi" ? "phi" : "swim",
    ...(typeof crashGraceMs === "number" && { crashGraceMs }),
  };
}

/** The members that a node knows, with their metadata. */
function viewOf({ membership }: Member): string {
  const all = membership.members().map(({ id, state, metadata }) => `${id} ${state} ${metadata.word}`);
  return all.sort().join();
}

function recordsOnlyGrow(): Invariant<Member> {
  const words = new Map<Member, Map<string, readonly [incarnation: number, state: number]>>();
  return {
    name: "records only grow: by incarnation, then by state",
    check(member, id) {
      const seen = words.get(member) ?? new Map();
      words.set(member, seen);
      for (const { id: about, incarnation, state } of member.membership.members()) {
        const rank = about === id ? 0 : ["alive", "suspect", "failed", "left"].indexOf(state);
        const [before, rankBefore] = seen.get(about) ?? [0, 0];
        // A flapping member is shown as failed, and later as alive with the same incarnation.
        const fell = rank < rankBefore && rankBefore !== 2;
        if (incarnation < before || (incarnation === before && fell))
          return `${id} took a lesser record of ${about}: ${before}/${rankBefore}, then ${incarnation}/${rank}`;
        seen.set(about, [incarnation, rank]);
      }
      return undefined;
    },
  };
}

const aliveToItself: Invariant<Member> = {
  name: "a node is never dead to itself",
  check: ({ membership: { self } }, id) => (self.state === "alive" ? undefined : `${id} is ${self.state}`),
};

const toldOnce: Invariant<Member> = {
  name: "a node receives each event once, and each answer from its author",
  check: ({ repeated }, id) => repeated && `${id} was told twice: ${repeated}`,
};
