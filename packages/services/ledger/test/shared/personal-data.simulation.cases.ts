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

for (const voters of [["a"], ["a", "b"]])
  test(`without a record, as after an erasure by 1.x, only a sole member answers that data is erased: ${voters}`, async (t) => {
    const start = async (host: Host): Promise<{ host: Host; ledger: Ledger }> => ({
      host,
      ledger: await createSharedLedger(host, { log: createRaft, voters, key }),
    });
    const world = new World({ seed: 1, nodes: voters, start });
    const hash = await world.call(voters.at(-1)!, ({ ledger }) => ledger.personal.add("ann"));
    // 1.x has left the folder of an erased item, which can also be the folder of another member's item.
    const folder = `ledger/ledger/personal/${hash.split(":")[1].slice(0, 2)}`;
    await world.call("a", async ({ host: { disk } }) => {
      await disk.createFolder(folder);
      for (const name of await disk.list(folder)) await disk.remove(`${folder}/${name}`);
    });
    for (const method of ["read", "disclose", "erase"] as const) {
      const answer = world.call<unknown>("a", ({ ledger }) => ledger.personal[method](hash));
      if (voters.length === 1) t.is(await answer, method === "erase" ? false : undefined);
      else await t.throwsAsync(answer, { instanceOf: PersonalDataNotHereError, message: /erased before/ });
    }
  });
