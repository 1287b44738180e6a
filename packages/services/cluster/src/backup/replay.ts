import { DocumentDeletedError, type DocumentServer } from "@coterie/crdt-sync";
import type { LogFiller } from "@coterie/log-engine";
import type { Queues } from "@coterie/queue";
import type { RaftGroupsHandle } from "@coterie/raft";
import { fillLog } from "@coterie/raft/leader";
import type { RecordLog } from "../core/record.ts";
import { ClusterBackupError } from "../errors.ts";
import { isReserved } from "../gateway/reserved-queues.ts";
import type { Archive } from "./archive.ts";
import { documentKey, type RestorePoint } from "./points.ts";
import type { BackupRights } from "./policy.ts";

/** What a node does after it has replayed a continuous backup, before any other node or client sees the data. */
export interface AfterReplay {
  /** The time of the restored point. */
  readonly time: number;
  readonly pausesQueues: boolean;
  readonly restoredAfter: BackupRights["restoredAfter"];
}

/**
 * Adds the changes up to a point to a restored base. The entries go into the groups' logs, and the services apply them when they
 * open, as after a restart. So a restore needs no more memory than a running node.
 */
export async function replay(
  archive: Archive,
  point: RestorePoint,
  raft: RaftGroupsHandle,
  documents: DocumentServer | null,
): Promise<void> {
  const logs = new Map<string, LogFiller>();
  try {
    for (const group of Object.keys(point.header.ends)) logs.set(group, await fillLog(raft, group));
    for await (const segment of archive.segments(point.base.first, point.number)) {
      const appended = Object.entries(segment.entries).map(([group, all]) => {
        const log = logs.get(group)!;
        const entries = all.filter(({ index }) => index > log.lastIndex);
        return entries[0]?.index === log.lastIndex + 1 ? log.append(entries) : undefined;
      });
      await Promise.all(appended);
      for (const document of segment.documents)
        if (point.documents.get(documentKey(segment.header, document.name)) === segment.number)
          await documents?.import(document).catch((error: unknown) => {
            if (!(error instanceof DocumentDeletedError)) throw error;
          });
    }
    for (const [group, { lastIndex }] of logs)
      if (lastIndex !== point.header.ends[group]!.index)
        throw new ClusterBackupError(`${archive.url} has no entry ${lastIndex + 1} of the service ${group}.`);
  } finally {
    for (const log of logs.values()) await log[Symbol.asyncDispose]();
  }
}

/** Call this once all services have caught up. After a crash, call it again. */
export async function finishReplay(
  { pausesQueues, restoredAfter }: AfterReplay,
  parts: { readonly record: RecordLog; readonly queues: Queues | undefined },
  signal: AbortSignal,
): Promise<void> {
  const { record, queues } = parts;
  const wait = { signal, timeoutMs: 2 ** 30 };
  if (pausesQueues && queues)
    for (const name of await queues.names(wait))
      if (!isReserved(name)) await queues.existing(name).pause(wait);
  if (restoredAfter) await record.propose({ type: "backup", writers: [], restoredAfter }, wait);
}
