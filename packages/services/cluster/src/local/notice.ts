// The file `host/local`, in which the process that has a data folder tells the others how to reach its node. The socket itself is
// not in the folder: the folder's path may be too long or its file system unfit, and a socket stops programs that copy the folder.
// The calls are synchronous, like those of the folder's lock, so that a takeover does not wait for Node's thread pool.
import { chmodSync, chownSync, readFileSync, statSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Carrier, protocolVersion } from "@coterie/service-kit/internal/remote";
import { connectLocally, type Endpoint } from "./local-socket.ts";
import type { SharedSettings } from "./shared-settings.ts";
import { socketCarrier } from "./socket-carrier.ts";

export interface Notice {
  /** Missing if the node is exclusive. */
  readonly endpoint: Endpoint | undefined;
  readonly settings: SharedSettings;
  /** The id of the client through which the process uses its own node, if it has one. */
  readonly client: string | undefined;
}

interface StoredNotice extends Notice {
  readonly folder: string;
  /** Missing if a process of 1.x has written the file. */
  readonly protocolVersion?: number;
}

const resultBytesMax = 2 ** 30;

const pathIn = (directory: string): string => join(directory, "host/local");

/** A copy of the folder has the notice too, but another lock file. */
function folderIdOf(directory: string): string {
  const { dev, ino } = statSync(join(directory, "host/lock"), { bigint: true });
  return `${dev}/${ino}`;
}

/** Only those who may write to the folder can read the file. The caller must hold the folder's lock. */
export async function writeNotice(directory: string, notice: Notice): Promise<void> {
  const path = pathIn(directory);
  const { uid, gid, mode } = statSync(join(directory, "host"));
  await removeNotice(directory);
  writeFileSync(path, JSON.stringify({ folder: folderIdOf(directory), protocolVersion, ...notice }), {
    mode: 0o600,
    flag: "wx",
  });
  try {
    chownSync(path, process.getuid?.() === 0 ? uid : -1, gid);
    chmodSync(path, 0o600 | ((mode & 0o022) << 1));
  } catch {
    // Only root can give a file away, and some file systems have no owners.
  }
}

export async function removeNotice(directory: string): Promise<void> {
  try {
    unlinkSync(pathIn(directory));
  } catch {
    // A notice that stays leads to a socket at which no process answers.
  }
}

/** Resolves with undefined if the file is missing, half written, copied, or not for this user. */
export async function readNotice(directory: string): Promise<StoredNotice | undefined> {
  try {
    const notice = JSON.parse(readFileSync(pathIn(directory), "utf8")) as StoredNotice;
    return notice.folder === folderIdOf(directory) ? notice : undefined;
  } catch {
    return undefined;
  }
}

/** A connection to the process that runs the node of a folder. */
export interface Owner {
  readonly carrier: Carrier;
  readonly endpoint: Endpoint;
  readonly settings: SharedSettings;
}

/** Resolves with undefined if no process answers, or if it runs 1.x. */
export async function connectToOwner(directory: string, signal?: AbortSignal): Promise<Owner | undefined> {
  const notice = await readNotice(directory);
  if (notice?.protocolVersion === undefined) return undefined;
  const { endpoint, settings } = notice;
  // A damaged file may have an invalid address.
  const socket = endpoint && (await connectLocally(endpoint, "calls", signal).catch(() => undefined));
  return socket && settings && { carrier: socketCarrier(socket, resultBytesMax), endpoint, settings };
}
