import { Situations } from "@coterie/test-support/situations";
import { contract } from "../support/group.ts";

const choices = [1, 2, Number.POSITIVE_INFINITY];
const orders = choices.flatMap((a) => choices.flatMap((b) => choices.map((c) => [a, b, c])));

/** The first callers in line hold the lock, as many as the strictest of them allows. */
const holdersOf = (line) => line.filter((_, i) => line.slice(0, i + 1).every(({ holders }) => i < holders));

contract(
  "callers that allow different numbers of holders share a lock as the strictest one allows",
  async (t, Group) => {
    const situations = new Situations(
      "a holder is stricter",
      "a caller is stricter",
      "the next two enter together",
    );
    const group = await Group.open("mixed callers");
    await group.ask("n1", (node) => node.withLock("ready", () => {}));
    // Callers on different nodes, and callers that share a session.
    const lines = [
      ["n1", "n2", "n4"],
      ["n3", "n3", "n3"],
    ].flatMap((nodes) =>
      orders.map((order) =>
        order.map((holders, i) => ({
          name: `${nodes[0]} ${order}`,
          node: nodes[i],
          holders,
          end: Promise.withResolvers(),
        })),
      ),
    );
    for (let i = 0; i < 3; i++) {
      for (const caller of lines.map((line) => line[i])) {
        const work = () => {
          caller.hasEntered = true;
          return caller.end.promise;
        };
        const options = { holders: caller.holders, timeoutMs: 60_000 };
        group.start(caller.node, (node) => node.withLock(caller.name, work, options));
      }
      await group.world.runFor(1_000);
    }
    while (lines[0].length > 0) {
      for (const line of lines) {
        const expected = holdersOf(line);
        t.deepEqual(
          line.filter(({ hasEntered }) => hasEntered),
          expected,
          line[0].name,
        );
        const next = line[expected.length];
        situations.reach("a holder is stricter", next?.holders > expected.length);
        situations.reach(
          "a caller is stricter",
          next && expected.every(({ holders }) => holders > expected.length),
        );
        situations.reach(
          "the next two enter together",
          expected.length === 1 && holdersOf(line.slice(1)).length === 2,
        );
        const { node, end } = line.shift();
        group.world.on(node, () => end.resolve());
      }
      await group.world.runFor(1_000);
    }
    t.deepEqual((await group.ask("n1", (node) => node.locks())).locks, []);
    t.deepEqual(situations.missed, []);
  },
);
