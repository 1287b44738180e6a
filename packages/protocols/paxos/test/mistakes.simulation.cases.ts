import { all, scene } from "@coterie/consensus-suites/test/beginning";
import { World } from "@coterie/simulation";
import test from "ava";
import { createPaxos, createSynod, OptionError } from "../src/index.ts";

test("an agreement names its user's mistakes", (t) =>
  new World({ seed: 1, nodes: 1, start: async (host) => ({ host }) }).call("n1", async ({ host }) => {
    async function propose(more, on = host) {
      const synod = await createSynod(on, { name: "s", acceptors: ["n1"], ...more });
      return synod.propose(1).finally(synod.close);
    }
    for (const encode of [async () => t.fail(), () => Promise.resolve(), JSON.stringify])
      await t.throwsAsync(propose({ values: { encode } }), {
        instanceOf: OptionError,
        message: /values.encode/,
      });
    await t.throwsAsync(propose({}, Promise.resolve(host)), { instanceOf: OptionError, message: /await/ });
    await t.throwsAsync(propose({ name: "t", acceptors: ["far"], timeoutMs: 1 }), {
      message: /no address for far/,
    });
    t.is(await propose({}), 1);
  }));

test("a wiped founder of a group in use saves no state", async (t) => {
  const g = scene(createPaxos, { voters: () => all, options: { snapshotEntries: 8, trailingEntries: 0 } });
  for (let i = 0; i < 12; i++) await g.write("n1", i);
  await g.wipe("n3");
  t.is(await g.read("n3"), await g.read("n1"));
  t.is(g.world.node("n3").metrics().restored_total, 1);
  t.notRegex(g.warnings.join(), /saved its own state/);
});
