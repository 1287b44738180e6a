import type { Disk } from "@coterie/ports";
import { type openJournal, openSnapshots } from "@coterie/storage";
import { logStart } from "../core/log.ts";
import { type RecoveredLog, Recovery } from "../core/recovery.ts";
import { type Bootstrap, Configuration, JournalRecord, SnapshotMeta } from "../gen/log.ts";
import type { Protocol } from "../protocol.ts";

/** The data that a stopped member's folder has for its group. */
export interface StoredGroup {
  readonly recovered: RecoveredLog;
  /** The configuration that is in effect: the latest one in the log, or else the snapshot's. */
  readonly members: Configuration;
  /** Appends to the journal. Resolves once the records are durable. */
  readonly append: (records: readonly JournalRecord[]) => Promise<void>;
}

/**
 * Reads a group's stored data, lets `decide` append to the group's journal, and closes the journal. Throws `GroupStateError` if
 * the data belongs to a witness or to an unknown group, and the disk's errors.
 */
export async function inStoredGroup<Answer>(
  disk: Disk,
  { name, errors }: Protocol,
  group: string,
  open: typeof openJournal,
  decide: (stored: StoredGroup) => Promise<Answer>,
): Promise<Answer> {
  const latest = await (await openSnapshots(disk, { folder: `${name}/${group}/snapshots` })).latest();
  const meta = latest ? SnapshotMeta.decode(latest.metadata) : null;
  const recovery = new Recovery(errors);
  let bootstrap: Bootstrap | undefined;
  await using journal = await open(disk, {
    folder: `${name}/${group}/journal`,
    identity: `${name}/${group}`,
    // The folder may be a running node's backup. The host finds that out at the next start, which checks an original's extent.
    extent: "none",
    replay: (bytes) => {
      const record = JournalRecord.decode(bytes);
      if (record.record?.$case === "bootstrap") bootstrap = record.record.value;
      recovery.add(record);
    },
  });
  if (bootstrap === undefined)
    throw new errors.GroupStateError(
      `The journal in this folder does not contain the name of its group, so it may belong to another one than ${group}.`,
    );
  if (bootstrap.witness)
    throw new errors.GroupStateError(
      `This folder belongs to a witness of ${group}, which has no commands. Recover another member.`,
    );
  const first = bootstrap.configuration ?? { voters: [], outgoing: [], learners: [] };
  const recovered = recovery.finish(
    meta ?? logStart,
    meta?.configuration ?? first,
    meta?.configurationIndex ?? 0,
  );
  const { configurations, configuration } = recovered;
  const newest = configurations.at(-1);
  return await decide({
    recovered,
    members: newest ? Configuration.decode(newest.data) : configuration,
    append: async (records) => {
      await journal.append(records.map((record) => JournalRecord.encode(record).finish()));
    },
  });
}
