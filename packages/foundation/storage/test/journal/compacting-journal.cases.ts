import test from "ava";
import { memoryDisk, openCompactingJournal } from "../../src/index.ts";

const text = {
  encode: (record) => ({ finish: () => new TextEncoder().encode(record) }),
  decode: (bytes) => new TextDecoder().decode(bytes),
};

/** A map whose changes are journaled as `key=value`. */
class JournaledMap {
  static async open(
    disk,
    {
      onFailure = (error) => {
        throw error;
      },
      partSize = 7,
    } = {},
  ) {
    const map = new JournaledMap();
    map.partSize = partSize;
    const options = { folder: "j", codec: text, recordBytesMax: 100, segmentBytes: 8_192, onFailure };
    const { journal, found } = await openCompactingJournal(disk, options);
    Object.assign(map, { journal, found: found.length });
    for (const record of found) map.entries.set(...record.split("="));
    return map;
  }

  entries = new Map();
  compactions = 0;

  get size() {
    return this.entries.size;
  }

  get plain() {
    return Object.fromEntries(this.entries);
  }

  *parts() {
    this.compactions++;
    const keys = [...this.entries.keys()];
    for (let at = 0; at < keys.length; at += this.partSize)
      yield keys.slice(at, at + this.partSize).map((key) => `${key}=${this.entries.get(key)}`);
  }

  set(...changes) {
    for (const [key, value] of changes) this.entries.set(`${key}`, `${value}`);
    return this.journal.append(
      changes.map(([key, value]) => `${key}=${value}`),
      this,
    );
  }

  close() {
    return this.journal[Symbol.asyncDispose]();
  }
}

test("a journal that is compacted again and again holds the current state, and stays short", async (t) => {
  const disk = memoryDisk();
  const state = {};
  for (let life = 0; life < 4; life++) {
    const map = await JournaledMap.open(disk);
    t.deepEqual(map.plain, state);
    t.true(map.found < 1_024 + 6 * 20 + 1_000, `${map.found} records were found`);
    for (let i = 0; i < 250; i++) {
      const changes = Array.from({ length: 10 }, (_, j) => [(i * 7 + j) % 20, `${life}/${i}`]);
      const written = map.set(...changes);
      if (i % 3 === 0) await written;
      for (const [key, value] of changes) state[key] = value;
    }
    await map.set();
    await map.close();
    t.true(map.compactions > 0 && map.compactions <= 3, `${map.compactions} compactions`);
  }
  t.true((await disk.list("j")).length < 9);
});

test("a compaction that fails is reported and repeated, and the changes are durable", async (t) => {
  const disk = memoryDisk();
  const failures = [];
  const map = await JournaledMap.open(disk, { onFailure: (error) => failures.push(error.message) });
  const { parts } = map;
  map.parts = function* () {
    yield ["0=partial"];
    throw new Error("no state now");
  };
  await map.set(...Array.from({ length: 2_000 }, (_, i) => [i % 5, i]));
  await map.set([1, "after"]);
  t.true(failures.length > 0);
  t.true(failures.every((message) => message === "no state now"));
  map.parts = parts;
  for (let i = 0; i < 20; i++) await map.set([i % 5, `last ${i}`]);
  await map.close();
  const again = await JournaledMap.open(disk);
  t.deepEqual(again.plain, map.plain);
  t.true(again.found < 1_000, `${again.found} records are left`);
});
