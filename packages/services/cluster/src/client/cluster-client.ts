import type { Coordination } from "@coterie/coordination";
import type { DocumentOpener, DocumentServer } from "@coterie/crdt-sync";
import type { Membership } from "@coterie/gossip";
import { type Deadline, endsWithin, type Host, StoppedError } from "@coterie/node-kit";
import { MetricsText } from "@coterie/node-kit/internal";
import type { Definitions, Objects } from "@coterie/objects";
import { reachJobs } from "@coterie/objects/internal";
import { remoteObjects } from "@coterie/objects/internal/remote";
import type { NodeId, Wait } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import { Link } from "@coterie/service-kit/internal/remote";
import type { Store } from "@coterie/store";
import type { StoreNode } from "@coterie/store/internal";
import type { TasksHandle } from "@coterie/tasks";
import { remoteTasks } from "@coterie/tasks/internal/remote";
import type {
  ClusterEvents,
  ClusterHandle,
  ClusterObjectsOptions,
  ClusterServices,
  ClusterStatus,
  NodeReport,
  ReadyOptions,
  ServiceName,
  TransferOptions,
} from "../cluster.ts";
import { ClusterObjects } from "../cluster-objects.ts";
import type { Operated } from "../gateway/operator-methods.ts";
import {
  closeServices,
  deadlineOf,
  defaultWaitMs,
  finishBeforeLeaving,
  leaveMs,
  openServices,
  timeToClose,
} from "../handle.ts";
import { forwardingHandler } from "../http/forward.ts";
import type { HttpHandler } from "../http/handler.ts";
import { OpenRequests } from "../http/open-requests.ts";
import { type UpgradeHandler, upgradeHandler } from "../http/upgrade-handler.ts";
import { type Inspector, remoteInspector } from "../inspector.ts";
import { workerCounters } from "../metrics/worker-counters.ts";
import type { MetricsHistory, MetricsHistoryOptions } from "../metrics-history.ts";
import type { ClientDescription } from "../services/description.ts";
import { clientServices } from "../services/on-clients.ts";
import type { ServicesOptions } from "../services/options.ts";
import { checkOpening, checkReady } from "../services/options.ts";
import { remoteTokens, type Tokens } from "../tokens/tokens.ts";
import { onlyOnNodes } from "./client-host.ts";
import { clusterErrors, type LocalNode, type NodeView, remoteBackup } from "./node-view.ts";

/** The time for a round trip. */
const answerMs = 2_000;
/** A node in this process gets at least this time to pass on its leaderships. */
const nodeCloseMs = 1_500;

