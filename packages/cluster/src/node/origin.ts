import type { Host, NodeId } from "@coterie/host";
import { type AtomicFile, openAtomicFile } from "@coterie/storage";
import type { Charter } from "../core/founding.ts";

interface Stored {
  readonly disk: string;
  readonly charter?: Charter;
  readonly earlierServices?: readonly string[];
  readonly restored?: readonly string[];
  readonly isFromBackup?: boolean;
}

const read = <Value>({ value }: AtomicFile): Value | undefined =>
  value && (JSON.parse(new TextDecoder().decode(value)) as Value);
const write = (file: AtomicFile, value: unknown): Promise<void> =>
  file.replace(new TextEncoder().encode(JSON.stringify(value)));

/**
 * How this disk came into the cluster. A node is a first voter of a group only with the disk that it had when the group began.
 * Otherwise, two former voters with empty disks could elect a leader for an empty copy of the group.
 */
export class Origin {
  readonly #id: NodeId;
  readonly #file: AtomicFile;
  readonly #votersFile: AtomicFile;
  #stored: Stored;
  #firstVoters: readonly NodeId[] | undefined;

  private constructor(id: NodeId, file: AtomicFile, votersFile: AtomicFile, stored: Stored) {
    this.#id = id;
    this.#file = file;
    this.#votersFile = votersFile;
    this.#stored = stored;
    this.#firstVoters = read(votersFile);
  }

  /** Throws the disk's errors. */
  static async open({ id, disk, random }: Host): Promise<Origin> {
    const votersFile = await openAtomicFile(disk, "cluster/first-voters");
    const file = await openAtomicFile(disk, "cluster/origin");
    const draws = random.fork("cluster/disk");
    const stored = read<Stored>(file) ?? {
      disk: `${draws.uint32()}-${draws.uint32()}`,
      // A folder of the first release has only the first voters.
      ...(votersFile.value && { earlierServices: [] }),
    };
    if (file.value === undefined) await write(file, stored);
    return new Origin(id, file, votersFile, stored);
  }

  /** The random id of this disk. */
  get disk(): string {
    return this.#stored.disk;
  }

  get charter(): Charter | undefined {
    return this.#stored.charter;
  }

  /** Whether the node has decided if it begins a cluster or joins one. */
  get isDecided(): boolean {
    return this.#firstVoters !== undefined;
  }

  /** The services that existed before this disk. Undefined until the node is a member. */
  get earlierServices(): readonly string[] | undefined {
    return this.#stored.earlierServices;
  }

  /** The services of a backup, from the start of its restore until they are in the cluster's record. */
  get restored(): readonly string[] | undefined {
    return this.#stored.restored;
  }

  /** Whether the node's cluster began from a backup. */
  get isFromBackup(): boolean {
    return this.#stored.isFromBackup === true;
  }

  /** The first voters with which this node opens the record's group. Empty: it is added by the leader. */
  get firstVoters(): readonly NodeId[] {
    return this.#firstVoters?.includes(this.#id) ? this.#firstVoters : [];
  }

  /** The first voters with which this node opens a service that began with `voters`. */
  firstVotersOf(service: string, voters: readonly NodeId[]): readonly NodeId[] {
    return voters.includes(this.#id) && !this.earlierServices?.includes(service) ? voters : [];
  }

  /** Stores the decision of the first start: with a charter, this node is a founder. */
  async decide(charter: Charter | undefined): Promise<void> {
    if (charter) await this.update({ charter, earlierServices: [] });
    const voters = Object.keys(charter ?? {});
    await write(this.#votersFile, voters);
    this.#firstVoters = voters;
  }

  async update(
    changed: { readonly [Key in keyof Omit<Stored, "disk">]: Stored[Key] | undefined },
  ): Promise<void> {
    const stored = { ...this.#stored, ...changed } as Stored;
    await write(this.#file, stored);
    this.#stored = stored;
  }
}
