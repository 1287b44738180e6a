import { Configuration, type RecoveredLog } from "@coterie/log-engine";
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { HardState, RollCall, StoredFolder } from "../../gen/leader.ts";
import { folderOfBirth } from "../../legacy/birth.ts";
import { recoveredIn } from "../fingerprint.ts";
import type { LeaderOptions } from "../leader-options.ts";

// What a member knows about its own folder when it starts, and about the others' folders while it has no leader.

/** The folder of a core without marks. */
export const plainFolder: StoredFolder = {
  mark: 0,
  isOriginal: true,
  restoredAt: 0,
  isCopy: false,
  isAdopted: false,
};

/** An integer from 1 to 2^52. */
export function drawMark(random: Random): number {
  return 1 + random.uint32() + 2 ** 32 * random.between(0, 2 ** 20 - 1);
}

/** The folder at this start: the stored one, or one with a new mark. */
export function openFolder(
  { epoch, restoredAt = 0, isAdopted = false, founding }: LeaderOptions,
  random: Random,
  recovered: RecoveredLog,
  stored: HardState,
): StoredFolder {
  // A member that is destroyed and created again by one process gets the same `random`, but it needs another mark.
  const drawn = drawMark(random.fork(`mark/${epoch}/${restoredAt}`));
  const fresh = { mark: drawn, isOriginal: false, restoredAt, isCopy: false, isAdopted: false };
  const hasEntries = recovered.log.lastIndex > 0;
  if (recovered.state === null && !hasEntries) return { ...fresh, mark: founding?.mark ?? drawn };
  const found = stored.folder ?? folderOfBirth(stored, fresh);
  const isRecovered = stored.folder ? stored.folder.isRecovered : isJustRecovered(recovered, stored.term);
  if (isRecovered) return { ...found, restoredAt, isRecovered: undefined };
  if (found.restoredAt === restoredAt) return found;
  return { ...fresh, isCopy: hasEntries || !isAdopted, isAdopted: hasEntries && isAdopted };
}

/** Whether `recoverQuorum` has chosen this folder, which has held no election since. */
export function isJustRecovered({ configurations }: RecoveredLog, term: number): boolean {
  const last = configurations.at(-1);
  return last?.term === term && recoveredIn(Configuration.decode(last.data).firstMembers) === term;
}

/** A voter's answer to this folder. */
export interface Report extends RollCall {
  readonly mark: number;
  readonly term: number;
  readonly groupId: number | undefined;
}

/** What a member has found out since it last had a leader. */
export class RollCalls {
  readonly reports: Map<NodeId, Report> = new Map();
  /** The voters that still have the history that this folder has destroyed. */
  readonly undestroyed: Set<NodeId> = new Set();
  /** When to tell the operator that this node stays empty after a `destroy`. */
  warnAt: number | undefined;
  /** Whether this folder, if it is an heir, has met the group before its end: a voter had its data, or has destroyed it since. */
  hasMetInherited?: true;
  askAt = 0;
  count = 0;
  /** The current round of questions to the host's peers. */
  peers: "unasked" | "asked" | "agreed" = "unasked";
}

/** A copy whose peers have agreed, and the index of the members that it has asked about. */
export interface StandIn {
  readonly id: NodeId;
  readonly mark: number;
  readonly membersIndex: number;
}
