import { setTimeout as sleep } from "node:timers/promises";
import { printable } from "@coterie/options/internal";
import type { StoreClient } from "../../client/client.ts";
import { ClusterUnreachableError } from "../../errors.ts";
import { say } from "../../terminal.ts";

const everyMs = 250;

/** Prints a key's revision and value whenever they change, until `signal` is aborted. */
export async function watch(client: StoreClient, key: string, signal: AbortSignal): Promise<void> {
  for (let shown = ""; !signal.aborted;) {
    try {
      const found = await client.get(key);
      // After a restore, the same revision can have another value.
      const line = found
        ? `${found.revision}\t${printable(Buffer.from(found.value).toString())}`
        : "does not exist";
      if (line !== shown) say(line);
      shown = line;
    } catch (error) {
      // The client has already printed why it waits.
      if (shown === "" || !(error instanceof ClusterUnreachableError)) throw error;
    }
    await sleep(everyMs, undefined, { signal }).catch(() => {});
  }
}
