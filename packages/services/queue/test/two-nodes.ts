import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { createQueues } from "../src/index.ts";

/** Runs a program in virtual time, on a member (`a`) and a node without a vote (`b`). */
export async function run(context, program) {
  // AVA reads the real clock, which a world forbids. So the assertions are made afterwards.
  const assertions = [];
  const t = new Proxy(
    {},
    {
      get:
        (_, name) =>
        (...values) =>
          assertions.push([name, structuredClone(values)]),
    },
  );
  const world = new World({
    seed: "operations",
    nodes: 2,
    start: (host) => createQueues(host, { log: createRaft, voters: ["n1"], votes: host.id === "n1" }),
  });
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  const { clock } = world.host("n1");
  const sleep = (ms) => new Promise((resolve) => clock.wake(clock.now() + ms, resolve));
  let ended = null;
  world.on("n1", (a) => {
    const running = program({ t, a, b: world.node("n2"), sleep, clock, world });
    const end = () => {
      ended = running;
    };
    running.then(end, end);
  });
  if (!(await world.until(() => ended !== null, 60_000))) throw new Error("it has not ended");
  await ended;
  for (const [name, values] of assertions) context[name](...values);
}
