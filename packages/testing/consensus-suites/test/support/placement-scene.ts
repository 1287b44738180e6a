import { withHost, withTransport } from "@coterie/host";
import { calmNetwork, World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";

const counter = () => stateMachine({ initial: { count: 0 }, apply: (state) => ++state.count });

export const link = ({ rttMs = 1, jitterMs = 0.2, mbit = 0, uplinkMbit = 0, loss = 0 } = {}) => ({
  ...calmNetwork,
  delay: { minMs: rttMs / 2, meanMs: jitterMs },
  bytesPerMs: 125 * mbit,
  uplinkBytesPerMs: 125 * uplinkMbit,
  loss,
});

/** A host on which the channel of the placement carries nothing. */
export const earlier = (host) =>
  withHost(host, {
    transport: withTransport(host.transport, {
      open: (name, ...rest) => host.transport.open(name.replace(/^placement/, `unknown-${host.id}`), ...rest),
    }),
  });

/** Groups that n1 leads. With `groups`, they share their hosts. */
export async function scene({ create, createGroups }, settings = {}) {
  const { seed = 1, nodes = 3, groups = 0, options = {}, network = {}, wrap = (host) => host } = settings;
  const { learners = [] } = settings;
  const said = [];
  const world = new World({
    seed,
    nodes,
    network: link(network),
    async start(plain, ids) {
      const voters = learners.includes(plain.id) ? [] : ids.filter((id) => !learners.includes(id));
      plain.warn = (text) => said.push(text);
      const host = wrap(plain);
      const own = () => ({ voters, stateMachine: counter(), ...options });
      if (groups === 0) return [await create(host, { group: "g", ...own() })];
      const shared = await createGroups(host, settings.timing);
      return Promise.all(Array.from({ length: groups }, (_, i) => shared.open(`g${i}`, own())));
    },
  });
  const ledBy = (id) => world.node(id)?.filter((member) => member.inspect().role === "leader") ?? [];
  for (let tries = 0; ledBy("n1").length < Math.max(1, groups); tries++) {
    if (tries > 30) throw new Error("n1 does not lead");
    for (const id of world.ids.slice(1))
      world.on(id, () => ledBy(id).map((member) => member.transferLeadership("n1").catch(() => {})));
    await world.runFor(1_000);
  }
  for (const id of learners) await world.call("n1", ([member]) => member.addLearner(id));
  const terms = () => world.node("n2").map((member) => member.inspect().term);
  await world.runFor(2_000);
  const leaders = [];
  for (const id of world.ids)
    for (const member of world.node(id))
      member.on("role", ({ role }) => role === "leader" && leaders.push(id));
  const self = {
    world,
    ledBy,
    terms,
    /** Each new leader from now on. */
    leaders,
    written: 0,
    handovers: () => said.filter((text) => text.includes("has handed")),
    /** Changes the links of a node. */
    links(id, model, peers = world.ids) {
      for (const peer of peers) if (peer !== id) world.network.remodel([id, peer], link(model));
    },
    disk(id, minMs, meanMs = 0) {
      const platter = world.platter(id);
      platter.model = { ...platter.model, sync: { minMs, meanMs } };
    },
    /** Starts callers that write for ever. */
    write(id, { callers = 1, bytes = 1, pauseMs = 500 } = {}) {
      const { clock } = world.host(id);
      const sleep = (ms) => new Promise((resolve) => clock.wake(clock.now() + ms, resolve));
      for (let i = 0; i < callers; i++)
        world.on(id, async ([member]) => {
          for (; ; await sleep(pauseMs))
            await member.propose("x".repeat(bytes), { timeoutMs: 60_000 }).then(
              () => self.written++,
              () => sleep(200),
            );
        });
    },
    /** Whether n1 loses all its groups to new leaders in time. */
    async isReplaced(withinMs = 30_000) {
      const isDone = () => leaders.length >= Math.max(1, groups) && ledBy("n1").length === 0;
      for (const end = world.now + withinMs; world.now < end && !isDone();) await world.runFor(500);
      return isDone();
    },
  };
  return self;
}
