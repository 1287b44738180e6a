import { endsWithin, type Host, nextOpening, StoppedError, withoutContext } from "@coterie/node-kit";
import { type Chosen, chooseOptions } from "@coterie/options";
import type { Cancel, Wait } from "@coterie/ports";
import { ChangeWaiter, ClockJumps } from "@coterie/service-kit/internal";
import type { Store } from "@coterie/store";
import { reserveKeys } from "@coterie/store/internal/face";
import { checkWait, demandLimit, whole } from "../call-checks.ts";
import { isClient, sessionOf } from "../core/addresses.ts";
import { isResponse, type Message } from "../core/calls/messages.ts";
import { hasConnectionHooks } from "../core/connections.ts";
import { Counters } from "../core/counters.ts";
import { type Due, ObjectKeys, recordKeyOf, typePrefix } from "../core/keys.ts";
import { limiterName } from "../core/runtime.ts";
import { hasState } from "../core/storage/record.ts";
import { type ObjectType, typesOf } from "../core/types.ts";
import type {
  CallOptions,
  Definitions,
  ListOptions,
  MessageOf,
  Objects,
  Stub,
  SubscribeOptions,
  Subscription,
} from "../definition.ts";
import { ObjectOptionError } from "../errors.ts";
import { sweepDeleted } from "../legacy/deleted-records.ts";
import { type ObjectsOptions, objectsTable, ownKeysOf } from "../options.ts";
import { standInType } from "../workflows/methods.ts";
import { ReplayCheck } from "../workflows/replay/replay-check.ts";
import { FinishedRuns } from "../workflows/retention/finished-runs.ts";
import { FullStoreCommitter } from "../workflows/retention/full-store-committer.ts";
import { keepIndex } from "../workflows/search/index-repair.ts";
import { stopCancelledWork } from "../workflows/without-worker/cancelled-work.ts";
import { deleteExpiredRuns } from "../workflows/without-worker/expired-runs.ts";
import { checkEveryMs, StrandedAlarms } from "../workflows/without-worker/stranded-alarms.ts";
import { Activations } from "./activations/activations.ts";
import { Alarms } from "./alarms.ts";
import type { Caller } from "./calls/caller.ts";
import { OverlapCaller } from "./calls/overlap-caller.ts";
import { AnyWorkflow, standInAddress, standInOwnership } from "./calls/stand-in.ts";
import { stubOf } from "./calls/stub.ts";
import { endLostConnections } from "./disconnects.ts";
import type { Parts } from "./parts.ts";
import { Registry } from "./placement/registry.ts";
import { Quarantine } from "./quarantine.ts";
import { Committer } from "./storage/committer.ts";
import { Removals } from "./storage/removals.ts";
import { Subscriptions } from "./subscriptions.ts";
import { limitedWarnings } from "./warnings.ts";
import type { Port, SendOptions, Wiring } from "./wiring.ts";

/** After the grace period, a node that closes waits this long for its last calls, and as long again for the store. */
const closeMs = 1_000;

/** `drainObjects` may come from another copy of this package than the objects. */
const nodeKey: unique symbol = Symbol.for("coterie.objects.node");

export interface Setup {
  readonly wire: (host: Host, store: Store, prefix: string, wait: Wait) => Wiring | Promise<Wiring>;
  /** Replaces the default of the option. */
  readonly leaseMs?: number;
  /** Whether every name of a type stands for a workflow. */
  readonly isForAnyWorkflow?: boolean;
  /** In a test, methods see these as `object.objects`. */
  readonly testObjects?: Objects;
}

/**
 * The first half of closing: hands this node's objects over to other nodes, and waits for the work that runs here. After
 * `timeoutMs` (default: `graceMs`) or when `signal` is aborted, that work is aborted. Calls still work until `objects` is disposed of.
 */
export async function drainObjects(objects: Pick<Objects, "stopped">, wait: Wait = {}): Promise<void> {
  checkWait("drainObjects", wait);
  if (!(objects as { [nodeKey]?: true } | undefined)?.[nodeKey])
    throw new ObjectOptionError("drainObjects takes what createObjects or cluster.objects resolves with.");
  return (objects as ObjectsNode<Definitions>).drain(wait);
}

