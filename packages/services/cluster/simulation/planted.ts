import type { PlantedBug } from "@coterie/simulation";
import { drillBugs } from "./drills/planted.ts";

function bug(name: string, what: string, file: string, find: string, replace: string): PlantedBug {
  return {
    name,
    what,
    file: new URL(`../../${file}`, import.meta.url),
    find,
    replace,
    withinSeeds: 30,
    suite: "jobs",
  };
}

/** Each bug must be found within the given number of seeds: `npm run simulate -- jobs --planted`. */
export const planted: readonly PlantedBug[] = [
  ...drillBugs,
  bug(
    "running-job-not-cancelled",
    "A cancelled run lets its running job go on.",
    "objects/src/workflows/jobs/tasks.ts",
    ".cancel(id, { running: true })",
    ".cancel(id)",
  ),
  bug(
    "retry-adds-a-job",
    "A retried run adds a second job for its step.",
    "queue/src/core/retries/owners.ts",
    "state.messages.get(continues)",
    "undefined",
  ),
  bug(
    "superseded-job-retried",
    "A superseded job returns to its queue.",
    "queue/src/core/state.ts",
    "if (message.isSuperseded) return dropSuperseded(",
    "if (false) return dropSuperseded(",
  ),
  bug(
    "replaced-job-loses-turn",
    "A replaced job goes to the end of the line.",
    "queue/src/core/puts/replacements.ts",
    "replaced && turnOf(state, queue, replaced)",
    "undefined",
  ),
  bug(
    "endless-debounce",
    "Each replacement begins the longest wait again.",
    "queue/src/core/puts/replacements.ts",
    "since + delayMsMax - now",
    "delayMsMax",
  ),
  bug(
    "urgent-job-stays-second",
    "An urgent job does not pass the first job of its key.",
    "queue/src/core/keys/key-order.ts",
    "reorderKey(state, queue, key);",
    "return;",
  ),
  bug(
    "one-name-takes-all",
    "A shared slot goes to the name that had it last.",
    "queue/src/core/delivery/dispatch.ts",
    "a.turn - b.turn",
    "b.turn - a.turn",
  ),
  bug(
    "key-limit-off-by-one",
    "A key runs one job more than its limit.",
    "queue/src/core/keys/key-limits.ts",
    "this.heldOf(key) < keyConcurrencyMax",
    "this.heldOf(key) <= keyConcurrencyMax",
  ),
  bug(
    "moved-job-runs-early",
    "A move resets a job like a retry.",
    "queue/src/core/retries/moves.ts",
    "state.isVersion11 && first.death === null",
    "false",
  ),
  bug(
    "removed-setting-stays",
    "An option that has left a definition keeps its value.",
    "queue/src/core/settings/origins.ts",
    "{ ...before, ...declared, ...given }",
    "{ ...declared, ...given }",
  ),
  bug(
    "worker-undoes-override",
    "A starting worker undoes an operator's setting.",
    "queue/src/core/settings/origins.ts",
    "holds(override, declared[name]) ?",
    "!definition && holds(override, declared[name]) ?",
  ),
  bug(
    "canary-leaves-settings",
    "The settings of a worker that has stopped stay in force.",
    "queue/src/core/sessions/declarations.ts",
    "if (declared) yield* changeSettings(",
    "if (false) yield* changeSettings(",
  ),
  bug(
    "old-worker-fails-new-job",
    "A job fails when one worker refuses its input.",
    "tasks/src/retries/refused-inputs.ts",
    "count >= refusalsMax",
    "true",
  ),
  bug(
    "edited-schedule-fires-twice",
    "An edited schedule without an id is a second schedule.",
    "tasks/src/schedules/edits.ts",
    "[own, ...due]",
    "[own]",
  ),
];

const takeBack = (...parts: Parameters<typeof bug>): PlantedBug => ({ ...bug(...parts), suite: "deployed" });

/** Mended faults that drawn worlds need not find. deployed.trial.ts plants each in a saved plan that finds it. */
export const notFoundYet: readonly PlantedBug[] = [
  takeBack(
    "call-over-a-cut-link",
    "Calls of objects take no detour around a cut link.",
    "objects/src/node/calls/routes.ts",
    "others = isSilent(route, now) ?",
    "others = false ?",
  ),
  takeBack(
    "timer-after-closing",
    "A duty whose task comes back has two timers, and closing cancels only one.",
    "service-kit/src/blocks/leader-duty.ts",
    "this.#changes++",
    "this.#changes = task?.id",
  ),
  takeBack(
    "snapshot-before-backup",
    "An early snapshot discards entries that the backup needs.",
    "cluster/src/node/open-services.ts",
    "if (backup) committedLogOf",
    "if (false) committedLogOf",
  ),
  takeBack(
    "origin-on-a-full-disk",
    "A write of the node's origin does not wait for room on the disk.",
    "cluster/src/node/founding/origin.ts",
    "diskRoomOf(host)?.patient(host.disk, host.failed) ?? host.disk",
    "host.disk",
  ),
  takeBack(
    "restart-during-backup",
    "The checker does not let a backup file fail when its sender restarts.",
    "cluster/simulation/deployed/incidents.ts",
    '"take a backup file": "ClusterBackupError",',
    "",
  ),
];
