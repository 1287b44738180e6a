import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Child, start } from "../child.ts";
import type { Memory } from "../memory.ts";
import type { ServerOrder } from "../server-process.ts";
import type { Figures, PageOrder } from "./page-process.ts";

/** The name of a library, and the module that loads the peers. */
export type Setup = readonly [name: string, loader: string];

const orderMsMax = 120_000;
const edits = 50;

const startPage = (setup: Setup): Child<PageOrder> => start("boards/page-process.ts", setup, orderMsMax);

/** Runs one order in a new process. */
export async function alone(setup: Setup, order: PageOrder): Promise<Figures> {
  await using page = startPage(setup);
  return await page.ask(order);
}

/** One process saves a board to a file, and another loads it. */
export async function throughFile(
  setup: Setup,
  count: number,
  save: PageOrder["do"],
  load: PageOrder["do"],
): Promise<Figures> {
  await using directory = await mkdtempDisposable(join(tmpdir(), "bench-boards-"));
  const file = join(directory.path, "board");
  return {
    ...(await alone(setup, { do: save, count, file })),
    ...(await alone(setup, { do: load, count, file })),
  };
}

/**
 * An author uploads a board, and a visitor opens it. With `returns`, the visitor ticks a card, and the author returns and
 * edits. The server closes the board between the visits.
 */
export async function throughServer(setup: Setup, count: number, returns: boolean): Promise<Figures> {
  const [name, loader] = setup;
  await using directory = await mkdtempDisposable(join(tmpdir(), "bench-boards-"));
  await using server = start<ServerOrder>(
    "server-process.ts",
    [name === "yjs" ? "hocuspocus" : "coterie", loader],
    orderMsMax,
  );
  await using author = startPage(setup);
  await using visitor = startPage(setup);
  const port = await server.ask<number>({
    do: "start",
    directory: directory.path,
    documents: 1,
    isBoard: true,
  });
  const empty = await server.ask<Memory>({ do: "memory" });
  const leave = async (page: Child<PageOrder>): Promise<void> => {
    await page.ask({ do: "leave" });
    await server.ask({ do: "idle" });
  };
  const withTraffic = async (page: Child<PageOrder>, order: PageOrder): Promise<Figures> => {
    const before = await server.ask<Figures>({ do: "traffic" });
    const figures = await page.ask<Figures>(order);
    const after = await server.ask<Figures>({ do: "traffic" });
    return { ...figures, down: after.sent! - before.sent!, up: after.received! - before.received! };
  };

  await author.ask({ do: "upload", count, port });
  await leave(author);
  const processor = await server.ask<number>({ do: "processor" });
  const visit = await withTraffic(visitor, { do: "open", count, port });
  if (!returns) return visit;
  const serverMs = (await server.ask<number>({ do: "processor" })) - processor;
  const serverMb = ((await server.ask<Memory>({ do: "memory" })).heap - empty.heap) / 1e6;
  await visitor.ask({ do: "tick" });
  await leave(visitor);
  const back = await withTraffic(author, { do: "return", port });
  const drag = (await withTraffic(author, { do: "drag", count: edits })).up! / edits;
  const key = (await withTraffic(author, { do: "type", count: edits })).up! / edits;
  return { ...visit, serverMs, serverMb, returnDown: back.down!, returnUp: back.up!, drag, key };
}
