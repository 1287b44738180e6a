import { origins, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { Column } from "../../src/core/column.ts";
import { Log, sizeOf } from "../../src/core/log.ts";
import type { Entry } from "../../src/index.ts";

type Step =
  | { readonly do: "push"; readonly count: number; readonly step: number }
  | { readonly do: "truncate" | "drop"; readonly share: number };

const steps = fc.array(
  fc.oneof(
    fc.record({
      do: fc.constant("push" as const),
      count: fc.integer({ min: 1, max: 6_000 }),
      /** The difference between two consecutive numbers. */
      step: fc.constantFrom(1, 1, 1, 700_000, 2 ** 33, -5),
    }),
    fc.record({
      do: fc.constantFrom("truncate" as const, "drop" as const),
      share: fc.nat(1_000).map((thousandths) => thousandths / 1_000),
    }),
  ) as fc.Arbitrary<Step>,
  { maxLength: 12 },
);

test("a column returns the numbers that were pushed and not truncated or dropped", async (t) => {
  await fc.assert(
    fc.property(steps, (list) => {
      const column = new Column();
      let model: number[] = [];
      let next = 0;
      for (const step of list) {
        if (step.do === "push")
          for (let i = 0; i < step.count; i++) {
            next += step.step;
            column.push(next);
            model.push(next);
          }
        else {
          const count = Math.floor(model.length * step.share);
          if (step.do === "truncate") column.truncate(count);
          else column.dropFront(count);
          model = step.do === "truncate" ? model.slice(0, count) : model.slice(count);
        }
        t.is(column.length, model.length);
      }
      t.is(
        model.findIndex((value, at) => column.at(at) !== value),
        -1,
      );
    }),
    { numRuns: 50 },
  );
});

test("a column returns numbers of any distance from its first number", (t) => {
  const far = 2 ** 32;
  for (const distance of [-1, 0, far - 2, far - 1, far, far + 1]) {
    const column = new Column();
    const numbers = [5, 5 + distance, 6];
    for (const number of numbers) column.push(number);
    t.deepEqual(
      numbers.map((_, at) => column.at(at)),
      numbers,
    );
  }
});

function entry(index: number, term: number, length: number): Entry {
  return {
    index,
    term,
    kind: 0,
    time: index * 10 + term,
    origin: "a",
    id: index,
    data: new Uint8Array(length),
  };
}

const changes = swarm(
  ["append", "append", "append", "truncate", "compact", "evict", "reset"].map((what) =>
    fc.record({
      what: fc.constant(what),
      share: fc.nat(20).map((twentieths) => twentieths / 20),
      count: fc.integer({ min: 1, max: 20 }),
    }),
  ),
  30,
);

test("after any appends, truncations, compactions and evictions the log has every entry that it should", async (t) => {
  await fc.assert(
    fc.property(changes, origins, (list, origin) => {
      let base = { index: origin, term: origin, time: origin };
      const log = new Log(base);
      let model: Entry[] = [];
      let term = origin + 1;
      for (const { what, share, count } of list) {
        const at = base.index + Math.round(model.length * share);
        const residentFrom = log.residentFrom;
        if (what === "append") {
          if (share > 0.7) term++;
          for (let i = 0; i < count; i++) {
            const added = entry(base.index + model.length + 1, term, count * 3);
            log.append(added);
            model.push(added);
          }
        } else if (what === "truncate") {
          log.truncate(at + 1);
          model = model.slice(0, at - base.index);
          // The next leader may continue in the term of the last entry that is left.
          if (count > 10) term = Math.max(1, (model.at(-1) ?? base).term);
          t.is(log.residentFrom, Math.min(residentFrom, at + 1));
        } else if (what === "compact") {
          const compacted = model[at - base.index - 1];
          log.compact(at);
          model = model.slice(at - base.index);
          if (compacted) base = { index: compacted.index, term: compacted.term, time: compacted.time };
          t.is(log.residentFrom, Math.max(residentFrom, base.index + 1));
        } else if (what === "evict") log.evict(at, count * 50);
        else if (share > 0.5) {
          base = { index: at + 100, term, time: at };
          log.reset(base);
          model = [];
        }
        t.deepEqual(log.base, base);
        const { index, term: lastTerm, time } = model.at(-1) ?? base;
        const { last } = log;
        t.deepEqual({ index: last.index, term: last.term, time: last.time }, { index, term: lastTerm, time });
      }
      t.is(log.term(base.index - 1), undefined);
      t.is(log.term(log.lastIndex + 1), undefined);
      let bytes = 0;
      for (const held of model) {
        t.is(log.term(held.index), held.term);
        t.is(log.position(held.index).time, held.time);
        const resident = log.entry(held.index);
        t.is(resident, held.index < log.residentFrom ? undefined : held);
        bytes += sizeOf(held);
        t.is(log.bytesBetween(base.index, held.index), bytes);
        for (const other of [held.term - 1, held.term]) {
          const agree = model.findLast((entry) => entry.index <= held.index && entry.term <= other)?.index;
          t.is(log.latestNotAfter(held.index, other), agree ?? base.index);
        }
      }
    }),
    { numRuns: 50 },
  );
});

test("evicting keeps about the given number of bytes, and all entries that must stay in memory", (t) => {
  const log = new Log();
  for (let index = 1; index <= 1_000; index++) log.append(entry(index, 1, 52));
  log.evict(1_000, 20_000);
  t.is(log.residentBytes, 20_000);
  t.is(log.residentFrom, 801);
  t.is(log.slice(800, 900, 1_000), undefined);
  t.is(log.slice(801, 900, 1_000)?.length, 10);
  t.deepEqual(log.slice(801, 799, 1_000), [], "nothing is wanted, and what would be is not in memory");
  for (let index = 1_001; index <= 1_500; index++) log.append(entry(index, 1, 52));
  log.evict(1_000, 20_000);
  t.is(log.residentFrom, 1_001, "what is behind 1,000 is not on the disk yet");
});

test("applied entries count with their objects, and entries that wait to be applied do not", (t) => {
  const log = new Log();
  for (let index = 1; index <= 1_000; index++) log.append(entry(index, 1, 52));
  log.evict(1_000, 42_000, 100);
  t.is(log.residentFrom, 581, "a backlog of 420 entries fits");
  log.evict(1_000, 42_000, 790);
  t.is(log.residentFrom, 741, "half is left for applied entries");
  log.evict(1_000, 42_000, 1_000);
  t.is(log.residentFrom, 901);
});

test("reachBack counts bytes back from the end of a snapshot", (t) => {
  const log = new Log();
  for (let index = 1; index <= 100; index++) log.append(entry(index, 1, 52));
  t.is(log.reachBack(80, 1_000), 70);
  t.is(log.reachBack(80, 1_050), 70);
  t.is(log.reachBack(80, 0), 80);
  t.is(log.reachBack(80, 1e9), 0);
  log.compact(75);
  t.is(log.reachBack(80, 1e9), 75);
});

test("a log is at least as up-to-date if its last term is later, or equal and the log is not shorter", (t) => {
  const log = new Log();
  for (const term of [1, 3]) log.append(entry(log.lastIndex + 1, term, 0));
  for (const [index, term, isUpToDate] of [
    [1, 3, false],
    [2, 3, true],
    [3, 3, true],
    [9, 2, false],
    [1, 4, true],
  ] as const)
    t.is(log.isUpToDate(index, term), isUpToDate, `${index}, ${term}`);
});

test("operations that would lose entries or leave a gap are errors", (t) => {
  const log = new Log();
  for (let index = 1; index <= 9; index++) log.append(entry(index, 2, 10));
  log.compact(3);
  log.evict(6, 0);
  for (const [message, act] of [
    [/entry 11 does not follow 9/, () => log.append(entry(11, 2, 0))],
    [/term falls from 2 to 1 at 10/, () => log.append(entry(10, 1, 0))],
    [/cannot truncate at 3/, () => log.truncate(3)],
    [/entry 10 on the disk follows one in memory/, () => log.appendStored(entry(10, 2, 0), 10)],
    [/entry 10 is not in the log/, () => log.slice(8, 10, 100)],
    [/entry 6 is not in memory/, () => log.from(6)],
  ] as const)
    t.throws(act, { message });
  t.deepEqual(
    log.from(8).map(({ index }) => index),
    [8, 9],
  );
  log.know({ index: 2, term: 7, time: 7 });
  t.is(log.base.term, 2, "the position of another entry is not the base's");
  log.know({ index: 3, term: 2, time: 7 });
  t.is(log.base.time, 7);
});
