import type { Pair } from "@coterie/simulation";
import test from "ava";
import { box } from "../support/clients.ts";
import { cluster } from "../support/world.ts";

const there: Pair = ["n1", "n2"];
const back: Pair = ["n2", "n1"];

for (const [lost, pairs] of Object.entries({ requests: [there], responses: [back], both: [there, back] }))
  test(`routes: calls take a detour for as long as a link loses ${lost}`, async (t) => {
    const { world, call } = await cluster((host) => (host.id === "n2" ? { box } : { other: box }), {
      nodes: 4,
    });
    let count = 0;
    /** Returns whether the call has ended before its first probe. */
    const add = async () => {
      const began = world.now;
      t.is(await call("n1", "box", "a", "add"), ++count);
      return world.now - began < 500;
    };
    const heal = world.cut(pairs);
    for (const useless of ["n3", "n4"]) {
      const mend = world.cut([[useless, "n2"]]);
      t.deepEqual([await add(), await add()], [false, true], useless);
      mend();
    }
    heal();
    await world.runFor(1_000);
    await add();
    await world.runFor(100);
    world.partition(["n1", "n2"], ["n3", "n4"]);
    t.true(await add());
  });
