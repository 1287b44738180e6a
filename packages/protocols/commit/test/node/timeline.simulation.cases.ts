import { World } from "@coterie/simulation";
import test from "ava";
import { type Member, startMember, storeAt } from "../../simulation/member.ts";
import { drawTimeline, type Step } from "../../src/index.ts";

test("the timeline shows which participants were blocked, and for how long", async (t) => {
  const steps: Step[] = [];
  const world = new World<Member>({
    seed: 1,
    nodes: 3,
    async start(host) {
      const member = await startMember(host);
      member.coordinator.on("step", (step) => steps.push(step));
      return member;
    },
  });
  await world.runFor(100);
  // All participants have prepared, and do not get the decision for three seconds.
  world.points.trap("n1", "commit:after-persist", 1, () => {
    world.crash("n1");
    world.at(world.now + 3_000, () => world.start("n1"));
  });
  world.on("n1", ({ coordinator }) => {
    void coordinator.transaction((tx) => {
      for (const id of ["n2", "n3"]) tx.on(storeAt(id)).put("x", 1);
    });
  });
  await world.runFor(10_000);
  t.deepEqual(
    steps.filter(({ node }) => node === "n2").map(({ state }) => state),
    ["working", "preparing", "prepared", "committing", "committed"],
  );
  const svg = drawTimeline(steps);
  t.is(svg.match(/blocked 3\d\d\d(\.\d)? ms/g)?.length, 4, "a tooltip and a text for each of the two");
  t.true(svg.indexOf("n1 coordinates") < svg.indexOf("n2/store"));
});

test("text is escaped, and an empty list of steps can be drawn", (t) => {
  const evil = `</title><script>alert("1")</script>\u0000&`;
  const step = { transaction: evil, node: evil, participant: evil, state: "working", at: 0 } as const;
  const svg = drawTimeline([step, { ...step, state: evil as never, at: 5 }], { title: evil });
  t.notRegex(svg, /<script|&(?!amp;|lt;|gt;|quot;)/);
  t.false(svg.includes("\0"));
  t.is(svg.match(/<title>/g)?.length, svg.match(/<\/title>/g)?.length);
  t.regex(drawTimeline([]), /No transaction/);
});
