import { checkNode, openLog } from "@coterie/node-kit";
import { checkMiddleware } from "@coterie/node-kit/internal";
import { refuseUnknown, warnOfSetting } from "@coterie/options";
import { connectTo, urlsOf } from "./client/connect.ts";
import type { ClusterHandle } from "./cluster.ts";
import { type ClusterOptions, informing, optionNames } from "./cluster-options.ts";
import { ClusterOptionError } from "./errors.ts";
import { folderKey } from "./local/handles.ts";
import { replaceOnReload } from "./local/reload.ts";
import { type ReloadScope, reloadScope } from "./local/reload-scope.ts";
import { checkServicesOptions } from "./services/options.ts";
import { settingsOf } from "./settings/settings.ts";
import { openFolder } from "./share-folder.ts";

const clientOptions: readonly string[] = [
  "url",
  "token",
  "log",
  "logger",
  "middleware",
  "version",
  "signal",
  "coordination",
  "store",
  "queues",
  "tasks",
];
const nodeVariables = [
  "ID",
  "DATA",
  "CLUSTER",
  "LISTEN",
  "ADVERTISE",
  "SEEDS",
  "FOUNDERS",
  "ZONE",
  "PREFERRED_ZONE",
  "QUOTA",
  "HISTORY_MS",
  "SHARDS",
  "REPLICAS",
  "SECRET",
  "PREVIOUS_SECRET",
  "PEER_CERT",
  "RESTORE",
  "BACKUP_URL",
];

/**
 * Opens the cluster. With `url` or `COTERIE_URL`, this process is a client. Otherwise it runs a node, or shares the node of the
 * process that already uses the data folder. Without options, the node is a cluster of its own, with its data in `data/coterie`.
 * Resolves once the node is a member and has caught up. Until then, it waits for the other nodes without a time limit.
 *
 * Throws `ClusterOptionError`, `ClusterBackupError`, what `createHost` throws, or the signal's reason. If it throws, nothing stays open.
 */
export async function openCluster(options: ClusterOptions = {}): Promise<ClusterHandle> {
  checkNode();
  // The logger also gets the warnings from before there is a node or a client.
  const log = openLog(options?.logger);
  try {
    return await openHandle(options, informing(options, log), reloadScope(openCluster));
  } finally {
    log.close();
  }
}

async function openHandle(
  options: ClusterOptions,
  inform: (line: string) => void,
  scope: ReloadScope | undefined,
): Promise<ClusterHandle> {
  refuseUnknown("openCluster", options, optionNames, ClusterOptionError);
  checkRole(options);
  checkServicesOptions(options);
  checkMiddleware(options.middleware);
  // A test that asks for a node in memory must not reach the cluster of its environment.
  const urls = options.inMemory && options.url === undefined ? [] : urlsOf(options);
  if (urls.length > 0) reportUnused(options, inform);
  const open = (more: ClusterOptions = {}): Promise<ClusterHandle> =>
    urls.length > 0 ? connectTo(urls, { ...options, ...more }) : openFolder({ ...options, ...more });
  const handle = await open();
  const key =
    urls.length > 0
      ? urlKey(urls, options)
      : options.inMemory || options.exclusive
        ? undefined
        : folderKey(settingsOf(options).directory);
  if (key === undefined || scope === undefined) return handle;
  return replaceOnReload(handle, {
    key: key + scope.file,
    edition: scope.edition,
    log: inform,
    openAnother: (signal) => open({ signal }),
  });
}

function checkRole({ thread = false, exclusive = false }: ClusterOptions): void {
  if (typeof exclusive !== "boolean")
    throw new ClusterOptionError(`exclusive must be true or false, not ${String(exclusive)}.`);
  if (typeof thread !== "boolean" && typeof thread !== "string" && !(thread instanceof URL))
    throw new ClusterOptionError(`thread must be true, false, or the path of a file, not ${String(thread)}.`);
}

/** A program that names the address itself may want several independent clients, unless it runs in a development server. */
function urlKey(urls: readonly URL[], { url, token }: ClusterOptions): string | undefined {
  return url === undefined || process.env.NODE_ENV === "development" ? `${urls} ${token}` : undefined;
}

/** A program for nodes must also run as a client, so settings for nodes are no error. */
function reportUnused(options: ClusterOptions, inform: (line: string) => void): void {
  const given = Object.entries(options).filter(
    ([name, value]) => name in optionNames && value !== undefined && value !== false,
  );
  const unused = [
    ...given.map(([name]) => name).filter((name) => !clientOptions.includes(name)),
    ...nodeVariables.map((name) => `COTERIE_${name}`).filter((name) => process.env[name]),
  ];
  if (unused.length === 0) return;
  const cause = options.url === undefined ? "COTERIE_URL" : "The option url";
  const text = `${cause} makes this process a client, so it does not use these settings of a node: ${unused.join(", ")}.`;
  if (options.url === undefined) inform(text);
  else warnOfSetting(text);
}
