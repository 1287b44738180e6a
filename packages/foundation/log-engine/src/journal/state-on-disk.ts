import type { Host } from "@coterie/node-kit";
import type { Replica } from "@coterie/state-machine";
import { isDamage } from "@coterie/storage";
import { isDiskFull } from "@coterie/storage/errors";
import { logStart, type Position, positionOf } from "../core/log.ts";
import type { RecoveredLog } from "../core/recovery.ts";
import { StateCorruptError } from "../errors.ts";
import { Configuration } from "../gen/log.ts";
import { inPieces, inTurns } from "../long-tasks.ts";
import type { Protocol } from "../protocol.ts";
import type { GroupSnapshots } from "../snapshots/group-snapshots.ts";
import { isInstallable } from "../snapshots/receipts.ts";
import type { FirstState } from "./first-state.ts";
import type { GroupJournal } from "./group-journal.ts";
import type { RefusedState } from "./refused-state.ts";

type DiskReplica = Pick<
  Replica<never, unknown, never, unknown>,
  "open" | "restore" | "clear" | "canClear" | "path" | "fileFormat"
>;

interface Stored {
  readonly journal: GroupJournal;
  readonly snapshots: GroupSnapshots;
  readonly recovered: RecoveredLog;
  readonly refused: RefusedState;
  readonly firstState?: FirstState | undefined;
}

interface OpenedState {
  /** The position from which the log continues. */
  readonly applied: Position;
  /** Set if the member must first fetch the state from another member. */
  readonly unusable?: Error | undefined;
}

interface Mismatch {
  readonly what: string;
  readonly advice: string;
}

const wipeAdvice = "Wipe this node's folder and these files only if other members have the data.";

/**
 * Opens a state machine on disk so that the log can continue from there. Rebuilds a state that is damaged or does not match the
 * log, if this member's own files suffice. Throws `GroupStateError` or `StateCorruptError` if no member can have a good copy.
 */
export async function openOnDisk(
  host: Host,
  protocol: Protocol,
  group: string,
  replica: DiskReplica,
  { journal, snapshots, recovered, refused, firstState }: Stored,
): Promise<OpenedState> {
  const { log } = recovered;
  const name = `The state machine on disk${replica.path === undefined ? "" : ` (${replica.path})`}`;
  const rebuilt = (applied: Position, reason: string, source: string): OpenedState => {
    const text = `This node rebuilds its state of group ${group} from its ${source}.`;
    if (host.health) {
      host.health.damaged(reason);
      host.health.repaired(text);
    } else host.warn(`${reason} ${text}`);
    return { applied };
  };
  const waitsForRoom = host.health !== undefined && replica.canClear;
  let found = logStart;
  let damage: Error | undefined;
  try {
    found = (await replica.open()) ?? logStart;
  } catch (error) {
    // A new state needs room for its first files.
    if (waitsForRoom && isDiskFull(error)) return { applied: recovered.snapshot, unusable: error as Error };
    if (!isDamage(error) || !replica.canClear) throw error;
    damage = error as Error;
  }
  const synced = journal.marked?.index ?? 0;
  const ofLog = mismatchOf(found, recovered);
  const mismatch = ofLog ?? earlierRefusal(refused.find(found, synced));
  if (!damage && !mismatch) {
    if (found.index >= synced) return { applied: found };
    return rebuilt(found, `${name} is at entry ${found.index}, but was synced up to entry ${synced}.`, "log");
  }
  const reason = damage?.message ?? `${name} ${mismatch!.what}`;
  const members = membersOf(recovered);
  const { latest } = snapshots;
  const isAlone = members.length > 0 && members.every((id) => id === host.id);
  // The log has passed a state that was refused earlier. Its copy has arrived, or no other member can send one.
  const usesOwnFiles = !ofLog && (latest !== null || isAlone);
  // A state that the log does not lead to may be the only copy of lost entries. So only other members' data may replace it.
  const isForeign = !damage && found.index >= log.base.index && !usesOwnFiles;
  const isReadable = latest !== null && isInstallable(latest.meta, replica.fileFormat);
  if (!isForeign && isReadable && latest.meta.index >= log.base.index)
    try {
      if (!damage && found.index === 0) await firstState?.yieldTo(latest);
      await replica.restore(inTurns(host.clock, inPieces(latest.read(0))), latest.meta);
      const applied = positionOf(latest.meta);
      // Without damage, the state was in memory until now, or a crash has interrupted a restore.
      return damage ? rebuilt(applied, reason, "snapshot") : { applied };
    } catch (error) {
      if (waitsForRoom && isDiskFull(error)) return { applied: recovered.snapshot, unusable: error as Error };
      if (!isDamage(error)) throw error;
      damage ??= error as Error;
    }
  // A node without members waits to be added, and then receives all its data from the others.
  if (replica.canClear && log.base.index === 0 && (!isForeign || members.length === 0)) {
    await replica.clear();
    return rebuilt(logStart, reason, "log");
  }
  if (protocol.trustsMembers && !isAlone) {
    if (isForeign) await refused.record(found, synced);
    return { applied: recovered.snapshot, unusable: damage ?? new protocol.errors.GroupStateError(reason) };
  }
  throw damage
    ? new StateCorruptError(group, damage)
    : new protocol.errors.GroupStateError(`${reason} ${mismatch!.advice}`);
}

/**
 * A member only applies entries that are durable in its own log, and only compacts the log up to a durable state. So the state
 * is within the log, unless one of the two was replaced.
 */
function mismatchOf({ index, term }: Position, { log }: RecoveredLog): Mismatch | undefined {
  if (index < log.base.index)
    return {
      what: `is at entry ${index}, but the log begins after ${log.base.index}: its files are missing, or older than the log.`,
      advice: `Restore them. ${wipeAdvice}`,
    };
  if (log.term(index) === term) return undefined;
  return {
    what:
      index > log.lastIndex
        ? `is at entry ${index}, but the log ends at ${log.lastIndex}: entries that this node had are lost, or the files of the state machine are not this node's.`
        : `has applied entry ${index} of term ${term}, which the log does not hold: its files are not this node's.`,
    advice: `These files may be the only copy of that data, so keep them. Put back the log that belongs to them, or restore a backup. ${wipeAdvice}`,
  };
}

function earlierRefusal(path: string | undefined): Mismatch | undefined {
  if (path === undefined) return undefined;
  return {
    what: `did not match the log at an earlier start, as ${path} records.`,
    advice: "Keep its files. If you are sure that they belong to this log, delete that record.",
  };
}

/** The latest members that hold a state. */
function membersOf({ configuration, configurations }: RecoveredLog): string[] {
  const latest = configurations.at(-1);
  const { voters, outgoing, learners } = latest ? Configuration.decode(latest.data) : configuration;
  return [...voters, ...outgoing, ...learners].filter(({ witness }) => !witness).map(({ id }) => id);
}
