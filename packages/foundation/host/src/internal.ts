// For Coterie's own packages. Any release may change these exports.

export { ClusterGuard, type ClusterGuardParts } from "./cluster-guard.ts";
export type { ClusterIdentity } from "./cluster-identity.ts";
export { canRead, formatFloor } from "./data-format.ts";
export { type Claim, type Claimant, claim, noteRecovery } from "./folder.ts";
export { PartStack } from "./part-stack.ts";
export { awaitsUpgrade, takeFolder } from "./take-folder.ts";
