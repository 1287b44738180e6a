import { drawPlan, type Plan } from "@coterie/simulation";
import type { Incident } from "../../simulation/deployed/incidents.ts";
import { choices, type DeployedSettings } from "../../simulation/deployed/settings.ts";
import { suite } from "../../simulation/deployed.suite.ts";
import type { Call } from "../../simulation/workload/calls.ts";

const plainSettings = Object.fromEntries(Object.entries(choices).map(([name, [first]]) => [name, first]));

/** A plan whose first phase has no faults and no calls. */
export function calmPlan(nodes: number, settings: Partial<DeployedSettings> = {}): Plan<Call | Incident> {
  const plan = drawPlan(
    { ...suite, nodes, faults: "nothing", calls: 0, startMs: () => 0, durationMs: 1_000 },
    1,
  );
  return { ...plan, settings: { ...plainSettings, date: "2026-12-29", ...settings } };
}
