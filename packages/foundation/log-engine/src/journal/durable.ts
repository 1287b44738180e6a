import type { Host } from "@coterie/node-kit";
import type { Replica } from "@coterie/state-machine";
import type { openJournal } from "@coterie/storage";
import { logStart, type Position } from "../core/log.ts";
import type { RecoveredLog } from "../core/recovery.ts";
import { type Bootstrap, Configuration } from "../gen/log.ts";
import { inPieces, inTurns } from "../long-tasks.ts";
import type { Limits } from "../options.ts";
import type { LogErrors, Protocol } from "../protocol.ts";
import { GroupSnapshots } from "../snapshots/group-snapshots.ts";
import type { FileInbox } from "../snapshots/receipts.ts";
import { epochBefore, removeEpoch } from "./destroyed.ts";
import { refuseCopyElsewhere, unfitVoters } from "./first-opening.ts";
import { FirstState } from "./first-state.ts";
import { GroupJournal } from "./group-journal.ts";
import { refuseOtherProtocols } from "./other-protocols.ts";
import { RefusedState } from "./refused-state.ts";
import { RequiredVersion, tooOld } from "./required-version.ts";
import { refuseSharedJournal } from "./shared/shared-elsewhere.ts";
import { openOnDisk } from "./state-on-disk.ts";

/** A member's data on disk. */
export interface Durable {
  readonly journal: GroupJournal;
  readonly snapshots: GroupSnapshots;
  readonly recovered: RecoveredLog;
  readonly required: RequiredVersion;
  /**
   * Only for a state machine on disk.
   * @internal
   */
  readonly refused?: RefusedState | undefined;
  /**
   * The members at this node's first start. It has no voters on a node that was added.
   * @internal
   */
  readonly first?: Configuration;
  /** Undefined on a witness, and if the members do not trust each other. */
  readonly firstState?: FirstState | undefined;
  /** Why the state on disk cannot be used. The member must fetch a good copy before it applies entries. */
  readonly unusable?: Error | undefined;
}

/** Opens a group's folder and restores the state machine. Throws `GroupStateError`, `NewerDataError` and the disk's errors. */
export async function openDurable<Command, Result, Query, Answer>(
  host: Host,
  protocol: Protocol,
  bootstrap: Bootstrap,
  { journalSegmentBytes: segmentBytes, journalWritesMax: writesMax, commandBytesMax }: Limits,
  replica: Replica<Command, Result, Query, Answer>,
  open?: typeof openJournal,
  inbox?: FileInbox,
): Promise<Durable> {
  if (open === undefined) {
    await refuseOtherProtocols(
      host.disk,
      protocol,
      `Group ${bootstrap.group}`,
      (name) => `${name}/${bootstrap.group}/journal`,
    );
    await refuseSharedJournal(host.disk, protocol, bootstrap.group);
  }
  const folder = `${protocol.name}/${bootstrap.group}`;
  // A shared journal knows which groups were destroyed.
  const destroyedEpoch = open ? 0 : await epochBefore(host.disk, folder);
  const snapshots = await GroupSnapshots.open(host, protocol, bootstrap.group, replica.isOnDisk);
  const required = await RequiredVersion.read(host, folder);
  const needed = Math.max(required.version, snapshots.latest?.meta.version ?? 0);
  const refusal = bootstrap.witness ? undefined : tooOld(bootstrap.group, replica.readsVersion, needed);
  if (refusal) throw refusal;
  const refusalIfNew = unfitVoters(host.id, protocol, bootstrap, snapshots.latest?.meta);
  // A refusal must leave no journal behind, or `beginFrom` could not be repeated.
  if (open === undefined && (await host.disk.list(`${folder}/journal`)).length === 0) {
    if (refusalIfNew) throw refusalIfNew;
    if (!snapshots.latest) await refuseCopyElsewhere(host.disk, protocol, bootstrap.group);
  }
  const sizes = { segmentBytes, commandBytesMax, writesMax, destroyedEpoch, refusalIfNew };
  const opened = await GroupJournal.open(host, protocol, bootstrap, sizes, open);
  const { journal, recovery, configuration } = opened;
  try {
    if (destroyedEpoch > 0) await removeEpoch(host.disk, folder);
    const { meta } = snapshots.latest ?? {};
    const members = meta?.configuration ?? configuration;
    const recovered = recovery.finish(meta ?? logStart, members, meta?.configurationIndex ?? 0);
    const first = recovered.configurationIndex === 0 ? recovered.configuration : configuration;
    const warning = otherVoters(bootstrap, first, recovered);
    if (warning !== undefined) host.warn(warning);
    if (inbox) await snapshots.useInbox(inbox);
    const [{ errors, trustsMembers }, { group, witness }] = [protocol, bootstrap];
    const [isCofounder, isNew] = [configuration.voters.length > 1, recovered.log.lastIndex === 0];
    const firstState =
      trustsMembers && !witness
        ? new FirstState({
            host,
            folder,
            errors,
            group,
            commandBytesMax,
            isCofounder,
            isNew,
            replica,
            termStep: protocol.termStep,
          })
        : undefined;
    const refused = replica.isOnDisk ? await RefusedState.read(host.disk, folder) : undefined;
    const { applied, unusable } = refused
      ? await openOnDisk(host, protocol, group, replica, {
          journal,
          snapshots,
          recovered,
          refused,
          firstState,
        })
      : { applied: await restoreInMemory(host, replica, recovered, snapshots, errors) };
    if (applied.index === 0 && !unusable) await firstState?.open(snapshots);
    return {
      journal,
      snapshots,
      required,
      refused,
      first,
      firstState,
      recovered: { ...recovered, applied },
      unusable,
    };
  } catch (error) {
    await replica.close();
    await journal.close();
    throw error;
  }
}

