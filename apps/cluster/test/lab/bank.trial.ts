import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { bank } from "../../src/lab/commands/bank.ts";
import { Lab } from "../../src/lab/lab.ts";
import { Supervisor } from "../../src/lab/supervisor/supervisor.ts";
import { consensus } from "../support/consensus.ts";

test.serial(
  "transfers from a file are booked once each while nodes are killed, and no money is lost",
  async (t) => {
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
    t.is(
      await bank({ input, timeline, nodes: 3, concurrency: 4, consensus, say, signal }),
      0,
      said.join("\n"),
    );
    t.regex(said[0]!, /^23 transfers between 4 accounts/);
    t.is(
      said.filter((line) => /^killed n\d after (1?\d|2[01]) /.test(line)).length,
      3,
      "during the transfers",
    );
    t.regex(said.at(-1)!, /│ 23 +│ 0 +│ 0 +│ [1-9]\d* +│ 0\.00 +│/);
    t.regex(await readFile(timeline, "utf8"), /^<svg .*coordinates/s);
  },
);

test.serial(
  "transfers go on after a node is replaced and two are killed, and a second run finds the sum 0",
  async (t) => {
    t.timeout(300_000);
    const directory = temporaryFolder(t);
    const layout = { nodes: 5, cluster: "test", directory, port: 0, locks: false, consensus };
    await using supervisor = await Supervisor.create(layout, { isTraced: true });
    await supervisor.start();
    await using lab = new Lab("test", supervisor, directory);
    const { teller } = lab;
    const hasRun = (): Promise<unknown> =>
      until(() => teller.view.moved >= 4 && teller.view.sums >= 2, 90_000);
    await lab.add();
    await lab.remove(supervisor.member("n5"));
    teller.on();
    await hasRun();
    for (const id of ["n1", "n2"]) await lab.change("kill", supervisor.member(id));
    await teller.off();
    teller.on();
    await hasRun();
    t.is(teller.view.missingCents, 0);
  },
);
