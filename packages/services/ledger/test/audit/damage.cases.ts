// Whatever happens to a file, an audit reports it, and the ledger returns and signs nothing wrong.
import { mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { takeSnapshot } from "../../src/audit/checkpoint-snapshot.ts";
import { describeFindings } from "../../src/audit/finding.ts";
import { PublicAudit } from "../../src/audit/public-audit.ts";
import { readJournal } from "../../src/audit/read-journal.ts";
import { Tile } from "../../src/core/merkle/tiles.ts";
import { readCheckpoint } from "../../src/core/signatures/checkpoint.ts";
import { readSigner, readVerifier } from "../../src/core/signatures/keys.ts";
import { readNote, signNote } from "../../src/core/signatures/note.ts";
import { auditLedger, createKey, leafHash, verifyKeys, verifyReceipt } from "../../src/index.ts";
import { PublicFiles } from "../../src/node/public-files.ts";
import { diskOf, filesOf, log, name, open, signer, texts } from "../support/memory-ledger.ts";

const damaged = { code: "LEDGER_DAMAGED" };
const sizeOf = (note) => readCheckpoint(readNote(note).text).size;

/** The files of a ledger at three times: with 10 and with 520 published entries, and with 10 more in its journal. */
const history = (async () => {
  const { ledger, disk } = await open();
  const [stages, checkpoints] = [[], []];
  for (const size of [10, 520, 530]) {
    await ledger.appendAll(texts(ledger.size, size - ledger.size));
    if (size < 530) await ledger.publish();
    stages.push(await filesOf(disk));
    checkpoints.push(ledger.checkpoint());
  }
  return { early: stages[0], published: stages[1], files: stages[2], checkpoints };
})();

/** Returns a function that audits these files after some changes. */
async function auditor(t, files) {
  const folder = temporaryFolder(t);
  const put = async (path, bytes) => {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await (bytes === undefined ? rm(join(folder, path)) : writeFile(join(folder, path), bytes));
  };
  for (const file of files) await put(...file);
  return async (changes, options) => {
    for (const change of changes) await put(...change);
    const { findings } = await auditLedger(folder, { log, ...options });
    for (const [path] of changes) await put(path, files.get(path));
    return findings.map(({ what, first, last, file }) =>
      [what, first, last, file].filter((part) => part !== undefined).join(" "),
    );
  };
}

const flipped = (bytes, at) => Buffer.from(bytes).fill(bytes[at] ^ 1, at, at + 1);

test("each public file is missing, changed, shorter or longer: an audit says so, and the ledger gives no wrong answer [slow]", async (t) => {
  const { files } = await history;
  const audit = await auditor(t, files);
  t.deepEqual(await audit([]), []);
  const tiles = ["0/000", "0/001", "0/002.p/8", "1/000.p/2", "entries/001", "entries/002.p/8"];
  for (const path of ["checkpoint", "keys", ...tiles.map((tile) => `tile/${tile}`)].map(
    (one) => `public/${one}`,
  )) {
    const whole = files.get(path);
    for (const bytes of [
      undefined,
      flipped(whole, 40),
      whole.subarray(0, -1),
      Buffer.concat([whole, Buffer.of(0)]),
    ]) {
      // The first version wrote no list of keys.
      if (path === "public/keys" && bytes === undefined) continue;
      t.notDeepEqual(await audit([[path, bytes]]), [], `${path}: ${bytes?.length} of ${whole.length} bytes`);
      const using = async () => {
        const { ledger } = await open(await diskOf([...files, [path, bytes]]));
        for (const index of [0, 1, 256, 257, 512, 529]) {
          const [text] = texts(index, 1);
          t.is(`${Buffer.from(await ledger.read(index))}`, text);
          verifyReceipt(await ledger.receipt(index), text, { log });
        }
      };
      await t.throwsAsync(using, damaged, path);
    }
  }
});

test("an audit reads full tiles in place of removed partial ones, and judges checkpoints that were stored elsewhere", async (t) => {
  const { early, files, checkpoints } = await history;
  const audit = await auditor(t, files);
  const [path, hashes] = ["public/tile/entries/002.p/8", "public/tile/0/002.p/8"];
  const forged = Buffer.from(files.get(path)).fill("x", 2, 62);
  const rehashed = Buffer.from(files.get(hashes)).fill(leafHash(forged.subarray(2, 62)), 0, 32);
  const { text } = readNote(checkpoints[1]);
  const receipts = checkpoints.toReversed();
  const journal = [...files.keys()].filter((one) => one.endsWith(".journal")).at(-1);
  for (const [expected, changes, options] of [
    [[], [], { receipts }],
    [
      ["rewritten 0 519"],
      [
        [path, forged],
        [hashes, rehashed],
      ],
    ],
    [
      ["rewritten 0 519", "rewritten 10 519"],
      [
        [path, forged],
        [hashes, rehashed],
      ],
      { receipts },
    ],
    [["damaged tile/0/000"], [["public/tile/0/000"]], { receipts }],
    [["unsigned public/checkpoint"], [["public/checkpoint", signNote(text.replace(name, "other"), signer)]]],
    [[`damaged ${journal}`, "cut 520 529"], [[journal, flipped(files.get(journal), 9)]], { receipts }],
    [["damaged personal/00/x"], [["personal/00/x", "x"]]],
  ])
    t.deepEqual(await audit(changes, options), expected);
  const later = await diskOf([...files].filter(([one]) => !one.includes("000.p/10")));
  t.deepEqual(await new PublicAudit(new PublicFiles(later), 10).run(), []);
  t.true(early.has("public/tile/entries/000.p/10"));
});

test("an audit of a running ledger takes the partial tiles of one checkpoint, although the ledger removes them", async (t) => {
  const { early, published } = await history;
  const disks = [
    await diskOf(early),
    await diskOf([...published].filter(([path]) => !path.includes("000.p/10"))),
  ];
  for (let change = 1; change <= 4; change++) {
    let reads = 0;
    const { note, disk } = await takeSnapshot(
      { open: (path) => disks[reads++ < change ? 0 : 1].open(path) },
      sizeOf,
    );
    await disk.open(`public/tile/entries/${sizeOf(note) === 10 ? "000.p/10" : "002.p/8"}`);
    t.deepEqual(
      [sizeOf(note), await new PublicAudit(new PublicFiles(disk), sizeOf(note)).run()],
      [change < 3 ? 520 : 10, []],
    );
  }
});

test("an audit compares the tiles of every level, in a tree with more than 65,536 entries", async (t) => {
  // All entries are equal, so each level has one kind of tile.
  const tiles = [];
  for (let hash = leafHash(Buffer.alloc(0)); tiles.length < 3; hash = tiles.at(-1).root)
    tiles.push(Tile.decode(Buffer.concat(Array(256).fill(hash))));
  const findingsWith = async (place, tile) => {
    const readTile = async ({ level, index }) => (`${level}/${index}` === place ? tile : tiles[level]);
    const findings = await new PublicAudit({ read: async () => undefined, readTile }, 2 * 65_536 + 256).run();
    return describeFindings(findings.filter(({ what }) => what !== "deleted")).map(({ text }) => text);
  };
  t.deepEqual(await findingsWith("1/1"), ["tile/1/001 is missing or damaged"]);
  t.deepEqual(await findingsWith("2/0"), ["tile/2/000.p/2 is missing or damaged"]);
  t.deepEqual(await findingsWith("0/512", tiles[1]), [
    "entries 131072 to 131327 were rewritten together with the hashes (tile/0/512)",
  ]);
  t.is(
    (await findingsWith("1/1", tiles[0])).at(-1),
    "entries 65536 to 131071 were rewritten together with the hashes (tile/1/001)",
  );
});

test("findings are merged only if they are neighbours of the same kind, file and distance", (t) => {
  const fact = (what, first, more) => ({ what, first, last: first, ...more });
  for (const [count, ...facts] of [
    [1, fact("edited", 1), fact("edited", 2)],
    [2, fact("edited", 1), fact("edited", 3)],
    [2, fact("edited", 1), fact("deleted", 2)],
    [2, fact("edited", 1), fact("edited", 2, { file: "other" })],
    [2, fact("inserted", 1), fact("inserted", 2)],
    [2, fact("moved", 1, { holds: 2 }), fact("moved", 2, { holds: 1 })],
  ])
    t.is(describeFindings(facts).length, count, JSON.stringify(facts));
});

test("old public files with a journal that has moved on are refused, and an audit names the missing entries", async (t) => {
  const { early, files } = await history;
  const mixed = [...early]
    .filter(([path]) => path.startsWith("public"))
    .concat([...files].filter(([path]) => path.startsWith("journal")));
  await t.throwsAsync(open(await diskOf(mixed)), { ...damaged, message: /Entries 10 to \d+ are missing/ });
  t.like((await readJournal(await diskOf(mixed), 10)).facts, [{ what: "deleted", first: 10 }]);
  t.is(
    (await open(await diskOf(mixed), { sync: false })).ledger.size,
    10,
    "without syncs, that can follow a power failure",
  );
});

test("a folder is refused and left alone if its checkpoint is missing, of another log, or from before a change of its key", async (t) => {
  const { published, checkpoints } = await history;
  const without = (pattern) => [...published].filter(([path]) => !pattern.test(path));
  const next = { signer: readSigner(createKey(name)), previous: [readVerifier(log)] };
  const changed = await diskOf(published);
  await open(changed, { keys: next });
  const keys = (await filesOf(changed)).get("public/keys");
  for (const [files, message] of [
    [without(/checkpoint|journal/), /keys but no checkpoint/],
    [without(/checkpoint|keys/), /journal but no checkpoint/],
    [
      [
        ...published,
        ["public/checkpoint", signNote(readNote(checkpoints[1]).text.replace(name, "other"), signer)],
      ],
      /of the log other/,
    ],
    [[...published, ["public/keys", keys]], /has not signed the checkpoint/],
  ]) {
    const disk = await diskOf(files);
    await t.throwsAsync(open(disk, { keys: next }), { ...damaged, message });
    t.deepEqual([...(await filesOf(disk)).keys()].sort(), [...new Map(files).keys()].sort());
  }
  t.deepEqual(await (await auditor(t, published))([["public/keys", keys]]), ["damaged public/keys"]);
  for (const text of [
    checkpoints[0],
    signNote("coterie ledger keys v1\n", signer),
    signNote(`coterie ledger keys v1\nx ${log}\n`, signer),
  ])
    t.throws(() => verifyKeys(text, log), { code: "LEDGER_NOTE_FORMAT" });
});
