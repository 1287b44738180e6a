import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { needs } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { BoundedLoads, Ketama, type Key, type Node, planKeys, planMigration } from "../src/index.ts";
import { countKeys, nodeIds } from "./strategies.ts";

const python = "/usr/bin/python3";
const hasLibrary = spawnSync(python, ["-c", "import ctypes; ctypes.CDLL('libmemcached.so.11')"]).status === 0;
if (!hasLibrary) console.log("libmemcached11 is missing: the comparison with it is skipped.");

const weighing = (weights: readonly number[]): Node[] =>
  weights.map((weight, at) => ({ id: `10.0.0.${at}:${11211 + (at % 2)}`, weight }));
const equal = (count: number): Node[] => weighing(Array(count).fill(1));
const unequal = weighing([512, 1024, 1536, 2048, 2560, 3072, 3584]);
/** Two servers with a common point, and a key that is exactly at this point. */
const tied = ["cache1762:11212", "cache2961:11212"].map((id) => ({ id, weight: 1 }));
const tiedKey = "cache2961:11212-0";

function positions(placement: Ketama, keys: readonly Key[]): number[] {
  const ids = placement.nodes().map(({ id }) => id);
  return keys.map((key) => ids.indexOf(placement.owner(key)));
}

needs(
  "libmemcached",
  hasLibrary,
  test,
)("ketama: keys have the same owners as in libmemcached", async (t) => {
  const bytes = await fc.sample(fc.uint8Array({ minLength: 1, maxLength: 250, size: "max" }), {
    seed: 1,
    numRuns: 100,
  });
  const random = (
    await Promise.all(
      [3, 65_536, 2 ** 32 - 1].map((max) =>
        fc.sample(fc.array(fc.integer({ min: 1, max }), { minLength: 1 }), { numRuns: 15 }),
      ),
    )
  ).flat();
  const entries = [
    { servers: unequal, keys: [...nodeIds(50_000, "user:"), ...nodeIds(50_000, "é鍵😀")] },
    ...[...random.map(weighing), ...[24, 25, 47, 61, 100].map(equal), tied, tied.toReversed()].map(
      (servers) => ({
        servers,
        // A server's last digest is missing if its number is rounded down to 39.
        keys: [...bytes, tiedKey, ...servers.map(({ id }) => `${id}-39`)],
      }),
    ),
  ];
  const input = JSON.stringify(
    entries.map(({ servers, keys }) => ({
      servers,
      keys: keys.map((key) => Buffer.from(key).toString("hex")),
    })),
  );
  const script = join(import.meta.dirname, "libmemcached.py");
  const expected: number[][] = JSON.parse(execFileSync(python, [script], { input, encoding: "utf8" }));
  for (const [entry, { servers, keys }] of entries.entries()) {
    const wrong = positions(new Ketama(servers), keys).filter((owner, at) => owner !== expected[entry]![at]);
    t.is(wrong.length, 0, JSON.stringify(servers));
  }
});

test("ketama: owners match those recorded from both libraries, also where only one rounds down to 39", (t) => {
  const digests = (client: "libmemcached" | "libketama"): string[] =>
    [equal(25), equal(61), unequal].map((servers) => {
      const owners = positions(new Ketama(servers, { client }), nodeIds(2000, "clé:"));
      return createHash("md5").update(owners.join()).digest("hex").slice(0, 12);
    });
  t.deepEqual(digests("libmemcached"), ["52e6a537cb19", "f401e8f66bb3", "26ba011dcc19"]);
  t.deepEqual(digests("libketama"), ["7236c820121b", "0c9f516b181d", "8a44b5397952"]);
});

test("ketama: the hash is MD5 at every length, and an integer is its digits", (t) => {
  const placement = new Ketama();
  for (let length = 0; length < 260; length++) {
    const key = Uint8Array.from({ length }, (_, at) => 37 * at + length);
    t.is(placement.hash(key), createHash("md5").update(key).digest().readUInt32LE());
  }
  t.is(placement.hash(-42), placement.hash("-42"));
});

test("ketama: changes keep the order of the servers, and nodes() reproduces the placement", (t) => {
  const keys = [tiedKey, ...nodeIds(500)];
  const changed = new Ketama(["gone", ...tied]);
  changed.owner(tiedKey);
  changed.remove("gone");
  t.is(changed.owner(tiedKey), tied[0]!.id);
  t.not(changed.fingerprint(), new Ketama(tied.toReversed()).fingerprint());
  t.not(changed.fingerprint(), new Ketama(tied, { client: "libketama" }).fingerprint());
  changed.add("added");
  const copy = new Ketama(JSON.parse(JSON.stringify(changed.nodes())));
  t.is(copy.fingerprint(), changed.fingerprint());
  t.is(planKeys(copy, changed, keys).share, 0);
  t.deepEqual(
    planKeys(new Ketama(tied), changed, keys).moves.map(({ to }) => to),
    ["added", "added"],
  );
});

test("ketama: owners continue clockwise, and end with servers that have no point", (t) => {
  const ids = nodeIds(4);
  for (const key of nodeIds(20)) {
    const placement = new Ketama(ids);
    for (const id of placement.owners(key, 4)) {
      t.is(placement.owner(key), id);
      placement.remove(id);
    }
    t.throws(() => placement.owner(key), { code: "HASHING_NO_NODES" });
  }
  const uneven = new Ketama(["light", { id: "heavy", weight: 5000 }]);
  t.is(countKeys(uneven, 1000).get("light"), 0);
  t.deepEqual(uneven.owners("key", 3), ["heavy", "light"]);
  t.is(new BoundedLoads(uneven).assign("key"), "heavy");
});

test("ketama: refuses what other clients cannot do", (t) => {
  for (const weight of [0, 1.5, 2 ** 32])
    t.throws(() => new Ketama([{ id: "a", weight }]), { code: "HASHING_INVALID_NODE", message: /integer/ });
  t.throws(() => new Ketama(["a:11211:2"]), { message: /pass \{ id: "a:11211", weight: 2 \}/ });
  for (const ids of [
    ["a", " b:1"],
    ["a:11211", "a"],
    ["a", "a:11211"],
  ])
    t.throws(() => new Ketama(ids), { code: "HASHING_INVALID_NODE" });
  t.is(new Ketama(["::1:11212", "a", "a:11211"], { client: "libketama" }).nodes().length, 3);
  for (const options of [null, { seed: 1 }, { hash: {} }, { client: "toString" }])
    t.throws(() => new Ketama([], options as never), { code: "HASHING_INVALID_OPTION" });
  const placement = new Ketama(["a"]) as never;
  t.throws(() => planMigration(placement, placement), { message: /use planKeys/ });
});
