import type { MembersChange } from "@coterie/log-engine";
import type { Random } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Suite } from "@coterie/simulation";
import type { Call, RegistersMember } from "./calls.ts";
import { everythingSuite, registersNode, type Tried } from "./consensus-suites.ts";

/** Makes these nodes the members of the group. */
interface BecomeCall extends Pick<MembersChange, "voters" | "commitQuorum" | "weights"> {
  readonly op: "become";
  readonly learners: readonly string[];
  /** Promotes all learners instead, if there are any. */
  readonly promotes?: boolean;
}

export type MembersCall = Call | BecomeCall;
export type QuorumsCall = MembersCall;
export type WeightsCall = MembersCall;

const nodes = ["n1", "n2", "n3", "n4", "n5"];

/** On average, one of this many calls changes the members. */
const becomeEvery = 6;

/** In some worlds, this node is always a witness. */
const witness = "n5";
const withWitness = "registers-with-witness";

/**
 * The members change all the time, in single steps and through joint configurations, under all faults. Some worlds have a
 * witness, others a preferred leader.
 */
export function membersSuite(tried: Tried): Suite<RegistersMember, MembersCall> {
  const everything = everythingSuite(tried);
  const { workload } = everything;
  return {
    ...everything,
    name: `${tried.name}-members`,
    nodes: nodes.length,
    settings: { witness: [false, true], prefers: [0, 1] },
    node: registersNode(tried, (settings) => ({
      ...(settings.witness ? { group: withWitness, witness } : {}),
      priorities: { n2: Number(settings.prefers) },
    })),
    // Heal all nodes, because the group may depend on any of them by now.
    heals: "all",
    workload: {
      ...workload,
      draw: (random, about) =>
        random.between(1, becomeEvery) === 1 ? become(random) : workload.draw(random, about),
      perform: (member, call, wait) =>
        call.op === "become" ? change(member, call, wait) : workload.perform(member, call, wait),
      judge: (history) => workload.judge?.(history.filter(({ input }) => input.op !== "become") as never),
    },
    converged(members) {
      // A member that was removed during a partition may never learn of its removal. It may also still have a failed membership
      // change in its log.
      const all = members.map((member) => member.status());
      const { voters, learners } = all.reduce((a, b) => (a.commitIndex >= b.commitIndex ? a : b));
      const belonging = all.filter(({ id }) => voters.includes(id) || learners.includes(id));
      return new Set(belonging.map(({ appliedIndex }) => appliedIndex)).size === 1;
    },
  };
}

function become(random: Random): BecomeCall {
  const drawn = nodes.map((id) => ({ id, share: random.float() }));
  const some = drawn.filter(({ share }) => share < 0.6).map(({ id }) => id);
  // A group cannot consist of a witness only.
  const voters = some.some((id) => id !== witness) ? some : [nodes[random.between(0, 3)]!];
  const others = drawn.filter(({ id, share }) => share > 0.8 && !voters.includes(id));
  // A small group with many learners grows by several voters at once.
  if (random.float() < 0.15)
    return { op: "become", voters: voters.slice(0, 1), learners: nodes.filter((id) => id !== voters[0]) };
  return { op: "become", voters, learners: others.map(({ id }) => id), promotes: random.float() < 0.2 };
}

/**
 * Forces the change, as an operator can, even if the new configuration has to wait for members that are down.
 *
 * Sends the change to the leader that the given member knows. Most changes fail, because another change is in progress or the
 * member is not the leader. A witness stays a witness, and is never a learner.
 */
async function change(member: RegistersMember, call: BecomeCall, wait: Wait): Promise<void> {
  const now = member.status();
  const { voters, learners } =
    call.promotes && now.learners.length > 0
      ? { voters: [...now.voters, ...now.learners], learners: [] }
      : call;
  if (now.group !== withWitness) return member.changeMembers({ voters, learners }, { ...wait, force: true });
  const full = learners.filter((id) => id !== witness);
  const kinds = voters.includes(witness) ? { witness } : {};
  await member.changeMembers({ voters, learners: full, ...kinds }, { ...wait, force: true });
}

function wantedBy({ op: _op, promotes: _promotes, ...wanted }: BecomeCall): MembersChange {
  return wanted;
}

/** The members and their commit quorum change all the time. */
export function quorumsSuite(tried: Tried): Suite<RegistersMember, QuorumsCall> {
  const members = membersSuite(tried);
  const { workload } = members;
  // With fewer voters than the commit quorum, a change is refused unless it names a new quorum.
  const mayBeRefused = (call: QuorumsCall): boolean =>
    call.op === "become" && call.commitQuorum === undefined;
  return {
    ...members,
    name: `${tried.name}-quorums`,
    settings: { commitQuorum: [1, 2, 4] },
    node: registersNode(tried, ({ commitQuorum }) => ({ commitQuorum: Number(commitQuorum) })),
    workload: {
      ...workload,
      draw(random, about) {
        const call = workload.draw(random, about);
        if (call.op !== "become") return call;
        const commitQuorum = random.between(-1, call.voters.length);
        if (commitQuorum === -1) return call;
        return { ...call, commitQuorum: commitQuorum === 0 ? "majority" : commitQuorum };
      },
      kind: (call) => (mayBeRefused(call) ? "become, quorum as it is" : call.op),
      mayGoUnanswered: (call) => call.op === "shake" || mayBeRefused(call),
      perform: (member, call, wait) =>
        call.op === "become"
          ? member.changeMembers(wantedBy(call), wait)
          : workload.perform(member, call, wait),
    },
  };
}

/** The members and their weights change all the time, in up to three sets. */
export function weightsSuite(tried: Tried): Suite<RegistersMember, WeightsCall> {
  const members = membersSuite(tried);
  const { workload } = members;
  return {
    ...members,
    name: `${tried.name}-weights`,
    settings: { sets: [1, 2, 3] },
    node: registersNode(tried, ({ sets }) => ({ weights: inSets(nodes, Number(sets), (i) => 1 + (i % 2)) })),
    workload: {
      ...workload,
      draw(random, about) {
        const call = workload.draw(random, about);
        if (call.op !== "become") return call;
        const weights = inSets(call.voters, random.between(1, 3), (i) =>
          i === 0 ? 2 : random.between(0, 3),
        );
        // With an empty list, each voter has one vote.
        return { ...call, weights: random.between(1, 4) === 1 ? [] : weights };
      },
      perform: (member, call, wait) =>
        call.op === "become"
          ? member.changeMembers(wantedBy(call), { ...wait, force: true })
          : workload.perform(member, call, wait),
    },
  };
}

function inSets(
  voters: readonly string[],
  count: number,
  weight: (at: number) => number,
): Readonly<Record<string, number>>[] {
  const sets = Array.from({ length: count }, (): Record<string, number> => ({}));
  for (const [i, id] of voters.entries()) sets[i % count]![id] = weight(i);
  return sets;
}
