import { hastenFirstElection, presumeVersion } from "@coterie/log-engine";
import { firstRevisionAt } from "../backup/ownership/policy.ts";
import { clusterRecord, founding, type RecordLog } from "../core/record.ts";
import { restoredCounts } from "../core/shard-nodes.ts";
import { recordGroup } from "../peers/groups.ts";
import { recovered } from "../recovery/recovery.ts";
import type { BaseParts } from "./assemble.ts";

interface RecordParts
  extends Pick<
    BaseParts,
    "stack" | "host" | "raft" | "origin" | "damagedLogs" | "options" | "counts" | "release"
  > {
  readonly signal: AbortSignal;
}

/** Opens the group of the cluster's record. Calls `onChange` after each change of the record. */
export async function openRecord(parts: RecordParts, onChange: () => void): Promise<RecordLog> {
  const { stack, host, raft, origin, damagedLogs, options, signal } = parts;
  const open = async (): Promise<RecordLog> => {
    const stateMachine = clusterRecord(onChange, parts.release.latest);
    presumeVersion(stateMachine, parts.release.floor);
    const member = await raft.open(recordGroup, {
      ...options.snapshots,
      voters: origin.firstVoters,
      stateMachine,
    });
    // A founder may fail before the first leader has asked for its version.
    presumeVersion(stateMachine, (id) => (origin.firstVoters.includes(id) ? origin.foundersVersion : 0));
    return member;
  };
  const record = await open().catch((error: unknown) =>
    damagedLogs.discard(raft, recordGroup, error, undefined, { signal }).then(open),
  );
  stack.defer(hastenFirstElection(host, record));
  await noteRestore(parts, record);
  return record;
}

/** Writes the result of a restore or a recovery into the record. */
async function noteRestore({ host, origin, counts, signal }: RecordParts, record: RecordLog): Promise<void> {
  if (origin.restored || origin.afterReplay || (await recovered.isSet(host.disk))) {
    const to = firstRevisionAt(Math.max(host.clock.wall(), origin.restoredTime ?? 0));
    await record.propose({ type: "jump", to }, { signal, timeoutMs: 2 ** 30 });
    origin.hasJumped = true;
    await recovered.clear(host.disk);
  }
  // Before other nodes are added, because this node must be the only first voter of the restored groups.
  for (const service of origin.restored ?? [])
    await record.propose(founding(service, [host.id], restoredCounts(origin.restoredCounts, counts)), {
      signal,
      timeoutMs: 2 ** 30,
    });
  const table = origin.restoredTokens;
  if (table) await record.propose({ type: "restoreTokens", table }, { signal, timeoutMs: 2 ** 30 });
  if (origin.restored)
    await origin.update({ restored: undefined, restoredTokens: undefined, restoredCounts: undefined });
}
