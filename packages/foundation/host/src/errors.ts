import { OptionError, shareClass } from "@coterie/options";

/**
 * The data folder belongs to another node or another cluster.
 * - May have happened: not applicable
 * - What to do: Start the node with the id and cluster name that the data folder was created with, or give the node a separate data folder.
 *   To rename a cluster, call `adoptFolder` for each folder.
 */
export class ForeignFolderError extends Error {
  readonly code = "HOST_FOREIGN_FOLDER";
  override readonly name = "ForeignFolderError";
  constructor(directory: string, found: string, wanted: string) {
    super(
      `${directory} belongs to ${found}, not to ${wanted}. A node must not use another node's data. Correct the id, the cluster name or the folder. If only the cluster's name has changed, keep the data: call adoptFolder(directory, { cluster }) before the start.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ForeignFolderError,
    "host.ForeignFolderError",
  );
}

/**
 * The node has reached the maximum number of starts for one data folder.
 * - May have happened: not applicable
 * - What to do: Remove the node from its groups, then add it again with an empty data folder.
 */
export class WornFolderError extends Error {
  readonly code = "HOST_FOLDER_WORN";
  override readonly name = "WornFolderError";
  constructor(directory: string, starts: number) {
    super(
      `A node has started ${starts} times on ${directory}, and cannot start more often. Remove the node from its groups, and add it again with an empty folder.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(WornFolderError, "host.WornFolderError");
}

/**
 * An option of `createHost` is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class HostOptionError extends OptionError {
  override readonly code = "HOST_OPTION";
  override readonly name = "HostOptionError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    HostOptionError,
    "host.HostOptionError",
  );
}

/**
 * The data folder has gone back to an earlier state, for example with a snapshot of a virtual machine. Another node has noticed
 * this, and the node has stopped. `openCluster` starts again by itself if this happens during its start.
 * - May have happened: not applicable
 * - What to do: Start the node again. It then catches up, and does not vote until the other voters have confirmed it.
 */
export class OutdatedFolderError extends Error {
  readonly code = "HOST_FOLDER_OUTDATED";
  override readonly name = "OutdatedFolderError";
  constructor(directory: string, peer: string) {
    super(
      `The folder ${directory} has gone back to an earlier state: ${peer} knows of a later start of this node. At its next start, the node catches up before it votes again.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    OutdatedFolderError,
    "host.OutdatedFolderError",
  );
}
