import type { Consensus, ConsensusHandle } from "@coterie/log-engine";
import type { Command } from "@coterie/log-engine/contract";
import type { Wait } from "@coterie/ports";
import { type Operation, pick, type RegisterCall, type Workload } from "@coterie/simulation";

/** A member of a group that elects a leader and keeps registers. */
export type RegistersMember = Consensus<Command, boolean, string, number | null>;

/** Such a member with the calls for operators. */
export type RegistersHandle = ConsensusHandle<Command, boolean, string, number | null>;

/** How a register is read. Stale reads may have a staleness bound in milliseconds. */
export type Reading =
  | { readonly consistency: "linearizable" | "lease" }
  | { readonly consistency: "stale"; readonly maxStalenessMs?: number };

/** Transfers the leadership, or starts an election. */
interface ShakeCall {
  readonly op: "shake";
  readonly how: "transfer" | "campaign" | "forget";
}

export type Call = (RegisterCall & { readonly reading?: Reading }) | ShakeCall;

/** On average, one of this many calls changes the leader. */
const shakeEvery = 25;

/** The lowest rate of a node's clock, relative to real time. On a slow clock, a staleness bound lasts longer in real time. */
const slowestClock = 0.95;

/** A workload of register calls, whose reads are of the given kinds, mixed with leadership changes. */
export function meddled(
  base: Workload<RegistersMember, RegisterCall>,
  readings: readonly Reading[],
): Workload<RegistersMember, Call> {
  return {
    ...base,
    // A leadership change fails if the node does not lead or has no successor.
    mayGoUnanswered: ({ op }) => op === "shake",
    draw(random, about) {
      if (random.between(1, shakeEvery) === 1) return { op: "shake", how: pick(random, hows) };
      const call = base.draw(random, about);
      return call.op === "get" ? { ...call, reading: pick(random, readings) } : call;
    },
    perform(member, call, wait) {
      if (call.op === "shake") return shake(member, call, wait);
      return call.op === "get" && call.reading
        ? member.read(call.key as string, { ...wait, ...call.reading })
        : base.perform(member, call, wait);
    },
    judge: (history) => base.judge?.(asOfThen(history) as readonly Operation<RegisterCall>[]),
  };
}

const hows: readonly ShakeCall["how"][] = ["transfer", "transfer", "campaign", "forget"];

/** Sends the call to the given node, which is usually not the leader. */
async function shake(member: RegistersMember, { how }: ShakeCall, wait: Wait): Promise<void> {
  if (how === "transfer") await member.transferLeadership(undefined, { ...wait, leaderOnly: true });
  else if (how === "forget") member.forgetLeader();
  else member.campaign();
}

/**
 * A stale read may return any state since the time that its staleness bound allows, or any earlier state without a bound. So
 * the checker treats a stale read as a linearizable read that started at that earlier time.
 */
function asOfThen(history: readonly Operation<Call>[]): readonly Operation<Call>[] {
  return history
    .filter(({ input }) => input.op !== "shake")
    .map((operation, i) => {
      const { input, invokedAt } = operation;
      if (input.op !== "get" || input.reading?.consistency !== "stale") return operation;
      const { maxStalenessMs = Number.POSITIVE_INFINITY } = input.reading;
      const since = Math.max(0, invokedAt - maxStalenessMs / slowestClock);
      return { ...operation, process: `${operation.process}, stale ${i}`, invokedAt: since };
    });
}
