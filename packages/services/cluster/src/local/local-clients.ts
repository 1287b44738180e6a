import type { Socket } from "node:net";
import { errorText, type Host, withoutContext } from "@coterie/node-kit";
import { frameBytesMax } from "@coterie/service-kit/internal/remote";
import { isDiskFull } from "@coterie/storage/errors";
import type { ClusterNode } from "../node/cluster-node.ts";
import { serveForwarded } from "./forwarding.ts";
import { type Endpoint, listenLocally, type Purpose } from "./local-socket.ts";
import { type Notice, readNotice, removeNotice, writeNotice } from "./notice.ts";
import { socketCarrier } from "./socket-carrier.ts";
import { after } from "./timers.ts";

/** How long a connection waits for a node that is starting. The client then connects again. */
const waitMs = 2_000;
const failedCloseMs = 1_000;
const fullDiskMs = 1_000;

/** Passes the connections from this machine to the node, which may still be starting. */
export class LocalClients implements AsyncDisposable {
  readonly #host: Host;
  readonly #waiting: Map<Socket, Purpose> = new Map();
  #endpoint: (Endpoint & Disposable) | undefined;
  /** The folder that has this node's notice. */
  #directory: string | undefined;
  /** A process that closes removes its notice. So this one is from a process that has died with the folder's lock. */
  #former: Notice | undefined;
  #node: ClusterNode | undefined;
  #writing: Promise<void> = Promise.resolve();
  #hasClients = false;
  #closed: Promise<void> | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  /** The node also runs if it cannot be shared. */
  async listen(): Promise<Endpoint | undefined> {
    this.#endpoint = await listenLocally((socket, purpose) => this.#accept(socket, purpose)).catch(
      this.#warn,
    );
    return this.#endpoint && { address: this.#endpoint.address, keys: this.#endpoint.keys };
  }

  async announce(directory: string, notice: Notice): Promise<void> {
    this.#former = await readNotice(directory);
    this.#directory = directory;
    const write = (isFirst: boolean): void => {
      if (this.#closed) return;
      this.#writing = writeNotice(directory, notice).catch((error: unknown) => {
        if (isFirst) this.#warn(error);
        // An operator needs the notice to delete data.
        if (isDiskFull(error)) after(fullDiskMs, () => write(false));
      });
    };
    write(true);
    await this.#writing;
  }

  readonly #warn = (error: unknown): undefined =>
    void this.#host.warn(`Other processes cannot share node ${this.#host.id}: ${errorText(error)}`);

  serve(node: ClusterNode): void {
    const former = this.#former;
    this.#node = node;
    if (former) withoutContext(() => node.releaseFormerProcess(former.client));
    if (this.#endpoint === undefined) return;
    node.gateway.share(() => void this[Symbol.asyncDispose]());
    this.#host.failed.addEventListener("abort", () => this.#giveWayIfFailed());
    for (const [socket, purpose] of this.#waiting) this.#accept(socket, purpose);
    this.#waiting.clear();
  }

  #accept(socket: Socket, purpose: Purpose): void {
    const node = this.#node;
    this.#hasClients = true;
    this.#giveWayIfFailed();
    if (node === undefined) {
      this.#waiting.set(socket, purpose);
      after(waitMs, () => this.#waiting.delete(socket) && socket.destroy());
    } else if (purpose === "http") void serveForwarded(node, socket);
    else node.gateway.acceptLocal(socketCarrier(socket, frameBytesMax));
  }

  /** A node that has failed would keep the folder from the other processes until its own program reacts. */
  #giveWayIfFailed(): void {
    if (this.#hasClients && this.#host.failed.aborted)
      this.#node?.close({ timeoutMs: failedCloseMs }).catch(() => {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#endpoint?.[Symbol.dispose]();
    for (const socket of this.#waiting.keys()) socket.destroy();
    if (this.#directory !== undefined)
      this.#closed ??= this.#writing.then(() => removeNotice(this.#directory!));
    await this.#closed;
  }
}
