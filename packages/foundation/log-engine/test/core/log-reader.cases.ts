import test from "ava";
import * as fc from "fast-check";
import { Log, sizeOf } from "../../src/core/log.ts";
import { LogReader } from "../../src/core/log-reader.ts";

/** A log whose older entries are only on disk, and a reader whose requests are answered when the test says. */
class Scene {
  log = new Log();
  entries = [];
  asked = [];
  reader = new LogReader("b");
  next = 1;

  append(count) {
    for (let i = 0; i < count; i++) {
      const index = this.log.lastIndex + 1;
      const entry = {
        index,
        term: 1,
        kind: 0,
        time: 0,
        origin: "a",
        id: index,
        data: new Uint8Array(index % 50),
      };
      this.log.append(entry);
      this.entries.push(entry);
    }
  }

  evict(bytes) {
    this.log.evict(this.log.lastIndex, bytes);
  }

  /** Returns what the reader has read. */
  read(bytes) {
    if (this.next > this.log.lastIndex) return [];
    const ask = (effect) => {
      // Later entries may not be on the disk yet.
      if (effect.to < effect.from || effect.to >= this.log.residentFrom)
        throw new Error(`asks up to ${effect.to}`);
      this.asked.push(effect);
    };
    const s = { log: this.log, ask };
    const found = this.reader.read(s, this.next, this.log.lastIndex, bytes) ?? [];
    this.next += found.length;
    return found;
  }

  /** The disk answers with at least one entry. */
  answer() {
    const effect = this.asked.shift();
    if (effect === undefined) return;
    const { from, to, bytesMax } = effect;
    let end = from;
    for (let bytes = 0; end <= to && (end === from || bytes < bytesMax); end++)
      bytes += sizeOf(this.entries[end - 1]);
    this.reader.take(this, effect, this.entries.slice(from - 1, end - 1));
  }
}

test("a reader returns each entry once and in order, from memory or disk, and asks for nothing twice", async (t) => {
  const step = fc.tuple(
    fc.constantFrom("append", "evict", "read", "read", "answer"),
    fc.integer({ min: 1, max: 300 }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const scene = new Scene();
      const found = [];
      scene.append(30);
      for (const [name, value] of steps) {
        const read = scene[name](value);
        if (name === "read") found.push(...read);
        t.true(scene.asked.length <= 1);
      }
      for (let i = 0; scene.next <= scene.log.lastIndex; i++) {
        t.true(i < 2 * scene.log.lastIndex, "the reader does not get on");
        found.push(...scene.read(200));
        scene.answer();
      }
      t.true(found.length === scene.entries.length && found.every((entry, i) => entry === scene.entries[i]));
    }),
    { numRuns: 40 },
  );
});

test("answers that are no longer wanted are dropped, and read again if they are still needed", (t) => {
  const scene = new Scene();
  scene.append(20);
  scene.evict(1);
  scene.read(500);
  const [late] = scene.asked;
  scene.reader.reset();
  scene.answer();
  t.deepEqual(scene.read(500), [], "the answer came after the reset");
  t.is(scene.asked.length, 1);
  scene.reader.take(scene, late, [{ ...scene.entries[0], term: 2 }]);
  t.deepEqual(scene.read(500), [], "the log has another entry");
  t.is(scene.asked.length, 2);
  scene.log.compact(5);
  scene.reader.take(scene, scene.asked[1], []);
  scene.next = 6;
  scene.asked.length = 0;
  t.deepEqual(scene.read(500), []);
  const [asked] = scene.asked;
  t.throws(() => scene.reader.take(scene, asked, []), { message: /entry 6 is neither in memory nor/ });
  scene.reader.reset();
  scene.read(500);
  scene.log.truncate(6);
  t.notThrows(() => scene.reader.take(scene, asked, []), "the entry was replaced in the meantime");
});
