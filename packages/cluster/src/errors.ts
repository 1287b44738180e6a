import { OptionError } from "@coterie/host";

/** An option or an environment variable of `openCluster` is invalid. */
export class ClusterOptionError extends OptionError {
  override readonly code = "CLUSTER_OPTION";
  override readonly name = "ClusterOptionError";
}

/** The cluster cannot remove this node, or make it the leader. Nothing was changed. */
export class ClusterMemberError extends Error {
  readonly code = "CLUSTER_MEMBER";
  override readonly name = "ClusterMemberError";
}

/** A file is not a complete backup, or this node cannot restore it. */
export class ClusterBackupError extends Error {
  readonly code = "CLUSTER_BACKUP";
  override readonly name = "ClusterBackupError";
}
