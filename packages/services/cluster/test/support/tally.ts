// A service that exists only in the tests. Its description is all that the nodes and the client know about it.
import { carrierPair, Link } from "@coterie/service-kit/internal/remote";
import { stateMachine } from "@coterie/state-machine";
import { clientHost } from "../../src/client/client-host.ts";
import { ClusterClient } from "../../src/client/cluster-client.ts";
import { NodeView } from "../../src/client/node-view.ts";
import { thisRelease } from "../../src/core/release.ts";
import type { ServiceDescription } from "../../src/services/description.ts";
import { nodeServices } from "../../src/services/list.ts";

interface Tally extends AsyncDisposable {
  add(amount: number): Promise<number>;
  /** Needs version 3, which belongs to the next cluster version. */
  double(): Promise<number>;
  version?(): number;
}

/** A replicated sum. Draining adds 100, which works only while the service can still reach its log. */
export function describeTally(version = 2): ServiceDescription<Tally> {
  const machine = () =>
    stateMachine({
      version,
      versionOf: (command) => command.version ?? 0,
      initial: () => ({ sum: 0 }),
      apply: (state, { amount = state.sum }) => (state.sum += amount),
    });
  return {
    name: "tally",
    replication: {
      machines: () => new Map([["tally", machine()]]),
      versions: () => ({ [thisRelease.latest]: 2, [thisRelease.latest + 1]: 3 }),
      upgrade: (to) => ({ amount: 0, version: to }),
      jump: () => ({ amount: 1_000 }),
    },
    async open({ host, log, voters }) {
      const group = await log(host, { group: "tally", voters, stateMachine: machine() });
      return {
        add: (amount) => group.propose({ amount, version: 2 }),
        double: () => group.propose({ version: 3 }),
        version: () => group.status().requiredVersion,
        [Symbol.asyncDispose]: () => group[Symbol.asyncDispose](),
      };
    },
    methods: {
      tally: (_, tally) => ({
        add: { run: (amount) => tally.add(Number(amount)) },
        double: { run: () => tally.double() },
      }),
    },
    connect: (_, link) => ({
      add: (amount) => link.call("tally.add", amount, {}),
      double: () => link.call("tally.double", null, {}),
      async [Symbol.asyncDispose]() {},
    }),
    metrics: (tally) => ({ tally_version: tally.version() }),
    drain: async (tally) => void (await tally.add(100)),
  };
}

export const listWith = (description) => new Map([...nodeServices, [description.name, description]]);
export const add = (amount) => async (cluster) => (await cluster.services(["tally"])).tally.add(amount);

export async function clientOf({ host: { clock, random }, gateway }, serviceList) {
  const [near, far] = carrierPair(clock);
  gateway.acceptLocal(far);
  const link = new Link({ clock, random: random.fork("link"), dial: async () => near });
  const view = new NodeView(link, undefined);
  await view.start({});
  return new ClusterClient(clientHost(link), link, {}, view, undefined, [...serviceList.values()]);
}
