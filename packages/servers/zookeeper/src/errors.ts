import { OptionError, shareClass } from "@coterie/options";

/**
 * An option of `createZooKeeper` or a line in `zoo.cfg` is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class ZooKeeperOptionError extends OptionError {
  override readonly code = "ZOOKEEPER_OPTION";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ZooKeeperOptionError,
    "zookeeper.ZooKeeperOptionError",
  );
}

/**
 * Importing from another ZooKeeper ensemble failed. Part of the tree may already have been copied.
 * - May have happened: yes
 * - What to do: Fix the cause named in the message, and run the import again before any clients connect.
 */
export class ZooKeeperImportError extends Error {
  readonly code = "ZOOKEEPER_IMPORT";
  override readonly name = "ZooKeeperImportError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ZooKeeperImportError,
    "zookeeper.ZooKeeperImportError",
  );
}