export class ObjectsNode<Types extends Definitions> implements Objects<Types> {
  readonly definitions: Types;
  readonly host: Host;
  readonly store: Store;
  readonly prefix: string;
  readonly activations: Activations;
  readonly #parts: Parts;
  readonly #stopped: AbortController = new AbortController();
  readonly stopped: AbortSignal = this.#stopped.signal;
  readonly #port: Port;
  readonly #registry: Registry;
  readonly #caller: Caller;
  readonly #alarms: Map<string, Alarms> = new Map();
  readonly #replayChecks: ReplayCheck[] = [];
  readonly #subscriptions: Subscriptions;
  readonly #stranded: StrandedAlarms;
  readonly #removals: Removals;
  readonly #finishedRuns: FinishedRuns;
  readonly #onFailed = (): void => this.stop(this.host.failed.reason);
  #release: Cancel | undefined;
  #unmeasure: (() => void) | undefined;
  #drained: Promise<void> | undefined;
  #closed: Promise<void> | undefined;

  static async start<Types extends Definitions>(
    host: Host,
    store: Store,
    definitions: Types,
    given: ObjectsOptions & Pick<Wait, "signal">,
    setup: Setup,
  ): Promise<ObjectsNode<Types>> {
    if (typeof host?.clock?.now !== "function" || typeof store?.txn !== "function")
      throw new ObjectOptionError(
        "createObjects needs a host and the store that createStore resolves with: is an await missing?",
      );
    checkWait("createObjects", given, Object.keys(objectsTable));
    const { signal, leaseMs = setup.leaseMs, ...rest } = given;
    const options = chooseOptions<ObjectsOptions>(
      "createObjects",
      { ...rest, leaseMs },
      objectsTable,
      ObjectOptionError,
    );
    const types = setup.isForAnyWorkflow
      ? new AnyWorkflow((type) => ({ ...standInType(type), version: 1 }))
      : typesOf(definitions);
    const wait = { signal, timeoutMs: options.timeoutMs };
    reserveKeys(store, ownKeysOf(options.prefix));
    const wiring = await setup.wire(host, store, options.prefix, wait);
    if (options.runs) for (const type of types.keys()) wiring.demand("write", type);
    const node = new ObjectsNode({ host, store, wiring, options }, definitions, types, setup);
    try {
      await node.#registry.start(wait);
    } catch (error) {
      node.stop(error);
      throw error;
    }
    if (!options.runs || node.stopped.aborted) return node;
    node.#release = wiring.hold();
    for (const alarms of node.#alarms.values()) void withoutContext(() => alarms.run());
    for (const [type, { definition }] of types)
      if (hasConnectionHooks(definition))
        void withoutContext(() => endLostConnections(node.#parts, node.#registry, type));
    for (const [type, { workflow }] of types)
      if (workflow) void withoutContext(() => keepIndex(node.#parts, node.#registry, type));
    for (const [type, { workflow }] of setup.testObjects ? [] : types)
      if (workflow) node.#replayChecks.push(new ReplayCheck(node.#parts, node.#registry, type));
    for (const check of node.#replayChecks) void withoutContext(() => check.run());
    void withoutContext(() => node.#finishedRuns.watch());
    if (!isClient(wiring.address)) void withoutContext(() => node.#keepStore(setup));
    return node;
  }

  /** Deletes the runs of a workflow without a worker whose time has passed. Never rejects, because a later call tries again. */
  static async deleteExpired(
    { host, store, prefix }: Pick<Objects, "host" | "store" | "prefix">,
    type: string,
    wire: Setup["wire"],
  ): Promise<void> {
    const setup = { wire, isForAnyWorkflow: true };
    const standIn = await ObjectsNode.start(host, store, {}, { prefix, runs: false }, setup).catch(() => {});
    if (!standIn) return;
    await deleteExpiredRuns(standIn, type).catch(() => {});
    standIn.stop();
  }

  private constructor(
    given: Pick<Parts, "host" | "store" | "wiring"> & { readonly options: Chosen<ObjectsOptions> },
    definitions: Types,
    types: ReadonlyMap<string, ObjectType>,
    { testObjects, isForAnyWorkflow }: Setup,
  ) {
    const { host, store, wiring, options } = given;
    const start = nextOpening(host, "objects").number + 1;
    // The epoch repeats after a lost disk, so the wall clock and randomness are part of the session too.
    const random = host.random.fork(
      `objects/${host.id}/${host.epoch}/${start}/${host.clock.wall()}/${host.clock.now()}`,
    );
    const session = sessionOf(
      wiring.address,
      `${random.uint32().toString(36)}-${random.uint32().toString(36)}`,
    );
    const parts: Parts = {
      objects: testObjects ?? this,
      ...given,
      types,
      session,
      isSharded: wiring.isSharded,
      counters: new Counters(),
      warn: limitedWarnings(host),
      stopped: this.#stopped.signal,
    };
    this.definitions = definitions;
    this.host = host;
    this.store = store;
    this.prefix = options.prefix;
    this.#parts = parts;
    Object.defineProperty(this, nodeKey, { value: true });
    this.#port = wiring.openPort({
      session,
      runs: options.runs,
      listed: () => this.#registry.placement.members.keys(),
      receive: (from, message) => this.#receive(from, message),
    });
    const registry = new Registry(parts, () => this.#onPlacement());
    const caller = new OverlapCaller(parts, registry, (to, message, how) => this.#send(to, message, how));
    this.#registry = registry;
    this.#caller = caller;
    this.#removals = new Removals(parts);
    this.#stranded = new StrandedAlarms(parts, registry);
    const quarantine = new Quarantine(parts, { hasDelays: !testObjects });
    const shared = { ...parts, registry, committer: new Committer(parts), quarantine };
    this.#finishedRuns = new FinishedRuns(shared);
    this.activations = new Activations({
      ...shared,
      ...(!options.runs && {
        registry: standInOwnership,
        types: new AnyWorkflow((type) => standInType(type, types.get(type))),
      }),
      caller,
      committer: new FullStoreCommitter(shared, this.#finishedRuns),
      removals: this.#removals,
      onDue: (type, at) => this.#alarms.get(type)?.wakeBy(at),
    });
    this.#subscriptions = new Subscriptions(parts);
    // The clock of a test jumps on purpose.
    const jumps = testObjects ? undefined : new ClockJumps(host.clock);
    for (const type of options.runs ? types.keys() : [])
      this.#alarms.set(type, new Alarms({ ...shared, activations: this.activations, jumps }, type));
    host.failed.addEventListener("abort", this.#onFailed, { once: true });
    if (options.prefix === objectsTable.prefix.default && !isForAnyWorkflow)
      this.#unmeasure = host.measure("objects", () => this.#numbers());
  }

  #send(to: string, message: Message, options?: SendOptions): void {
    if (this.#stopped.signal.aborted) return;
    if (to === standInAddress) this.#receive(to, message);
    else this.#port.send(to, message, options);
  }

  #receive(from: string, message: Message): void {
    if (isResponse(message)) this.#caller.receive(message, from);
    else if (this.#parts.options.runs || from === standInAddress)
      this.activations.receive(message, (response) => this.#send(from, response));
  }

  #onPlacement(): void {
    this.activations.onPlacement();
    this.#caller.onPlacement();
    for (const alarms of this.#alarms.values()) alarms.wakeBy(0);
    for (const check of this.#replayChecks) check.onPlacement();
  }

  /** Runs what an entry of the index stands for, as if its time had come. For tests, which move the clock. */
  runDue(due: Due): Promise<void> {
    return this.#alarms.get(due.type)!.start(due);
  }

  /** Looks for alarms that cannot run, and removes the leftover records of deleted objects. A check that fails is repeated later. */
  async #keepStore({ wire }: Setup): Promise<void> {
    const { clock } = this.host;
    for (let isSwept = false; !this.stopped.aborted;) {
      await this.#stranded.check().catch(() => {});
      for (const type of this.#stranded.expired) await ObjectsNode.deleteExpired(this, type, wire);
      if (!isSwept)
        isSwept = await sweepDeleted(this.#parts, this.#registry, this.#removals).catch(() => false);
      await new ChangeWaiter(clock).next([this.stopped], clock.now() + checkEveryMs);
    }
  }

  get<Type extends keyof Types & string>(type: Type, name: string, wait: Wait = {}): Stub<Types[Type]> {
    this.#caller.demandObject(type, name);
    checkWait("get", wait);
    const options = { signal: wait.signal, timeoutMs: wait.timeoutMs };
    return stubOf(
      (method, args) => this.#parts.objects.call(type, name, method, args, options),
      this.#parts.types.get(type)!.methods,
    );
  }

  call(
    type: string,
    name: string,
    method: string,
    args?: readonly unknown[],
    options?: CallOptions,
  ): Promise<unknown> {
    const { wiring, options: settings } = this.#parts;
    const call = (): Promise<unknown> => this.#caller.call(type, name, method, args, options);
    if (this.stopped.aborted || (settings.runs && !isClient(wiring.address))) return call();
    const isCancel =
      method === "_cancelChild" || (method === "cancel" && this.#parts.types.get(type)?.workflow);
    if (settings.runs || !isCancel) return this.#whileCalling(call);
    return this.#whileCalling(async () => {
      const result = await call();
      const { signal, timeoutMs = settings.timeoutMs } = options ?? {};
      await stopCancelledWork(
        this,
        type,
        name,
        { signal, timeoutMs },
        this.#registry.placement.newest(type) > 0,
      );
      return result;
    });
  }

  /** Keeps the process running, and the list of nodes current. */
  async #whileCalling(call: () => Promise<unknown>): Promise<unknown> {
    const { wiring, options } = this.#parts;
    const releases = [wiring.hold(), options.runs ? undefined : this.#registry.use()];
    try {
      return await call();
    } finally {
      for (const release of releases) release?.();
    }
  }

  subscribe<Type extends keyof Types & string>(
    type: Type,
    name: string,
    options: SubscribeOptions = {},
  ): Subscription<MessageOf<Types[Type]>> {
    this.#caller.demandObject(type, name);
    this.#parts.wiring.demand("read", type);
    checkWait("subscribe", options, ["after", "history"]);
    if (options.after !== undefined && whole("after", options.after) < 0)
      throw new ObjectOptionError(`after must be at least 0, not ${options.after}.`);
    if (options.history !== undefined && typeof options.history !== "string")
      throw new ObjectOptionError("history must be a string: the result of await historyId(objects).");
    return this.#subscriptions.subscribe(new ObjectKeys(this.prefix, type, name), options) as Subscription<
      MessageOf<Types[Type]>
    >;
  }

  async list(type: keyof Types & string, options: ListOptions = {}): Promise<string[]> {
    checkWait("list", options, ["after", "limit"]);
    const { after, limit = 100, signal, timeoutMs } = options;
    this.#caller.demandObject(type, after ?? "");
    this.#parts.wiring.demand("read", type);
    demandLimit(limit);
    const prefix = typePrefix(this.prefix, type);
    const endOf = (name: string): string => new ObjectKeys(this.prefix, type, name).end;
    const nameOf = (key: string): string => recordKeyOf(key).slice(prefix.length, -1);
    const hidden =
      this.#parts.types.get(type)!.workflow && new ObjectKeys(this.prefix, type, limiterName).record;
    const names: string[] = [];
    let from = after === undefined ? prefix : endOf(after);
    while (names.length < limit) {
      const { entries, rest } = await this.store.range({ prefix, from }, { limit: 100, signal, timeoutMs });
      for (const entry of entries)
        if (entry.key.endsWith("\0") && hasState(entry.value) && entry.key !== hidden)
          names.push(nameOf(entry.key));
      if (rest === null) break;
      // The remaining entries of the last object are skipped, however many it has.
      from = endOf(nameOf(entries.at(-1)!.key));
    }
    return names.slice(0, limit);
  }

  #numbers(): Record<string, number> {
    return {
      ...this.#parts.counters,
      awake: this.activations.size,
      moving: this.activations.held,
      alarms_stranded: this.#stranded.stranded,
      alarms_parked: this.#stranded.parked,
      calls_waiting: this.#caller.size,
      subscriptions: this.#subscriptions.size,
      nodes: this.#registry.placement.members.size,
    };
  }

  metrics(): Readonly<Record<string, number>> {
    return Object.fromEntries(
      Object.entries(this.#numbers()).map(([name, value]) => [`objects_${name}`, value]),
    );
  }

  /** Stops at once, without waiting for calls. */
  stop(cause?: unknown): void {
    if (this.#stopped.signal.aborted) return;
    const reason = new StoppedError("The objects of this node were closed.", { cause });
    void this.#registry.leave();
    this.#stopped.abort(reason);
    this.host.failed.removeEventListener("abort", this.#onFailed);
    this.#caller.close(cause);
    this.activations.close();
    this.#subscriptions.close(reason);
    this.#port[Symbol.dispose]();
    this.#release?.();
    this.#unmeasure?.();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  drain(wait: Wait): Promise<void> {
    this.#drained ??= this.#drain(wait);
    return this.#drained;
  }

  async #drain({ signal, timeoutMs = this.#parts.options.graceMs }: Wait): Promise<void> {
    if (this.stopped.aborted || !this.#parts.options.runs) return;
    this.#registry.beginLeaving();
    await this.#waitWhile(() => this.activations.held > 0 && !signal?.aborted, timeoutMs);
    this.activations.interrupt();
  }

  /** The node stays registered for its last calls, because no other node may have their types. */
  async #close(): Promise<void> {
    const release = this.#parts.wiring.hold();
    await this.drain({});
    await this.#waitWhile(() => this.activations.isBusy || this.#caller.size > 0, closeMs);
    await endsWithin(this.host.clock, this.#registry.leave(), { signal: this.stopped, timeoutMs: closeMs });
    this.stop();
    release();
  }

  async #waitWhile(holds: () => boolean, timeoutMs: number): Promise<void> {
    const { clock } = this.host;
    const deadline = clock.now() + timeoutMs;
    while (holds() && clock.now() < deadline && !this.stopped.aborted)
      await new ChangeWaiter(clock).next([this.stopped], clock.now() + 5);
  }
}
