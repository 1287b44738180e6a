import { errorText, type Host } from "@coterie/node-kit";
import { compareBytes, type NodeId } from "@coterie/ports";
import { type AtomicFile, openAtomicFile } from "@coterie/storage";
import { CurrentMembers } from "../gen/follow.ts";

const folder = "followers";

/**
 * The members of a group as a node without a vote knows them. Members report each change. The node stores the report if the group
 * has a voter that the node was not given, because all given members may be gone at its next start.
 */
export class KnownMembers {
  readonly #host: Host;
  readonly #name: string;
  readonly #given: readonly NodeId[];
  #known: CurrentMembers | undefined;
  #version = 0;
  #file: AtomicFile | undefined;
  /** After a failed write, the file must be opened again. */
  #hasFailed = false;
  /** The latest disk operation. Never rejects. */
  #working: Promise<void>;

  /** `onLoaded` is called if the disk has a report from an earlier process. */
  constructor(host: Host, group: string, given: readonly NodeId[], onLoaded: () => void) {
    this.#host = host;
    this.#name = `${encodeURIComponent(group)}.members`;
    this.#given = [...given];
    this.#working = this.#load(onLoaded).catch((error) => this.#warn("read", error));
  }

  /** The version of the latest report that this process has received; 0 before the first. */
  get version(): number {
    return this.#version;
  }

  /** The nodes to ask: given nodes that are still members, and all voters. Empty without a report. */
  get current(): readonly NodeId[] {
    const { voters = [], learners = [] } = this.#known ?? {};
    return [...voters.map(({ id }) => id), ...this.#given.filter((id) => learners.includes(id))];
  }

  /** Resolves when the disk is no longer in use. */
  get idle(): Promise<void> {
    return this.#working;
  }

  learn(members: CurrentMembers): void {
    this.#version = members.version;
    this.#use(members);
    this.#working = this.#working
      .then(() => this.#store(members))
      .catch((error) => {
        this.#hasFailed = true;
        this.#warn("store", error);
      });
  }

  #use(members: CurrentMembers): void {
    this.#known = members;
    const { transport } = this.#host;
    for (const { id, address } of members.voters) {
      if (address === "" || id === this.#host.id) continue;
      try {
        if (transport.suggest) transport.suggest(id, address);
        else transport.connect(id, address);
      } catch {
        // The address is invalid. The voter is then reachable only if the host knows another address.
      }
    }
  }

  async #load(onLoaded: () => void): Promise<void> {
    if (!(await this.#host.disk.list(folder)).includes(this.#name)) return;
    const { value } = await this.#open(false);
    if (value === undefined || this.#known !== undefined) return;
    this.#use(CurrentMembers.decode(value));
    onLoaded();
  }

  async #store(members: CurrentMembers): Promise<void> {
    if (this.#file === undefined && members.voters.every(({ id }) => this.#given.includes(id))) return;
    const file = await this.#open(true);
    const bytes = CurrentMembers.encode(members).finish();
    if (file.value === undefined || compareBytes(file.value, bytes) !== 0) await file.replace(bytes);
  }

  /** A damaged file is reported when it is loaded, and replaced once the node has learned the voters. */
  async #open(discardsDamage: boolean): Promise<AtomicFile> {
    if (this.#file === undefined || this.#hasFailed)
      this.#file = await openAtomicFile(this.#host.disk, `${folder}/${this.#name}`, { discardsDamage });
    this.#hasFailed = false;
    return this.#file;
  }

  #warn(verb: string, error: unknown): void {
    this.#host.warn(
      `This node could not ${verb} ${folder}/${this.#name}, the list of its group's voters: ${errorText(error)}. If voters were replaced, give this node the current voters at its next start.`,
    );
  }
}
