import { createRaft } from "@coterie/raft";
import { Gateway } from "@coterie/service-kit/internal/gateway";
import { serveSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import { World } from "@coterie/simulation";
import test from "ava";
import { createStore } from "../../src/index.ts";
import { remoteStore, storeMethods } from "../../src/remote.ts";
import { run } from "./run.ts";

/** The members n1, n2, ... of a store, in virtual time. */
export async function members(seed, nodes = 1, options = {}) {
  const world = new World({
    seed,
    nodes,
    start: (host, voters) => createStore(host, { log: createRaft, voters, ...options }),
  });
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  return world;
}

export const gateways = ["g1", "g2", "g3"];

/** The clients n1, n2, ... of a store whose members are g1, g2 and g3. `world.links` has their links. */
export async function clients(seed, count = 1, { accessOf, methods, isCut = false, options } = {}) {
  const names = Array.from({ length: count }, (_, i) => `n${i + 1}`);
  const links = {};
  const world = new World({
    seed,
    nodes: [...names, ...gateways],
    async start(host) {
      if (names.includes(host.id)) {
        const { link, cut } = simulatedLink(host, gateways);
        links[host.id] = link;
        const cutLater = () =>
          host.clock.wake(host.clock.now() + host.random.between(5, 150), () => {
            cut();
            cutLater();
          });
        if (isCut) cutLater();
        return remoteStore(host, link);
      }
      const own = await createStore(host, { log: createRaft, voters: gateways, ...options });
      const services = { store: async (gateway) => storeMethods(gateway, own, methods) };
      serveSimulated(new Gateway(host, { services }), accessOf);
      return own;
    },
  });
  await world.until(() => gateways.every((id) => world.node(id)?.status().leader != null), 10_000);
  return Object.assign(world, { links });
}

/** Clients whose connections are cut several times a second. Each has learned who leads. */
async function troubledClients(seed, count = 1) {
  const world = await clients(seed, count, { isCut: true });
  for (let i = 1; i <= count; i++) await run(world, (store) => store.get("any"), `n${i}`);
  return world;
}

/** Declares a test twice: n1, n2, ... are members in the first, and clients in the second. */
export function bothWays(title, body) {
  test(title, (t) => body(t, members));
  test(`through a client: ${title}`, (t) => body(t, troubledClients));
}
