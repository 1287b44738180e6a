// A transaction commits in its databases at different moments. The next holder of its lock in one could read the old state of another.
import type { TransactionId } from "../core/transaction-id.ts";
import type { DatabaseServer } from "./database-server.ts";
import type { ParticipantHost } from "./participant.ts";
import type { Claim } from "./pool-observer.ts";
import { warnOnce } from "./warn-once.ts";

const pauseMsMax = 50;
const warnAfterMs = 3_000;

/**
 * Waits until the branches that `list` returns first have ended. A transaction that has released a lock or shown a change anywhere
 * is prepared everywhere, so these include all that the reader may depend on. Later ones do not count, so that no reader starves.
 * `list` must reject once the reader's transaction is aborted.
 */
export async function awaitEarlierCommits(
  server: DatabaseServer,
  host: ParticipantHost | undefined,
  claim: Claim,
  list: () => Promise<readonly { readonly name: string; readonly transaction: TransactionId }[]>,
): Promise<void> {
  let awaited = await list();
  let pausedMs = 0;
  try {
    for (let ms = 1; awaited.length > 0; ms = Math.min(2 * ms, pauseMsMax)) {
      claim.awaited = awaited.map(({ transaction }) => transaction);
      if (pausedMs >= warnAfterMs)
        warnOnce(
          host,
          `A read waits for the prepared transaction ${awaited[0]!.transaction}, and may time out. Start that transaction's nodes, or resolve it with decide. A read of one row by its unique key, with FOR UPDATE or FOR SHARE, waits only for that row.`,
          "plain read",
        );
      await server.pause(ms);
      pausedMs += ms;
      const left = new Set((await list()).map(({ name }) => name));
      awaited = awaited.filter(({ name }) => left.has(name));
    }
  } finally {
    claim.awaited = undefined;
  }
}
