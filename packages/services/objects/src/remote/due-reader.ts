import { sleep } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { Batcher } from "@coterie/service-kit/internal";
import type { Store } from "@coterie/store";
import { type Due, type KeyRange, ObjectKeys } from "../core/keys.ts";
import type { Placement } from "../core/placement.ts";
import { type DuePage, readDue } from "../node/wiring.ts";

export interface DueReaderParts {
  readonly clock: Clock;
  readonly store: Store;
  readonly prefix: string;
  readonly directory: { readonly placement: Placement };
  readonly stopped: AbortSignal;
}

interface Reading {
  readonly address: string;
  readonly type: string;
  readonly range: KeyRange;
  readonly dues: Due[];
  readonly resolve: (page: DuePage) => void;
  readonly reject: (error: unknown) => void;
}

/** The entries that a worker gets at a time. */
const duesMax = 256;
const pageSize = 256;
/** After a pass, the reader rests this many times as long as the pass took. */
const restFactor = 4;
const restMsMax = 1_000;

/** Reads the index of alarms for the workers of a gateway. Those that wait share one pass, and each gets only its own objects. */
export class DueReader {
  readonly #parts: DueReaderParts;
  readonly #batcher: Batcher<Reading> = new Batcher({ send: (batch) => this.#readAll(batch) });

  constructor(parts: DueReaderParts) {
    this.#parts = parts;
  }

  /** Throws the store's errors. */
  async read(address: string, type: string, range: KeyRange): Promise<DuePage> {
    if (!this.#parts.directory.placement.members.has(address)) return { dues: [], rest: null };
    return new Promise((resolve, reject) =>
      this.#batcher.add({ address, type, range, dues: [], resolve, reject }),
    );
  }

  async #readAll(batch: readonly Reading[]): Promise<void> {
    const { clock, stopped } = this.#parts;
    const began = clock.now();
    for (const readings of Map.groupBy(batch, ({ type }) => type).values())
      await this.#pass(readings).catch((error: unknown) => {
        for (const { reject } of readings) reject(error);
      });
    const restMs = Math.min(restMsMax, restFactor * (clock.now() - began));
    if (restMs >= 1) await sleep(clock, restMs, stopped).catch(() => {});
  }

  async #pass(readings: readonly Reading[]): Promise<void> {
    const { store, prefix, directory } = this.#parts;
    const open = new Map<string, Reading>();
    let { from, to } = readings[0]!.range;
    for (const reading of readings) {
      // A worker asks again only if it has given up its earlier call.
      open.get(reading.address)?.resolve({ dues: [], rest: null });
      open.set(reading.address, reading);
      if (reading.range.from < from) from = reading.range.from;
      if (reading.range.to > to) to = reading.range.to;
    }
    for (let rest: KeyRange | null = { from, to }; rest !== null && open.size > 0;) {
      const page: DuePage = await readDue(store, prefix, rest, pageSize);
      for (const due of page.dues) {
        const reading = open.get(directory.placement.owner(due.type, due.name, due.version)?.id ?? "");
        const key = new ObjectKeys(prefix, due.type, due.name).due(due.at);
        if (reading?.type !== due.type || key < reading.range.from || key >= reading.range.to) continue;
        if (reading.dues.push(due) < duesMax) continue;
        reading.resolve({ dues: reading.dues, rest: { from: `${key}\0`, to: reading.range.to } });
        open.delete(reading.address);
      }
      rest = page.rest;
    }
    for (const { dues, resolve } of open.values()) resolve({ dues, rest: null });
  }
}
