import { chromium } from "@coterie/browser";
import { needs } from "@coterie/test-support";
import test from "ava";
import { runSession } from "../src/session.ts";

const inBrowser = needs("Chromium", chromium, test);

inBrowser("two people type at random, and no word is lost or moved", async (t) => {
  const seed = 1;
  const log: string[] = [];
  const { faults, words } = await runSession({
    seed,
    continues: (rounds) => rounds < 5,
    log: (line) => log.push(line),
  });
  if (faults.length > 0) t.log(`seed ${seed}\n${log.join("\n")}`);
  t.deepEqual(faults, []);
  t.true(words > 40);
  const actions = new Set(log.map((line) => line.split(" ")[1]));
  for (const action of ["split", "join", "delete", "undo", "refuse", "cut", "reload", "open-tab", "restart"])
    t.true(actions.has(action), `the seed leads to no ${action}`);
});
