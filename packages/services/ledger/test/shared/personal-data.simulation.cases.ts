import { type Host, withHost } from "@coterie/node-kit";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createSharedLedger, type Ledger } from "../../src/index.ts";
import { key } from "../support/memory-ledger.ts";

for (const method of ["read", "disclose", "erase"] as const)
  test(`personal data stays on its member, and the first add or ${method} warns`, async (t) => {
    const voters = ["a", "b"];
    const warned: string[] = [];
    const start = (host: Host): Promise<Ledger> => {
      const warn = (text: string): void => {
        t.regex(text, /does not replicate personal data/);
        warned.push(host.id);
      };
      return createSharedLedger(withHost(host, { warn }), { log: createRaft, voters, key });
    };
    const world = new World<Ledger>({ seed: 1, nodes: voters, start });
    await world.call("a", (ledger) => ledger.append("entry"));
    t.deepEqual(warned, []);
    const hash = await world.call("a", ({ personal }) => personal.add("ann"));
    t.deepEqual(warned, ["a"]);
    t.falsy(await world.call<unknown>("b", ({ personal }) => personal[method](hash)));
    t.truthy(await world.call<unknown>("a", ({ personal }) => personal[method](hash)));
    t.deepEqual(warned, ["a", "b"]);
  });
