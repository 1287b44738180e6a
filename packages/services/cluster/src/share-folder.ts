import { randomBytes } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { resolve } from "node:path";
import type { Duplex } from "node:stream";
import { folderOwner } from "@coterie/host";
import { awaitsUpgrade } from "@coterie/host/internal";
import { errorText, StoppedError, sleep, systemClock } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Carrier, Link } from "@coterie/service-kit/internal/remote";
import { isConnectRequest } from "@coterie/service-kit/internal/sockets";
import { FolderInUseError } from "@coterie/storage";
import { isDiskFull } from "@coterie/storage/errors";
import { createLink } from "./client/client-host.ts";
import { openClient } from "./client/connect.ts";
import type { LocalNode } from "./client/node-view.ts";
import type { ClusterHandle } from "./cluster.ts";
import type { ClusterOptions } from "./cluster-options.ts";
import { forwardUpgrade } from "./local/forwarding.ts";
import { nodeInThisThread, noteNode } from "./local/handles.ts";
import type { Endpoint } from "./local/local-socket.ts";
import { connectToOwner, type Owner } from "./local/notice.ts";
import { type OwnNode, ownNode } from "./local/own-node.ts";
import {
  demandSameNode,
  hasTokens,
  missingForTakeover,
  optionsForTakeover,
} from "./local/shared-settings.ts";
import { keepRunning } from "./local/timers.ts";
import { prometheusText } from "./metrics/prometheus.ts";
import { type NodeMode, openNode } from "./node/open-node.ts";
import { settingsOf } from "./settings/settings.ts";
import { startThread, threadOptions } from "./thread/start-thread.ts";
import { localAccess } from "./tokens/token-keeper.ts";

/** How long a start waits for a process that has the folder, but does not answer. A reload of pm2 takes less. */
const patienceMs = 15_000;
/** A loop tries this often at first, and slows down to the second value. */
const retryMs = { min: 25, max: 250 };

const isInUse = (error: unknown): boolean =>
  (error as FolderInUseError | undefined)?.code === "HOST_FOLDER_IN_USE";
const clientId = (name: string): string => `${localAccess.name}.${name}`;
const pauseAfter = (waitedMs: number): number => Math.min(retryMs.max, retryMs.min + waitedMs / 20);

/** Waits while the disk has no room for the start. */
async function startNode(options: ClusterOptions, directory: string, mode: NodeMode): Promise<OwnNode> {
  const clock = systemClock();
  for (let isFirst = true; ; isFirst = false) {
    const began = clock.now();
    try {
      return await tryStart(options, directory, mode);
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      const text = `The disk of ${directory} is full. The node starts once there is room: ${errorText(error)}`;
      if (isFirst) emitWarning(text);
      // An attempt that restores a backup is expensive.
      await sleep(clock, 1_000 + 2 * (clock.now() - began), options.signal);
    }
  }
}

async function tryStart(options: ClusterOptions, directory: string, mode: NodeMode): Promise<OwnNode> {
  if (options.thread) return startThread(options, directory, mode);
  const handle = await openNode(options, mode);
  if (!options.inMemory && !options.exclusive) handle.gateway.share(noteNode(directory, handle));
  return ownNode(handle);
}

/** Runs the node of the data folder, or becomes a client of the process that does. Throws like `openCluster`. */
export async function openFolder(options: ClusterOptions): Promise<ClusterHandle> {
  const directory = resolve(settingsOf(options).directory);
  // Also in a process that does not get the folder now.
  if (options.thread) threadOptions(options);
  // While a start waits, neither its sockets nor its link keep the process running.
  const release = keepRunning();
  try {
    const name = randomBytes(10).toString("hex");
    const client = options.thread ? clientId(name) : undefined;
    const found = await connectOrStart(options, directory, { keepAlive: true, client });
    if ("handle" in found && found.handle) return found.handle;
    const shared = new SharedNode({ ...options, directory }, directory, name, found);
    // Like a node, the client waits for the cluster without a time limit.
    return await openClient(shared.link, { ...options, timeoutMs: Infinity }, shared).catch(async (error) => {
      await shared.close({});
      throw error;
    });
  } finally {
    release();
  }
}

async function connectOrStart(
  options: ClusterOptions,
  directory: string,
  mode: NodeMode,
): Promise<Owner | OwnNode> {
  if (options.inMemory || options.exclusive) return startNode(options, directory, mode);
  const clock = systemClock();
  /** When the folder was first found in use. The first attempt itself may take long. */
  let since: number | undefined;
  for (; ; await sleep(clock, pauseAfter(clock.now() - since), options.signal)) {
    const owner = await connectToOwner(directory, options.signal);
    try {
      if (owner === undefined) return await startNode(options, directory, mode);
      demandSameNode(directory, options, owner.settings);
      return owner;
    } catch (error) {
      owner?.carrier.close();
      if (owner || !isInUse(error)) throw error;
      since ??= clock.now();
      if (clock.now() - since < patienceMs) continue;
      // That error names the upgrade.
      if (await awaitsUpgrade(directory)) throw error;
      const message = `${directory} is in use by another process, which has not shared its node within ${patienceMs / 1_000} s. That process may hang, have the option exclusive, or belong to another user or container. Stop it, or connect to it with COTERIE_URL.`;
      throw Object.assign(new FolderInUseError(directory, { cause: error }), { message });
    }
  }
}

