import { murmur3 } from "@coterie/hashing";
import {
  type Channel,
  chooseOptions,
  endsWithin,
  type Host,
  jsonCodec,
  nextOpening,
  StoppedError,
  type Wait,
  withoutContext,
} from "@coterie/host";
import { ChangeWaiter, ClockJumps } from "@coterie/service-kit";
import type { Store } from "@coterie/store";
import { Counters } from "../core/counters.ts";
import { type Due, ObjectKeys, recordKeyOf, typePrefix } from "../core/keys.ts";
import { isMessage, type Message } from "../core/messages.ts";
import { hasState } from "../core/record.ts";
import { typesOf } from "../core/types.ts";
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
import { type ObjectsOptions, objectsTable } from "../options.ts";
import { Activations } from "./activations.ts";
import { Alarms } from "./alarms.ts";
import { Caller } from "./caller.ts";
import { checkWait, demandLimit, whole } from "./checks.ts";
import { Committer } from "./committer.ts";
import { sweepLeftovers } from "./leftovers.ts";
import type { Parts } from "./parts.ts";
import { Quarantine } from "./quarantine.ts";
import { Registry } from "./registry.ts";
import { Removals } from "./removals.ts";
import { StrandedAlarms } from "./stranded.ts";
import { stubOf } from "./stub.ts";
import { Subscriptions } from "./subscriptions.ts";
import { limitedWarnings } from "./warnings.ts";

/** After the grace period, a node that closes waits this long for its last calls, and as long again for the store. */
const closeMs = 1_000;
const checkEveryMs = 10_000;

/**
 * Starts the objects of this node. Resolves once the node is registered in the store, so a majority must be up: `signal` and
 * `timeoutMs` limit that wait. Throws `ObjectOptionError`, `ObjectValueError` and the store's errors.
 */
export async function createObjects<Types extends Definitions>(
  host: Host,
  store: Store,
  definitions: Types,
  options: ObjectsOptions & Pick<Wait, "signal"> = {},
): Promise<Objects<Types>> {
  return ObjectsNode.start(host, store, definitions, options);
}

/**
 * The first half of closing: hands this node's objects over to other nodes, and waits for the work that runs here. After
 * `timeoutMs` (default: `graceMs`) or when `signal` is aborted, that work is aborted. Calls still work until `objects` is disposed of.
 */
