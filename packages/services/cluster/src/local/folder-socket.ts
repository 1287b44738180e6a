// The socket on which a node serves the other processes of its machine. The socket itself is not in the data folder: the folder's
// path may be too long or its file system unfit, and a socket stops programs that copy the folder. A small file tells its address.
// Any user can reach that address, so both ends prove with a key that they can read the file.
import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { chmod, chown, readFile, rm, stat, writeFile } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { type Carrier, frameBytesMax } from "@coterie/service-kit/remote";
import type { SharedSettings } from "./shared-settings.ts";
import { socketCarrier } from "./socket-carrier.ts";
import { after } from "./timers.ts";

type Address = { readonly path: string } | { readonly host: string; readonly port: number };

/** The content of the file `host/local`. */
interface Notice {
  /** A copy of the folder has the file too, but must not lead to this node. */
  readonly folder: string;
  readonly address: Address;
  readonly clientKey: string;
  readonly nodeKey: string;
  readonly settings: SharedSettings;
}

/** How long the other end may take to send its key. */
const greetingMs = 5_000;
const resultBytesMax = 2 ** 30;

const noticePath = (directory: string): string => join(directory, "host/local");
const randomText = (): string => randomBytes(16).toString("hex");

/** The inode of the lock file identifies the folder under any of its paths. */
async function folderIdOf(directory: string): Promise<string> {
  const { dev, ino } = await stat(join(directory, "host/lock"), { bigint: true });
  return `${dev}/${ino}`;
}

/** An address that disappears with its process. */
function newAddress(): Address {
  if (process.platform === "linux") return { path: `\0coterie-local-${randomText()}` };
  if (process.platform === "win32") return { path: `\\\\.\\pipe\\coterie-${randomText()}` };
  return { host: "127.0.0.1", port: 0 };
}

/** Whether the other end begins with this key. Leaves the socket paused, or destroys it. */
function receivesKey(socket: Socket, key: string): Promise<boolean> {
  socket.on("error", () => {});
  const cancel = after(greetingMs, () => socket.destroy());
  let received: Buffer = Buffer.alloc(0);
  return new Promise<boolean>((resolve) => {
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      if (received.length < key.length) return;
      socket.off("data", onData).pause();
      if (received.length === key.length && timingSafeEqual(received, Buffer.from(key))) resolve(true);
      else socket.destroy();
    };
    socket.on("data", onData).once("close", () => resolve(false));
  }).finally(cancel);
}

/** Only those who may write to the folder can read the file. */
async function writeNotice(directory: string, notice: Notice): Promise<void> {
  const path = noticePath(directory);
  const { uid, gid, mode } = await stat(join(directory, "host"));
  await rm(path, { force: true });
  await writeFile(path, JSON.stringify(notice), { mode: 0o600, flag: "wx" });
  // Only root can give a file away, and some file systems have no owners.
  await chown(path, process.getuid?.() === 0 ? uid : -1, gid)
    .then(() => chmod(path, 0o600 | ((mode & 0o022) << 1)))
    .catch(() => {});
}

/** Listens without keeping the process running. The caller must hold the folder's lock. Throws errors of the system. */
export async function listenOnFolder(
  directory: string,
  settings: SharedSettings,
  accept: (carrier: Carrier) => void,
): Promise<AsyncDisposable> {
  const [clientKey, nodeKey] = [randomText(), randomText()];
  const server = createServer({ noDelay: true }, async (socket) => {
    if (!(await receivesKey(socket.unref(), clientKey))) return;
    socket.write(nodeKey);
    accept(socketCarrier(socket, frameBytesMax));
  }).unref();
  // If a connection cannot be accepted, for instance without a free file descriptor, the client tries again.
  server.on("error", () => {});
  const close = async (): Promise<void> => {
    server.close();
    await rm(noticePath(directory), { force: true }).catch(() => {});
  };
  try {
    const wanted = newAddress();
    // Exclusive, because the primary of `node:cluster` would otherwise own the socket.
    await once(server.listen({ ...wanted, exclusive: true }), "listening");
    const address = "path" in wanted ? wanted : { ...wanted, port: (server.address() as AddressInfo).port };
    await writeNotice(directory, {
      folder: await folderIdOf(directory),
      address,
      clientKey,
      nodeKey,
      settings,
    });
  } catch (error) {
    await close();
    throw error;
  }
  return { [Symbol.asyncDispose]: close };
}

/** A connection to the process that runs the node of a folder. It does not keep this process running. */
export interface Owner {
  readonly carrier: Carrier;
  readonly settings: SharedSettings;
}

/** Resolves with undefined if no process answers. */
export async function connectToFolder(directory: string, signal?: AbortSignal): Promise<Owner | undefined> {
  let socket: Socket | undefined;
  const giveUp = (): void => void socket?.destroy();
  signal?.addEventListener("abort", giveUp);
  try {
    const notice = JSON.parse(await readFile(noticePath(directory), "utf8")) as Notice;
    if (notice.folder !== (await folderIdOf(directory)) || signal?.aborted) return undefined;
    const { address, clientKey, nodeKey, settings } = notice;
    socket = connect({ ...address, noDelay: true }).unref();
    const answered = receivesKey(socket, nodeKey);
    socket.write(clientKey);
    return (await answered) ? { carrier: socketCarrier(socket, resultBytesMax), settings } : undefined;
  } catch {
    // The file is missing, half written, or not for this user.
    giveUp();
    return undefined;
  } finally {
    signal?.removeEventListener("abort", giveUp);
  }
}
