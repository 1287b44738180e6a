import type { Random, Wait } from "@coterie/host";
import type { FaultKind, Workload } from "@coterie/simulation";
import type { KeyRange } from "../src/core/key-range.ts";
import { Shards } from "../src/node/shards/shards.ts";
import type { Member } from "./member.ts";

/** Has keys leave one group for another. */
export interface Move {
  readonly op: "move";
  readonly keys: KeyRange;
  readonly to: number;
}

export const groups = 3;

/** All but narrow links: those of some worlds let no message of 4 KiB pass, and these snapshots come in larger pieces. */
export const faults: readonly FaultKind[] = [
  "loss",
  "duplicate",
  "reorder",
  "delay",
  "partition",
  "slow",
  "crash",
  "coup",
  "pause",
  "freeze",
  "clock",
  "disk-slow",
  "disk-full",
  "sync-fails",
];

/** Clients of several groups, between which keys move all the time: in ranges from one of the cuts up to another. */
export function withMoves<Call extends { readonly op: string }>(
  workload: Workload<Member, Call>,
  cuts: readonly string[],
): Workload<Member, Call | Move> {
  const isMove = (call: Call | Move): call is Move => call.op === "move";
  const drawMove = (random: Random): Move => {
    const from = random.between(0, cuts.length - 1);
    const to = random.between(from + 1, cuts.length);
    return {
      op: "move",
      keys: { from: cuts[from]!, to: cuts[to] ?? null },
      to: random.between(0, groups - 1),
    };
  };
  return {
    ...(workload as unknown as Workload<Member, Call | Move>),
    draw: (random, client) => (random.float() < 0.15 ? drawMove(random) : workload.draw(random, client)),
    perform: (member, call, wait) =>
      isMove(call) ? move(member, call, wait) : workload.perform(member, call, wait),
    judge: (history) => workload.judge?.(history.filter(({ input }) => !isMove(input)) as never),
  };
}

async function move({ store: { base } }: Member, { keys, to }: Move, wait: Wait): Promise<string> {
  if (base.isRemote) return "a client moves no keys";
  if (!(base instanceof Shards)) throw new Error("It is one group.");
  const from = base.all.findIndex(({ owned }, i) => i !== to && owned.has(keys));
  return from < 0 ? "elsewhere" : ((await base.migrate(from, keys, to, wait)).refused ?? "given");
}