export async function drainObjects(objects: Pick<Objects, "stopped">, wait: Wait = {}): Promise<void> {
  checkWait("drainObjects", wait);
  if (!(objects instanceof ObjectsNode))
    throw new ObjectOptionError("drainObjects takes what createObjects or cluster.objects resolves with.");
  return objects.drain(wait);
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
  readonly #channel: Channel<Message>;
  readonly #registry: Registry;
  readonly #caller: Caller;
  readonly #alarms: Map<string, Alarms> = new Map();
  readonly #subscriptions: Subscriptions;
  readonly #stranded: StrandedAlarms;
  readonly #removals: Removals;
  readonly #onFailed = (): void => this.stop(this.host.failed.reason);
  #unmeasure: (() => void) | undefined;
  #drained: Promise<void> | undefined;
  #closed: Promise<void> | undefined;

  /** In a test, methods see `testObjects` as `object.objects`. */
  static async start<Types extends Definitions>(
    host: Host,
    store: Store,
    definitions: Types,
    given: ObjectsOptions & Pick<Wait, "signal">,
    testObjects?: Objects,
  ): Promise<ObjectsNode<Types>> {
    if (typeof host?.clock?.now !== "function" || typeof store?.txn !== "function")
      throw new ObjectOptionError(
        "createObjects needs a host and the store that createStore resolves with: is an await missing?",
      );
    checkWait("createObjects", given, Object.keys(objectsTable));
    const { signal, ...options } = given;
    const node = new ObjectsNode(host, store, definitions, options, testObjects);
    try {
      await node.#registry.start({ signal, timeoutMs: options.timeoutMs ?? objectsTable.timeoutMs.default });
    } catch (error) {
      node.stop(error);
      throw error;
    }
    for (const alarms of node.#alarms.values()) void withoutContext(() => alarms.run());
    void withoutContext(() => node.#keepStore());
    return node;
  }

  private constructor(
    host: Host,
    store: Store,
    definitions: Types,
    given: ObjectsOptions,
    testObjects: Objects | undefined,
  ) {
    const options = chooseOptions("createObjects", given, objectsTable, ObjectOptionError);
    const types = typesOf(definitions);
    const start = nextOpening(host, "objects").number + 1;
    // The epoch repeats after a lost disk, so the wall clock and randomness are part of the session too.
    const random = host.random.fork(
      `objects/${host.id}/${host.epoch}/${start}/${host.clock.wall()}/${host.clock.now()}`,
    );
    const session = `${random.uint32().toString(36)}-${random.uint32().toString(36)}`;
    const parts: Parts = {
      objects: testObjects ?? this,
      host,
      store,
      types,
      options,
      session,
      isSharded: "store_groups_held" in store.metrics(),
      counters: new Counters(),
      warn: limitedWarnings(host),
      stopped: this.#stopped.signal,
    };
    this.definitions = definitions;
    this.host = host;
    this.store = store;
    this.prefix = options.prefix;
    this.#parts = parts;
    this.#channel = host.transport.open(
      `objects.${murmur3.string!(options.prefix, 0).toString(36)}`,
      jsonCodec<Message>(),
    );
    const registry = new Registry(parts, () => this.#onPlacement());
    const caller = new Caller(parts, registry, (to, message) => this.#send(to, message));
    this.#registry = registry;
    this.#caller = caller;
    this.#removals = new Removals(parts);
    this.#stranded = new StrandedAlarms(parts, registry);
    const shared = { ...parts, registry, committer: new Committer(parts), quarantine: new Quarantine(parts) };
    this.activations = new Activations({
      ...shared,
      caller,
      removals: this.#removals,
      onDue: (type, at) => this.#alarms.get(type)!.wakeBy(at),
    });
    this.#subscriptions = new Subscriptions(parts);
    // The clock of a test jumps on purpose.
    const jumps = testObjects ? undefined : new ClockJumps(host.clock);
    for (const type of types.keys())
      this.#alarms.set(type, new Alarms({ ...shared, activations: this.activations, jumps }, type));
    this.#channel.receive((from, message) => {
      if (isMessage(message)) this.#receive(from, message);
    });
    host.failed.addEventListener("abort", this.#onFailed, { once: true });
    if (options.prefix === objectsTable.prefix.default)
      this.#unmeasure = host.measure?.("objects", () => this.#numbers());
  }

  #send(to: string, message: Message): void {
    if (this.#stopped.signal.aborted) return;
    if (to === this.host.id) this.#receive(to, message);
    else this.#channel.send(to, message);
  }

  #receive(from: string, message: Message): void {
    if (message.kind === "call" || message.kind === "probe")
      this.activations.receive(message, (response) => this.#send(from, response));
    else this.#caller.receive(message);
  }

  #onPlacement(): void {
    this.activations.onPlacement();
    this.#caller.onPlacement();
    for (const alarms of this.#alarms.values()) alarms.wakeBy(0);
  }

  /** Runs what an entry of the index stands for, as if its time had come. For tests, which move the clock. */
  runDue(due: Due): Promise<void> {
    return this.#alarms.get(due.type)!.start(due);
  }

  /** Looks for alarms that cannot run, and removes what earlier releases have left. A check that fails is repeated later. */
  async #keepStore(): Promise<void> {
    const { clock } = this.host;
    for (let isSwept = false; !this.stopped.aborted; ) {
      await this.#stranded.check().catch(() => {});
      if (!isSwept)
        isSwept = await sweepLeftovers(this.#parts, this.#registry, this.#removals).catch(() => false);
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
    return this.#caller.call(type, name, method, args, options);
  }

  subscribe<Type extends keyof Types & string>(
    type: Type,
    name: string,
    options: SubscribeOptions = {},
  ): Subscription<MessageOf<Types[Type]>> {
    this.#caller.demandObject(type, name);
    checkWait("subscribe", options, ["after"]);
    if (options.after !== undefined && whole("after", options.after) < 0)
      throw new ObjectOptionError(`after must be at least 0, not ${options.after}.`);
    return this.#subscriptions.subscribe(new ObjectKeys(this.prefix, type, name), options) as Subscription<
      MessageOf<Types[Type]>
    >;
  }

  async list(type: keyof Types & string, options: ListOptions = {}): Promise<string[]> {
    checkWait("list", options, ["after", "limit"]);
    const { after, limit = 100, signal, timeoutMs } = options;
    this.#caller.demandObject(type, after ?? "");
    demandLimit(limit);
    const prefix = typePrefix(this.prefix, type);
    const endOf = (name: string): string => new ObjectKeys(this.prefix, type, name).end;
    const nameOf = (key: string): string => recordKeyOf(key).slice(prefix.length, -1);
    const names: string[] = [];
    let from = after === undefined ? prefix : endOf(after);
    while (names.length < limit) {
      const { entries, rest } = await this.store.range({ prefix, from }, { limit: 100, signal, timeoutMs });
      for (const entry of entries)
        if (entry.key.endsWith("\0") && hasState(entry.value)) names.push(nameOf(entry.key));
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
    this.#channel[Symbol.dispose]();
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
    if (this.stopped.aborted) return;
    this.#registry.beginLeaving();
    await this.#waitWhile(() => this.activations.held > 0 && !signal?.aborted, timeoutMs);
    this.activations.interrupt();
  }

  /** The node stays registered for its last calls, because no other node may have their types. */
  async #close(): Promise<void> {
    await this.drain({});
    await this.#waitWhile(() => this.activations.isBusy || this.#caller.size > 0, closeMs);
    await endsWithin(this.host.clock, this.#registry.leave(), { signal: this.stopped, timeoutMs: closeMs });
    this.stop();
  }

  async #waitWhile(holds: () => boolean, timeoutMs: number): Promise<void> {
    const { clock } = this.host;
    const deadline = clock.now() + timeoutMs;
    while (holds() && clock.now() < deadline && !this.stopped.aborted)
      await new ChangeWaiter(clock).next([this.stopped], clock.now() + 5);
  }
}