/** The services of a cluster, through a link to one of its nodes. */
export class ClusterClient implements ClusterHandle {
  readonly host: Host;
  readonly tokens: Tokens;
  readonly inspector: Inspector;
  readonly handle: HttpHandler;
  /** A client with a URL serves no other clients, and leaves their requests to the application. */
  readonly upgrade: UpgradeHandler = upgradeHandler((...offer) => this.#local?.upgrade(...offer) ?? false);
  readonly #link: Link;
  readonly #options: ServicesOptions;
  readonly #serviceList: readonly ClientDescription[];
  readonly #services: Map<ClientDescription, AsyncDisposable> = new Map();
  readonly #objects: ClusterObjects;
  readonly #view: NodeView;
  readonly #local: LocalNode | undefined;
  readonly #requests: OpenRequests = new OpenRequests();
  #tasks: TasksHandle | undefined;
  #backups = 0;
  #closed: Promise<void> | undefined;

  /** The link must have connected, so that the host has its id. */
  constructor(
    host: Host,
    link: Link,
    options: ServicesOptions,
    view: NodeView,
    local?: LocalNode,
    serviceList: readonly ClientDescription[] = clientServices,
  ) {
    this.#serviceList = serviceList;
    this.#view = view;
    this.#local = local;
    this.host = host;
    const forward = forwardingHandler(link, this.#requests);
    this.handle = (request, response) =>
      local?.handle?.handle(request, response) ?? forward(request, response);
    this.tokens = remoteTokens(link);
    this.inspector = remoteInspector(link);
    this.#link = link;
    this.#options = options;
    this.#objects = new ClusterObjects((...args) => remoteObjects(host, link, ...args));
    reachJobs(host, (wait) => this.tasks(wait));
    if (local)
      view.work = {
        finish: async () => {
          if (this.#closed) return this.#closed.catch(() => {});
          await finishBeforeLeaving(host, {
            tasks: this.#tasks,
            objects: this.#objects,
            opened: this.#opened,
          });
        },
        onRejoined: () =>
          host.warn(
            "The node has joined again, but this process stopped its work when the node left. Restart this process.",
          ),
      };
  }

  readonly #opened = (wanted: string): unknown =>
    [...this.#services].find(([{ name }]) => name === wanted)?.[1];

  #begin(wait: Wait, defaultMs: number = defaultWaitMs, whileClosing = false): Deadline {
    const deadline = deadlineOf(this.host.clock, wait, defaultMs);
    if (this.#closed && (!whileClosing || this.#link.stopped.aborted))
      throw new StoppedError("The client was closed.");
    this.host.failed.throwIfAborted();
    return deadline;
  }

  /** The gateway opens a service at the first call of a method. That may take longer than a call may, so the client waits here. */
  async #service<Service extends AsyncDisposable>(name: string, wait: Wait): Promise<Service> {
    checkOpening(name, wait);
    const description = this.#serviceList.find((one) => one.name === name);
    // Running work may ask for an open service during its grace period.
    const deadline = this.#begin(wait, defaultWaitMs, description && this.#services.has(description));
    if (description?.connect === undefined) throw onlyOnNodes(name, this.#local);
    if (!this.#services.has(description)) {
      await this.#link.call("cluster.open", name, deadline.rest());
      await this.#view.noteService(name as ServiceName, deadline.rest());
      this.#begin({});
    }
    if (!this.#services.has(description))
      this.#services.set(description, description.connect(this.host, this.#link, this.#options));
    return this.#services.get(description) as Service;
  }

  coordination(wait: Wait = {}): Promise<Coordination> {
    return this.#service("coordination", wait);
  }

  async store(wait: Wait = {}): Promise<Store> {
    return (await this.#service<StoreNode>("store", wait)).borrow();
  }

  queues(wait: Wait = {}): Promise<Queues> {
    return this.#service("queues", wait);
  }

  async tasks(wait: Wait = {}): Promise<TasksHandle> {
    const queues = await this.queues(wait);
    if (!this.#tasks) this.#begin({});
    // A process that shares a folder behaves the same whether or not it runs the node.
    const parts = { storesSchedules: this.#local === undefined };
    this.#tasks ??= remoteTasks(this.host, this.#link, queues, this.#tasksOptions(), parts);
    return this.#tasks;
  }

  /** A policy needs the nodes' transport. It decides only which worker gets a job, so the program also works without it. */
  #tasksOptions(): ServicesOptions["tasks"] {
    const { tasks } = this.#options;
    if (typeof tasks?.assign !== "function") return tasks;
    this.host.warn(
      "The option tasks.assign applies only to the workers of a node. This handle is a client, so its workers take jobs whenever they are free.",
    );
    return { ...tasks, assign: null };
  }

  async objects<Types extends Definitions>(
    definitions: Types,
    options: ClusterObjectsOptions = {},
  ): Promise<Objects<Types>> {
    const store = await this.store({ signal: options.signal, timeoutMs: options.timeoutMs });
    return this.#objects.open(store, definitions, options);
  }

  services<Name extends keyof ClusterServices>(
    names: readonly Name[],
    wait: Wait = {},
  ): Promise<Pick<ClusterServices, Name>> {
    const described = this.#serviceList.map(({ name }) => name);
    return openServices(this, described, (name) => this.#service(name, wait), names, wait);
  }

  async ready({ allVoters = false, ...wait }: ReadyOptions = {}): Promise<void> {
    checkReady(wait);
    const deadline = this.#begin(wait);
    if (this.#local?.isRemoved) throw new StoppedError("The node has left the cluster. Stop its processes.");
    // A client with a URL may use any node, so it is ready if the cluster works.
    if (this.#local || allVoters) await this.#operate("ready", { allVoters }, deadline);
    else await this.#link.call("cluster.barrier", null, deadline.rest());
  }

  /** Calls an operator's method, so that `status()` shows its effect afterwards. */
  async #operate<Result>(
    method: string,
    argument: unknown,
    deadline: Deadline,
    isChange = false,
  ): Promise<Result> {
    const options = { ...deadline.rest(), isChange, errors: clusterErrors };
    const { value, view } = await this.#link.call<Operated<Result>>(`cluster.${method}`, argument, options);
    this.#view.update(view);
    return value;
  }

  /** The node in this thread, for what cannot pass through a connection. */
  #node(what: string): ClusterHandle {
    const node = this.#local?.handle;
    if (node === undefined) throw onlyOnNodes(what, this.#local);
    return node;
  }

  get membership(): Membership {
    return this.#node("membership").membership;
  }

  async documents(wait: Wait = {}): Promise<DocumentServer & DocumentOpener> {
    checkOpening("documents", wait);
    return this.#node("documents").documents(this.#begin(wait).rest());
  }

  status(): ClusterStatus {
    return this.#view.status();
  }

  async reports(wait: Wait = {}): Promise<ReadonlyMap<NodeId, NodeReport>> {
    // The node waits for the other nodes until the time is over, and its answer must still arrive.
    const { timeoutMs } = this.#begin(wait, 1_000);
    const deadline = this.#begin({ signal: wait.signal, timeoutMs: timeoutMs + answerMs });
    return new Map(await this.#operate<[NodeId, NodeReport][]>("reports", Math.ceil(timeoutMs), deadline));
  }

  /** A client with a URL is no member, so it has nothing to pass on. */
  async leave(wait: Wait = {}): Promise<void> {
    this.#begin(wait);
    if (this.#local) await this.remove(this.status().id, wait);
  }

  async remove(id: NodeId, wait: Wait = {}): Promise<void> {
    await this.#operate("remove", id, this.#begin(wait, leaveMs), true);
  }

  async transferLeadership({ group, to, ...wait }: TransferOptions = {}): Promise<void> {
    await this.#operate("transfer", { group, to }, this.#begin(wait, 10_000), true);
  }

  async raiseVersion(wait: Wait = {}): Promise<void> {
    await this.#operate("raiseVersion", null, this.#begin(wait), true);
  }

  async *backup(wait: Wait = {}): AsyncIterable<Uint8Array> {
    yield* remoteBackup(this.#link, ++this.#backups, this.#begin(wait).timeoutMs, wait.signal);
  }

  /** No other process reports the metrics of a node that is shared, or in a thread. */
  metrics(): Readonly<Record<string, number>> {
    return { ...this.#view.metrics, ...this.host.metrics() };
  }

  prometheus(): string {
    if (this.#local)
      return this.#local.prometheus(
        this.metrics(),
        Object.keys(this.status().groups),
        this.#view.measurements,
      );
    const text = new MetricsText();
    for (const [key, value] of Object.entries(this.metrics())) {
      const name = `coterie_${key}${key in workerCounters ? "_total" : ""}`;
      text.add(name, value, workerCounters[key] ?? `The value of ${key} in metrics().`);
    }
    return text.toString();
  }

  async metricsHistory({ period, queue, ...wait }: MetricsHistoryOptions = {}): Promise<MetricsHistory> {
    return this.#operate("metricsHistory", { period, queue }, this.#begin(wait));
  }

  on<Name extends keyof ClusterEvents>(
    name: Name,
    listener: (event: ClusterEvents[Name]) => void,
  ): () => void {
    return this.#view.on(name, listener);
  }

  async close(wait: Wait = {}): Promise<void> {
    const deadline = timeToClose(this.host.clock, wait, this.#objects);
    this.#closed ??= this.#close(deadline, wait.signal);
    return this.#closed;
  }

  async #close(deadline: Deadline, signal: AbortSignal | undefined): Promise<void> {
    const services = [...this.#services];
    const release = this.#link.hold();
    try {
      await closeServices(this.host, deadline, signal, {
        tasks: this.#tasks,
        objects: this.#objects,
        opened: this.#opened,
        answerCalls: (timeoutMs) => this.#requests.drain(this.host.clock, timeoutMs),
        drain: (wait) => Promise.all(services.map(([{ drain }, service]) => drain?.(service, wait))),
        dispose: () => Promise.all(services.map(([, service]) => service[Symbol.asyncDispose]())),
      });
      // Writes that the program has not awaited may still wait for room on the connection.
      const timeoutMs = Math.min(answerMs, deadline.left.timeoutMs ?? 0);
      await endsWithin(this.host.clock, Link.commandsEnded(this.#link), { timeoutMs });
    } finally {
      release();
      this.#link[Symbol.dispose]();
      await this.#local?.close({ timeoutMs: Math.max(nodeCloseMs, deadline.left.timeoutMs ?? 0) });
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
