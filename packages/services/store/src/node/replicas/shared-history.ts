import { Batcher } from "@coterie/service-kit/internal";
import type { KeyRange } from "../../core/key-range.ts";
import { changesIn, type History } from "../../core/shards/shard-summary.ts";

type Ask = (keys: KeyRange, after: number) => Promise<History>;

interface Reader {
  readonly keys: KeyRange;
  readonly after: number;
  readonly resolve: (history: History) => void;
  readonly reject: (error: unknown) => void;
}

/** Readers share a request if their positions are at most this far apart: a hundred revisions of one shard. */
const nearby = 6_400;

/** Reads the history of a shard on other nodes. The watches that wait for it share requests, however many they are. */
export class SharedHistory {
  readonly #ask: Ask;
  readonly #batcher: Batcher<Reader> = new Batcher({ send: (batch) => this.#readAll(batch) });

  constructor(ask: Ask) {
    this.#ask = ask;
  }

  /** The result may begin before `after`. */
  read(keys: KeyRange, after: number): Promise<History> {
    return new Promise((resolve, reject) => this.#batcher.add({ keys, after, resolve, reject }));
  }

  async #readAll(batch: readonly Reader[]): Promise<void> {
    const groups: Reader[][] = [];
    for (const reader of batch.toSorted((a, b) => a.after - b.after)) {
      const group = groups.at(-1);
      if (group && reader.after - group[0]!.after <= nearby) group.push(reader);
      else groups.push([reader]);
    }
    await Promise.all(groups.map((group) => this.#readFor(group)));
  }

  async #readFor(readers: readonly Reader[]): Promise<void> {
    let { from, to } = readers[0]!.keys;
    for (const { keys } of readers) {
      if (keys.from < from) from = keys.from;
      if (to !== null && (keys.to === null || keys.to > to)) to = keys.to;
    }
    const { after } = readers[0]!;
    try {
      const history = await this.#ask({ from, to }, after);
      // The history may be cut short or compacted before the position of a later reader.
      const isServed = (reader: Reader): boolean => reader.after === after || reader.after < history.upTo;
      for (const reader of readers.filter(isServed)) reader.resolve(partOf(history, reader.keys));
      const rest = readers.filter((reader) => !isServed(reader));
      if (rest.length > 0) await this.#readFor(rest);
    } catch (error) {
      for (const { reject } of readers) reject(error);
    }
  }
}

function partOf(history: History, keys: KeyRange): History {
  const done = history.done.flatMap((one) => {
    const changes = changesIn(keys, one);
    return changes.length > 0 ? [{ ...one, changes }] : [];
  });
  return { ...history, done };
}
