// The store has no reserve while a member or the gateway runs an earlier release. So the objects also keep a value in reserve.
// A transaction that must succeed shortens that value, and is then no larger on balance.
import type { Wait } from "@coterie/host";
import { asRunningWork } from "@coterie/node-kit";
import { type Step, type Store, StoreLimitError, type Txn, type TxnResult } from "@coterie/store";
import { reserveKey } from "../../core/keys.ts";
import { shares } from "../../core/storage/reserve-shares.ts";

interface Parts {
  readonly store: Store;
  readonly options: { readonly prefix: string };
}

type Steps = readonly Step[];

const reserveBytes = 16_384;
const shareBytes = 2_048;

/** Restores the reserve, if the store has room for it. A full reserve keeps its revision, for the index of runs. Never throws. */
export async function fillReserve({ store, options }: Parts, wait: Wait): Promise<void> {
  const key = reserveKey(options.prefix);
  const stored = await store.get(key, wait).catch(() => null);
  if (stored?.value.length !== reserveBytes)
    await store.put(key, " ".repeat(reserveBytes), wait).catch(() => {});
}

/** Executes a transaction, and uses the reserve if the store is full. Throws the store's errors. */
export async function withReserve(
  parts: Parts,
  txn: Txn<Steps, Steps>,
  wait: Wait,
): Promise<TxnResult<Steps, Steps>> {
  const { store, options } = parts;
  try {
    return await asRunningWork(() => store.txn(txn, wait), shares.whole);
  } catch (error) {
    if (!(error instanceof StoreLimitError)) throw error;
  }
  const key = reserveKey(options.prefix);
  const value = (await store.get(key, wait))?.value.slice(shareBytes) ?? "";
  const result = await store.txn({ ...txn, do: [...(txn.do ?? []), { put: key, value }] }, wait);
  await fillReserve(parts, wait);
  return result;
}
