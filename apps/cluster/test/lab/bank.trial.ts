import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { bank } from "../../src/lab/commands/bank.ts";
import { consensus } from "../support/consensus.ts";

test("transfers from a file are booked once each while nodes are killed, and no money is lost", async (t) => {
  const directory = temporaryFolder(t);
  const [input, timeline] = [join(directory, "transfers.csv"), join(directory, "timeline.svg")];
  const names = ["Ann", "Bob", "Cid", '"Dora, of the ""Anchor"""'];
  const lines = Array.from(
    { length: 24 },
    (_, i) => `${i}.5,${names[i % 4]},note,${names[(i + 1 + (i % 3)) % 4]}`,
  );
  await writeFile(input, ["amount,from,note,to", ...lines.slice(1), ""].join("\r\n"));
  const said: string[] = [];
  const say = (text: string) => void said.push(text);
  const { signal } = new AbortController();
  t.is(await bank({ input, timeline, nodes: 3, concurrency: 4, consensus, say, signal }), 0, said.join("\n"));
  t.regex(said[0]!, /^23 transfers between 4 accounts/);
  t.is(said.filter((line) => line.startsWith("killed")).length, 3);
  t.regex(said.at(-1)!, /│ 23 +│ 0 +│ 0 +│ [1-9]\d* +│ 0\.00 +│/);
  t.regex(await readFile(timeline, "utf8"), /^<svg .*coordinates/s);
});
