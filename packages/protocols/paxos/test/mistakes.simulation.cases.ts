import { all, scene } from "@coterie/raft/test/beginning";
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

test("empty acceptors choose no value while their hosts name an obstacle", async (t) => {
  let obstacle = "n3 is refused.";
  const start = (host) =>
    createSynod(Object.assign(host, { foundingObstacle: () => obstacle }), { name: "s", acceptors: all });
  const world = new World({ seed: 1, nodes: 2, start });
  const propose = () => world.call("n1", (synod) => synod.propose(1, { timeoutMs: 3_000 }));
  await t.throwsAsync(propose, { name: "TimeoutError", message: /n3 is refused/ });
  obstacle = undefined;
  t.is(await propose(), 1);
});

test("an obstacle holds back no acceptor whose folder has voted in another agreement", async (t) => {
  let [name, obstacle] = ["first", undefined];
  const start = (host) =>
    createSynod(Object.assign(host, { foundingObstacle: () => obstacle }), { name, acceptors: all });
  const world = new World({ seed: 1, nodes: 2, start });
  t.is(await world.call("n1", (synod) => synod.propose(1)), 1);
  [name, obstacle] = ["second", "n3 is refused."];
  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) world.start(id);
  t.is(await world.call("n1", (synod) => synod.propose(2)), 2);
});

test("a wiped founder of a group in use saves no state", async (t) => {
  const g = scene(createPaxos, { voters: () => all, options: { snapshotEntries: 8, trailingEntries: 0 } });
  for (let i = 0; i < 12; i++) await g.write("n1", i);
  await g.wipe("n3");
  t.is(await g.read("n3"), await g.read("n1"));
  t.is(g.world.node("n3").metrics().restored_total, 1);
  t.notRegex(g.warnings.join(), /saved its own state/);
});
