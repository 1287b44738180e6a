// Which blocks a member discards, and how it reads blocks that have left its memory.
import test from "ava";
import { Network } from "../support/network.ts";

const withoutD = ({ from, to }) => from !== "d" && to !== "d";

function decide(network, count, passes) {
  for (let i = 0; i < count; i++) {
    network.propose("a", `${i}`);
    network.run(1_100, passes);
  }
}

/** Lets a member compact as for a snapshot at `index`. Returns the height of the first block that it still has. */
function compact(network, index = network.core("a").inspection.commitIndex) {
  network.core("a").compact(index);
  network.drain("a");
  const { log } = network.core("a").inspection;
  const first = log.term(log.base.index + 1);
  return log.base.term === first ? "a part of a block" : first;
}

test("a member keeps each block that a validator lacks or that its snapshot has only in part", (t) => {
  const network = new Network(undefined, { history: "needed" });
  decide(network, 2);
  decide(network, 3, withoutD);
  const status = { height: 1, round: 0, previous: "", seen: [], requestId: 0, replyTo: 0 };
  network.deliver({ from: "stranger", to: "a", message: { body: { $case: "status", value: status } } });
  // Each block has three entries.
  t.deepEqual([compact(network, 5), compact(network), compact(network, 1)], [2, 3, 3]);
  const { journal } = network.members.get("a");
  t.like(journal.at(-1).record, { $case: "compacted", value: { index: 6 } });
  network.run(3_000, ({ from, to }) => "ad".includes(from) && "ad".includes(to));
  t.deepEqual([network.texts("d").length, compact(network)], [5, 5]);
});

test("a member discards nothing if it keeps all history, has not heard of a validator, or has not stored the blocks", (t) => {
  for (const [history, passes] of [
    ["all", undefined],
    ["needed", withoutD],
  ]) {
    const network = new Network(undefined, { history });
    decide(network, 3, passes);
    t.is(compact(network), 1);
  }
  const alone = new Network({ a: 1 }, { history: "needed" });
  decide(alone, 1);
  alone.instantDisk = false;
  decide(alone, 2);
  t.is(compact(alone), 2);
});

test("blocks that are larger than a slice are applied and passed on whole, also when the disk reads slowly", (t) => {
  const options = { commandBytesMax: 400_000, blockBytesMax: 4_000_000 };
  const network = new Network(undefined, options);
  const summary = (id) => network.texts(id).map((text) => `${text[0]}${text.length}`);
  network.run(10);
  for (const letters of ["abcd", "e", "fg"]) {
    for (const letter of letters) network.core("a").propose(Buffer.alloc(400_000, letter), network.now);
    network.drain("a");
    network.run(1_000, withoutD);
  }
  const expected = [..."abcdefg"].map((letter) => `${letter}400000`);
  t.deepEqual(summary("a"), expected);
  network.slowReads = [];
  const readers = new Set();
  for (let i = 0; i < 60 && summary("d").length < 7; i++) {
    network.run(300, ({ from, to }) => "ad".includes(from) && "ad".includes(to));
    for (const read of network.slowReads.splice(0)) readers.add(read());
  }
  t.deepEqual([summary("d"), readers.has("d")], [expected, true]);
});
