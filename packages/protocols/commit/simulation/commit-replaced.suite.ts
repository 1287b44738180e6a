import type { NodeId } from "@coterie/host";
import type { Suite } from "@coterie/simulation";
import { getOrCreate } from "../src/core/maps.ts";
import { type Site, startOf } from "../src/core/transaction-id.ts";
import { type Coordinator, createCoordinator } from "../src/index.ts";
import { Database } from "./database.ts";
import { commitInvariants } from "./invariants.ts";
import { type Act, joinWorld } from "./member.ts";
import { faultSettings, ParticipantFaults } from "./participant-faults.ts";
import { writeUntilDecided } from "./until-decided.ts";

interface Servers {
  readonly databases: Map<string, Database>;
  /** The nodes that have lost their folder, and have not created a new log yet. */
  readonly empty: Set<NodeId>;
  replacedAt: number;
}

interface Node {
  readonly coordinator: Coordinator;
  readonly acts: Act[];
  readonly servers: Servers;
  /** The node that runs three-phase commit, and therefore has no shared participant. */
  readonly quorumAt: unknown;
}

interface Call {
  readonly op: "transaction";
  readonly sites: readonly Site[];
  /** The transaction's time limit is long enough for a participant to restart, although the client gives up earlier. */
  readonly isPatient?: boolean;
}

const worlds: WeakMap<readonly NodeId[], Servers> = new WeakMap();
const own: readonly Site[] = ["n1", "n2", "n3"].map((node) => ({ node, name: "own" }));

/** Each node has a database, and all share another. One node may return with an empty folder. */
export const suite: Suite<Node, Call> = {
  name: "commit-replaced",
  nodes: 3,
  settings: {
    termination: ["coordinator", "quorum", "paxos"],
    quorumAt: ["n1", "n3"],
    recoversAgain: [false, true],
    ...faultSettings,
  },
  // A new log compares its age with the transaction's, so the clocks must agree.
  faults: ["loss", "duplicate", "reorder", "partition", "crash", "wipe"],
  async node(host, nodes, settings) {
    // A node with three-phase commit can use a shared participant only through the others.
    const isOther = settings.termination === "quorum" && settings.quorumAt !== host.id;
    const termination = isOther
      ? "coordinator"
      : (settings.termination as "coordinator" | "quorum" | "paxos");
    const acts = joinWorld(host, nodes);
    const faults = new ParticipantFaults(host, nodes, settings);
    const servers: Servers = worlds.get(nodes) ?? { databases: new Map(), empty: new Set(), replacedAt: 0 };
    worlds.set(nodes, servers);
    if (host.epoch === 1 && servers.databases.has(host.id)) servers.empty.add(host.id);
    const coordinator = await createCoordinator(host, {
      participants: (termination === "quorum" ? [host.id] : [host.id, "shared"]).map((site) =>
        faults.wrap({
          ...getOrCreate(servers.databases, site, () => new Database(site, acts)).connect(host),
          recoversAgain: settings.recoversAgain === true,
        }),
      ),
      termination,
      ...(termination === "paxos" && { acceptors: nodes }),
      resendIntervalMs: 100,
    });
    if (servers.empty.delete(host.id)) servers.replacedAt = host.clock.wall();
    return { coordinator, acts, servers, quorumAt: settings.termination === "quorum" && settings.quorumAt };
  },
  workload: {
    draw(random) {
      const shared: Site = { node: `n${random.between(1, 3)}`, name: "shared" };
      return {
        op: "transaction",
        sites: [...own, shared].filter(() => random.float() < 0.6),
        isPatient: random.float() < 0.5,
      };
    },
    async perform({ coordinator, acts, quorumAt }, { sites: drawn, isPatient }) {
      const sites = drawn.map((site) =>
        site.name === "shared" && site.node === quorumAt ? { ...site, node: "n2" } : site,
      );
      await writeUntilDecided({ coordinator, acts }, sites, { timeoutMs: isPatient ? 4_000 : 500 });
    },
    probe: { op: "transaction", sites: own },
  },
  callTimeoutMs: 1_000,
  invariants: commitInvariants,
  heals: "all",
  healsLostDisks: () => true,
  // Only a transaction that is older than a new folder may stay in doubt.
  converged: ([node]) =>
    [...node!.servers.databases.values()].every(({ prepared }) =>
      [...prepared.keys()].every((id) => startOf(id) <= node!.servers.replacedAt),
    ),
};
