import type { Host } from "@coterie/host";
import { JournalFailedError, openRecordJournal } from "@coterie/storage";
import type { Rpc } from "@coterie/transport";
import { get, put, type State, set, update } from "./messages.ts";

export async function openReplica(host: Host, rpc: Rpc): Promise<AsyncDisposable> {
  const states = new Map<string, State>();
  function merge({ key, state }: { key: string; state: State }): void {
    if (!states.has(key)) states.set(key, set.bottom());
    set.merge(states.get(key)!, state);
  }
  const journal = await openRecordJournal(host.disk, {
    folder: "dynamo",
    codec: update,
    recordBytesMax: 2 ** 20,
    replay: merge,
    onFailure: (error) => host.fail(error),
  });
  rpc.serve(get, (key) => states.get(key) ?? set.bottom());
  rpc.serve(put, async (request) => {
    await journal.append([request]).catch((error: Error) => {
      if (error instanceof JournalFailedError) host.fail(error);
      throw error;
    });
    merge(request);
    return null;
  });
  return journal;
}
