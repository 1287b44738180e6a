import test from "ava";
import { State } from "../../src/gen/membership.ts";
import { AddressBook } from "../../src/node/seeds/address-book.ts";
import { HandHosts } from "../support/hand-hosts.ts";

/** An address book on a disk that takes 100 ms to sync a file. */
async function addressBook(prepare = () => {}) {
  const host = new HandHosts().host("a");
  const { clock, disk } = host;
  const counts = { syncs: 0, syncing: 0 };
  disk.before = async (step) => {
    if (step !== "sync") return;
    counts.syncs++;
    counts.syncing++;
    await clock.sleep(100);
    counts.syncing--;
  };
  let members = [];
  const book = new AddressBook(host, () => members);
  const change = (alive, dead = []) => {
    const member = (state) => (address) => ({ record: { address, state }, announced: true });
    members = [...dead.map(member(State.DEAD)), ...alive.map(member(State.ALIVE))];
    book.changed();
  };
  prepare(host, change);
  void book.read();
  await clock.pass(1_000);
  return {
    host,
    clock,
    book,
    counts,
    change,
    stored: async () => new AddressBook({ disk: disk.inner }, () => []).read(),
  };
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
    t.deepEqual([await stored(), clock.alarms.size], [["b", "c"], 0], `after ${afterMs} ms`);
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
  t.deepEqual([await stored(), clock.alarms.size], [["back"], 0]);
});

test("the address book warns once while its disk fails at any step, and writes again when the disk works", async (t) => {
  for (const failing of ["open", "write", "sync", "rename", "syncFolder"])
    for (const last of ["a", "b"]) {
      const { host, clock, change, stored } = await addressBook();
      for (const warnings of [1, 2]) {
        change(["a"]);
        await clock.pass(2_000);
        let failures = 0;
        host.disk.before = (step) => {
          if (step === failing) throw new Error(`failure ${++failures}`);
        };
        change(["b"]);
        await clock.pass(25_000);
        t.deepEqual([failures, host.warnings.length], [3, warnings], failing);
        host.disk.before = () => {};
        if (last === "a") change(["a"]);
        await clock.pass(10_000);
        t.deepEqual([await stored(), clock.alarms.size], [[last], 0], failing);
      }
      t.regex(host.warnings[0], /membership\/addresses.*failure 1/);
    }
});

test("the address book stores members that it got while its file was opened slowly or in vain", async (t) => {
  for (const fails of [false, true]) {
    let openings = 0;
    const { host, clock, stored } = await addressBook(({ disk, clock }, change) => {
      disk.before = async (step) => {
        if (step !== "createFolder" || ++openings > 1) return;
        await clock.sleep(3_000);
        if (fails) throw new Error("no disk");
      };
      change(["a"]);
    });
    t.is(openings, 1);
    await clock.pass(15_000);
    t.deepEqual([await stored(), host.warnings.length], [["a"], Number(fails)]);
  }
});

test("a closed address book is not scrubbed, also if it was closed while it was read", async (t) => {
  for (const waits of [false, true]) {
    let scrubs = 0;
    const scrub = () => ++scrubs && (() => scrubs--);
    const book = new AddressBook({ ...new HandHosts().host("a"), health: { scrub } }, () => []);
    const reading = book.read();
    if (waits) await reading;
    t.is(scrubs, Number(waits));
    book.close();
    await reading;
    t.is(scrubs, 0);
  }
});
