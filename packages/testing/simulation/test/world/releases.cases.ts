import { NewerDataError } from "@coterie/host";
import test from "ava";
import { drawPlan, parsePlan, type Step, type Suite, simulate, World } from "../../src/index.ts";

const plain: Suite<{ release: number }, string> = {
  name: "releases",
  nodes: 3,
  calls: 10,
  node: () => ({ release: 1 }),
  workload: { draw: () => "ask", perform: ({ release }) => release },
  converged: () => true,
};
const suite: typeof plain = { ...plain, nextRelease: () => ({ release: 2 }) };
const deploy = (atMs: number, release: 1 | 2): Step<string> => ({
  do: "crash",
  kind: "process",
  atMs,
  forMs: 10,
  node: "n1",
  release,
});

/** The first release throws this error on a node that has run the second. */
function withoutWayBack(error: Error): typeof plain {
  const upgraded = new WeakMap<object, string[]>();
  return {
    ...plain,
    heals: "all",
    node({ id }, nodes) {
      if (upgraded.get(nodes)?.includes(id)) throw error;
      return { release: 1 };
    },
    nextRelease({ id }, nodes) {
      upgraded.set(nodes, [...(upgraded.get(nodes) ?? []), id]);
      return { release: 2 };
    },
  };
}

test("a node keeps its release through crashes and a new disk, until it is rolled back", async (t) => {
  const world = new World({ seed: 1, nodes: 2, start: () => "old", nextRelease: () => "new" });
  const running = () => world.runFor(1).then(() => world.ids.map((id) => world.node(id)));
  t.deepEqual(await running(), ["old", "old"]);
  world.deploy("n1", 2);
  t.deepEqual(await running(), ["new", "old"]);
  world.crash("n1");
  world.wipe("n1");
  world.start("n1");
  t.deepEqual(await running(), ["new", "old"]);
  world.crash("n1");
  world.deploy("n1", 1);
  t.deepEqual(await running(), [undefined, "old"]);
  world.start("n1");
  t.deepEqual(await running(), ["old", "old"]);
  t.throws(() => world.deploy("n1", 3 as never), { name: "WorldOptionsError" });
  t.throws(() => new World({ seed: 1, nodes: 1, start: () => 1 }).deploy("n1", 2), {
    message: /nextRelease/,
  });
});

test("a second release adds deployments to a plan, and changes nothing else", (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const plan = drawPlan(suite, seed);
    t.true(plan.steps.some((step) => "release" in step));
    t.deepEqual({ ...plan, steps: plan.steps.filter((step) => !("release" in step)) }, drawPlan(plain, seed));
  }
});

test("a failing rollback shrinks to two steps, which the story tells and a saved plan repeats", async (t) => {
  const broken = withoutWayBack(new Error("unknown field"));
  const seed = [1, 2, 3, 4, 5].find((seed) => JSON.stringify(drawPlan(broken, seed)).includes('"release":1'));
  const { plan, story, digest } = await (await simulate({ ...broken, seed })).shrink();
  t.is(plan.steps.length, 2);
  t.regex(story, /is upgraded to release 2.*\n.*is rolled back to release 1/);
  t.is((await simulate({ ...broken, plan: parsePlan(JSON.stringify(plan)) as typeof plan })).digest, digest);
});

test("a node that refuses newer data is upgraded again, but only from the first release", async (t) => {
  const error = new NewerDataError("The file has version 2");
  const plan = { ...drawPlan(suite, 1), steps: [deploy(100, 2), deploy(200, 1)] };
  const report = await simulate({ ...withoutWayBack(new Error("No start", { cause: error })), plan });
  t.true(report.ok, report.story);
  t.is(report.exceptions.get("release-too-old")?.times, 1);
  const refuse = () => Promise.reject(error);
  for (const wrong of [{ nextRelease: refuse }, { node: refuse }])
    t.is((await simulate({ ...suite, ...wrong, plan })).violation?.kind, "node failed");
});
