// Boards, spreadsheets and rich text in a document, compared with Yjs (served by Hocuspocus) and Loro. Each round has new processes.
// npm run bench -- boards [--traces FOLDER] [--quick] [--only WORD]
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type Bench, shuffled } from "@coterie/bench";
import { bundleSizes } from "./boards/bundles.ts";
import { withHistory } from "./boards/library.ts";
import type { Figures } from "./boards/page-process.ts";
import { alone, type Setup, throughFile, throughServer } from "./boards/rounds.ts";

export const peers: Readonly<Record<string, string>> = {
  yjs: "13.6.33",
  "@hocuspocus/server": "4.8.0",
  "@hocuspocus/provider": "4.8.0",
  "loro-crdt": "1.20.0",
  "@tiptap/extension-collaboration": "3.35.3",
  "@tiptap/extension-collaboration-caret": "3.35.3",
  "@tiptap/y-tiptap": "3.3.1",
};

/** Rows whose figures come from the same rounds. */
interface Group {
  readonly title: string;
  /** The number of rounds of each library. */
  readonly rounds: Readonly<Record<string, number>>;
  readonly rows: Readonly<Record<string, readonly [name: string, unit: string]>>;
  round(setup: Setup): Promise<Figures>;
}

const traces = ["automerge-paper", "seph-blog1", "sveltecomponent"];
const all = { ours: 3, yjs: 3, loro: 1 };
const opening = { ms: ["open and read", "ms"], mb: ["the page's memory", "MB"] } as const;
const shown = (count: number): string => count.toLocaleString("en");

function boardGroups(isQuick: boolean): Group[] {
  const [cards, many, cells, writers] = isQuick
    ? [1_000, 2_000, 2_000, 200]
    : [10_000, 100_000, 20_000, 2_000];
  return [
    {
      title: `${shown(cards)} cards in a file`,
      rounds: { ...all, loro: 3 },
      rows: {
        stored: ["size", "KB"],
        ...opening,
        drag: ["update of a drag", "B"],
        key: ["update of a keystroke", "B"],
      },
      round: (setup) => throughFile(setup, cards, "save", "load"),
    },
    {
      title: `${shown(cells)} cells in a file`,
      rounds: { ours: 3, yjs: 3, loro: 3 },
      rows: { fill: ["fill", "ms"], stored: ["size", "KB"], ...opening },
      round: (setup) => throughFile(setup, cells, "saveSheet", "loadSheet"),
    },
    {
      title: `a board of ${shown(writers)} past writers in a file`,
      rounds: { ours: 3, [withHistory]: 3, yjs: 3, loro: 3 },
      rows: { stored: ["size", "KB"], ...opening },
      round: (setup) => throughFile(setup, writers, "saveAged", "loadAged"),
    },
    {
      title: `${shown(cards)} cards on a server`,
      rounds: { ours: 3, yjs: 3 },
      rows: {
        ...opening,
        down: ["download", "B"],
        serverMs: ["the server's time", "ms"],
        serverMb: ["the server's memory", "MB"],
        returnDown: ["return after a tick, down", "B"],
        returnUp: ["return after a tick, up", "B"],
        drag: ["a drag on the wire", "B"],
        key: ["a keystroke on the wire", "B"],
      },
      round: (setup) => throughServer(setup, cards, true),
    },
    {
      title: `${shown(many)} cards on a server`,
      rounds: { ours: 1, yjs: 1 },
      rows: opening,
      round: (setup) => throughServer(setup, many, false),
    },
    {
      title: `${shown(many)} overwrites`,
      rounds: { ours: 3, yjs: 3, loro: 1 },
      rows: { ms: ["write and apply", "ms"], mb: ["memory of two replicas", "MB"], stored: ["size", "KB"] },
      round: (setup) => alone(setup, { do: "overwrite", count: many }),
    },
  ];
}

function traceGroups(folder: string, isQuick: boolean): Group[] {
  const count = isQuick ? 5_000 : Number.MAX_SAFE_INTEGER;
  return traces.map((trace) => ({
    title: `rich text, ${isQuick ? "start of " : ""}${trace}`,
    rounds: all,
    rows: { type: ["type", "ms"], apply: ["apply", "ms"] },
    round: (setup) => alone(setup, { do: "trace", count, file: join(folder, `${trace}.json.gz`) }),
  }));
}

/** Alternates between the libraries. If a peer fails, its figures are missing. */
async function measure(
  bench: Bench,
  { title, rounds, rows, round }: Group,
  roundsMax: number,
): Promise<void> {
  const loader = join(bench.peersFolder, "..", "load.js");
  const results = new Map(Object.keys(rounds).map((name) => [name, [] as Figures[]]));
  for (let at = 0; at < roundsMax; at++)
    for (const [name, figures] of shuffled([...results])) {
      if (at >= rounds[name]! || figures.length < at) continue;
      try {
        figures.push(await round([name, loader]));
      } catch (error) {
        if (name.startsWith("ours")) throw error;
        bench.note(`${title}: ${name} failed: ${(error as Error).message}`);
      }
    }
  for (const [key, [name, unit]] of Object.entries(rows)) {
    const {
      ours,
      [withHistory]: kept,
      ...peers
    } = Object.fromEntries(
      [...results].map(([library, figures]) => [library, figures.flatMap((one) => one[key] ?? [])]),
    );
    const others = kept ? { [withHistory]: kept } : {};
    bench.reportRounds({ case: `${title}: ${name}`, unit, better: "lower", ours: ours!, others, peers });
  }
}

export async function run(bench: Bench): Promise<void> {
  const options = {
    traces: { type: "string" },
    only: { type: "string" },
    quick: { type: "boolean" },
  } as const;
  const { traces: folder, only = "", quick = false } = parseArgs({ args: [...bench.args], options }).values;
  if (folder === undefined)
    bench.note("For the rows on rich text, give the editing traces with --traces FOLDER.");
  bench.note("A page's times are CPU time of its main thread. The server for Yjs is Hocuspocus.");
  const bundles: Group = {
    title: "bundle",
    rounds: { ours: 1, yjs: 1, loro: 1 },
    rows: {
      text: ["text", "KB"],
      documents: ["documents", "KB"],
      editor: ["with client and Tiptap binding", "KB"],
      parts: ["the same, with only rich text", "KB"],
    },
    round: ([name]) => bundleSizes(name, bench.peersFolder),
  };
  for (const group of [bundles, ...(folder ? traceGroups(folder, quick) : []), ...boardGroups(quick)])
    if (group.title.includes(only)) await measure(bench, group, quick ? 1 : 3);
}
