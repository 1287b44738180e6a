/// <reference lib="es2026" />
import type { Operation, Suite } from "@coterie/simulation";
import type { Command } from "./bank.ts";
import { programSettings } from "./changes.ts";
import type { BankNode, Deployed } from "./node.ts";
import { DeploymentRun } from "./run.ts";
import { guest, Site, spares } from "./site.ts";

/**
 * An ordinary life: under steady calls, an operator deploys two releases of a program and takes routine steps. There is no other
 * fault. After a change that docs/changing.md allows, no member stops and no repeated call fails. After a mistake, nothing that
 * was acknowledged is lost or rewritten, and the manual's way out heals the group.
 */
export function deploymentsSuite(deployed: Deployed): Suite<BankNode, Command> {
  return {
    name: `${deployed.name}-deployments`,
    nodes: [3, 3, 3, 3, 2, 1],
    // The script draws the steps and the calls, and starts the nodes.
    faults: "nothing",
    calls: 1,
    workload: { draw: () => ({ op: "deposit", id: 0, account: "ada" }), perform: () => undefined },
    node: () => new Promise<never>(() => {}),
    // The site judges these stops. They end the whole node if they come before the program can listen.
    mayStop: (error) => ["NewerDataError", "ChangedReplayError"].includes((error as Error).name),
    settings: {
      shape: ["plain", "service", "groups"],
      ...programSettings,
      changesOptions: [false, false, true],
      keepsRareDeposits: [false, true],
      snapshotEntries: [10_000, 10_000, 12],
      trailingEntries: [2, 2, 10_000],
      hasGuest: [false, false, true],
      keepsPeers: [false, true],
      hasHints: [false, true],
    },
    exceptions: {
      "closed-group-waits": "Half of the folders of a closed group were emptied or moved, so it waits.",
      "removed-peer-waits":
        "A folder was emptied or moved after a peer was removed, so a new group or a copy waits until that peer is out of the peers.",
      "chosen-state":
        "Releases with different effects have applied new commands, and the operator chooses a state.",
    },
    script(plan) {
      const history: Operation<Command>[] = [];
      let site: Site;
      return {
        machines: [...spares, guest],
        world: {
          start: (host) => site.boot(host),
          machines: { health: true, peers: () => site.peers },
          hints: plan.settings?.hasHints ? {} : undefined,
        },
        history,
        run(stage) {
          site = new Site(deployed, stage, plan);
          return new DeploymentRun(site, history).run();
        },
      };
    },
  };
}
