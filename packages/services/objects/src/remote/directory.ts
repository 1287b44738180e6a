import { sleep } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { decodeMember, type Member, Placement } from "../core/placement.ts";
import type { Listed, Listing, Roster } from "../node/wiring.ts";

/** A client that has missed more changes than fit into this length gets the whole list. */
const changesLengthMax = 1024 * 1024;
const lengthOf = ({ value }: Listed): number => value.length + 256;
const retryMs = 200;

/** A gateway's copy of the list of workers. One watch serves all clients, so other writes cost them nothing. */
export class Directory {
  /** `StrandedAlarms` asks this. */
  readonly isListed = true;
  readonly #clock: Clock;
  readonly #roster: Roster;
  readonly #waiter: ChangeWaiter;
  readonly #entries: Map<string, Listed> = new Map();
  readonly #members: Map<string, Member> = new Map();
  /** All changes after the revision `#floor`, in order. */
  #changes: Listed[] = [];
  #changesLength = 0;
  #floor = 0;
  #revision = 0;
  #placement: Placement | undefined;

  constructor(clock: Clock, roster: Roster) {
    this.#clock = clock;
    this.#roster = roster;
    this.#waiter = new ChangeWaiter(clock);
  }

  get placement(): Placement {
    this.#placement ??= new Placement(new Map(this.#members));
    return this.#placement;
  }

  /** Resolves once the list is read, and follows it until the signal is aborted. Throws the store's errors. */
  async start(signal: AbortSignal): Promise<void> {
    this.#apply(await this.#roster.read(0, { signal }));
    void this.#follow(signal);
  }

  /** The client may know more than this node. It then gets no changes. */
  after(known: number): Listing {
    const revision = Math.max(known, this.#revision);
    if (known < this.#floor) return { isWhole: true, revision, entries: [...this.#entries.values()] };
    const first = this.#changes.findLastIndex((change) => change.revision <= known) + 1;
    return { isWhole: false, revision, entries: this.#changes.slice(first) };
  }

  async changed(known: number, signal: AbortSignal): Promise<void> {
    while (this.#revision <= known && !signal.aborted) await this.#waiter.next([signal]);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    for (let isCurrent = true; !signal.aborted; isCurrent = false) {
      try {
        if (!isCurrent) this.#apply(await this.#roster.read(0, { signal }));
        for await (const listing of this.#roster.follow(this.#revision, signal)) this.#apply(listing);
      } catch {
        await sleep(this.#clock, retryMs, signal).catch(() => {});
      }
    }
  }

  #remember(change: Listed): void {
    this.#changes.push(change);
    this.#changesLength += lengthOf(change);
    while (this.#changesLength > changesLengthMax) {
      const oldest = this.#changes.shift()!;
      this.#changesLength -= lengthOf(oldest);
      this.#floor = oldest.revision;
    }
  }

  #apply({ isWhole, revision, entries }: Listing): void {
    if (isWhole) {
      this.#entries.clear();
      this.#members.clear();
      this.#changes = [];
      this.#changesLength = 0;
      this.#floor = revision;
    }
    for (const entry of entries) {
      const member = decodeMember(entry.id, entry.value);
      if (member) {
        this.#entries.set(entry.id, entry);
        this.#members.set(entry.id, member);
      } else {
        this.#entries.delete(entry.id);
        this.#members.delete(entry.id);
      }
      if (!isWhole) this.#remember(entry);
    }
    this.#revision = revision;
    this.#placement = undefined;
    this.#waiter.onChange();
  }
}
