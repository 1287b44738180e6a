// How `createHost` tells clusters apart, for other kinds of hosts.
export { ClusterGuard, type ClusterGuardParts } from "./cluster-guard.ts";
export type { ClusterIdentity } from "./cluster-identity.ts";
export { canRead, type DataFormat, formatOf } from "./data-format.ts";
export { type Claim, type Claimant, claim, noteRecovery } from "./folder.ts";

import { ClusterGuard, type ClusterGuardParts } from "./cluster-guard.ts";
import type { ClusterIdentity } from "./cluster-identity.ts";

/** @deprecated Use `ClusterGuard`. */
export class Belonging extends ClusterGuard {}
/** @deprecated Use `ClusterGuardParts`. */
export type BelongingParts = ClusterGuardParts;
/** @deprecated Use `ClusterIdentity`. */
export type Lineage = ClusterIdentity;
