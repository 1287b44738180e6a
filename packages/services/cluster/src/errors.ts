import { OptionError, shareClass } from "@coterie/options";

/**
 * An option, an environment variable or an argument passed to the cluster is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class ClusterOptionError extends OptionError {
  override readonly code = "CLUSTER_OPTION";
  override readonly name = "ClusterOptionError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ClusterOptionError,
    "cluster.ClusterOptionError",
  );
}

/**
 * The cluster cannot remove the specified node or make that node the leader. A failed `remove` changes nothing, but a
 * failed `transferLeadership` may already have changed the leader of some groups.
 * - May have happened: yes
 * - What to do: Check the node's id and role in `cluster.status()`. If the node holds the only copy of the data, start
 *   another node before you remove it.
 */
export class ClusterMemberError extends Error {
  readonly code = "CLUSTER_MEMBER";
  override readonly name = "ClusterMemberError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ClusterMemberError,
    "cluster.ClusterMemberError",
  );
}

/**
 * The backup is incomplete or damaged, its bucket has failed, its key is wrong, or this node cannot restore it or is behind it.
 * - May have happened: not applicable
 * - What to do: Restore an intact backup on a node that has an empty data folder and cannot reach a running cluster. After a
 *   failed `close`, keep the folder, and start the node again so that it uploads its last writes.
 */
export class ClusterBackupError extends Error {
  readonly code = "CLUSTER_BACKUP";
  override readonly name = "ClusterBackupError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ClusterBackupError,
    "cluster.ClusterBackupError",
  );
}
