import { randomBytes } from "node:crypto";
import { statSync } from "node:fs";
import { join } from "node:path";
import { isNodeId, type NodeId } from "@coterie/ports";
import { type Disk, fileDisk, type MirroredFile, openMirroredFile, readMirroredFile } from "@coterie/storage";
import {
  type ClusterIdentity,
  identityOfBranch,
  identityOfCopy,
  identityOfRecovery,
  newIdentity,
} from "./cluster-identity.ts";
import { demandKnownFormat } from "./data-format.ts";
import { ForeignFolderError, HostOptionError, WornFolderError } from "./errors.ts";
import { takeFolder } from "./take-folder.ts";

/** Which node the folder belongs to, and how often it has started. A stored record may lack each optional member. */
interface FolderOwner {
  readonly cluster: string;
  readonly id: NodeId;
  readonly epoch: number;
  readonly lineage?: ClusterIdentity;
  /** The creation time of the lock file, in nanoseconds. It differs in every copy of the folder. */
  readonly born?: string | undefined;
  /** Whether `adoptFolder` was called since the last start. */
  readonly adopted?: boolean;
  /** The epoch in which the folder was last found to be a copy. */
  readonly restoredAt?: number | undefined;
  /** Whether `noteRecovery` was called since the last start. */
  readonly recovered?: boolean;
  /** Whether a peer has known a later start, so that the folder must have gone back to an earlier state. */
  readonly outdated?: boolean;
}

const path = "host/identity";
/** Ids of proposals, reads and transfers combine the epoch with 32 more bits, and must stay exact integers. */
const epochMax = 2 ** 21;
/** The assumed maximum number of starts after a copy of the folder was made. The copy does not know about these starts. */
const forgottenStartsMax = 1_000;

/** The node that starts on a folder. */
export interface Claimant {
  readonly cluster: string;
  readonly id: NodeId;
  /** Distinguishes this folder from copies of it; undefined if the file system does not support that. */
  readonly born: string | undefined;
  /** About ten random characters. */
  readonly drawn: string;
}

/** The state of a folder that belongs to the node which started on it. */
export interface Claim {
  readonly epoch: number;
  /** The epoch in which the folder was last found to be a copy; 0 if it never was. */
  readonly restoredAt: number;
  readonly lineage: ClusterIdentity;
  /** Whether addresses that are stored in the folder may be those of another cluster. */
  readonly moved: boolean;
  /** Stores what the node has learned about its cluster. */
  learn(lineage: ClusterIdentity): Promise<void>;
  /** Lets the next start treat the folder as a restored copy. */
  markOutdated(): Promise<void>;
  /** Verifies the stored identity, and repairs it. Resolves with the number of bytes read. */
  verify(): Promise<number>;
}

function describe({ cluster, id }: Names): string {
  return `node ${id} of cluster ${cluster}`;
}

/** A stored record can have an invalid id. No node has ever run with one, so such a folder is free. */
function valid(found: FolderOwner | undefined): FolderOwner | undefined {
  return isNodeId(found?.id) ? found : undefined;
}

function open(disk: Disk, repaired: (damage: string) => void = () => {}): Promise<MirroredFile<FolderOwner>> {
  return openMirroredFile(disk, path, repaired);
}

type Names = Pick<FolderOwner, "cluster" | "id">;

function refuseForeign(directory: string, found: Names | undefined, wanted: Names): void {
  if (found && (found.cluster !== wanted.cluster || found.id !== wanted.id))
    throw new ForeignFolderError(directory, describe(found), describe(wanted));
}

/** Throws `ForeignFolderError` if the folder belongs to another node. Changes nothing on the disk. */
export async function demandOwner(directory: string, wanted: Names): Promise<void> {
  refuseForeign(directory, await folderOwner(directory), wanted);
}

