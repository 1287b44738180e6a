import test from "ava";
import { memoryDisk, openRecordJournal } from "../../src/index.ts";

const codec = {
  encode: (text: string) => ({ finish: () => new TextEncoder().encode(text) }),
  decode(bytes: Uint8Array) {
    const text = new TextDecoder().decode(bytes);
    if (text === "") throw new Error("no record");
    return text;
  },
};

async function open(disk = memoryDisk(), more: object = {}) {
  const found: string[] = [];
  const failures: Error[] = [];
  const journal = await openRecordJournal(disk, {
    folder: "j",
    codec,
    recordBytesMax: 100,
    segmentBytes: 8_192,
    replay: (record) => void found.push(record),
    onFailure: (error) => void failures.push(error),
    ...more,
  });
  return { disk, journal, found, failures };
}

test("records are replayed unchanged, except those that were trimmed", async (t) => {
  const first = await open();
  await first.journal.append(["a", "b"]);
  // Enough to fill the first segment, which is then removed.
  for (let i = 0; i < 100; i++) await first.journal.append(["x".repeat(90)]);
  const position = await first.journal.append(["c", "d"]);
  first.journal.trim(position);
  await first.journal[Symbol.asyncDispose]();
  const second = await open(first.disk);
  t.false(second.found.includes("a"));
  t.deepEqual(second.found.slice(-2), ["c", "d"]);
  second.journal.trim(-1);
  await second.journal[Symbol.asyncDispose]();
  t.is(second.failures.length, 1);
});

test("opening rejects if the codec cannot decode a record", async (t) => {
  const { disk, journal } = await open();
  await journal.append([""]);
  await journal[Symbol.asyncDispose]();
  await t.throwsAsync(open(disk), { message: "no record" });
});

test("a record that cannot be encoded is rejected, and the next ones are stored unchanged", async (t) => {
  let written: number[] = [];
  const writer = { cut: () => Uint8Array.from(written.splice(0)) };
  const strict = {
    ...codec,
    encode(text: string) {
      for (const byte of new TextEncoder().encode(text)) {
        if (byte === 33) throw new RangeError("not this one");
        written.push(byte);
      }
      return { finish: () => new Uint8Array() };
    },
  };
  const disk = memoryDisk();
  const options = { folder: "j", codec: strict, recordBytesMax: 100, writer, onFailure: () => t.fail() };
  const found: string[] = [];
  for (const replay of [() => t.fail(), (record: string) => void found.push(record)]) {
    const journal = await openRecordJournal(disk, { ...options, replay });
    if (found.length === 0) {
      await journal.append(["one"]);
      await t.throwsAsync(journal.append(["not even this", "half!"]), { message: "not this one" });
      await journal.append(["two", "three"]);
    }
    await journal[Symbol.asyncDispose]();
    written = [];
  }
  t.deepEqual(found, ["one", "two", "three"]);
});

test("a codec that returns a promise is refused, and stores no empty record", async (t) => {
  const refusal = (name: string) => ({ code: "INVALID_OPTION", message: new RegExp(`${name} must`) });
  const writer = { cut: () => new Uint8Array() };
  for (const name of ["encode", "decode"])
    await t.throwsAsync(open(undefined, { codec: { ...codec, [name]: async () => {} } }), refusal(name));
  const late = { encode: () => Promise.resolve(), decode: () => Promise.resolve() };
  const first = await open(undefined, { codec: late, writer });
  await t.throwsAsync(async () => first.journal.append(["lost"]), refusal("encode"));
  await first.journal[Symbol.asyncDispose]();
  const second = await open(first.disk);
  await second.journal.append(["kept"]);
  await second.journal[Symbol.asyncDispose]();
  await t.throwsAsync(open(first.disk, { codec: late }), refusal("decode"));
});
