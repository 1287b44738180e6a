import type { NodeId } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import type { Suite } from "@coterie/simulation";
import { getOrCreate } from "../src/core/maps.ts";
import { type Site, startOf } from "../src/core/transaction-id.ts";
import { type Coordinator, type CoordinatorOptions, createCoordinator } from "../src/index.ts";
import { Database } from "./database.ts";
import { commitInvariants } from "./invariants.ts";
import { type Act, joinWorld } from "./member.ts";
import { writeUntilDecided } from "./until-decided.ts";

interface Servers {
  readonly databases: Map<NodeId, Database>;
  readonly beganAt: number;
  /** The last identity with which each node has opened its coordinator, and when any of them last changed. */
  readonly identities: Map<NodeId, string>;
  changedAt: number;
}

interface Node {
  coordinator: Coordinator;
  readonly acts: Act[];
  readonly servers: Servers;
}

interface Call {
  readonly op: "transaction";
  readonly sites: readonly Site[];
}

const worlds: WeakMap<readonly NodeId[], Servers> = new WeakMap();
const all: readonly Site[] = ["n1", "n2", "n3"].map((node) => ({ node, name: "own" }));

const forms: Readonly<Record<string, (hasSwitched: boolean) => CoordinatorOptions>> = {
  coordinator: () => ({}),
  quorum: () => ({ termination: "quorum" }),
  paxos: () => ({ termination: "paxos", acceptors: ["n1", "n2", "n3"] }),
  "other acceptors": (hasSwitched) => ({
    termination: "paxos",
    acceptors: hasSwitched ? ["n2", "n3"] : ["n1"],
  }),
  "one voter": () => ({ termination: "replicated", voters: ["n1"], log: createRaft }),
};

/** Each node has a database. Any node may return with an older copy of its folder, and the acceptors may change node by node. */
export const suite: Suite<Node, Call> = {
  name: "commit-restored",
  nodes: 3,
  settings: { form: Object.keys(forms) },
  // A copy compares its age with the transaction's, so the clocks must agree.
  faults: ["loss", "duplicate", "reorder", "partition", "crash", "wipe"],
  hasCaughtUp: () => true,
  async node(host, nodes, { form }) {
    const { clock, id } = host;
    const acts = joinWorld(host, nodes);
    if (!worlds.has(nodes))
      worlds.set(nodes, { databases: new Map(), beganAt: clock.wall(), identities: new Map(), changedAt: 0 });
    const servers = worlds.get(nodes)!;
    const database = getOrCreate(servers.databases, id, () => new Database(id, acts));
    const open = async (hasSwitched: boolean): Promise<Coordinator> => {
      const options = forms[String(form)]!(hasSwitched);
      const participants = [database.connect(host)];
      const coordinator = await createCoordinator(host, { ...options, participants, resendIntervalMs: 100 });
      const identity = `${host.restoredAt} ${options.acceptors}`;
      if (servers.identities.get(id) !== identity) servers.changedAt = clock.wall();
      servers.identities.set(id, identity);
      return coordinator;
    };
    const untilSwitchMs = servers.beganAt + 3_000 + 1_000 * nodes.indexOf(id) - clock.wall();
    const node: Node = { coordinator: await open(untilSwitchMs <= 0), acts, servers };
    if (form === "other acceptors" && untilSwitchMs > 0)
      clock.wake(clock.now() + untilSwitchMs, async () => {
        await node.coordinator[Symbol.asyncDispose]();
        node.coordinator = await open(true);
      });
    return node;
  },
  workload: {
    draw: (random) => ({ op: "transaction", sites: all.filter(() => random.float() < 0.7) }),
    async perform(node, { sites }) {
      await writeUntilDecided(node, sites, { timeoutMs: 500 });
    },
    probe: { op: "transaction", sites: all },
  },
  callTimeoutMs: 1_000,
  invariants: commitInvariants,
  heals: "all",
  // Only a transaction from before the last restore or change of acceptors may stay in doubt.
  converged: ([node]) =>
    [...node!.servers.databases.values()].every(({ prepared }) =>
      [...prepared.keys()].every((id) => startOf(id) <= node!.servers.changedAt),
    ),
};
