import { TimeoutError } from "@coterie/host";
import { contract } from "./support/group.ts";

contract(
  "a barrier opens when all nodes have reached it, and then all pass, even if some have stopped [slow]",
  async (t, Group) => {
    const group = await Group.open("barrier");
    const pass = (id: string) => group.start(id, (node) => node.barrier("start", 3).then(() => "passed"));
    const early = [pass("n1"), pass("n4")];
    await group.world.runFor(8_000);
    t.false(early.some((one) => "settled" in one));
    const alone = group.ask("n3", (node) => node.barrier("another", 2, { timeoutMs: 1_000 }));
    await t.throwsAsync(alone, { instanceOf: TimeoutError });
    group.world.pause("n1");
    const last = pass("n2");
    await group.world.until(() => "settled" in last, 10_000);
    t.is(last.settled, "passed");
    group.world.crash("n2", "process");
    group.world.resume("n1");
    await group.world.until(() => early.every((one) => "settled" in one), 20_000);
    t.deepEqual(
      early.map(({ settled }) => settled),
      ["passed", "passed"],
    );
  },
);

contract("the barriers below a barrier's name do not count as its nodes", async (t, Group) => {
  const group = await Group.open("barrier");
  await group.ask("n1", (node) => node.barrier("deploy/schema", 1));
  const pass = (id: string) => group.start(id, (node) => node.barrier("deploy", 2));
  const first = pass("n1");
  await group.world.runFor(2_000);
  t.false("settled" in first);
  const both = [first, pass("n2")];
  await group.world.until(() => both.every((one) => "settled" in one), 10_000);
  t.true(both.every((one) => "settled" in one));
});
