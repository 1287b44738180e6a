import type { Coordination } from "@coterie/coordination";
import { remoteCoordination } from "@coterie/coordination/remote";
import type { DocumentServer } from "@coterie/crdt-sync";
import type { Membership } from "@coterie/gossip";
import { type Deadline, Events, type Host, type NodeId, StoppedError, type Wait } from "@coterie/host";
import type { Definitions, Objects } from "@coterie/objects";
import { remoteObjects } from "@coterie/objects/remote";
import type { Queues } from "@coterie/queue";
import { remoteQueues } from "@coterie/queue/remote";
import type { Link } from "@coterie/service-kit/remote";
import type { Store } from "@coterie/store";
import { remoteStore } from "@coterie/store/remote";
import { createTasks, type Tasks } from "@coterie/tasks";
import type {
  ClusterEvents,
  ClusterHandle,
  ClusterObjectsOptions,
  ClusterServices,
  ClusterStatus,
  NodeReport,
  ReadyOptions,
  TransferOptions,
} from "../cluster.ts";
import { ClusterObjects } from "../cluster-objects.ts";
import { remoteTokens, type Tokens } from "../gateway/tokens.ts";
import { closeServices, deadlineOf, defaultWaitMs, openServices, timeToClose } from "../handle.ts";
import type { ServicesOptions } from "../node/services.ts";
import { onlyOnNodes } from "./client-host.ts";

type RemoteName = "coordination" | "store" | "queues";

/** The services of a cluster, through a link to one of its nodes. */
export class ClusterClient implements ClusterHandle {
  readonly host: Host;
  readonly tokens: Tokens;
  readonly #link: Link;
  readonly #options: ServicesOptions;
  readonly #services: { -readonly [Name in RemoteName]?: ClusterServices[Name] } = {};
  readonly #objects: ClusterObjects;
  readonly #events: Events<ClusterEvents> = new Events();
  #tasks: Tasks | undefined;
  #closed: Promise<void> | undefined;

  /** The link must have connected, so that the host has its id. */
  constructor(host: Host, link: Link, options: ServicesOptions) {
    this.host = host;
    this.tokens = remoteTokens(link);
    this.#link = link;
    this.#options = options;
    this.#objects = new ClusterObjects((...args) => remoteObjects(host, link, ...args));
  }

  #begin(wait: Wait, defaultMs: number = defaultWaitMs): Deadline {
    const deadline = deadlineOf(this.host.clock, wait, defaultMs);
    if (this.#closed) throw new StoppedError("The client was closed.");
    this.host.failed.throwIfAborted();
    return deadline;
  }

  /** The gateway opens a service at the first call of a method. That may take longer than a call may, so the client waits here. */
  async #service<Name extends RemoteName>(
    name: Name,
    wait: Wait,
    create: () => ClusterServices[Name],
  ): Promise<ClusterServices[Name]> {
    const deadline = this.#begin(wait);
    if (this.#services[name] === undefined) await this.#link.call("cluster.open", name, deadline.rest());
    this.#begin({});
    const services = this.#services as Partial<ClusterServices>;
    services[name] ??= create();
    return services[name] as ClusterServices[Name];
  }

  coordination(wait: Wait = {}): Promise<Coordination> {
    return this.#service("coordination", wait, () =>
      remoteCoordination(this.host, this.#link, this.#options.coordination),
    );
  }

  store(wait: Wait = {}): Promise<Store> {
    return this.#service("store", wait, () => remoteStore(this.host, this.#link, this.#options.store));
  }

  queues(wait: Wait = {}): Promise<Queues> {
    return this.#service("queues", wait, () => remoteQueues(this.host, this.#link, this.#options.queues));
  }

  async tasks(wait: Wait = {}): Promise<Tasks> {
    const queues = await this.queues(wait);
    this.#begin({});
    this.#tasks ??= createTasks(this.host, queues, this.#options.tasks);
    return this.#tasks;
  }

  async objects<Types extends Definitions>(
    definitions: Types,
    options: ClusterObjectsOptions = {},
  ): Promise<Objects<Types>> {
    const store = await this.store({ signal: options.signal, timeoutMs: options.timeoutMs });
    this.#begin({});
    return this.#objects.open(store, definitions, options);
  }

  services<Name extends keyof ClusterServices>(
    names: readonly Name[],
    wait: Wait = {},
  ): Promise<Pick<ClusterServices, Name>> {
    return openServices(this, names, wait);
  }

  async ready({ allVoters: _, ...wait }: ReadyOptions = {}): Promise<void> {
    await this.#link.call("cluster.barrier", null, this.#begin(wait).rest());
  }

  get membership(): Membership {
    throw onlyOnNodes("membership");
  }

  documents(): Promise<DocumentServer> {
    return Promise.reject(onlyOnNodes("documents"));
  }

  status(): ClusterStatus {
    throw onlyOnNodes("status");
  }

  reports(_wait?: Wait): Promise<ReadonlyMap<NodeId, NodeReport>> {
    return Promise.reject(onlyOnNodes("reports"));
  }

  leave(_wait?: Wait): Promise<void> {
    return Promise.reject(onlyOnNodes("leave"));
  }

  remove(_id: NodeId, _wait?: Wait): Promise<void> {
    return Promise.reject(onlyOnNodes("remove"));
  }

  transferLeadership(_options?: TransferOptions): Promise<void> {
    return Promise.reject(onlyOnNodes("transferLeadership"));
  }

  backup(_wait?: Wait): AsyncIterable<Uint8Array> {
    throw onlyOnNodes("backup");
  }

  upgrade(): boolean {
    throw onlyOnNodes("upgrade");
  }

  metrics(): Readonly<Record<string, number>> {
    return this.host.metrics?.() ?? {};
  }

  prometheus(): string {
    throw onlyOnNodes("prometheus");
  }

  on<Name extends keyof ClusterEvents>(
    name: Name,
    listener: (event: ClusterEvents[Name]) => void,
  ): () => void {
    return this.#events.on(name, listener);
  }

  async close(wait: Wait = {}): Promise<void> {
    const deadline = timeToClose(this.host.clock, wait, this.#objects);
    this.#closed ??= this.#close(deadline, wait.signal);
    return this.#closed;
  }

  async #close(deadline: Deadline, signal: AbortSignal | undefined): Promise<void> {
    const { queues } = this.#services;
    const release = this.#link.hold();
    try {
      await closeServices(this.host, deadline, signal, {
        tasks: this.#tasks,
        objects: this.#objects,
        closeQueues: async (wait) => queues?.close(wait),
        closeOthers: () =>
          Promise.all(Object.values(this.#services).map((one) => one[Symbol.asyncDispose]())),
      });
    } finally {
      release();
      this.#link[Symbol.dispose]();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
