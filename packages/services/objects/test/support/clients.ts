// Three nodes and their clients, in virtual time.
import { deepEqual } from "node:assert/strict";
import { withHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { Access } from "@coterie/service-kit/internal/gateway";
import { World } from "@coterie/simulation";
import { createStore } from "@coterie/store";
import { clientPlace, serveClients } from "../../simulation/places.ts";
import { createObjects, defineObject } from "../../src/index.ts";
import { upTo } from "./store.ts";

const servers = ["n1", "n2", "n3"];

export const box = defineObject({
  initial: { count: 0, rang: "" },
  methods: {
    add: (object) => ++object.state.count,
    where: (object) => object.objects.host.id,
    ring: (object) => object.setAlarm({ afterMs: 100 }),
    rang: (object) => object.state.rang,
  },
  onAlarm(object) {
    object.state.rang += "!";
  },
});

export const owners = (scene, id, count = 12) =>
  scene.ask(id, (objects) => Promise.all(upTo(count).map((i) => objects.call("box", `${i}`, "where"))));

/** `via` has the first gateway of each client. A client with `scopes` has only these rights for objects, by prefix. */
export async function withClients(via, { scopes = {} } = {}) {
  const warnings = [];
  const gateways = Object.fromEntries(Object.entries(via).map(([id, node]) => [id, [node]]));
  const accessOf = (id) =>
    new Access(
      id,
      scopes[id]
        ? Object.entries(scopes[id]).map(([prefix, right]) => ({ service: "objects", prefix, right }))
        : "all",
    );
  const start = async (own) => {
    const host = withHost(own, { warn: (text) => void warnings.push(text) });
    if (!servers.includes(host.id)) return clientPlace(host, gateways[host.id]);
    const store = await createStore(host, { log: createRaft, voters: servers });
    serveClients({ host, store }, servers, accessOf);
    return { host, store, open: (types, options) => createObjects(host, store, types, options) };
  };
  const world = new World({ seed: 1, nodes: [...servers, ...Object.keys(via)], start });
  await world.until(() => world.ids.every((id) => world.node(id)), 30_000);
  await world.runFor(3_000);
  const ask = async (id, act) => {
    try {
      return await world.call(id, (place) => act(place.objects, place), 120_000);
    } finally {
      deepEqual(world.failures, []);
    }
  };
  return {
    world,
    warnings,
    ask,
    open: (id, types, options = {}) =>
      ask(id, async (_, place) => {
        place.objects = await place.open(types, options);
      }),
    call: (id, type, name, method, ...args) => ask(id, (objects) => objects.call(type, name, method, args)),
    /** The gateway to which the client connects next. */
    steer: (id, node) => gateways[id].splice(0, 1, node),
    revision: () => world.node("n1").store.revision,
  };
}