/** The metrics of a member's own journal. The owner of a shared journal reports that journal's metrics. */
export function syncMetrics({ journal }: Durable): Record<string, number> {
  const { syncs, syncMsTotal, syncMsMax, syncMsNow } = journal.metrics();
  if (syncMsMax === undefined) return {};
  return {
    disk_syncs_total: syncs!,
    disk_sync_ms_total: syncMsTotal!,
    disk_sync_ms_max: syncMsMax,
    disk_sync_ms_now: syncMsNow!,
  };
}

/** The warning for a list of voters that matches neither the group's initial voters nor its current voters. */
function otherVoters(
  { group, configuration: given }: Bootstrap,
  first: Configuration,
  { configuration, configurations }: RecoveredLog,
): string | undefined {
  const names = (members: Configuration | undefined): string =>
    (members?.voters ?? []).map(({ id }) => id).join(", ");
  const latest = configurations.at(-1);
  const now = latest ? Configuration.decode(latest.data) : configuration;
  const wanted = names(given);
  if (wanted === "" || wanted === names(first) || wanted === names(now)) return undefined;
  return `Group "${group}" has voters ${names(now) || names(first)}, and keeps them: the list ${wanted} counts only when a group begins. To add a node, start it with an empty folder and voters: [], and call addVoter for it.`;
}

type AnyReplica = Pick<Replica<never, unknown, never, unknown>, "open" | "restore">;

async function restoreInMemory(
  { clock }: Host,
  replica: AnyReplica,
  { snapshot }: RecoveredLog,
  { latest }: GroupSnapshots,
  { GroupStateError }: LogErrors,
): Promise<Position> {
  if (snapshot.index !== (latest?.meta.index ?? 0) || latest?.meta.fileFormat !== undefined)
    throw new GroupStateError(
      `The state up to entry ${snapshot.index} is in a state machine on disk, but this one keeps its state in memory. Nothing was changed. Open the node with its state on disk. To return to memory, restore a backup, or, if other members have the data, move this node's folder aside and let the node catch up.`,
    );
  if (latest) await replica.restore(inTurns(clock, inPieces(latest.read(0))), latest.meta);
  return snapshot;
}
