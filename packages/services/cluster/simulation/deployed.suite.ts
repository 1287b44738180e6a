import { type Operation, pick, type Suite } from "@coterie/simulation";
import { Deployment, progressMs } from "./deployed/deployment.ts";
import { type Incident, incidents } from "./deployed/incidents.ts";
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
  durationMs: 15_000,
  calls: 60,
  exceptions: {
    "false-hint-moves-step":
      "Amid false hints of crashes and late messages, another node repeats a step that a healthy node still runs. The key is the same.",
    "forwarded-write-gives-up":
      "A known fault: a node forwards a write to a shard that it does not hold. If that member goes silent, the write times out long before its limit.",
    "lossy-leader-stalls-backup":
      "A known fault: a node whose links lose a tenth of the messages stays a leader, and a backup with a tiny backlog does not catch up.",
    "late-full-copy":
      "A known fault: a former uploader completes a full copy whose objects its successor has deleted. The cluster reports a missing object.",
    "damage-before-founding":
      "A node that has not joined a cluster yet refuses its damaged journal, which no other node vouches for. The operator empties its folder.",
  },
  livenessMs: progressMs,
  node: (host) => ({ host }),
  isChief: ({ host, node }) => node?.tokenKeeper.record.status().leader === host.id,
  workload: {
    draw: (random, { index: id }) =>
      random.float() < 0.12 ? { op: pick(random, incidentKinds), id } : drawCall(random, id),
    perform() {},
  },
  script(plan) {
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
