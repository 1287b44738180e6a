import type { Host } from "@coterie/node-kit";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createSharedLedger, type Ledger, PersonalDataNotHereError } from "../../src/index.ts";
import { key } from "../support/memory-ledger.ts";

test("only the member that added personal data answers for it, also once it is erased", async (t) => {
  const voters = ["a", "b"];
  const start = (host: Host): Promise<Ledger> => createSharedLedger(host, { log: createRaft, voters, key });
  const world = new World<Ledger>({ seed: 1, nodes: voters, start });
  const hash = await world.call("a", ({ personal }) => personal.add("ann"));
  const call = (id: string, method: "read" | "disclose" | "erase"): Promise<unknown> =>
    world.call<unknown>(id, ({ personal }) => personal[method](hash));
  for (const method of ["read", "disclose", "erase"] as const) {
    await t.throwsAsync(call("b", method), { instanceOf: PersonalDataNotHereError });
    t.truthy(await call("a", method));
  }
  world.crash("a");
  world.start("a");
  t.deepEqual(
    [await call("a", "read"), await call("a", "disclose"), await call("a", "erase")],
    [undefined, undefined, false],
  );
});

test("personal data that 1.x has erased still reads as erased, but no member confirms an erasure without a record", async (t) => {
  const start = async (host: Host): Promise<{ host: Host; ledger: Ledger }> => ({
    host,
    ledger: await createSharedLedger(host, { log: createRaft, voters: ["a"], key }),
  });
  const world = new World({ seed: 1, nodes: ["a"], start });
  const hash = await world.call("a", ({ ledger }) => ledger.personal.add("ann"));
  const call = (method: "read" | "disclose" | "erase", of = hash): Promise<unknown> =>
    world.call<unknown>("a", ({ ledger }) => ledger.personal[method](of));
  const neighbor = hash.replace(/.{8}$/, "12345678");
  await t.throwsAsync(call("read", neighbor), { instanceOf: PersonalDataNotHereError });
  const folder = `ledger/ledger/personal/${hash.split(":")[1].slice(0, 2)}`;
  await world.call("a", async ({ host: { disk } }) => {
    for (const name of await disk.list(folder)) await disk.remove(`${folder}/${name}`);
  });
  t.deepEqual([await call("read"), await call("disclose")], [undefined, undefined]);
  await t.throwsAsync(call("erase"), { instanceOf: PersonalDataNotHereError, message: /erased before/ });
});
