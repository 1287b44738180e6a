import { getEventListeners } from "node:events";
import { memoryDisk } from "@coterie/storage";
import test from "ava";
import { HandClock, outcomeOf } from "../../../node-kit/test/hand-clock.ts";
import { State } from "../../src/gen/membership.ts";
import { AddressBook } from "../../src/node/address-book.ts";
import { AsyncQueue } from "../../src/node/async-queue.ts";
import { Query } from "../../src/node/queries.ts";

/** An address book on a disk that takes 100 ms to sync a file. */
async function addressBook() {
  const [clock, disk] = [new HandClock(), memoryDisk()];
  const slow = Object.create(null);
  for (const name of ["list", "createFolder", "rename", "remove", "syncFolder"])
    slow[name] = (...args) => disk[name](...args);
  const counts = { syncs: 0, syncing: 0 };
  slow.open = async (...args) => {
    const file = await disk.open(...args);
    const sync = file.sync.bind(file);
    file.sync = async () => {
      counts.syncs++;
      counts.syncing++;
      await clock.sleep(100);
      counts.syncing--;
      return sync();
    };
    return file;
  };
  let members = [];
  const book = new AddressBook({ clock, disk: slow }, () => members);
  await Promise.all([book.read(), clock.pass(1_000)]);
  const change = (alive, dead = []) => {
    const member = (state) => (address) => ({ record: { address, state }, announced: true });
    members = [...dead.map(member(State.DEAD)), ...alive.map(member(State.ALIVE))];
    book.changed();
  };
  return { clock, book, counts, change, stored: () => new AddressBook({ disk }, () => []).read() };
}

test("the address book ends with the latest members, also if they change while it is written", async (t) => {
  let duringWrite = 0;
  for (const afterMs of [0, 999, 1_000, 1_050, 1_100, 1_500]) {
    const { clock, counts, change, stored } = await addressBook();
    change(["a"]);
    await clock.pass(afterMs);
    duringWrite += counts.syncing;
    change(["b", "c"], ["a"]);
    await clock.pass(5_000);
    t.deepEqual([await stored(), clock.wakes.size], [["b", "c"], 0], `after ${afterMs} ms`);
  }
  t.true(duringWrite > 0);
});

test("the address book keeps the first 32 addresses, outlives its last member, and writes only changes", async (t) => {
  const { clock, book, counts, change, stored } = await addressBook();
  const all = Array.from({ length: 40 }, (_, i) => `n${i}`);
  change(all, ["gone"]);
  await clock.pass(5_000);
  const { syncs } = counts;
  for (const alive of [[...all, "new"], []]) {
    change(alive);
    await clock.pass(5_000);
  }
  t.deepEqual([await stored(), counts.syncs], [all.slice(0, 32), syncs]);
  change(["back"]);
  await clock.pass(5_000);
  change(["closing"]);
  book.close();
  change(["closed"]);
  t.deepEqual([await stored(), clock.wakes.size], [["back"], 0]);
});

test("a slow reader loses the oldest items, and gets the others before the error", async (t) => {
  let ends = 0;
  const queue = new AsyncQueue(3, () => ends++);
  const waiting = [queue.next(), queue.next()];
  for (const item of [1, 2, 3, 4, 5]) queue.push(item);
  queue.end(new Error("first"));
  queue.end(new Error("second"));
  queue.push(6);
  const items = [...(await Promise.all(waiting)), await queue.next()];
  t.deepEqual([items.map(({ value }) => value), ends], [[3, 4, 5], 1]);
  await t.throwsAsync(queue.next(), { message: "first" });
});

test("a query counts each member once, and leaves nothing behind however it ends", async (t) => {
  for (const [how, is, members] of [
    ["enough", "done", "abc"],
    ["timeout", "done", "ab"],
    ["abort", "AbortError", "ab"],
    ["break", "done", "a"],
  ]) {
    const [clock, abort] = [new HandClock(), new AbortController()];
    let [ends, seen] = [0, ""];
    const query = new Query(clock, 100, { signal: abort.signal, answersMax: 3 }, () => ends++);
    const read = async () => {
      for await (const { from } of query.answers) {
        seen += from;
        if (how === "break") break;
      }
    };
    const reading = outcomeOf(read());
    for (const from of how === "enough" ? "aabacd" : "aaba") query.answered(from, new Uint8Array());
    if (how === "abort") abort.abort();
    await clock.pass(how === "timeout" ? 100 : 99);
    t.deepEqual([reading.is, seen, ends], [is, members, 1], how);
    t.deepEqual([clock.wakes.size, getEventListeners(abort.signal, "abort")], [0, []], how);
  }
});
