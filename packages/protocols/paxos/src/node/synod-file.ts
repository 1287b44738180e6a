import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { type AtomicFile, openAtomicFile } from "@coterie/storage";
import { charterOf, firstSeat, seatOfCopy } from "../core/synod/seat.ts";
import { OptionError } from "../errors.ts";
import { type Seat, SynodRecord } from "../gen/synod.ts";
import { originalSeat } from "../legacy/unmarked-synod.ts";

/** Whether a value may have been chosen, as far as this folder knows. */
export function hasBegun({
  seat,
  chosen,
}: {
  readonly seat: Seat;
  readonly chosen?: Uint8Array | undefined;
}): boolean {
  return seat.isBound || chosen !== undefined;
}

/** Opens an agreement's file, and stores this start and the folder's seat. Throws `OptionError` and the disk's errors. */
export async function openSynodFile(
  host: Host,
  name: string,
  acceptors: readonly NodeId[],
  quorums: string,
): Promise<{ readonly file: SynodFile; readonly record: SynodRecord & { readonly seat: Seat } }> {
  const path = `synod/${name}`;
  const stored = await openAtomicFile(host.disk, path);
  const old = stored.value && SynodRecord.decode(stored.value);
  const folder = { restoredAt: host.restoredAt ?? 0, isAdopted: host.isAdopted ?? false };
  const drawMark = (): number => 2 + host.random.uint32() * 2 ** 16 + (host.random.uint32() >>> 16);
  let seat = old && (old.seat ?? originalSeat(old, acceptors.length));
  if (seat && old?.quorums && old.quorums !== quorums) {
    if (hasBegun({ ...old, seat }) || old.accepted)
      throw new OptionError(
        `Agreement ${name} has begun with the acceptors and quorums ${old.quorums}. With ${quorums}, it could choose a second value. Restore the earlier options, or use a new name.`,
      );
    seat = firstSeat(drawMark(), "", folder);
  }
  if (seat === undefined) {
    const { mark = drawMark(), recorded } = (await host.register?.offer(path, acceptors)) ?? {};
    seat = firstSeat(
      mark,
      charterOf(acceptors, (id) => recorded?.get(id)),
      folder,
    );
  } else if (seat.restoredAt !== folder.restoredAt) {
    const isSole = acceptors.join() === host.id;
    if (isSole && !folder.isAdopted && old?.chosen === undefined)
      host.warn(
        `The only acceptor of agreement ${name} continues from a copied folder. A value that was chosen after the copy was made is lost.`,
      );
    seat = seatOfCopy(seat, drawMark(), folder, isSole || !acceptors.includes(host.id));
  }
  const record = { promised: undefined, ...old, lives: (old?.lives ?? 0) + 1, seat };
  const file = new SynodFile(stored, host.clock, quorums);
  await file.store(record);
  return { file, record };
}

/** An attempt has two phases. In each, an acceptor may have to finish one write before it begins the next. */
const writesPerAttempt = 4;

/** Stores an agreement's record. Each record includes the promises of the earlier ones, so only the latest is written. */
export class SynodFile {
  readonly #file: AtomicFile;
  readonly #clock: Host["clock"];
  readonly #quorums: string;
  #next: SynodRecord | undefined;
  #last: Promise<void> = Promise.resolve();
  #writeMs = 0;
  #writingSince: number | undefined;

  constructor(file: AtomicFile, clock: Host["clock"], quorums: string) {
    this.#file = file;
    this.#clock = clock;
    this.#quorums = quorums;
  }

  /** How long an attempt waits for disks that are as fast as this one. */
  get attemptMs(): number {
    const now = this.#clock.now();
    return writesPerAttempt * Math.max(this.#writeMs, now - (this.#writingSince ?? now));
  }

  /** Resolves once this record or a later one is durable. */
  store(record: SynodRecord): Promise<void> {
    if (this.#next === undefined) this.#last = this.#last.then(() => this.#write());
    this.#next = record;
    return this.#last;
  }

  settled(): Promise<void> {
    return this.#last.catch(() => {});
  }

  async #write(): Promise<void> {
    const bytes = SynodRecord.encode({ ...this.#next!, quorums: this.#quorums }).finish();
    this.#next = undefined;
    this.#writingSince = this.#clock.now();
    await this.#file.replace(bytes);
    this.#writeMs = this.#clock.now() - this.#writingSince;
    this.#writingSince = undefined;
  }
}
