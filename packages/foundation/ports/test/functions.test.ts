import { crc32 } from "node:zlib";
import test from "ava";
import { crc32ByTables, equalBytes, escapeMarkup, escapeXml, isNodeId } from "../src/index.ts";

test("a node id has 1 to 64 characters that every wire, folder and address can carry", (t) => {
  for (const id of ["a", "eu-west.1_b", "x".repeat(64)]) t.true(isNodeId(id), id);
  for (const id of ["", "x".repeat(65), "a b", "a/b", "é", "a\n", 7, null, undefined]) t.false(isNodeId(id));
});

test("bytes are equal only with the same length and content", (t) => {
  t.true(equalBytes(Uint8Array.of(1, 2), Buffer.of(1, 2)));
  for (const other of [[], [1], [0, 2], [1, 3], [1, 2, 0]])
    t.false(equalBytes(Uint8Array.of(1, 2), Uint8Array.from(other)));
});

test("the tables give zlib's checksum, for any range and seed", (t) => {
  const bytes = Uint8Array.from({ length: 40 }, (_, i) => i * 157);
  for (const seed of [0, 0xfedcba98])
    for (let to = 3; to <= bytes.length; to++)
      t.is(crc32ByTables(bytes, 3, to, seed), crc32(bytes.subarray(3, to), seed));
});

test("markup is escaped, and only XML loses the characters that it does not allow", (t) => {
  t.is(escapeMarkup(`<&>"'\0`), "&lt;&amp;&gt;&quot;&#39;\0");
  t.is(escapeXml("<\0\ud800\uffff\t\n😀"), "&lt;\ufffd\ufffd\ufffd\t\n😀");
});
