import { createBft } from "@coterie/bft";
import type { Host } from "@coterie/node-kit";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import {
  createKey,
  createSharedLedger,
  type Ledger,
  type OpenLedgerLog,
  verifierOf,
  verifyReceipt,
} from "../../src/index.ts";

const ids = ["acme", "bolt", "cargo", "depot"];
const keys = new Map(ids.map((id) => [id, createKey(`${id}.example/chain`)]));

/** Fixed keys, so that a seed always gives the same world. */
const votes = [
  {
    id: "acme",
    publicKey: "SdX-E6HEG-kM1m8SIQN8Z6raLta9th9v-6HPUj3oddk",
    privateKey: "MC4CAQAwBQYDK2VwBCIEIM2ImZzurR6JzHgLnljUW3vGeLmdFV4sxryC2AXbrLhZ",
  },
  {
    id: "bolt",
    publicKey: "4XHs9UPUS5ZdILItXI2knyC5esqDJ8c8GdokOS__BpM",
    privateKey: "MC4CAQAwBQYDK2VwBCIEIMfGgJMoNXo5IfkG59cCKPYDsCbGT9oIGp_TdCPVn3rH",
  },
  {
    id: "cargo",
    publicKey: "mOONWdCSxumWuDEu7gZO3J5jKgxOslHc5R_tLyz5FwE",
    privateKey: "MC4CAQAwBQYDK2VwBCIEIDB4hvJQuMRdjbWBhDt3ZLhcLfhv1UzLcIi6X9rYlkl9",
  },
  {
    id: "depot",
    publicKey: "INgoR4KECJCsvzNGqQCa6TrEyufxkWWGvljZMNivjnY",
    privateKey: "MC4CAQAwBQYDK2VwBCIEINGo58cS7cI7EGLqOtfajin-gKnJ4jJpTFCr06HSsf6N",
  },
];

/** Shared ledgers work with any replicated log, including one with Byzantine members. */
const logs: Readonly<Record<string, OpenLedgerLog>> = {
  // Frequent snapshots, so that members that were down receive one.
  Raft: (host, options) => createRaft(host, { ...options, snapshotEntries: 40, trailingEntries: 5 }),
  BFT: (host, options) =>
    createBft(host, {
      ...options,
      validators: votes.map(({ id, publicKey }) => ({ id, publicKey })),
      privateKey: votes.find(({ id }) => id === host.id)!.privateKey,
    }),
};

for (const [name, log] of Object.entries(logs))
  test(`on ${name}, members that crash and restart have the same ledger and issue valid receipts [slow]`, async (t) => {
    const start = (host: Host): Promise<Ledger> =>
      createSharedLedger(host, { log, voters: ids, key: keys.get(host.id)!, publishMs: 20 });
    // The signatures of BFT take most of the time.
    for (let seed = 1; seed <= (name === "BFT" ? 1 : 2); seed++) {
      const world = new World<Ledger>({ seed, nodes: ids, start });
      const confirmed = new Map<number, string>();
      let number = 0;
      const append = (id: string): void =>
        world.on(id, (ledger) => {
          const entry = `delivery ${++number} of ${id}`;
          ledger.append(entry).then(
            (index) => confirmed.set(index, entry),
            () => {},
          );
        });
      // A first start needs all members.
      await world.runFor(1_000);
      for (let round = 0; round < 6; round++) {
        const victim = ids[world.random.between(0, 3)]!;
        world.crash(victim, round % 2 === 0 ? "power" : "process");
        for (let i = 0; i < 30; i++) {
          world.at(world.now + world.random.between(0, 1_500), () =>
            append(ids[world.random.between(0, 3)]!),
          );
        }
        await world.runFor(2_000);
        world.start(victim);
      }
      await world.runFor(20_000);
      t.deepEqual(world.failures, [], `seed ${seed}`);
      const ledgers = ids.map((id) => world.node(id)!);
      const size = ledgers[0]!.size;
      t.true(confirmed.size > 80 && size >= confirmed.size, `${confirmed.size} of ${size}`);
      let checked = 0;
      const check = async (ledger: Ledger, id: string): Promise<void> => {
        for (const [index, entry] of confirmed)
          if (Buffer.from((await ledger.read(index))!).toString() !== entry)
            throw new Error(`${id}: ${index}`);
        const [index, entry] = [...confirmed].at(-1)!;
        const { checkpoint } = verifyReceipt(await ledger.receipt(index), entry, {
          log: verifierOf(keys.get(id)!),
        });
        t.is(checkpoint.size, size);
        t.deepEqual(checkpoint.root, await ledgers[0]!.rootOf(size), `seed ${seed}: ${id}`);
        checked++;
      };
      const checks = Promise.all(ledgers.map((ledger, i) => check(ledger, ids[i]!)));
      await world.until(() => checked === ids.length, 60_000);
      await checks;
    }
  });
