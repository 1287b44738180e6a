// Files in the format of etcd's database, as this server writes and reads them.
import { memoryDisk } from "@coterie/storage";
import test from "ava";
import { KeyRecord, RoleRecord, UserRecord } from "../../src/gen/transfer.ts";
import { addMaintenance } from "../../src/service/maintenance/maintenance.ts";
import { boltFile, checksum, kinds } from "../../src/snapshot/bolt.ts";
import { BoltReader } from "../../src/snapshot/bolt-reader.ts";
import { readEtcdFile } from "../../src/snapshot/read-etcd-file.ts";
import { Spool } from "../../src/snapshot/spool.ts";
import { Cluster } from "../support/cluster.ts";
import { bytes, calls, whole } from "../support/requests.ts";
import { fileWith, snapshotOf } from "../support/snapshot.ts";

const put = (key, value = "") => ({ type: "put", key, value });
const record = (codec, part) => codec.encode(whole(codec, part)).finish();

async function boltOf(buckets) {
  const list = Object.entries(buckets).map(([name, items]) => ({ name, items: () => items }));
  return Buffer.concat([...(await boltFile(list, async () => {})).pages]);
}

function revisionOf(main, mark = "") {
  const key = bytes(`${"\0".repeat(8)}_${"\0".repeat(8)}${mark}`);
  key.writeBigUInt64BE(BigInt(main));
  return key;
}

test("a snapshot of a member that is behind has each change under its own revision, in order", async (t) => {
  const cluster = new Cluster();
  const [a, b] = [await cluster.server("a"), await cluster.server("b")];
  const write = (...success) => b.call(...calls.txn({ compare: [], success, failure: [] }), {});
  await write(put("z"), put("y"));
  for (const key of ["a", "gone", "gone"]) await write(put(key));
  await b.call(...calls.compact({ revision: 5 }), {});
  await write(put("b"), { type: "delete", key: "gone" }, put("a"));
  for (const ID of ["-5", "300", "7"]) await b.call(...calls.grant({ ID, TTL: 90 }), {});
  cluster.pass(30_000);
  await b.call(...calls.timeToLive({ ID: "7" }), {});
  using file = new BoltReader(await fileWith(t, await snapshotOf(cluster, a)));
  t.deepEqual(
    [...file.items("key")].map(([at, value]) => {
      const { key, modRevision } = KeyRecord.decode(value);
      return `${at[7]}.${at[16]}${at.subarray(17)} ${Buffer.from(key)} ${modRevision}`;
    }),
    ["2.0 y 2", "2.1 z 2", "3.0 a 3", "5.0 gone 5", "6.0 b 6", "6.1t gone 0", "6.2 a 6"],
  );
  t.deepEqual(
    [...file.items("meta")].flatMap(([name, value]) => (name.includes("CompactRev") ? [value[7]] : [])),
    [5, 5],
  );
  t.deepEqual(
    await readEtcdFile(file).leases(),
    ["7", "300", "-5"].map((ID) => ({ ID, TTL: 90 })),
  );
});

test("a snapshot ends when its client leaves", async (t) => {
  const cluster = new Cluster();
  const server = await cluster.server("a");
  addMaintenance(server.calls, server.backend, {});
  for (const key of "abc") await server.call(...calls.put(put(key, "x".repeat(270_000))), {});
  const client = new AbortController();
  let sent = 0;
  const write = () => void client.abort(sent++);
  const outcome = await cluster.outcomeOf(
    server.open("Maintenance/Snapshot", { write, signal: client.signal }),
  );
  t.deepEqual([outcome, sent], ["request canceled", 1]);
});

