// The process of one page. Each order returns its figures by name.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { serve } from "@coterie/bench";
import { memory } from "../memory.ts";
import { type Board, type Cell, type Connection, type Library, withHistory } from "./library.ts";

export type Figures = Readonly<Record<string, number>>;

export interface PageOrder {
  readonly do: keyof typeof orders;
  /** A number of cards, cells, writers or edits. */
  readonly count?: number;
  readonly file?: string;
  readonly port?: number;
}

type Arguments = Required<Omit<PageOrder, "do">>;

const [name, loader] = process.argv.slice(2);
const batch = 1_000;
const columns = 20;
const lanes = 100;
const cardsOfLane = 3;
let create: Library;
let board: Board;
let connection: Connection;

async function library(): Promise<Library> {
  const { load } = await import(loader!);
  if (name === "yjs") return (await import("./yjs.ts")).yjs(load);
  if (name === "loro") return (await import("./loro.ts")).loro(load);
  return (await import("./coterie.ts")).coterie();
}

const newKeys = (count: number): string[] => Array.from({ length: count }, () => crypto.randomUUID());
const keys = (): string[] => Object.keys(board.cards());

/** The CPU time of the main thread, which is the time for which a page does not respond. */
async function cpuMs(run: () => unknown): Promise<number> {
  globalThis.gc!();
  const before = process.threadCpuUsage();
  await run();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1_000;
}

async function cost(run: () => unknown): Promise<Figures> {
  const before = await memory();
  const ms = await cpuMs(run);
  // Node.js does not count the memory that WebAssembly grows.
  if (name === "loro") return { ms };
  return { ms, mb: ((await memory()).heap - before.heap) / 1e6 };
}

function saveTo(file: string): Figures {
  const bytes = board.encode();
  writeFileSync(file, bytes);
  return { stored: bytes.length / 1_000 };
}

const openFile = (file: string, cards: number): Promise<Figures> =>
  cost(() => {
    board = create(readFileSync(file));
    assert.equal(keys().length, cards);
  });

async function synced(): Promise<void> {
  do await sleep(5);
  while (!connection.isSynced());
}

async function connect(port: number): Promise<void> {
  board ??= create();
  connection = board.connect!(port);
  await synced();
}

/** Makes edits one by one, and waits for the server after each. */
async function edit(count: number, change: (at: number) => void): Promise<void> {
  for (let at = 0; at < count; at++) {
    change(at);
    await synced();
  }
}

const orders = {
  save({ count, file }: Arguments): Figures {
    board = create();
    for (let at = 0; at < count; at += batch) board.add(newKeys(batch));
    return saveTo(file);
  },

  /** Fills a spreadsheet row by row, and takes the update of each row. */
  async saveSheet({ count, file }: Arguments): Promise<Figures> {
    const rows = Array.from({ length: count / columns }, (_, row) =>
      Array.from(
        { length: columns },
        (_, column): Cell => [`${row}:${column}`, column % 4 ? row * column : `Item ${row}`],
      ),
    );
    board = create();
    const take = board.record();
    const fill = await cpuMs(() => {
      for (const row of rows) {
        board.fill(row);
        take();
      }
    });
    return { fill, ...saveTo(file) };
  },

  loadSheet: ({ count, file }: Arguments): Promise<Figures> =>
    cost(() => {
      board = create(readFileSync(file));
      assert.equal(Object.keys(board.cells()).length, count);
    }),

  /** Each writer replaces the cards of one lane. It opens only that lane, since opening the board each time takes minutes. */
  saveAged({ count, file }: Arguments): Figures {
    board = create();
    for (let lane = 0; lane < lanes; lane++) {
      let bytes: Uint8Array | undefined;
      for (let at = 0; at < count / lanes; at++) {
        const writer = create(bytes);
        writer.remove(Object.keys(writer.cards()));
        writer.add(newKeys(cardsOfLane));
        bytes = writer.encode();
      }
      board.apply(bytes!);
    }
    if (name !== withHistory) board.forget?.();
    return saveTo(file);
  },

  loadAged: ({ file }: Arguments): Promise<Figures> => openFile(file, lanes * cardsOfLane),

  async load({ count, file }: Arguments): Promise<Figures> {
    const figures = await openFile(file, count);
    const [take, key] = [board.record(), keys()[0]!];
    // A writer's first update is larger, so this is the size of its 100th.
    const sizeOf = (change: (at: number) => void): number =>
      Array.from({ length: 100 }, (_, at) => {
        change(at);
        return take().length;
      }).at(-1)!;
    return {
      ...figures,
      drag: sizeOf((at) => board.drag(key, 300 + at, 200 + at)),
      key: sizeOf((at) => board.splice(at, 0, "a")),
    };
  },

  async trace({ count, file }: Arguments): Promise<Figures> {
    const trace: { endContent: string; txns: { patches: [number, number, string][] }[] } = JSON.parse(
      gunzipSync(readFileSync(file)).toString(),
    );
    const patches = trace.txns.flatMap(({ patches }) => patches).slice(0, count);
    const [writer, reader] = [create(), create()];
    const take = writer.record();
    const updates: Uint8Array[] = [];
    const type = await cpuMs(() => {
      for (const [index, removed, inserted] of patches) {
        writer.splice(index, removed, inserted);
        updates.push(take());
      }
    });
    const apply = await cpuMs(() => {
      for (const update of updates) reader.apply(update);
    });
    assert.equal(reader.text(), patches.length < count ? trace.endContent : writer.text());
    return { type, apply };
  },

  async overwrite({ count }: Arguments): Promise<Figures> {
    const [writer, reader, shapes] = [create(), create(), newKeys(batch)];
    const take = writer.record();
    const figures = await cost(() => {
      writer.add(shapes);
      reader.apply(take());
      for (let at = 0; at < count; at++) {
        writer.drag(shapes[(at * 7_919) % batch]!, batch + at, batch + at);
        reader.apply(take());
      }
    });
    assert.deepEqual(reader.cards(), writer.cards());
    return { ...figures, stored: writer.encode().length / 1_000 };
  },

  async upload({ count, port }: Arguments): Promise<void> {
    await connect(port);
    await edit(count / batch, () => board.add(newKeys(batch)));
  },

  open: ({ count, port }: Arguments): Promise<Figures> =>
    cost(async () => {
      await connect(port);
      assert.equal(keys().length, count);
    }),

  tick: (): Promise<void> => edit(1, () => board.tick(keys()[0]!)),

  async return({ port }: Arguments): Promise<void> {
    await connect(port);
    assert(Object.values(board.cards()).some(({ done }) => done));
  },

  drag({ count }: Arguments): Promise<void> {
    const key = keys()[0]!;
    return edit(count, (at) => board.drag(key, 300 + at, 200 + at));
  },

  type: ({ count }: Arguments): Promise<void> => edit(count, (at) => board.splice(at, 0, "a")),

  leave: (): void => connection.close(),
};

serve(async (order: PageOrder) => {
  create ??= await library();
  return (await orders[order.do](order as Arguments)) ?? {};
});
