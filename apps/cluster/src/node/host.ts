import type { Disk, HostOptions } from "@coterie/host";
import { readKeys } from "../keys/keyring.ts";
import { chooseSockets } from "../sockets.ts";
import type { NodeSettings } from "./settings.ts";

/**
 * The options of the node's host. Without keys, links are neither encrypted nor authenticated. `synced` receives the duration of each
 * disk sync in seconds, including the time spent waiting for writes.
 */
export async function hostOptionsOf(
  settings: NodeSettings,
  synced: (seconds: number) => void,
): Promise<HostOptions> {
  const { id, cluster, listen, directory, advertise, insecure, peers, keys } = settings;
  const security = keys === undefined ? undefined : await readKeys(keys, id);
  const sockets = await chooseSockets(settings.sockets, (text) =>
    process.emitWarning(text, "CoterieWarning"),
  );
  return {
    id,
    cluster,
    listen,
    directory,
    peers: Object.fromEntries(peers),
    disk: (files) => measured(files, synced),
    transport: {
      insecure,
      sockets,
      ...(advertise !== undefined && { advertise }),
      ...(security && { security }),
    },
  };
}

function measured(disk: Disk, synced: (seconds: number) => void): Disk {
  const open = disk.open.bind(disk);
  disk.open = async (path, options) => {
    const file = await open(path, options);
    const sync = file.sync.bind(file);
    file.sync = async () => {
      const began = performance.now();
      await sync();
      synced((performance.now() - began) / 1000);
    };
    return file;
  };
  return disk;
}
