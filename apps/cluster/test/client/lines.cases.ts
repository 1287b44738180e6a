import { mkdtempSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { type Line, linesOf, openText, type TextFileOptions } from "../../src/client/lines.ts";
import { forEachConcurrently } from "../../src/client/pool.ts";

const folder = mkdtempSync(join(tmpdir(), "coterie-lines-"));
test.after.always(() => rm(folder, { recursive: true, force: true }));

const write = async (name: string, content: string | Uint8Array): Promise<string> => {
  const file = join(folder, name);
  await writeFile(file, content);
  return file;
};

async function read(name: string, content: string | Uint8Array, options?: TextFileOptions): Promise<Line[]> {
  const lines: Line[] = [];
  for await (const line of linesOf(await openText(await write(name, content), options))) lines.push(line);
  return lines;
}

const texts = (lines: readonly Line[]): string[] => lines.map((line) => Buffer.from(line.value).toString());

const swapped = (text: string): Buffer => Buffer.from(text, "utf16le").swap16();

test("each line becomes a key with its number and a value with its text", async (t) => {
  const lines = await read("a.txt", "one\n\ntwo\none\n");
  t.deepEqual(
    lines.map((line) => line.key),
    ["a.txt:1", "a.txt:2", "a.txt:3", "a.txt:4"],
  );
  t.deepEqual(texts(lines), ["one", "", "two", "one"]);
  t.is((await read("a.txt", "one\n", { name: "b" }))[0]?.key, "b:1");
});

test("a last line without a line feed counts, an empty file has none", async (t) => {
  t.deepEqual(texts(await read("b.txt", "one\ntwo")), ["one", "two"]);
  t.deepEqual(await read("c.txt", ""), []);
  t.deepEqual(await read("c.txt", "\ufeff"), []);
});

const clean = "größer\n\n日本 😀\nend\n";
const saved: [how: string, content: string | Uint8Array][] = [
  ["with a byte-order mark", `\ufeff${clean}`],
  ["by Windows", clean.replaceAll("\n", "\r\n")],
  ["by an old Mac", clean.replaceAll("\n", "\r")],
  ["in UTF-16", Buffer.from(`\ufeff${clean}`, "utf16le")],
  ["in UTF-16, the other way round", swapped(`\ufeff${clean}`)],
  ["in UTF-16 by Windows", Buffer.from(`\ufeff${clean.replaceAll("\n", "\r\n")}`, "utf16le")],
];

for (const [how, content] of saved)
  test(`a file saved ${how} is read like the UTF-8 original`, async (t) => {
    t.deepEqual(texts(await read(`${how}.txt`, content)), ["größer", "", "日本 😀", "end"]);
  });

test("a carriage return is part of the line when line feeds end the lines", async (t) => {
  t.deepEqual(texts(await read("log.txt", "10%\r20%\ndone\r\n")), ["10%\r20%", "done"]);
});

test("a line that is not UTF-8 is reported and kept byte for byte, or converted from the given encoding", async (t) => {
  const content = Buffer.from("ok\ngr\u00fcn\n", "latin1");
  t.is((await openText(await write("l.txt", content))).foreignLine, 2);
  t.deepEqual(Buffer.from((await read("l.txt", content))[1]!.value), Buffer.from("gr\u00fcn", "latin1"));
  t.deepEqual(texts(await read("l.txt", content, { encoding: "windows-1252" })), ["ok", "grün"]);
  await t.throwsAsync(read("l.txt", content, { encoding: "klingon" }), {
    code: "SETTINGS",
    message: /klingon/,
  });
});

test("a binary file is rejected, and the error names the line", async (t) => {
  await t.throwsAsync(read("p.png", "a\nb\0\n"), {
    code: "NO_TEXT",
    message: /p\.png is not a text file: line 2/,
  });
  const cut = Buffer.from("\ufeffab", "utf16le").subarray(0, -1);
  await t.throwsAsync(read("u.txt", cut), { code: "NO_TEXT", message: /is not utf-16le/ });
});

test("lines do not depend on how the file is split into reads", async (t) => {
  const bytes = fc.uint8Array({ maxLength: 90_000 });
  await fc.assert(
    fc.property(fc.array(bytes, { maxLength: 4 }), async (parts) => {
      const content = Buffer.concat(parts).map((byte) => (byte === 0 || byte === 13 ? 7 : byte));
      const joined = Buffer.concat(
        (await read("d.txt", content)).flatMap(({ value }) => [value, Buffer.from("\n")]),
      );
      const ends = content.length === 0 || content.at(-1) === 10;
      t.is(Buffer.compare(ends ? joined : joined.subarray(0, -1), withoutMark(content)), 0);
    }),
    { numRuns: depth(50) },
  );
});

const withoutMark = (content: Uint8Array): Uint8Array =>
  content[0] === 0xef && content[1] === 0xbb && content[2] === 0xbf ? content.subarray(3) : content;

test("a line that is too long is rejected, and the error names its number", async (t) => {
  const long = Buffer.alloc(1024 * 1024 + 1, "x");
  for (const content of [
    Buffer.concat([Buffer.from("ok\n"), long, Buffer.from("\n")]),
    Buffer.concat([Buffer.from("ok\n"), long]),
  ])
    await t.throwsAsync(read("e.txt", content), { code: "LINE_TOO_LONG", message: /line 2 has more than/ });
  const longest = Buffer.concat([long.subarray(1), Buffer.from("\r\n")]);
  t.is((await read("f.txt", longest))[0]?.value.length, 1024 * 1024);
});

async function* numbers(count: number, pulled: { count: number }): AsyncGenerator<number> {
  for (let i = 1; i <= count; i++) {
    pulled.count = i;
    yield i;
  }
}

test("all items are processed, with at most so many at a time", async (t) => {
  let running = 0;
  let most = 0;
  const done: number[] = [];
  await forEachConcurrently(numbers(20, { count: 0 }), 4, async (n) => {
    most = Math.max(most, ++running);
    await new Promise((resolve) => setImmediate(resolve));
    running--;
    done.push(n);
  });
  t.is(most, 4);
  t.deepEqual(
    done.sort((a, b) => a - b),
    Array.from({ length: 20 }, (_, i) => i + 1),
  );
});

test("after the first failure no more items are pulled, and it is thrown", async (t) => {
  const pulled = { count: 0 };
  const work = async (n: number): Promise<void> => {
    await new Promise((resolve) => setImmediate(resolve));
    if (n === 3) throw new Error("third");
  };
  await t.throwsAsync(forEachConcurrently(numbers(1000, pulled), 2, work), { message: "third" });
  t.true(pulled.count < 10);
});
