// Snapshots, atomic files, mirrored files and compacting journals on a slow disk that fails and loses power.
import assert from "node:assert/strict";
import { depth, isShort } from "@coterie/test-support";
import { Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { openAtomicFile, openCompactingJournal, openMirroredFile, openSnapshots } from "../src/index.ts";
import { CrashDisk, chance } from "./support/crash-disk.ts";
import { idle, slowDisk, turns } from "./support/slow-disk.ts";

const step = (name, fields = {}) => fc.record({ name: fc.constant(name), ...fields });
const restart = step("restart", { power: fc.boolean() });
const fail = (afterMax) =>
  step("fail", { kind: fc.constantFrom("failAt", "crashAt"), after: fc.nat(afterMax) });

class Machine {
  constructor(seed) {
    this.disk = new CrashDisk(chance(seed));
    this.slow = slowDisk(this.disk, this.disk.random);
  }

  fail({ kind, after }) {
    this.disk.faults = { [kind]: this.disk.operations + after };
    this.isFaulty = true;
  }

  /** Resolves with false if the call has failed because of the disk. */
  async succeeds(call) {
    try {
      await call;
      return true;
    } catch (error) {
      if (!this.isFaulty || !/_FAILED$/.test(error.code)) throw error;
      return false;
    }
  }

  async restart({ power }) {
    this.isFaulty = this.disk.crashed = true;
    await idle();
    this.disk = this.disk.restart({ power });
    this.slow = slowDisk(this.disk, this.disk.random);
    this.isFaulty = false;
  }
}

test("snapshots are whole, and what was committed or cleared stays so, after any faults", async (t) => {
  const situations = new Situations(
    "several frames",
    "a failed commit is found",
    "a commit after a failure",
    "a clear after a failed clear",
    "a reader that stops halfway",
  );
  const length = fc.oneof({ weight: 40, arbitrary: fc.nat(300) }, fc.constantFrom(2 ** 18, 2 ** 18 + 1));
  const write = step("write", { lengths: fc.array(length, { maxLength: 3 }), commits: fc.nat(4) });
  const steps = swarm([write, write, step("clear"), step("read", { stops: fc.boolean() }), restart], 12);
  const property = fc.property(steps, fc.integer({ min: 1, max: 3 }), fc.nat(), async (plan, keep, seed) => {
    const machine = new Machine(seed);
    const open = () => openSnapshots(machine.slow, { folder: "s", keep });
    let store = await open();
    const bodies = [];
    /** What the newest snapshot may be. The first is the last acknowledged one, and `undefined` stands for none. */
    let allowed = [undefined];
    let failed: string | undefined;
    const read = async (stops) => {
      const snapshot = await store.latest();
      const number = snapshot?.metadata[0];
      assert.ok(allowed.includes(number), `found ${number} instead of ${allowed}`);
      if (snapshot === undefined) return undefined;
      const pieces = [];
      for await (const piece of store.read(snapshot)) {
        situations.reach("a reader that stops halfway", stops);
        if (stops) return number;
        pieces.push(piece);
      }
      assert.ok(Buffer.concat(pieces).equals(bodies[number]));
      situations.reach("several frames", pieces.length > 1);
      return number;
    };
    const actions = {
      async write({ lengths, commits }) {
        const number = bodies.length;
        const chunks = lengths.map((size, i) => Buffer.alloc(size, `${number}/${i}.`));
        bodies.push(Buffer.concat(chunks));
        await using writer = await store.begin(Uint8Array.of(number));
        await assert.rejects(store.begin(Uint8Array.of(number)), { code: "SNAPSHOT_STATE" });
        for (const chunk of chunks) await writer.write(chunk).then(() => chunk.fill(0));
        if (!commits) return;
        allowed.push(number);
        assert.equal(await writer.commit(), store.sequences[0]);
        allowed = [number];
        assert.ok(store.sequences.length <= keep);
        situations.reach("a commit after a failure", failed === "write");
      },
      async clear() {
        allowed.push(undefined);
        await store.clear();
        allowed = [undefined];
        situations.reach("a clear after a failed clear", failed === "clear");
      },
      read: ({ stops }) => read(stops),
      async restart(how) {
        await machine.restart(how);
        store = await open();
        const number = await read(false);
        situations.reach("a failed commit is found", number !== undefined && number !== allowed[0]);
        allowed = [number];
        assert.equal((await machine.disk.list("s")).length, store.sequences.length);
      },
    };
    for (const next of [...plan, { name: "restart", power: false }]) {
      const { random } = machine.disk;
      failed = undefined;
      if (next.name !== "restart" && random(2) === 0)
        machine.fail({
          kind: random(8) === 0 ? "crashAt" : "failAt",
          after: random(next.name === "write" ? 10 : 3),
        });
      // A caller may repeat a call that has failed.
      for (let tries = 1 + random(2); tries > 0; tries--) {
        if (await machine.succeeds(actions[next.name](next))) break;
        failed = next.name;
      }
      assert.equal(machine.slow.openFiles, 0);
      if (failed && random(2) === 0) await actions.restart({ power: false });
    }
  });
  await fc.assert(property, { numRuns: depth(150) });
  t.deepEqual(isShort ? [] : situations.missed, []);
});

const smallFiles = {
  "an atomic file": async (disk) => {
    const file = await openAtomicFile(disk, "folder/value");
    const replace = (number) => {
      const bytes = Buffer.of(number);
      const replaced = file.replace(bytes);
      bytes.fill(255);
      return replaced;
    };
    return { get: () => file.value?.[0] ?? 0, replace, verify: () => file.repair() };
  },
  "a mirrored file": async (disk) => {
    const file = await openMirroredFile(disk, "folder/value", () => {});
    return { ...file, get: () => file.value?.number ?? 0, replace: (number) => file.replace({ number }) };
  },
};

for (const [kind, open] of Object.entries(smallFiles))
  test(`${kind} never goes back to a value before one that it has shown`, async (t) => {
    const situations = new Situations("two at once", "a failed replacement", "it survives", "a lost file");
    const pause = { turns: fc.nat(150) };
    const steps = swarm([step("replace", pause), step("verify", pause), step("lose"), fail(12), restart], 25);
    const property = fc.property(steps, fc.nat(), async (plan, seed) => {
      const machine = new Machine(seed);
      let file = await open(machine.slow);
      let [written, shown, calls] = [0, 0, []];
      const begin = (call) => calls.push(machine.succeeds(call));
      const actions = {
        replace() {
          const number = ++written;
          situations.reach("two at once", number > shown + 1 && !machine.isFaulty);
          begin(file.replace(number).then(() => assert.ok(file.get() >= number)));
          calls.at(-1).then((succeeded) => situations.reach("a failed replacement", !succeeded));
        },
        verify: () => void begin(file.verify()),
        async lose() {
          await Promise.all(calls);
          if (machine.isFaulty || file.get() === 0) return;
          situations.reach("a lost file");
          await machine.disk.remove("folder/value");
          await machine.disk.syncFolder("folder");
          await file.verify();
        },
        fail: (fault) => machine.fail(fault),
        async restart(how) {
          await machine.restart(how);
          await Promise.all(calls.splice(0));
          shown = file.get();
          file = await open(machine.slow);
          situations.reach("it survives", file.get() > shown);
          // Either copy of a mirrored file is enough.
          if (kind !== "a mirrored file" || seed % 2 === 0) return;
          await machine.disk.remove("folder/value");
          assert.equal((await open(machine.slow)).get(), file.get());
        },
      };
      for (const next of [...plan, { name: "restart", power: false }]) {
        await actions[next.name](next);
        await turns(next.turns ?? 0);
        assert.ok(shown <= file.get() && file.get() <= written, `${file.get()} after ${shown}`);
        shown = file.get();
      }
    });
    await fc.assert(property, { numRuns: 60 });
    t.deepEqual(isShort ? [] : situations.missed, []);
  });

test("a compacting journal keeps every acknowledged change, wherever a compaction is interrupted", async (t) => {
  const situations = new Situations("a change between two parts", "a crash between two parts", "trimmed");
  const codec = {
    encode: (record) => ({ finish: () => Buffer.from(JSON.stringify(record)) }),
    decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()),
  };
  const life = fc.record({
    changes: fc.array(fc.record({ key: fc.nat(5), turns: fc.nat(60) }), { maxLength: 20 }),
    fault: fail(40),
    closes: fc.boolean(),
    end: restart,
  });
  const property = fc.property(
    fc.array(life, { minLength: 1, maxLength: 2 }),
    fc.nat(),
    async (lives, seed) => {
      const machine = new Machine(seed);
      const acknowledged = new Map();
      let version = 0;
      const open = async () => {
        const onFailure = () => assert.ok(machine.isFaulty);
        const options = { folder: "j", codec, recordBytesMax: 100, segmentBytes: 8_192, onFailure };
        const { journal, found } = await openCompactingJournal(machine.slow, options);
        const state = new Map(found);
        for (const [key, least] of acknowledged) assert.ok(state.get(key) >= least, `${key} is outdated`);
        situations.reach("trimmed", version > 0 && found.length < 1_000);
        return { journal, state, records: found.length };
      };
      for (const { changes, fault, closes, end } of lives) {
        const { journal, state, records } = await open();
        let isBetweenParts = false;
        function* parts() {
          isBetweenParts = true;
          for (const entry of state) yield [entry];
          isBetweenParts = false;
        }
        const set = async (keys) => {
          const made = keys.map((key) => [key, ++version]);
          for (const entry of made) state.set(...entry);
          situations.reach("a change between two parts", isBetweenParts);
          if (await machine.succeeds(journal.append(made, { size: state.size, parts })))
            for (const entry of made) acknowledged.set(...entry);
        };
        // The journal is a few changes short of a compaction. Only its oldest segment contains the keys 6 to 9.
        await set(Array.from({ length: Math.max(0, 1_060 - records) }, (_, i) => (i < 10 ? i : i % 6)));
        machine.fail(fault);
        const calls = [];
        for (const change of changes) {
          calls.push(set([change.key]));
          await turns(change.turns);
        }
        if (closes) await machine.succeeds(journal[Symbol.asyncDispose]());
        situations.reach("a crash between two parts", isBetweenParts && !closes);
        await machine.restart(end);
        await Promise.all(calls);
      }
      await open();
    },
  );
  await fc.assert(property, { numRuns: 25 });
  t.deepEqual(isShort ? [] : situations.missed, []);
});
