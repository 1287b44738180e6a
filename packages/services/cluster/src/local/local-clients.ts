import { errorText, type Host } from "@coterie/host";
import type { Carrier } from "@coterie/service-kit/remote";
import type { ClusterNode } from "../node/cluster-node.ts";
import { listenOnFolder } from "./folder-socket.ts";
import type { SharedSettings } from "./shared-settings.ts";
import { after } from "./timers.ts";

/** How long a connection waits for a node that is starting. The client then connects again. */
const waitMs = 2_000;
const failedCloseMs = 1_000;

/** Passes the connections of the folder's other processes to the node, which may still be starting. */
export class LocalClients implements AsyncDisposable {
  readonly #host: Host;
  readonly #waiting: Set<Carrier> = new Set();
  #socket: AsyncDisposable | undefined;
  #node: ClusterNode | undefined;
  #hasClients = false;
  #closed: PromiseLike<void> | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  /** The node also runs if it cannot be shared, for instance on a full disk. */
  async listen(directory: string, settings: SharedSettings): Promise<void> {
    try {
      this.#socket = await listenOnFolder(directory, settings, (carrier) => this.#accept(carrier));
    } catch (error) {
      this.#host.warn?.(`Other processes cannot share node ${this.#host.id}: ${errorText(error)}`);
    }
  }

  serve(node: ClusterNode): void {
    this.#node = node;
    node.share(() => void this[Symbol.asyncDispose]());
    this.#host.failed.addEventListener("abort", () => this.#giveWayIfFailed());
    for (const carrier of this.#waiting) this.#accept(carrier);
    this.#waiting.clear();
  }

  #accept(carrier: Carrier): void {
    this.#hasClients = true;
    this.#giveWayIfFailed();
    if (this.#node) return this.#node.acceptLocal(carrier);
    this.#waiting.add(carrier);
    after(waitMs, () => this.#waiting.delete(carrier) && carrier.close());
  }

  /** A node that has failed would keep the folder from the other processes until its own program reacts. */
  #giveWayIfFailed(): void {
    if (this.#hasClients && this.#host.failed.aborted)
      this.#node?.close({ timeoutMs: failedCloseMs }).catch(() => {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed ??= this.#socket?.[Symbol.asyncDispose]();
    for (const carrier of this.#waiting) carrier.close();
    await this.#closed;
  }
}
