// Runs each page at each level of random faults. SEEDS=20 runs more seeds.
import test from "ava";
import { catalog } from "../src/catalog.ts";
import { formatLink } from "../src/link.ts";
import { levelsOf } from "../src/run/levels.ts";
import { record } from "../src/run/record.ts";
import { setupsOf } from "./setups.ts";

/** Textbook 3PC is unsafe, and a Chord ring may be wrong until it is repaired. */
const expected = /^Textbook 3PC[^.]*\.$|until the ring is repaired/;
const seeds = Number(process.env.SEEDS ?? 1);

for (const { name: page } of catalog)
  for (const setup of await setupsOf(page))
    test.serial(`${page} ${setup.name} keeps working under random faults, which all heal`, async (t) => {
      for (const { name: faults } of levelsOf(setup).slice(1))
        for (let seed = 1; seed <= seeds; seed++) {
          const { recording, topics } = await record([setup], { seed, faults });
          const { frames, spans, marks, messages, to } = recording;
          const link = formatLink({ setup: setup.name, seed, faults });
          t.is(
            frames.find(({ verdict }) => !verdict.ok && !expected.test(verdict.text))?.verdict,
            undefined,
            link,
          );
          t.true(spans.length >= 5 && spans.every((span) => span.to < to), link);
          t.true(
            frames.some(({ cuts }) => cuts.length > 0),
            link,
          );
          t.deepEqual(frames.at(-1)!.cuts, [], link);
          t.false(
            Object.values(frames.at(-1)!.looks).some(({ note }) => note === "locked"),
            link,
          );
          t.true(
            messages.every(({ topic }) => topics.includes(topic)),
            link,
          );
          if (setup.work)
            t.true(
              marks.some(({ kind }) => kind === "note"),
              link,
            );
          t.is(
            spans.some(({ kind }) => kind === "down"),
            faults !== "network",
            link,
          );
          t.is(
            marks.some(({ text }) => /disk|power/.test(text)),
            faults === "disks",
            link,
          );
        }
    });
