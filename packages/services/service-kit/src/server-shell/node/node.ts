import { rm } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import { join, posix } from "node:path";
import { createHost, type HostOptions, OutdatedFolderError } from "@coterie/host";
import { PartStack } from "@coterie/host/internal";
import type { Host } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import { OptionError } from "@coterie/options";
import { isDamage } from "@coterie/storage";
import { Marker, openReports } from "../../blocks/index.ts";
import { openCalls, serveGroups } from "./calls.ts";
import { beginsWithMajority } from "./founding.ts";
import { awaitGoodCopy } from "./good-copy.ts";
import type { Group } from "./groups.ts";
import { listenOn } from "./listen.ts";
import { inOperatorWords } from "./operator-words.ts";
import { recovering } from "./recovery.ts";

const discarding: Marker = new Marker("cluster", "discarding");
/** Stays once damaged data was deleted, because other nodes had it. */
const discarded: Marker = new Marker("cluster", "discarded");

export interface NodeOptions {
  readonly host: HostOptions;
  /** The group that every member has, and whose members are the cluster's. */
  readonly group: string;
  /** The folders inside the node's folder whose content the other members have too. Damage in one of them discards all. */
  readonly replicated: readonly string[];
  /** The program that has the commands `recover` and `adopt`, such as `coterie-etcd`. */
  readonly command: string;
  /** Ends the wait for a good copy of damaged data. */
  readonly signal?: AbortSignal | undefined;
}

type OpenLog = (host: Host, options: never) => Promise<object>;

/** A host, its groups, and the parts that run on them. Disposing of it closes the parts in reverse order, and then the host. */
export class RunningNode implements AsyncDisposable {
  readonly host: Host;
  /** The groups that other nodes may ask about. `logs` adds to them. */
  readonly groups: Map<string, Group> = new Map();
  readonly #needsAllFounders: boolean;
  readonly #options: NodeOptions;
  readonly #rpc: Rpc;
  readonly #parts: PartStack = new PartStack();
  #closed: Promise<void> | undefined;

  /**
   * Opens a host, and lets `openParts` open everything else. If that finds damaged data, waits until the other members have a good
   * copy, deletes the node's own, and begins again. Throws the errors of `createHost` and `openParts`, and then nothing stays open.
   */
  static async start(
    options: NodeOptions,
    openParts: (node: RunningNode) => Promise<void>,
  ): Promise<RunningNode> {
    const needsAllFounders = !beginsWithMajority();
    for (let wasDiscarded = false; ;) {
      const node = new RunningNode(await createHost(options.host), options, needsAllFounders);
      const { disk, failed } = node.host;
      try {
        if (await recovering.isSet(disk))
          throw new OptionError(
            `The recovery of this node's folder was interrupted. First run ${options.command} recover again.`,
          );
        if (await discarding.isSet(disk)) await node.#discard();
        await openParts(node);
        return node;
      } catch (error) {
        await using _node = node;
        // The folder is now marked, so the next start catches up.
        if (failed.reason instanceof OutdatedFolderError) continue;
        if (!isDamage(error) || wasDiscarded) throw error;
        await node.#giveUpData(error as Error);
        wasDiscarded = true;
      }
    }
  }

  private constructor(host: Host, options: NodeOptions, needsAllFounders: boolean) {
    host.inOperatorWords = (advice) => inOperatorWords(advice, options.command);
    this.host = host;
    this.#needsAllFounders = needsAllFounders;
    this.#options = options;
    this.#rpc = openCalls(host);
    serveGroups(this.#rpc, this.groups);
  }

  /** Wraps a function such as `createRaft`, so that the node knows the groups that it opens, and says how they begin. */
  logs<Open extends OpenLog>(open: Open): Open {
    return (async (host: Host, options: { readonly group: string; readonly voters?: readonly string[] }) => {
      const founding = await this.founding(options.voters ?? []);
      const group = (await open(host, { ...options, ...founding } as never)) as Group;
      this.groups.set(options.group, group);
      return group;
    }) as OpenLog as Open;
  }

  /** The options with which a group of these founders begins. */
  async founding(
    voters: readonly string[],
  ): Promise<{ voters: readonly string[]; needsAllFounders: boolean }> {
    const joins = voters.join() === this.host.id && !(await this.#mayFoundAlone());
    return { voters: joins ? [] : voters, needsAllFounders: this.#needsAllFounders };
  }

  /** The only founder may have no peers to ask. If its cluster has grown and it has lost its data, it must not begin a second log. */
  async #mayFoundAlone(): Promise<boolean> {
    const { host } = this;
    // A copied or recovered folder has not founded its cluster, but may be its only voter.
    if (this.groups.get(this.#options.group)?.status().voters.join() === host.id) return true;
    return !(await discarded.isSet(host.disk)) && host.beginCluster!();
  }

  /** Closes a part with the node. */
  use<Part extends AsyncDisposable | Disposable>(part: Part): Part {
    return this.#parts.use(part);
  }

  /** Serves HTTP on 127.0.0.1 until the node closes. Resolves with the URL. Throws the system's error if the port is in use. */
  async serve(handler: RequestListener, port: number): Promise<string> {
    const server = createServer(handler);
    this.defer(() => server.close().closeAllConnections());
    return `http://${await listenOn(server, port, "127.0.0.1")}/`;
  }

  defer(close: () => unknown): void {
    this.#parts.defer(close);
  }

  async #giveUpData(damage: Error): Promise<void> {
    const { host } = this;
    const { group, command, signal = new AbortController().signal } = this.#options;
    await this.#closeParts();
    const others = new Set(Object.keys(this.#options.host.peers ?? {}).filter((id) => id !== host.id));
    // A node that has joined later may know the members only from its log.
    using reports = openReports(host, group);
    reports.receive((from) => void others.add(from));
    await awaitGoodCopy(damage, {
      ...{ host, rpc: this.#rpc, group, needsAll: true, recovery: `run ${command} recover`, signal },
      others: () => [...others],
      isAlone: () => others.size === 0,
      warn: (text) => host.warn(text),
    });
    await discarding.set(host.disk);
  }

  async #discard(): Promise<void> {
    const { disk, id } = this.host;
    const { host, replicated } = this.#options;
    for (const folder of replicated) await rm(join(host.directory, folder), { recursive: true, force: true });
    for (const parent of new Set(replicated.map((path) => posix.dirname(path))))
      await disk.syncFolder(parent === "." ? "" : parent);
    await discarded.set(disk);
    await discarding.clear(disk);
    this.host.warn(`Node ${id} has deleted its damaged data, and fetches a good copy from the other nodes.`);
  }

  /** Closes every part even if one of them throws. */
  #closeParts(): Promise<void> {
    this.groups.clear();
    return this.#parts[Symbol.asyncDispose]();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closed ??= this.#closeParts().finally(() => {
      this.#rpc[Symbol.dispose]();
      return this.host[Symbol.asyncDispose]();
    });
    return this.#closed;
  }
}
