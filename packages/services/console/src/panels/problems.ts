// The node finds the problems. The console adds links and buttons.
import { errorText } from "@coterie/node-kit";
import { type ListedProblem, statusProblems } from "@coterie/service-kit/internal/node";
import { historyTitle } from "../actions/action-log.ts";
import type { ConsoleCluster } from "../console-cluster.ts";
import { shortened } from "../format.ts";
import type { PlacedProblem } from "../views/overview.ts";
import { failedTitle, retryQueue } from "./failed-jobs.ts";
import { defaultPrefix, idOf, runLink, runsLink, runsTitle } from "./inspection.ts";
import { objectsLink } from "./objects.ts";
import { runActions } from "./run-actions.ts";

type Place = Omit<PlacedProblem, "text">;

/** Less than the overview's limit, so that there is time to show what the status says. */
const listMs = 1_800;
const inHistory: readonly string[] = ["backup", "damage", "repair", "refusal", "incident"];

async function listOf(cluster: ConsoleCluster, signal: AbortSignal): Promise<readonly ListedProblem[]> {
  let reason = "Pass createConsole the whole result of openCluster.";
  try {
    if (cluster.inspector?.problems) return await cluster.inspector.problems({ signal, timeoutMs: listMs });
  } catch (error) {
    reason = errorText(error);
  }
  const status = cluster.status();
  const known = statusProblems(status, cluster.host.clock.wall());
  if (!status.services.some((name) => name === "queues" || name === "store")) return known;
  return [
    ...known,
    { kind: "unknown", about: "cluster", text: `Jobs and runs could not be checked. ${reason}` },
  ];
}

function queuePlace({ kind, name = "", target }: ListedProblem): Place {
  const panel = "Queues";
  if (name === "(other)") return { panel };
  if (kind === "failed-jobs") {
    const link = { panel: failedTitle, within: name };
    return { panel: failedTitle, link, ...(target && { action: { label: retryQueue, ids: [target] } }) };
  }
  if (kind === "growing") return { panel, link: { panel: "History", filters: { queue: name } } };
  const link = { panel: "Messages", within: target ?? name };
  return { panel, link, ...(kind === "paused" && { action: { label: "Resume", ids: [name] } }) };
}

function runPlace({ kind, about, name: type = "", prefix = defaultPrefix, target }: ListedProblem): Place {
  const panel = runsTitle;
  if (about === "object") return { panel, link: objectsLink({ prefix, type }) };
  const status = { "failed-runs": "failed", blocked: "blocked" }[kind];
  if (target === undefined) return { panel, link: runsLink({ prefix, type }, status ? { status } : {}) };
  const run = { prefix, type, name: target };
  const action = { label: runActions.retry, ids: [idOf(run)] };
  return { panel, link: runLink(run), ...(status === "failed" && { action }) };
}

function placeOf(problem: ListedProblem): Place {
  const { kind, about, name = "" } = problem;
  if (about === "queue") return queuePlace(problem);
  if (about === "workflow" || about === "object") return runPlace(problem);
  if (about === "worker") return { panel: "Clients" };
  if (about === "service") return { panel: name === "store" ? "Keys" : "Queues" };
  if (kind === "spare-down") return { panel: "Members", action: { label: "Take out", ids: [name] } };
  return { panel: kind === "no-leader" ? "Groups" : inHistory.includes(kind) ? historyTitle : "Members" };
}

/** The program may still serve the console after its node or client has stopped. */
function stopProblems({ host }: ConsoleCluster): PlacedProblem[] {
  if (!host.failed.aborted) return [];
  const reason = shortened(errorText(host.failed.reason), 500);
  return [
    {
      panel: "Members",
      text: `${host.id} has stopped. ${reason} Remove the cause, then start this process again.`,
    },
  ];
}

export async function clusterProblems(
  cluster: ConsoleCluster,
  signal: AbortSignal,
): Promise<PlacedProblem[]> {
  const placed = (await listOf(cluster, signal)).map((problem) => {
    const { text, isMinor = false } = problem;
    return { ...placeOf(problem), text, isMinor };
  });
  return [...stopProblems(cluster), ...placed];
}
