// The simulator must find the fault in a store that replicates without consensus, and find it again from the same seed.
import assert from "node:assert/strict";
import { jsonCodec, registers, simulate } from "@coterie/simulation";

const scenario = {
  name: "naive",
  nodes: 2,
  node(host, nodes) {
    const values = new Map();
    const channel = host.transport.open("values", jsonCodec());
    channel.receive((_, { key, value }) => values.set(key, value));
    return {
      get: (key) => values.get(key) ?? null,
      put(key, value) {
        values.set(key, value);
        for (const id of nodes) if (id !== host.id) channel.send(id, { key, value });
      },
    };
  },
  workload: registers({ get: (node, key) => node.get(key), put: (node, key, value) => node.put(key, value) }),
  faults: "everything",
  seed: 1,
};

const { story } = await simulate(scenario);
assert.match(story, /not linearizable/);
assert.equal((await simulate(scenario)).story, story);
