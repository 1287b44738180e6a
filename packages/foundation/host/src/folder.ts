import { randomBytes } from "node:crypto";
import { type Disk, isNodeId, type NodeId } from "@coterie/ports";
import { fileDisk, type MirroredFile, openMirroredFile, readMirroredFile } from "@coterie/storage";
import {
  type ClusterIdentity,
  identityOfAdoption,
  identityOfCopy,
  identityOfRecovery,
  identityOfRepeatedAdoption,
  newIdentity,
} from "./cluster-identity.ts";
import { demandKnownFormat } from "./data-format.ts";
import { ForeignFolderError, HostOptionError, WornFolderError } from "./errors.ts";
import { isUnstampedCopy, type UnstampedOwner, wasAdoptedUnstamped } from "./legacy/unstamped-folder.ts";
import {
  type BirthOf,
  birthsIn,
  contradicts,
  nextStamp,
  removeOtherStamps,
  type Stamp,
  tidyCopy,
} from "./stamp.ts";
import { takeFolder } from "./take-folder.ts";

/** Which node the folder belongs to, and how often it has started. A stored record may lack each optional member. */
interface FolderOwner extends UnstampedOwner {
  readonly cluster: string;
  readonly id: NodeId;
  readonly epoch: number;
  readonly lineage?: ClusterIdentity;
  readonly stamp?: Stamp;
  /** Whether `adoptFolder` was called since the last start. */
  readonly adopted?: boolean;
  /** The epoch in which the folder was last found to be a copy. */
  readonly restoredAt?: number | undefined;
  /** Whether `adoptFolder` has led to `restoredAt`. */
  readonly restoredByAdoption?: boolean | undefined;
  /** Whether `noteRecovery` was called since the last start. */
  readonly recovered?: boolean;
  /** Whether a peer has known a later start, so that the folder must have gone back to an earlier state. */
  readonly outdated?: boolean;
}

const path = "host/identity";
/** With this file, a cluster starts although it is behind its backup. */
const adoptedPath = "host/adopted";
/** Ids of proposals, reads and transfers combine the epoch with 32 more bits, and must stay exact integers. */
const epochMax = 2 ** 21;
/** The assumed maximum number of starts after a copy of the folder was made. The copy does not know about these starts. */
const forgottenStartsMax = 1_000;

/** The node that starts on a folder. */
export interface Claimant {
  readonly cluster: string;
  readonly id: NodeId;
  /** Default: the disk has no creation times. */
  readonly birthOf?: BirthOf;
  /** About ten random characters. */
  readonly drawn: string;
}

