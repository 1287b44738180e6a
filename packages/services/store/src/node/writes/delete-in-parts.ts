import type { Clock, Wait } from "@coterie/ports";
import { rethrowAfter } from "@coterie/service-kit/internal";
import type { Operation } from "../../core/commands.ts";
import { type Bytes, type KeyRange, oneKey } from "../../core/key-range.ts";
import type { Page } from "../../core/keyspace/keyspace.ts";
import { done, errorOf } from "../../errors.ts";
import { sparedBy } from "../../reserved-keys.ts";
import type { Base } from "../base.ts";

const keysMax = 1_000;
const bytesMax = 2 ** 20;

/** A client's errors come from its gateway, so the code decides. */
export function exceedsLimit(error: unknown): boolean {
  return (error as { readonly code?: unknown } | null)?.code === "STORE_LIMIT";
}

/** Deletes a range that is too large for one transaction, in the order of its keys. Resolves with the number of deleted keys. */
export async function deleteInParts(base: Base, clock: Clock, range: KeyRange, wait: Wait): Promise<number> {
  const end = wait.timeoutMs === undefined ? undefined : clock.now() + wait.timeoutMs;
  const left = (): Wait =>
    end === undefined ? wait : { ...wait, timeoutMs: Math.max(1, Math.ceil(end - clock.now())) };
  const only = (step: Operation) => ({ if: [], do: [step], else: [] });
  let deleted = 0;
  const remove = async (keys: readonly Bytes[]): Promise<void> => {
    const part = only({ type: "delete", keys: { from: keys[0]!, to: oneKey(keys.at(-1)!).to } });
    try {
      const { answers } = done(await base.propose({ type: "transaction", ...part }, left()));
      deleted += (answers[0] as { readonly deleted: number }).deleted;
    } catch (error) {
      if (!exceedsLimit(error) || keys.length === 1) throw error;
      // The part spans several shards, and its keys cannot migrate to one.
      await remove(keys.slice(0, keys.length >> 1));
      await remove(keys.slice(keys.length >> 1));
    }
  };
  const list = async (keys: KeyRange, limit: number): Promise<Page> => {
    const listing = only({ type: "get", keys, limit, bytesMax });
    return done(await base.read({ revision: 0, ...listing }, left())).answers[0] as Page;
  };
  const spared = sparedBy(range);
  if (spared && (await list(spared, 1)).entries.length > 0) throw errorOf({ refused: "spared" });
  // Objects may be created in the meantime, so no part includes their keys.
  const sides = spared
    ? [
        { from: range.from, to: spared.from },
        { from: spared.to!, to: range.to },
      ]
    : [range];
  try {
    for (const side of sides)
      for (let keys = side; keys.from !== keys.to;) {
        const { entries, more } = await list(keys, keysMax);
        if (entries.length > 0) await remove(entries.map(({ key }) => key));
        if (!more) break;
        keys = { from: oneKey(entries.at(-1)!.key).to!, to: side.to };
      }
    return deleted;
  } catch (error) {
    rethrowAfter(deleted, error);
  }
}
