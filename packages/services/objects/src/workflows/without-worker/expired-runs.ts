// Deletes the ended runs of workflows that no process defines, when their time has passed. A stand-in handles their alarms.
import { dueKey, ObjectKeys, parseDue } from "../../core/keys.ts";
import type { Objects } from "../../definition.ts";
import type { Activations } from "../../node/activations/activations.ts";
import { deliverOutbox } from "./cancelled-work.ts";
import { needOf } from "./without-code.ts";

const pageSize = 64;
const timeoutMs = 5_000;

/** Throws the store's errors. */
export async function deleteExpiredRuns(
  standIn: Objects & { readonly activations: Activations },
  type: string,
): Promise<void> {
  const { host, store, prefix, activations, stopped: signal } = standIn;
  const now = Math.floor(host.clock.wall());
  const stale = { signal, consistency: "stale" } as const;
  for (let from: string | undefined = dueKey(prefix, type, 0); from !== undefined;) {
    const { entries, rest } = await store.range(
      { from, to: dueKey(prefix, type, now) },
      { ...stale, limit: pageSize },
    );
    // A run that fails here stays due.
    await Promise.allSettled(
      entries.map(async (entry) => {
        const due = parseDue(prefix, entry);
        const record = await store.get(new ObjectKeys(prefix, type, due.name).record, stale);
        if (needOf(due.name, record?.value, now) !== "deletion") return;
        await deliverOutbox(standIn, type, due.name, { signal, timeoutMs });
        await activations.runDue(due);
      }),
    );
    from = rest === null ? undefined : `${entries.at(-1)!.key}\0`;
  }
}