/** Connects a client to the node of its folder. Whenever no process runs that node, this process tries to. */
class SharedNode implements LocalNode {
  readonly link: Link;
  readonly hasTokens: boolean;
  readonly #client: string;
  readonly #options: ClusterOptions;
  readonly #directory: string;
  #unused: Carrier | undefined;
  /** The other process that ran the node last. */
  #former: Owner | undefined;
  #own: OwnNode | undefined;
  #starting: Promise<void> | undefined;
  isRemoved = false;
  readonly prometheus: LocalNode["prometheus"] = prometheusText;

  constructor(options: ClusterOptions, directory: string, name: string, found: Owner | OwnNode) {
    this.link = createLink((signal) => this.#dial(signal), { name, isLocal: true });
    this.#client = clientId(name);
    this.#options = options;
    this.hasTokens = hasTokens(options);
    this.#directory = directory;
    if ("carrier" in found) [this.#unused, this.#former] = [found.carrier, found];
    else this.#adopt(found);
  }

  get handle(): ClusterHandle | undefined {
    return this.#former && nodeInThisThread(this.#directory);
  }

  get advice(): string {
    if (this.#options.thread) return "The node runs in another thread. Remove the option thread.";
    return `This handle shares the node of ${this.#directory}, which another call of openCluster has opened first. Either run this code in a single process and start that process first, or give each process its own folder (COTERIE_DATA) and join them with COTERIE_SEEDS.`;
  }

  /** A script that has taken over may lack the tokens of this process, and would refuse their clients for good. */
  get #endpoint(): Endpoint | undefined {
    if (this.link.stopped.aborted) return undefined;
    if (this.#own) return this.#own.endpoint;
    return this.#former?.settings.hasTokens || !this.hasTokens ? this.#former?.endpoint : undefined;
  }

  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): boolean {
    if (this.#own?.handle) return this.#own.handle.upgrade(request, socket, head);
    if (!isConnectRequest(request)) return false;
    void forwardUpgrade(this.#endpoint, request, socket, head);
    return true;
  }

  #adopt(own: OwnNode): void {
    this.#own = own;
    const fail = (): void => {
      this.link.stop(own.failed.reason);
      own.close({ timeoutMs: 1_000 }).catch(() => {});
    };
    if (own.failed.aborted) fail();
    else own.failed.addEventListener("abort", fail);
  }

  async #dial(late: AbortSignal): Promise<Carrier> {
    const { clock, stopped } = this.link;
    const unused = this.#unused;
    this.#unused = undefined;
    if (unused) return unused;
    for (const since = clock.now(); ; await sleep(clock, pauseAfter(clock.now() - since), late)) {
      stopped.throwIfAborted();
      if (this.#own) return this.#own.connect();
      if (this.#starting) continue;
      const owner = await connectToOwner(this.#directory, late);
      if (owner) {
        this.#former = owner;
        return owner.carrier;
      }
      // A node that has left would join again.
      if (this.isRemoved || stopped.aborted) continue;
      const { settings } = this.#former!;
      const missing = missingForTakeover(this.#options, settings);
      if (missing !== undefined)
        throw new Error(`no process runs the node, and this process cannot, because it lacks ${missing}`);
      this.#starting ??= this.#takeOver(optionsForTakeover(this.#options, settings)).finally(() => {
        this.#starting = undefined;
      });
    }
  }

  /** The node does not keep the process running, so a script that has taken over still ends. */
  async #takeOver(options: ClusterOptions): Promise<void> {
    const directory = this.#directory;
    try {
      if ((await folderOwner(directory)) === undefined) throw new Error("its data is gone");
      this.#adopt(
        await startNode({ ...options, signal: this.link.stopped }, directory, {
          keepAlive: false,
          client: this.#client,
        }),
      );
    } catch (cause) {
      if (isInUse(cause)) return;
      const message = `This process could not take over the node of ${directory}: ${errorText(cause)}`;
      this.link.stop(new StoppedError(message, { cause }));
    }
  }

  /** Call it after the link has stopped. */
  async close(wait: Wait): Promise<void> {
    const release = keepRunning();
    try {
      this.#unused?.close();
      await this.#starting;
      await this.#own?.close(wait);
    } finally {
      release();
    }
  }
}