/** The state of a folder that belongs to the node which started on it. */
export interface Claim {
  readonly epoch: number;
  /** The epoch in which the folder was last found to be a copy; 0 if it never was. */
  readonly restoredAt: number;
  /** Whether `adoptFolder` has led to `restoredAt`. */
  readonly isAdopted: boolean;
  readonly stamp: Stamp;
  /** How many files of an earlier copy were set aside. */
  readonly leftovers: number;
  /** Whether this start is the first to find that the file system has no creation times. */
  readonly isNewlyUntimed: boolean;
  readonly lineage: ClusterIdentity;
  /** Whether addresses that are stored in the folder may be those of another cluster. */
  readonly moved: boolean;
  /** Stores what the node has learned about its cluster. The call may be repeated after a failure. */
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

/** Uses a file for one call at a time. A file that has failed refuses all later calls, so the next call opens it again. */
function reopening<File>(
  first: File,
  reopen: () => Promise<File>,
): <Result>(act: (file: File) => Promise<Result>) => Promise<Result> {
  let usable: Promise<File | undefined> = Promise.resolve(first);
  return (act) => {
    const opened = usable.then((file) => file ?? reopen());
    const result = opened.then(act);
    usable = result.then(
      () => opened,
      () => undefined,
    );
    return result;
  };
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
  const { cluster, id, birthOf = async () => undefined, drawn } = claimant;
  const file = await open(disk, repaired);
  const use = reopening(file, () => open(disk, repaired));
  const found = valid(file.value);
  refuseForeign(directory, found, claimant);
  const leftovers = await tidyCopy(disk, directory, found?.stamp);
  const stamp = await nextStamp(disk, found?.stamp, birthOf);
  const isCopy = found !== undefined && (await isCopied(disk, found, birthOf));
  const moved = isCopy || found?.adopted === true;
  const epoch = (found?.epoch ?? 0) + 1 + (moved ? forgottenStartsMax : 0);
  if (epoch > epochMax) throw new WornFolderError(directory, epochMax);
  const restoredAt = moved ? epoch : (found?.restoredAt ?? 0);
  // The operator has accepted what the adopted folder lacks, but not what a copy of it lacks.
  const isAdopted = found !== undefined && restoredAt > 0 && !isCopy && (await wasAdopted(disk, found));
  if (isCopy) await disk.remove(adoptedPath);
  const known = found?.lineage ?? newIdentity(id, drawn);
  const lineage = isCopy ? identityOfCopy(known) : known;
  let owner: FolderOwner = { cluster, id, epoch, lineage, stamp };
  const update = (changed: Partial<FolderOwner>): Promise<void> => {
    owner = { ...owner, ...changed };
    return use((opened) => opened.replace(owner));
  };
  await update({ restoredAt: restoredAt || undefined, restoredByAdoption: isAdopted || undefined });
  await removeOtherStamps(disk, stamp);
  return {
    epoch,
    restoredAt,
    isAdopted,
    stamp,
    leftovers,
    isNewlyUntimed:
      stamp.born === undefined && (found?.stamp === undefined || found.stamp.born !== undefined),
    lineage,
    moved,
    learn: (learned) => update({ lineage: learned }),
    markOutdated: () => update({ outdated: true }),
    verify: () => use((opened) => opened.verify()),
  };
}

async function isCopied(disk: Disk, found: FolderOwner, birthOf: BirthOf): Promise<boolean> {
  if (found.outdated || (await isUnstampedCopy(found, birthOf))) return true;
  return contradicts(disk, found.stamp, birthOf);
}

async function wasAdopted(disk: Disk, found: FolderOwner): Promise<boolean> {
  if (found.adopted || found.restoredByAdoption) return true;
  return found.stamp === undefined && wasAdoptedUnstamped(found, disk);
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

/**
 * Accepts the loss of everything that a copied or restored folder lacks, so that its groups can continue once all their voters'
 * folders are adopted or empty. It can also give the folder new names. Folders that are adopted under the same cluster name still
 * belong together, and refuse the original cluster. The data is not changed. Copying the folder afterwards cancels the adoption.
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
  const disk = fileDisk(directory);
  const file = await open(disk);
  const found = file.value!;
  const { epoch, cluster: former } = found;
  const { cluster = former, id = found.id } = names;
  // A stored record may have no marks. All folders of one cluster must get the same mark.
  const known: ClusterIdentity = found.lineage ?? {
    mark: `${id}/unknown`,
    founders: [`${former}/unknown`],
    settled: true,
    copied: false,
  };
  // A script that adopts all folders may have failed halfway, and run again.
  const newName = cluster === former ? undefined : cluster;
  const birthOf = birthsIn(directory);
  await tidyCopy(disk, directory, found.stamp);
  const stamp = await nextStamp(disk, found.stamp, birthOf);
  let lineage = identityOfAdoption(known, newName);
  if (newName === undefined && found.adopted) lineage = known;
  else if (newName === undefined && known.isAdopting && !(await isCopied(disk, found, birthOf)))
    lineage = identityOfRepeatedAdoption(known);
  await using marker = await disk.open(adoptedPath, { create: true });
  await marker.sync();
  await file.replace({ cluster, id, epoch, lineage, stamp, adopted: true });
  await removeOtherStamps(disk, stamp);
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
