import type { Cancel, Host, NodeId } from "@coterie/host";
import { errorText } from "@coterie/node-kit";
import { type AtomicFile, isDamage, openAtomicFile } from "@coterie/storage";
import { isInService, type Member } from "../../core/membership/member-list.ts";
import { type MemberRecord, AddressBook as Stored } from "../../gen/membership.ts";

const path = "membership/addresses";
/** Enough addresses to find the cluster again even if most of them are down. */
const addressesMax = 32;
/** Changes are collected for this long before they are written. */
const writeEveryMs = 1_000;
/** The pause after a failure of the disk. */
const retryMs = 10_000;

/** Addresses, each with the cluster name of the host there, or with an empty text if that is unknown. */
export type StoredAddresses = ReadonlyMap<string, string>;

/**
 * Addresses of some members, on this node's disk, as additional seeds after a restart. Best effort: if the file cannot be read
 * or written, the node warns, relies on its configured seeds, and tries again later. A damaged file is written again.
 */
export class AddressBook {
  readonly #host: Host;
  readonly #members: () => Iterable<Member>;
  #file: AtomicFile | undefined;
  /** Settles when the file has been read. It must not be opened a second time before that. */
  #reading: Promise<unknown> | undefined;
  #written = "";
  /** What was last read or written. A restarted node may list a member before it has met it. */
  #known: StoredAddresses = new Map();
  #isFailing = false;
  #due = false;
  #closed = false;
  #callOff: Cancel = () => {};
  #endScrub: Cancel | undefined;

  constructor(host: Host, members: () => Iterable<Member>) {
    this.#host = host;
    this.#members = members;
  }

  /** The addresses stored before the last restart. */
  async read(): Promise<StoredAddresses> {
    const reading = this.#read();
    this.#reading = reading;
    const addresses = await reading;
    if (!this.#closed) this.#endScrub = this.#host.health?.scrub(() => this.#verify());
    return addresses;
  }

  async #read(): Promise<StoredAddresses> {
    try {
      this.#file = await this.#open();
      const { addresses, clusters } = Stored.decode(this.#file.value ?? new Uint8Array());
      this.#known = new Map(
        addresses.slice(0, addressesMax).map((address, at) => [address, clusters[at] ?? ""]),
      );
    } catch (error) {
      this.#failed(error);
    }
    return this.#known;
  }

  async #open(): Promise<AtomicFile> {
    const { disk, health } = this.#host;
    try {
      return await openAtomicFile(disk, path);
    } catch (error) {
      if (!isDamage(error)) throw error;
      health?.damaged(`${(error as Error).message}. The node relies on its seeds to find the other members.`);
      const file = await openAtomicFile(disk, path, { discardsDamage: true });
      await file.replace(Stored.encode({ addresses: [], clusters: [] }).finish());
      health?.repaired(`${path} was replaced.`);
      return file;
    }
  }

  async *#verify(): AsyncIterable<number> {
    const damage = await this.#file?.repair?.();
    if (damage) {
      this.#host.health?.damaged(`${damage.message}.`);
      this.#host.health?.repaired(`${path} was written again from memory.`);
    }
    yield this.#file?.value?.length ?? 0;
  }

  /** Call after any membership change. */
  changed(): void {
    if (this.#due || this.#closed) return;
    this.#due = true;
    const { clock } = this.#host;
    const pauseMs = this.#isFailing ? retryMs : writeEveryMs;
    this.#callOff = clock.wake(clock.now() + pauseMs, () => void this.#write());
  }

  /** Call for each message of a member. This node may have heard of it before the two had a link, and so without its name. */
  heardFrom({ id, address }: MemberRecord): void {
    if (this.#known.get(address) === "" && this.#nameOf(id, address) !== undefined) this.changed();
  }

  close(): void {
    this.#closed = true;
    this.#callOff();
    this.#endScrub?.();
  }

  async #write(): Promise<void> {
    await this.#reading;
    const chosen = this.#choose();
    const text = textOf(chosen);
    // If no members are left, the stored addresses are kept, so that the node can find the cluster again.
    if (this.#closed || chosen.size === 0 || text === this.#written) {
      this.#due = false;
      return;
    }
    try {
      this.#file ??= await this.#open();
      const names = [...chosen.values()];
      const stored = { addresses: [...chosen.keys()], clusters: names.some(Boolean) ? names : [] };
      await this.#file.replace(Stored.encode(stored).finish());
      this.#written = text;
      this.#known = chosen;
      this.#isFailing = false;
    } catch (error) {
      this.#failed(error);
    }
    this.#due = false;
    // The write may have failed, or the members may have changed during it.
    if (textOf(this.#choose()) !== this.#written) this.changed();
  }

  /** After a failure, the content of the file is unknown, and the file refuses all writes until it is opened again. */
  #failed(error: unknown): void {
    this.#file = undefined;
    this.#written = "";
    if (!this.#isFailing && !this.#closed)
      this.#host.warn(
        `${path} cannot be used: ${errorText(error)}. Check the disk. Until a write succeeds, the node may need its seeds to find the other members after a restart.`,
      );
    this.#isFailing = true;
  }

  /** Prefers the members that have been known longest, so that newcomers do not change the list. */
  #choose(): StoredAddresses {
    const chosen = new Map<string, string>();
    for (const member of this.#members()) {
      const { id, address } = member.record;
      if (isInService(member))
        chosen.set(address, this.#nameOf(id, address) ?? this.#known.get(address) ?? "");
      if (chosen.size === addressesMax) break;
    }
    return chosen;
  }

  #nameOf(id: NodeId, address: string): string | undefined {
    return this.#host.clusterNames?.nameOf(id, address);
  }
}

const textOf = (addresses: StoredAddresses): string => JSON.stringify([...addresses]);
