import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { connect, serve } from "../../simulation/clients.ts";
import { createQueues } from "../../src/index.ts";

/** Runs a program in virtual time, on a member (`a`) and a node without a vote (`b`), or in two clients of one member. */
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
  const { isClient } = context.context;
  const member = isClient ? "n3" : "n1";
  const world = new World({
    seed: "operations",
    nodes: isClient ? 3 : 2,
    async start(host) {
      if (isClient && host.id !== member) return connect(host, [member], {}, 1_370);
      const queues = await createQueues(host, {
        log: createRaft,
        voters: [member],
        votes: host.id === member,
      });
      if (isClient) serve(host, queues);
      return queues;
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  const { clock } = world.host("n1");
  const sleep = (ms) => new Promise((resolve) => clock.wake(clock.now() + ms, resolve));
  let ended = null;
  world.on("n1", (a) => {
    const running = program({ t, a, b: world.node("n2"), sleep, clock, world, member });
    const end = () => {
      ended = running;
    };
    running.then(end, end);
  });
  if (!(await world.until(() => ended !== null, 180_000))) throw new Error("it has not ended");
  await ended;
  for (const [name, values] of assertions) context[name](...values);
}
