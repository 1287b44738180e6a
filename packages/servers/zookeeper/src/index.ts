export type { Closable } from "@coterie/node-kit";
export { ZooKeeperImportError, ZooKeeperOptionError } from "./errors.ts";
export type { Imported, ImportOptions } from "./import/import-tree.ts";
export { createZooKeeper } from "./node/create-zookeeper.ts";
export type { ZooKeeper } from "./node/server.ts";
export type {
  OpenLog,
  ZooKeeperAdminOptions,
  ZooKeeperLogOptions,
  ZooKeeperOptions,
  ZooKeeperPort,
  ZooKeeperTlsOptions,
} from "./options.ts";
