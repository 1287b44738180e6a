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

test("personal data that 1.x has erased leaves no record, so its own member refuses it too", async (t) => {
  const start = async (host: Host): Promise<{ host: Host; ledger: Ledger }> => ({
    host,
    ledger: await createSharedLedger(host, { log: createRaft, voters: ["a"], key }),
  });
  const world = new World({ seed: 1, nodes: ["a"], start });
  const hash = await world.call("a", ({ ledger }) => ledger.personal.add("ann"));
  const digits = hash.slice(hash.indexOf(":") + 1);
  const path = `ledger/ledger/personal/${digits.slice(0, 2)}/${digits.slice(2)}`;
  await world.call("a", ({ host }) => host.disk.remove(path));
  for (const method of ["read", "disclose", "erase"] as const)
    await t.throwsAsync(
      world.call<unknown>("a", ({ ledger }) => ledger.personal[method](hash)),
      { instanceOf: PersonalDataNotHereError, message: /erased before/ },
    );
});
