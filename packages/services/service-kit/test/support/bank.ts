import { serveGroup } from "@coterie/log-engine";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import { z } from "zod";
import { serveClients } from "../../src/clients/server/index.ts";
import { connectSimulated, simulatedListener } from "../../src/clients/simulation.ts";

const bank = stateMachine({
  initial: { balance: 0 },
  check: ({ balance }, { amount }) => (balance + amount < 0 ? "no-funds" : undefined),
  apply(state, command, _at, emit) {
    emit(command);
    state.balance += command.amount;
    return state.balance;
  },
  query(state, query) {
    if (query === "throw") throw new Error("private detail");
    return state.balance;
  },
});

export const secretOf = (name) => `the-secret-of-${name}-in-tests`;
const tokenOf = (name, scopes) => ({ name, secret: secretOf(name), scopes });

/** The options of `serveClients` for a bank, without `listen`. */
export async function openBank(host, voters, methods = {}, limits = {}) {
  const group = await serveGroup(host, {
    group: "bank",
    voters,
    stateMachine: bank,
    log: createRaft,
    ...limits,
  });
  const offered = typeof methods === "function" ? methods(group, host) : methods;
  const all = ["bank:write", ...Object.keys(offered)];
  const command = z.object({ amount: z.int(), note: z.string().default("none") });
  return {
    tokens: [tokenOf("a", all), tokenOf("ab", all), tokenOf("reader", ["bank:read"]), tokenOf("nothing", [])],
    groups: [{ group, command, query: z.string() }],
    methods: offered,
  };
}

/** Three nodes with a bank. Each name in `clients` is a token, whose client has its own host and begins at n1. */
export async function simulatedBank({ methods, limits, clients = ["a"] } = {}) {
  const nodes = ["n1", "n2", "n3"];
  const hostOf = (name) => `n${4 + clients.indexOf(name)}`;
  const world = new World({
    seed: 1,
    nodes: 3 + clients.length,
    async start(host) {
      const name = clients.find((one) => hostOf(one) === host.id);
      if (name) return connectSimulated(host, { nodes, token: secretOf(name) });
      const options = await openBank(host, nodes, methods, limits);
      const server = await serveClients(host, { ...options, listen: simulatedListener });
      return { group: options.groups[0].group, server };
    },
  });
  await world.runFor(3_000);
  const as = (name, use) => world.call(hostOf(name), (client) => use(client.group("bank"), client));
  return {
    world,
    as,
    failure: (name, use) =>
      as(name, async (...given) => use(...given)).then(
        () => undefined,
        (error) => error,
      ),
    /** Begins a call, and returns an object that gets its outcome. */
    async begin(name, use) {
      const outcome = {};
      const run = async (...given) => use(...given);
      await as(
        name,
        (...given) =>
          void run(...given).then(
            (result) => (outcome.result = result),
            (error) => (outcome.error = error),
          ),
      );
      return outcome;
    },
  };
}

export async function take(feed, count) {
  const changes = [];
  for await (const change of feed) if (changes.push(change) === count) break;
  return changes;
}
