import { readFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "@coterie/node-kit";
import test from "ava";
import { race, reversalTable } from "../simulation/reversals.ts";
import { type ChainHeader, HeaderChain, regtest, reversalProbability } from "../src/index.ts";
import { headerAfter } from "./support/mined.ts";

test("the probability of a reversal is that of Bitcoin's paper", (t) => {
  const table = { 0.1: [0.205, 0.051, 0.013, 0.001, 0, 0], 0.3: [0.628, 0.446, 0.325, 0.177, 0.132, 0.042] };
  for (const [share, chances] of Object.entries(table))
    t.deepEqual(
      [1, 2, 3, 5, 6, 10].map((z) => Number(reversalProbability(Number(share), z).toFixed(3))),
      chances,
    );
  t.is(reversalProbability(0.5, 100), 1);
  t.is(reversalProbability(0.3, 0), 1);
});

test("the table in the documentation matches the simulation [slow]", (t) => {
  const page = readFileSync(join(import.meta.dirname, "../docs/chain.md"), "utf8");
  const plain = (text: string): string => text.replaceAll(/-{2,}/g, "--").replaceAll(/\s+/g, " ");
  t.true(plain(page).includes(plain(reversalTable())), "run simulation/draw-docs.ts to update it");
});

test("a chain switches to a secret branch exactly if that has won the race", (t) => {
  const random = seededRandom("races");
  const outcomes = new Set<boolean>();
  for (let i = 0; i < 30; i++) {
    const { honest, secret } = race(random, 0.35, 2);
    const chain = new HeaderChain(regtest);
    const extend = (blocks: number, seconds: number): ChainHeader => {
      let tip = chain.first;
      for (let height = 0; height < blocks; height++)
        tip = chain.add(headerAfter(tip, { time: tip.header.time + seconds }), Date.now());
      return tip;
    };
    const [open, hidden] = [extend(honest, 1), extend(secret, 2)];
    t.is(chain.best, secret > honest ? hidden : open);
    outcomes.add(secret > honest);
  }
  t.is(outcomes.size, 2);
});
