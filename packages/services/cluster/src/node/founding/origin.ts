import { type Health, type Host, reportRepair } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { diskRoomOf, type MirroredFile, openMirroredFile } from "@coterie/storage";
import type { BackupRights } from "../../backup/ownership/policy.ts";
import type { ShardCounts } from "../../core/shard-nodes.ts";
import type { TokenTable } from "../../core/token-table.ts";
import { readFirstVoters, removeFirstVoters } from "../../legacy/first-voters.ts";

/** What a node does after it has restored a backup, before any other node or client sees the data. */
export interface AfterReplay {
  /** The time of the restored point. */
  readonly time: number;
  /** Also pauses alarms and workflows. */
  readonly pausesQueues: boolean;
  /** Undefined for a backup file. */
  readonly restoredAfter: BackupRights["restoredAfter"];
}

/** An upgrade that can still be undone. */
export interface HeldUpgrade {
  /** The cluster version that the node's release would use. */
  readonly to: number;
  /** When the last member was upgraded. Missing while one is not. */
  readonly since?: number | undefined;
  /** The host's epoch at the last start of that release. */
  readonly epoch: number;
}

interface Stored {
  readonly foundersVersion?: number;
  /** The services that may have begun with an earlier folder of this node. Missing until the node is a member. */
  readonly earlierServices?: readonly string[];
  /** The mark in the record's group for which `earlierServices` holds. A copy of the folder has another one. */
  readonly mark?: number;
  readonly restored?: readonly string[];
  readonly restoredTokens?: TokenTable;
  readonly restoredCounts?: ShardCounts;
  readonly restoredTime?: number;
  readonly afterReplay?: AfterReplay;
  readonly isFromBackup?: boolean;
  /** Missing until the node has decided how it starts. */
  readonly firstVoters?: readonly NodeId[];
  readonly isDiscarding?: boolean;
  readonly hasDocuments?: boolean;
  readonly upgrade?: HeldUpgrade;
}

type Changed = { readonly [Key in keyof Stored]: Stored[Key] | undefined };

/**
 * How this disk came into the cluster. A node is a first voter of a group only with the disk that it had when the group began.
 * Otherwise, two former voters with empty disks could elect a leader for an empty copy of the group.
 */
export class Origin {
  /** Whether this start has made the ids jump, after a restore or a recovery. Not stored. */
  hasJumped = false;
  readonly #host: Host;
  readonly #file: MirroredFile<Stored>;
  #stored: Stored;
  #updating: Promise<void> = Promise.resolve();

  private constructor(host: Host, file: MirroredFile<Stored>, stored: Stored) {
    this.#host = host;
    this.#file = file;
    this.#stored = stored;
  }

  /** Throws the disk's errors. */
  static async open(host: Host): Promise<Origin> {
    const { id, health } = host;
    const disk = diskRoomOf(host)?.patient(host.disk, host.failed) ?? host.disk;
    const file = await openMirroredFile<Stored>(disk, "cluster/origin", reportRepair(id, health));
    const firstVoters = file.value?.firstVoters ? undefined : await readFirstVoters(disk);
    const stored = file.value ?? (firstVoters ? { earlierServices: [] } : {});
    const origin = new Origin(host, file, stored);
    if (file.value === undefined || firstVoters) await origin.#store({ firstVoters });
    await removeFirstVoters(disk);
    return origin;
  }

  /** Verifies the file in the background. Returns a function that stops this. */
  scrub(health: Health | undefined): (() => void) | undefined {
    const file = this.#file;
    return health?.scrub(async function* () {
      yield await file.verify();
    });
  }

  /** The version at which the cluster began: that of its oldest founder, or of its backup. 0 if that is not known. */
  get foundersVersion(): number {
    return this.#stored.foundersVersion ?? 0;
  }

  get upgrade(): HeldUpgrade | undefined {
    return this.#stored.upgrade;
  }

  /** Whether the node has decided if it begins a cluster or joins one. */
  get isDecided(): boolean {
    return this.#stored.firstVoters !== undefined;
  }

  /** Whether the node has had the record from a leader. It opens no service before. */
  get isMember(): boolean {
    return this.#stored.earlierServices !== undefined;
  }

  /** The services of a backup, from the start of its restore until they are in the cluster's record. */
  get restored(): readonly string[] | undefined {
    return this.#stored.restored;
  }

  /** The shards of that backup. */
  get restoredCounts(): ShardCounts | undefined {
    return this.#stored.restoredCounts;
  }

  /** The time of that backup, or the later one whose ids and revisions the lost cluster may have used. */
  get restoredTime(): number | undefined {
    return this.#stored.restoredTime;
  }

  /** The tokens of that backup. */
  get restoredTokens(): TokenTable | undefined {
    return this.#stored.restoredTokens;
  }

  /** Set from the start of a restore until these steps are done. The restore of a file needs them only for a pause. */
  get afterReplay(): AfterReplay | undefined {
    return this.#stored.afterReplay;
  }

  /** Whether the node's cluster began from a backup. */
  get isFromBackup(): boolean {
    return this.#stored.isFromBackup === true;
  }

  /** Whether the node has created its folder for documents. */
  get hasDocuments(): boolean {
    return this.#stored.hasDocuments === true;
  }

  /** Whether the node has begun to delete its damaged logs, and has not finished. */
  get isDiscarding(): boolean {
    return this.#stored.isDiscarding === true;
  }

  /** The first voters with which this node opens the record's group. Empty: it is added by the leader. */
  get firstVoters(): readonly NodeId[] {
    const { firstVoters = [] } = this.#stored;
    return firstVoters.includes(this.#host.id) ? firstVoters : [];
  }

  /** Whether the folder with this mark has joined the cluster. A copy must join again. */
  hasJoinedAs(mark: number): boolean {
    return this.isMember && this.#stored.mark === mark;
  }

  /** Whether no other folder of this node can have had the service's group. */
  mayFound(service: string, mark: number): boolean {
    return this.hasJoinedAs(mark) && !this.#stored.earlierServices!.includes(service);
  }

  /** Stores the decision of the first start. Without voters, the node joins. */
  decide(firstVoters: readonly NodeId[], foundersVersion = 0): Promise<void> {
    return this.update({ firstVoters, ...(firstVoters.length > 0 && { foundersVersion }) });
  }

  /** Call this once the record is current. `services` are those in it. */
  join(mark: number, services: readonly string[]): Promise<void> {
    return this.#change((stored) => {
      const isFirstFolder = stored.mark === undefined && !this.#host.restoredAt;
      // A founder's folder is older than the record.
      const known = stored.earlierServices ?? (this.firstVoters.length > 0 ? [] : services);
      return { mark, earlierServices: isFirstFolder ? known : services };
    });
  }

  /** Call this before the log of a service is discarded, so that the node does not begin the service's group again. */
  renounce(service: string): Promise<void> {
    return this.#change(({ earlierServices: names }) => ({
      earlierServices: names && [...new Set([...names, service])],
    }));
  }

  update(changed: Changed): Promise<void> {
    return this.#change(() => changed);
  }

  #change(changesOf: (stored: Stored) => Changed): Promise<void> {
    this.#updating = this.#updating.then(() => this.#store(changesOf(this.#stored)));
    // After a failed write, the files refuse all others. Only a restart shows which value they have.
    this.#updating.catch((error: Error) => this.#host.fail(error));
    return this.#updating;
  }

  async #store(changed: Changed): Promise<void> {
    const stored = { ...this.#stored, ...changed } as Stored;
    await this.#file.replace(stored);
    this.#stored = stored;
  }
}
