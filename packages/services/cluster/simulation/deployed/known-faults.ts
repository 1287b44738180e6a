// Keeps a minority whose faults last out of the known issues.
import type { NodeId } from "@coterie/host";
import type { Pair } from "@coterie/simulation";
import type { Deployment } from "./deployment.ts";

export function avoidKnownFaults(deployment: Deployment, minority: readonly NodeId[]): void {
  const { world, nodes } = deployment;
  if (minority.length === 0) return;
  // A client stays with a node that is merely slow.
  deployment.avoided = minority;
  for (const id of ["web", "worker"]) world.on(id, ({ cutConnections }) => cutConnections?.());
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