test("a database of etcd gives its latest keys, its highest revision, and its users with their permissions", async (t) => {
  const change = (main, key, mark) => [
    revisionOf(main, mark),
    record(KeyRecord, { key: bytes(key), version: main }),
  ];
  const permission = { type: 1, key: bytes("\xff"), rangeEnd: bytes("\0") };
  const read = async (key, compacted, enabled) => {
    const contents = await boltOf({
      auth: [[bytes("authEnabled"), Buffer.from([enabled])]],
      authRoles: [[bytes("r"), record(RoleRecord, { name: "r", permissions: [permission] })]],
      authUsers: [
        [bytes("ann"), record(UserRecord, { name: "ann", password: "$2a$hash", roles: ["s", "r"] })],
        [bytes("bob"), record(UserRecord, { name: "bob" })],
      ],
      key,
      meta: [[bytes("finishedCompactRev"), revisionOf(compacted)]],
    });
    using file = new BoltReader(await fileWith(t, contents));
    const { revision, accounts, keys } = readEtcdFile(file);
    return { revision, accounts, keys: [...keys()].map((one) => `${Buffer.from(one.key)}${one.version}`) };
  };
  const history = [change(2, "a"), change(3, "b"), change(4, "a"), change(5, "b", "t")];
  t.deepEqual(await read(history, 3, 1), {
    revision: 5,
    keys: ["a4"],
    accounts: {
      isEnabled: true,
      users: new Map([
        ["ann", { password: "$2a$hash", roles: ["r", "s"], since: 0 }],
        ["bob", { password: null, roles: [], since: 0 }],
      ]),
      roles: new Map([["r", [{ type: 1, key: "\xff", end: "\0" }]]]),
    },
  });
  t.like(await read(history, 9, 0), { revision: 9, accounts: { isEnabled: false } });
  t.like(await read([...history, change(2 ** 40, "")], 3, 0), { revision: 2 ** 40, keys: { length: 1 } });
});

test("items of any size are read as written, from the latest complete transaction, and damage is reported", async (t) => {
  const sizes = [4_063, 0, 4_064, 4_000, 20, 9_000, ...Array(70).fill(3_000)];
  const items = sizes.map((size, i) => [Buffer.alloc(i < 6 ? 1 : 100, i), Buffer.alloc(size, i)]);
  const contents = await boltOf({ empty: [], key: items });
  const read = async (edit) => {
    const copy = Buffer.from(contents);
    using file = new BoltReader(await fileWith(t, edit(copy) ?? copy));
    const all = [...file.items("key"), ...file.items("empty"), ...file.items("none")];
    return Buffer.concat(all.flat()).equals(Buffer.concat(items.flat())) && all.length === items.length;
  };
  /** Lets a meta page name the list of free pages as its root. */
  const misdirect = (page, isComplete) => (copy) => {
    const meta = copy.subarray(4_096 * page + 16);
    meta[16] = 2;
    meta.fill(0, 17, 24);
    if (isComplete) meta.writeBigUInt64LE(checksum(meta.subarray(0, 56)), 56);
  };
  for (const edit of [() => {}, misdirect(0, true), misdirect(1, false)]) t.true(await read(edit));
  for (const [edit, message] of [
    [misdirect(1, true), /tree is damaged/],
    [(copy) => [0, 1].forEach((page) => void misdirect(page, false)(copy)), /both meta pages/],
    [(copy) => copy.fill(0, 16, 20), /not a database/],
    [(copy) => copy.subarray(0, -4_096), /too short/],
    [(copy) => copy.fill(9, 3 * 4_096, 3 * 4_096 + 1), /page 3 is damaged/],
    [(copy) => copy.fill(9, 3 * 4_096 + 30, 3 * 4_096 + 31), /item is damaged/],
    [(copy) => Buffer.concat([copy, Buffer.alloc(32)]), /checksum is wrong/],
  ])
    await t.throwsAsync(read(edit), { message });
});

test("records that do not fit into memory are read back from a file, which is removed and closed", async (t) => {
  for (const readsAtOnce of [true, false]) {
    const [disk, events] = [memoryDisk(), []];
    const open = async (...values) => {
      const file = await disk.open(...values);
      events.push("open");
      return {
        write: (...parts) => file.write(...parts),
        readNow: readsAtOnce ? (...parts) => events.push("read") && file.readNow(...parts) : undefined,
        close: async () => events.push("close"),
      };
    };
    const texts = ["first", "", "a longer record", "x", "another long record", "last"];
    {
      await using spool = new Spool({ disk: { open, remove: async () => events.push("remove") } }, 10);
      for (const text of texts) await spool.add(Buffer.from(text));
      t.deepEqual(
        texts.map((_, i) => Buffer.from(spool.get(i)).toString()),
        texts,
      );
    }
    t.deepEqual(events, ["open", "remove", ...Array(readsAtOnce ? 5 : 0).fill("read"), "close"]);
  }
});

test("every branch page of a snapshot has at least two children, as bbolt requires", async (t) => {
  const items = Array.from({ length: 65 }, (_, i) => [Buffer.from([i]), Buffer.alloc(3_000)]);
  const { pages } = await boltFile([{ name: "key", items: () => items }], async () => {});
  const branches = [...pages].filter((page) => page.readUInt16LE(8) === kinds.branch);
  const children = branches.map((page) => page.readUInt16LE(10));
  t.deepEqual(children, [32, 33, 2]);
});
