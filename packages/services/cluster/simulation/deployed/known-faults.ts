// Keeps a world out of the known issues.
import type { NodeId } from "@coterie/host";
import type { Pair, Plan, Step } from "@coterie/simulation";
import { recordGroup } from "../../src/peers/groups.ts";
import type { Deployment } from "./deployment.ts";

export function withoutKnownFaults<Call extends { readonly op: string }>(plan: Plan<Call>): Plan<Call> {
  if (plan.settings!.meetsKnownFaults) return plan;
  const is = (step: Step<Call>, op: string): boolean => step.do === "call" && step.call.op === op;
  // The backup gets a gap if a sole node fails after it has got peers, and the bucket still lacks its entries.
  const staysAlone = plan.nodes === 1 && plan.steps.some((step) => is(step, "fail the bucket"));
  const steps = plan.steps.filter((step) => !(staysAlone && is(step, "change the members")));
  return { ...plan, steps };
}

/** Whether a node may upload the backup, but has no vote in a service yet. The backup stalls if the cluster cannot grow further. */
export function isHalfGrown(deployment: Deployment): boolean {
  return deployment.nodes.some((id) => {
    const groups = deployment.status(id)?.groups ?? {};
    const services = Object.entries(groups).filter(
      ([name]) => deployment.settings.shards === 1 || !name.startsWith("store"),
    );
    return (
      groups[recordGroup]?.voters.includes(id) && services.some(([, { voters }]) => !voters.includes(id))
    );
  });
}

/** For a minority whose faults last. */
export function avoidKnownFaults(deployment: Deployment, minority: readonly NodeId[]): void {
  const { world, nodes } = deployment;
  const isVerySlow = (pair: Pair): boolean => {
    const { factor, model } = world.network.conditionOf(pair)!;
    const isNarrow = model.bytesPerMs > 0 && model.bytesPerMs < 100;
    return Number.isFinite(factor) && (isNarrow || factor * model.delay.meanMs >= 250);
  };
  for (const id of minority) {
    // A leader behind very slow links is replaced late.
    const isSlow = nodes.some((one) => one !== id && (isVerySlow([id, one]) || isVerySlow([one, id])));
    // A node that starts on a full disk holds up full backups.
    const { full } = world.platter(id);
    if (isSlow || full) deployment.keptDown.add(id);
    if (!isSlow && !(full && !deployment.status(id))) continue;
    deployment.did("avoid a known fault", id);
    world.crash(id);
  }
}
