import type { Operation, Workload } from "@coterie/simulation";
import { createKey, type Ledger, verifierOf, verifyReceipt } from "../src/index.ts";

const name = "example.com/simulated";
/** All members sign with the same key, so their checkpoints must be consistent with each other. */
export const key: string = createKey(name);
const log = verifierOf(key);

export type Call =
  | { readonly op: "append"; readonly entry: string; readonly count: number }
  /** Requests and verifies the receipt of the entry `back` places before the last. */
  | { readonly op: "prove"; readonly back: number };

/** The result of a call: the index of an entry, and for a receipt also the log's size and root. */
export interface Seen {
  readonly index: number;
  readonly entry: string;
  readonly size?: number;
  readonly root?: string;
}

async function perform(ledger: Ledger, call: Call): Promise<Seen | null> {
  if (call.op === "append") {
    const entries = Array.from({ length: call.count }, () => call.entry);
    return { index: await ledger.appendAll(entries), entry: call.entry };
  }
  const index = ledger.size - 1 - call.back;
  if (index < 0) return null;
  const entry = Buffer.from((await ledger.read(index))!).toString();
  const { checkpoint } = verifyReceipt(await ledger.receipt(index), entry, { log });
  return { index, entry, size: checkpoint.size, root: Buffer.from(checkpoint.root).toString("hex") };
}

/** Checks that no index ever has two entries, and no size two root hashes, across all members and times. */
function judge(history: readonly Operation<Call>[]): string | undefined {
  const entries = new Map<number, string>();
  const roots = new Map<number, string>();
  for (const { output, outcome } of history) {
    if (outcome !== "ok" || !output) continue;
    const { index, entry, size, root } = output as Seen;
    if ((entries.get(index) ?? entry) !== entry)
      return `entry ${index} was ${entries.get(index)}, and then ${entry}`;
    entries.set(index, entry);
    if (size === undefined || root === undefined) continue;
    if ((roots.get(size) ?? root) !== root) return `the log of ${size} entries has two roots`;
    roots.set(size, root);
  }
  return undefined;
}

export const workload: Workload<Ledger, Call> = {
  draw: (random, { client, index }) =>
    random.between(0, 2) === 0
      ? { op: "prove", back: random.between(0, 300) }
      : { op: "append", entry: `${client}/${index}`, count: random.between(1, 40) },
  perform,
  judge,
  probe: { op: "append", entry: "probe", count: 1 },
};
