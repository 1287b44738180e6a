import { type Operation, pick, type Suite } from "@coterie/simulation";
import { Deployment, progressMs } from "./deployed/deployment.ts";
import { excuses } from "./deployed/excuses.ts";
import { type Incident, incidents } from "./deployed/incidents.ts";
import { withoutKnownFaults } from "./deployed/known-faults.ts";
import { Life } from "./deployed/life.ts";
import type { Process } from "./deployed/processes.ts";
import { choices, type DeployedSettings, otherMachines, smallDiskBytes } from "./deployed/settings.ts";
import { type Call, drawCall } from "./workload/calls.ts";

const incidentKinds = Object.keys(incidents) as Incident["op"][];

/** The default deployment, from its first start to the restore of its backup. README.md describes its phases. */
export const suite: Suite<Process, Call | Incident> = {
  name: "deployed",
  nodes: [1, 1, 1, 1, 3, 3, 3, 3, 3, 5],
  settings: choices,
  hints: true,
  intensity: 0.4,
  startMs: ({ startMs }) => Number(startMs),
  durationMs: 15_000,
  calls: 60,
  exceptions: excuses,
  livenessMs: progressMs,
  node: (host) => ({ host }),
  isChief: ({ host, node }) => node?.tokenKeeper.record.status().leader === host.id,
  workload: {
    draw: (random, { index: id }) =>
      random.float() < 0.12 ? { op: pick(random, incidentKinds), id } : drawCall(random, id),
    perform() {},
  },
  script(drawn) {
    const plan = withoutKnownFaults(drawn);
    const settings = plan.settings as DeployedSettings;
    const { commitBytes, checkpointBytes, date, procedure } = settings;
    const history: Operation<Call>[] = [];
    let deployment: Deployment;
    return {
      machines: otherMachines,
      history,
      world: {
        start: (host) => deployment.boot(host),
        machines: {
          stateFiles: { commitBytes, checkpointBytes },
          diskBytes: procedure === "overwrite" ? smallDiskBytes : 2 ** 30,
          health: true,
          beginsAt: Date.parse(date),
        },
      },
      async run(stage) {
        deployment = new Deployment(stage, settings, plan.nodes, history);
        using _ = deployment.cleanup;
        await new Life(deployment, plan).run();
      },
    };
  },
};
