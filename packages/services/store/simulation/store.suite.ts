import { checkTransactions, type ListAppendStep } from "@coterie/checker";
import type { Random, Wait } from "@coterie/host";
import type { Operation, Suite } from "@coterie/simulation";
import { type Condition, LeaseLostError, type Step, type Store } from "../src/index.ts";
import type { LeaseKeeper } from "../src/node/lease.ts";
import { storeInvariants } from "./invariants.ts";
import { type Member, startMember } from "./member.ts";

/** Appends to lists and reads them in one transaction; or takes a lease, puts a key with it, and looks for that. */
export type Call =
  | { readonly op: "transaction"; readonly steps: readonly ListAppendStep[] }
  | { readonly op: "lease"; readonly key: string };

class ConflictError extends Error {
  readonly mayCommit = false;
}

const ttlMs = 1_000;

function draw(random: Random, { client, index }: { readonly client: number; readonly index: number }): Call {
  if (random.float() < 0.15) return { op: "lease", key: `lease/${index}` };
  const steps = Array.from({ length: random.between(1, 4) }, (_, i): ListAppendStep => {
    const key = `list/${"abc"[random.between(0, 2)]}`;
    return random.float() < 0.5 ? ["append", key, `${client}.${index}.${i}`] : ["r", key, null];
  });
  return { op: "transaction", steps };
}

/** Reads, and writes if nothing that was read has changed since. */
async function transact(
  store: Store,
  steps: readonly ListAppendStep[],
  wait: Wait,
): Promise<ListAppendStep[]> {
  const keys = [...new Set(steps.map(([, key]) => String(key)))];
  for (let attempt = 0; attempt < 10; attempt++) {
    const { results } = await store.txn({ do: keys.map((get) => ({ get })) }, wait);
    const lists = new Map(keys.map((key, i) => [key, JSON.parse(results[i]?.value ?? "null")]));
    const changed = new Set<string>();
    const seen = steps.map((step): ListAppendStep => {
      const [op, key, value] = step;
      const list = lists.get(String(key)) as string[] | null;
      if (op === "r") return ["r", key, list];
      lists.set(String(key), [...(list ?? []), value]);
      changed.add(String(key));
      return step;
    });
    const unchanged = keys.map((key, i): Condition => [key, "revision", "=", results[i]?.revision ?? 0]);
    const puts = [...changed].map((key): Step => ({ put: key, value: JSON.stringify(lists.get(key)) }));
    const { succeeded } = await store.txn({ if: unchanged, do: puts }, wait);
    if (succeeded) return seen;
  }
  throw new ConflictError("Others were always first.");
}

/** Checks that a key exists shortly before the end of its lease, which is not renewed. */
async function hold({ store, pause }: Member, key: string, wait: Wait): Promise<boolean> {
  const lease = (await store.lease({ ttlMs, ...wait })) as LeaseKeeper;
  lease.stop();
  try {
    await store.put(key, "held", { lease, ...wait });
  } catch (error) {
    // On slow links its time may be over by now: the judge sees whether it was.
    if (error instanceof LeaseLostError) return false;
    throw error;
  }
  await pause(ttlMs * 0.7);
  return (await store.get(key, wait)) !== null;
}

/** Clocks of the worlds drift by 5 % at most. */
const surelyMs = ttlMs * 0.9;

function judge(history: readonly Operation<Call>[]): string | undefined {
  for (const { input, outcome, output, invokedAt, completedAt } of history)
    if (input.op === "lease" && outcome === "ok" && output === false && completedAt! - invokedAt < surelyMs)
      return `${input.key} was gone ${completedAt! - invokedAt} ms after its lease of ${ttlMs} ms was asked for`;
  const transactions = history.flatMap((operation) =>
    operation.input.op === "transaction" ? [{ ...operation, input: operation.input.steps }] : [],
  );
  const { anomalies, judged } = checkTransactions(transactions as never, { model: "list-append" });
  // A short plan, such as a shrunk one, may contain no read.
  const isVacuous = judged.answers === 0 && history.length >= 20;
  return anomalies[0]?.story ?? (isVacuous || judged.gaps ? judged.story : undefined);
}

/** Strictly serializable transactions, complete watches, and leases that are never early, under everything. */
export const suite: Suite<Member, Call> = {
  name: "store",
  nodes: [3, 5],
  node: startMember,
  // Of five nodes three have votes: any majority of nodes may lack one of these.
  heals: "all",
  workload: {
    draw,
    perform: (member, call, wait) =>
      call.op === "lease" ? hold(member, call.key, wait) : transact(member.store, call.steps, wait),
    judge,
    hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
    // Values are unique: what appends is not asked a second time.
    mayGoUnanswered: (call) => call.op === "transaction" && call.steps.some(([op]) => op === "append"),
    probe: { op: "transaction", steps: [["r", "list/a", null]] },
  },
  isChief: ({ store }) => store.status().leader === store.status().id,
  invariants: storeInvariants,
  // In the end leases are over, and all hold and have told the same.
  converged: (members) => {
    const first = members.flatMap(({ states }) => states())[0]!.keyspace;
    return members.every(({ states, told }) => {
      const last = told.at(-1);
      const toldUpTo = last === undefined ? 1 : "revision" in last ? last.revision : last.beginsBehind;
      // A client has no state.
      const [state] = states();
      const isSame = !state || (state.leases.size === 0 && state.keyspace.digest === first.digest);
      return isSame && toldUpTo === first.revision;
    });
  },
};