/** Claims an empty folder or checks its owner, and counts the start durably. Throws `ForeignFolderError`, `WornFolderError`. */
export async function claim(
  disk: Disk,
  directory: string,
  claimant: Claimant,
  repaired?: (damage: string) => void,
): Promise<Claim> {
  const { cluster, id, born, drawn } = claimant;
  const file = await open(disk, repaired);
  const found = valid(file.value);
  refuseForeign(directory, found, claimant);
  const isCopy =
    found?.outdated === true || (born !== undefined && found?.born !== undefined && found.born !== born);
  const moved = isCopy || found?.adopted === true;
  const epoch = (found?.epoch ?? 0) + 1 + (moved ? forgottenStartsMax : 0);
  if (epoch > epochMax) throw new WornFolderError(directory, epochMax);
  const restoredAt = moved ? epoch : (found?.restoredAt ?? 0);
  const known = found?.lineage ?? newIdentity(id, drawn);
  const lineage = isCopy ? identityOfCopy(known) : known;
  let owner: FolderOwner = { cluster, id, epoch, lineage, born, restoredAt: restoredAt || undefined };
  const update = (changed: Partial<FolderOwner>): Promise<void> => {
    owner = { ...owner, ...changed };
    return file.replace(owner);
  };
  await update({});
  return {
    epoch,
    restoredAt,
    lineage,
    moved,
    learn: (learned) => update({ lineage: learned }),
    markOutdated: () => update({ outdated: true }),
    verify: () => file.verify(),
  };
}

/** The node and the cluster that a folder belongs to; undefined if no node has started on it. Throws disk errors. */
export async function folderOwner(
  directory: string,
): Promise<{ readonly cluster: string; readonly id: NodeId } | undefined> {
  const disk = fileDisk(directory);
  if ((await disk.list("host")).length === 0) return undefined;
  await demandKnownFormat(disk, directory);
  const found = valid(await readMirroredFile<FolderOwner>(disk, path));
  return found && { cluster: found.cluster, id: found.id };
}

/** The creation time of the lock file, which differs in each copy. Undefined if the file system does not store it. */
export async function birthOf(directory: string): Promise<string | undefined> {
  const { birthtimeNs } = statSync(join(directory, "host/lock"), { bigint: true });
  return birthtimeNs > 0n ? String(birthtimeNs) : undefined;
}

/**
 * Assigns a copied or restored folder to a node of another cluster. `createHost` then accepts the folder under the new names,
 * and the new cluster and the original cluster refuse connections from each other. Folders of one cluster that are adopted into
 * the same new cluster still belong together. The data is not changed.
 *
 * Throws `FolderInUseError`, `HostOptionError` if no node has ever started on the folder, and disk errors.
 */
export async function adoptFolder(
  directory: string,
  names: { readonly cluster?: string; readonly id?: NodeId } = {},
): Promise<void> {
  await using _lock = await takeFolder(directory, undefined, async () => {
    if ((await folderOwner(directory)) === undefined)
      throw new HostOptionError(
        `${directory} is not the folder of a node: host/identity is missing. Give the folder that a node has run on.`,
      );
  });
  const file = await open(fileDisk(directory));
  const found = file.value!;
  const { epoch, cluster: former } = found;
  const { cluster = former, id = found.id } = names;
  // A stored record may have no marks. All folders of one cluster must get the same mark.
  const lineage = found.lineage ?? { ...newIdentity(id, "unknown"), founders: [`${former}/unknown`] };
  const born = await birthOf(directory);
  // With this file, a cluster starts although it is behind its backup.
  await using marker = await fileDisk(directory).open("host/adopted", { create: true });
  await marker.sync();
  await file.replace({
    cluster,
    id,
    epoch,
    lineage: identityOfBranch(lineage, cluster),
    born,
    adopted: true,
  });
}

/**
 * Gives the folder of the only survivor of a cluster a new identity, so that the node refuses the nodes from before the recovery.
 * Call this before the recovery changes any data, and hold the folder's lock. Throws disk errors.
 */
export async function noteRecovery(disk: Disk): Promise<void> {
  const file = await open(disk);
  const found = valid(file.value);
  if (found === undefined || found.recovered) return;
  const drawn = randomBytes(8).toString("base64url");
  const lineage = identityOfRecovery(found.lineage ?? newIdentity(found.id, drawn), drawn);
  await file.replace({ ...found, lineage, recovered: true });
}
