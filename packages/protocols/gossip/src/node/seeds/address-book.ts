import { errorText, type Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { type AtomicFile, isDamage, openAtomicFile } from "@coterie/storage";
import { isInService, type Member } from "../../core/membership/member-list.ts";
import { AddressBook as Stored } from "../../gen/membership.ts";

const path = "membership/addresses";
/** Enough addresses to find the cluster again even if most of them are down. */
const addressesMax = 32;
/** Changes are collected for this long before they are written. */
const writeEveryMs = 1_000;
/** The pause after a failure of the disk. */
const retryMs = 10_000;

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
  async read(): Promise<readonly string[]> {
    const reading = this.#read();
    this.#reading = reading;
    const addresses = await reading;
    if (!this.#closed) this.#endScrub = this.#host.health?.scrub(() => this.#verify());
    return addresses;
  }

  async #read(): Promise<readonly string[]> {
    try {
      this.#file = await this.#open();
      return Stored.decode(this.#file.value ?? new Uint8Array()).addresses.slice(0, addressesMax);
    } catch (error) {
      this.#failed(error);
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
    const pauseMs = this.#isFailing ? retryMs : writeEveryMs;
    this.#callOff = clock.wake(clock.now() + pauseMs, () => void this.#write());
  }

  close(): void {
    this.#closed = true;
    this.#callOff();
    this.#endScrub?.();
  }

  async #write(): Promise<void> {
    await this.#reading;
    const chosen = this.#choose();
    const text = chosen.join();
    // If no members are left, the stored addresses are kept, so that the node can find the cluster again.
    if (this.#closed || chosen.length === 0 || text === this.#written) {
      this.#due = false;
      return;
    }
    try {
      this.#file ??= await this.#open();
      await this.#file.replace(Stored.encode({ addresses: chosen }).finish());
      this.#written = text;
      this.#isFailing = false;
    } catch (error) {
      this.#failed(error);
    }
    this.#due = false;
    // The write may have failed, or the members may have changed during it.
    if (this.#choose().join() !== this.#written) this.changed();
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
  #choose(): string[] {
    const chosen = new Set<string>();
    for (const member of this.#members()) {
      if (isInService(member)) chosen.add(member.record.address);
      if (chosen.size === addressesMax) break;
    }
    return [...chosen];
  }
}
