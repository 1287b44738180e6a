import type { Cancel, Host } from "@coterie/host";
import { type AtomicFile, isDamage, openAtomicFile } from "@coterie/storage";
import { isInService, type Member } from "../core/membership/member-list.ts";
import { AddressBook as Stored } from "../gen/membership.ts";

const path = "membership/addresses";
/** Enough addresses to find the cluster again even if most of them are down. */
const addressesMax = 32;
/** Changes are collected for this long before they are written. */
const writeEveryMs = 1_000;

/**
 * Addresses of some members, on this node's disk, as additional seeds after a restart. Best effort: if the file cannot be read
 * or written, the node relies on its configured seeds. A damaged file is written again.
 */
export class AddressBook {
  readonly #host: Host;
  readonly #members: () => Iterable<Member>;
  #file: AtomicFile | undefined;
  #written = "";
  #due = false;
  #closed = false;
  #callOff: Cancel = () => {};
  #endScrub: Cancel | undefined;

  constructor(host: Host, members: () => Iterable<Member>) {
    this.#host = host;
    this.#members = members;
  }

  /** The addresses stored before the last restart. */
  async read(): Promise<readonly string[]> {
    try {
      this.#file = await this.#open();
      if (!this.#closed) this.#endScrub = this.#host.health?.scrub(() => this.#verify());
      return this.#file.value ? Stored.decode(this.#file.value).addresses.slice(0, addressesMax) : [];
    } catch {
      return [];
    }
  }

  async #open(): Promise<AtomicFile> {
    const { disk, health } = this.#host;
    try {
      return await openAtomicFile(disk, path);
    } catch (error) {
      if (!isDamage(error)) throw error;
      health?.damaged(`${(error as Error).message}. The node relies on its seeds to find the other members.`);
      const file = await openAtomicFile(disk, path, { discardsDamage: true });
      await file.replace(Stored.encode({ addresses: [] }).finish());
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
    this.#callOff = clock.wake(clock.now() + writeEveryMs, () => void this.#write());
  }

  close(): void {
    this.#closed = true;
    this.#callOff();
    this.#endScrub?.();
  }

  async #write(): Promise<void> {
    const addresses = this.#choose();
    const text = addresses.join();
    // If no members are left, the stored addresses are kept, so that the node can find the cluster again.
    if (this.#closed || this.#file === undefined || addresses.length === 0 || text === this.#written) {
      this.#due = false;
      return;
    }
    try {
      await this.#file.replace(Stored.encode({ addresses }).finish());
      this.#written = text;
    } catch {
      this.#file = undefined;
    }
    this.#due = false;
    // The members may have changed during the write.
    if (this.#choose().join() !== text) this.changed();
  }

  /** Prefers the members that have been known longest, so that newcomers do not change the list. */
  #choose(): string[] {
    const addresses: string[] = [];
    for (const member of this.#members()) {
      if (isInService(member)) addresses.push(member.record.address);
      if (addresses.length === addressesMax) break;
    }
    return addresses;
  }
}
