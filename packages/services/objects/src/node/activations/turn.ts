import { StoppedError, TimeoutError, withoutContext } from "@coterie/node-kit";
import { type HandlerCall, runHandler } from "@coterie/node-kit/internal";
import type { Wait } from "@coterie/ports";
import { type Span, validTraceContext } from "@coterie/service-kit/internal";
import { demandLimit, whole } from "../../call-checks.ts";
import { accessors } from "../../core/accessors.ts";
import { audienceLine } from "../../core/audience.ts";
import type { Request } from "../../core/calls/messages.ts";
import type { EarlierRuns } from "../../core/calls/recent-ids.ts";
import {
  connectMethod,
  disconnectMethod,
  hasConnectionHooks,
  type OuterKeys,
  outerKeysKey,
} from "../../core/connections.ts";
import { numberOf } from "../../core/keys.ts";
import { callBytesMax, callEntriesMax, stateBytesMax, timeMax, valueBytesMax } from "../../core/limits.ts";
import { type Runtime, runtimeKey, startAccepted } from "../../core/runtime.ts";
import { type Changes, type Draft, entryBytes } from "../../core/storage/draft.ts";
import { postponed } from "../../core/storage/record.ts";
import type { ObjectType } from "../../core/types.ts";
import { decode, demandSize, encode } from "../../core/values/json.ts";
import type { Item, ItemPageOptions, Items, MethodContext, ObjectContext } from "../../definition.ts";
import { ObjectLimitError, ObjectOptionError, ObjectValueError } from "../../errors.ts";
import { startMethod } from "../calls/call-spans.ts";
import type { Caller } from "../calls/caller.ts";
import { InnerCalls } from "../calls/inner-calls.ts";
import { stubOf } from "../calls/stub.ts";
import type { Parts } from "../parts.ts";
import type { Work } from "./background-work.ts";
import { TurnState } from "./turn-state.ts";

/** What a turn needs from its object on this node. */
export interface TurnParts {
  readonly parts: Parts & { readonly caller: Caller };
  readonly type: ObjectType;
  /** Whether the object is a run, which keeps the version that has started it. */
  readonly isRun: () => boolean;
  readonly memory: () => Map<unknown, unknown>;
  readonly earlierRuns: (id: string | undefined) => EarlierRuns | undefined;
  readonly runtime: (own: Pick<Runtime, "afterCommit" | "keys" | "trace" | "takenUntil">) => Runtime;
}

type LiveFields = Pick<MethodContext, "memory" | "state" | "now" | "signal" | "alarm" | "sequence" | "items">;

/** The types of whose missing `onAlarm` their process has warned. */
const warned: WeakSet<ObjectType> = new WeakSet();

/** One run of a method or of the alarm's handler. It collects that code's changes, and leaves it to its caller to apply them. */
export class Turn {
  readonly works: Work[] = [];
  readonly afterCommit: (() => void)[] = [];
  /** Undefined until the method calls another object. */
  calls: InnerCalls | undefined;
  /** The methods of a run have none, because they replay its function. */
  readonly span: Span | undefined;
  isDeleted = false;
  /** Whether a read of the store has failed. The method's outcome then says nothing about the object. */
  isDisturbed = false;
  readonly #own: TurnParts;
  readonly #parts: TurnParts["parts"];
  readonly #beganAt: number;
  readonly #type: ObjectType;
  readonly #draft: Draft;
  readonly #request: Request | undefined;
  readonly #before: Draft["record"];
  readonly #state: TurnState;
  readonly #items: string[] = [];
  readonly #broadcasts: string[] = [];
  #outer: Map<string, string | null> | undefined;
  #itemsView: Items | undefined;
  #alarm: number | null;
  #isAlarmNew: boolean;
  #firstItem: number;
  #bytes = 0;
  #hasThrown = false;
  #abandoned: AbortController | undefined;
  #isOver = false;

  /** Without a request, the turn handles the alarm. */
  constructor(own: TurnParts, draft: Draft, request: Request | undefined) {
    this.#own = own;
    this.#parts = own.parts;
    this.#type = own.type;
    this.#beganAt = own.parts.host.clock.now();
    this.#draft = draft;
    this.#request = request;
    this.span = own.type.workflow ? undefined : startMethod(request);
    this.#before = draft.record;
    this.#state = new TurnState(own.type, draft.record);
    this.#alarm = request ? draft.record.alarm : null;
    this.#isAlarmNew = request === undefined;
    this.#firstItem = draft.record.i[1];
  }

  /** Runs the application's code, and returns or throws what that code does. A run is told if its alarm was lost too often. */
  run(share: number, lostAttempts?: number): unknown {
    if (this.#lacksHandler) return this.#postponeAlarm();
    const parts = { describe: () => this.#describe(), span: this.span, share };
    return runHandler(this.#parts.host, parts, () => this.#run(lostAttempts));
  }

  get #lacksHandler(): boolean {
    return this.#request === undefined && !this.#type.definition.onAlarm;
  }

  /** Another release of the program has set the alarm, and may come back. */
  #postponeAlarm(): void {
    const { host } = this.#parts;
    const { type, name } = this.#draft.keys;
    this.#draft.record = postponed(this.#before, Math.floor(host.clock.wall()));
    if (warned.has(this.#type)) return;
    warned.add(this.#type);
    host.warn(
      `The alarm of ${type}/${name} is due, but this process defines ${type} without onAlarm. Such alarms wait for a process that has it. To discard them, add an empty onAlarm.`,
      { objectType: type, id: name },
    );
  }

  #describe(): HandlerCall | undefined {
    // The methods of a run only replay its function. Its steps pass the hook when they really run.
    if (this.#type.workflow) return undefined;
    const { type: name, name: id } = this.#draft.keys;
    if (this.#request === undefined) return { kind: "alarm", name, id };
    const { method, values } = this.#request;
    const [caller, ...input] = values.map(decode);
    if (method !== connectMethod && method !== disconnectMethod)
      return { kind: "method", name, id, method, caller, input };
    const hook = method === connectMethod ? "onConnect" : "onDisconnect";
    const [, runsHook = true] = input;
    if (!runsHook || !this.#type.definition[hook]) return undefined;
    return { kind: "method", name, id, method: hook, caller, input: [] };
  }

  #run(lostAttempts: number | undefined): unknown {
    const { definition, methods, workflow } = this.#type;
    this.#state.migrate();
    if (lostAttempts !== undefined) return workflow!.onAlarmLost(this.#context(undefined), lostAttempts);
    if (this.#request === undefined) return definition.onAlarm!(this.#context(undefined));
    const [caller, ...args] = this.#request.values.map(decode);
    return methods.get(this.#request.method)!.call(definition.methods, this.#context(caller), ...args);
  }

  /** A run keeps its version, unless a start has stored the input of a run that replaces it. */
  get #keepsVersion(): boolean {
    const isStart = ["start", startAccepted].includes(this.#request?.method ?? "");
    return this.#own.isRun() && !(isStart && this.#items.length > 0);
  }

  /** Returns undefined if the turn has changed nothing. Throws `ObjectValueError` and `ObjectLimitError`. */
  changes(): Changes | undefined {
    if (this.#lacksHandler) return undefined;
    const before = this.#before;
    const { initial } = this.#type;
    const version = (before.state !== null && this.#keepsVersion && before.version) || this.#type.version;
    const state = this.#state.encoded();
    const [alarm, firstItem, items, broadcasts] = [
      this.#alarm,
      this.#firstItem,
      this.#items,
      this.#broadcasts,
    ];
    const hasData = state !== initial || alarm !== null || firstItem <= this.#lastItem;
    const exists =
      hasData || (!this.isDeleted && (before.state !== null || items.length + broadcasts.length > 0));
    const isSame =
      this.#outer === undefined &&
      alarm === before.alarm &&
      !(this.#isAlarmNew && (before.retry !== null || !this.#request)) &&
      firstItem === before.i[1] &&
      items.length + broadcasts.length === 0 &&
      (exists ? this.#state.isStored(state) : before.state === null);
    if (isSame) return undefined;
    const absent = exists ? this.#state.absentFields(this.isDeleted) : undefined;
    if (absent?.length)
      demandSize(
        state + JSON.stringify(absent),
        "The state, with the names of its deleted fields,",
        stateBytesMax,
      );
    return {
      version,
      state: exists ? state : null,
      absent,
      alarm,
      isAlarmNew: this.#isAlarmNew,
      firstItem,
      items,
      broadcasts,
      outer: this.#outer,
    };
  }

  /** From now on, the context rejects changes. */
  end(): void {
    this.#isOver = true;
  }

  /** Gives up a method that has not ended. Returns the error for its caller, which tells what the method's calls have done. */
  async abandon(reason: Error): Promise<Error> {
    const { calls } = this;
    // A method that was only stopped runs again, and its calls are then recognized.
    const runsAgain = reason instanceof StoppedError;
    this.isDisturbed ||= runsAgain;
    this.end();
    if (calls?.areOpen && !runsAgain) await this.withdrawCalls(false);
    this.#abandoned ??= new AbortController();
    withoutContext(() => this.#abandoned?.abort(reason));
    if (runsAgain || !(calls?.mayCommit || calls?.returned)) return reason;
    const effect = calls.mayCommit
      ? "may have taken effect, or may still do so"
      : "that have returned stay in effect";
    return new TimeoutError(`${reason.message} Its calls to other objects ${effect}.`, {
      mayCommit: calls.mayCommit,
    });
  }

  /** Withdraws the open calls of a method that has failed. A method that has thrown no longer hears of them. */
  async withdrawCalls(hasThrown: boolean): Promise<void> {
    this.#isOver = true;
    this.#hasThrown = hasThrown;
    await this.calls?.withdraw(this.#parts.stopped);
  }

  get sequence(): number {
    const last = this.#before.b[2] + this.#broadcasts.length;
    return last === this.#before.base ? 0 : last;
  }

  get #lastItem(): number {
    return this.#before.i[2] + this.#items.length;
  }

  #demandRunning(): void {
    this.#abandoned?.signal.throwIfAborted();
    if (this.#isOver)
      throw new ObjectOptionError(
        "The method has ended, so it can no longer use its object. Is an await missing? For later work, use object.background.",
      );
  }

  #call(...args: Parameters<ObjectContext["call"]>): Promise<unknown> {
    const result: Promise<unknown> = this.#send(...args).catch((error: unknown) => {
      // The method may never await a call that was withdrawn or came too late, and a rejection would then end the process.
      if (this.#hasThrown) return new Promise(() => {});
      if (error instanceof TimeoutError && !this.calls?.hasSucceeded) result.catch(() => {});
      throw error;
    });
    return result;
  }

  async #send(...[type, name, method, args, options]: Parameters<ObjectContext["call"]>): Promise<unknown> {
    this.#demandRunning();
    const { host, caller, options: settings } = this.#parts;
    const { keys } = this.#draft;
    const deadline = this.#beganAt + settings.methodTimeoutMs;
    this.calls ??= new InnerCalls(
      host.clock,
      `${keys.type}/${keys.name}`,
      this.#request,
      deadline,
      this.#own.earlierRuns(this.#request?.id),
    );
    return caller.call(type, name, method, args, options, this.calls);
  }

  #context(caller: unknown): MethodContext {
    const context = this.#publicContext(caller);
    if (hasConnectionHooks(this.#type.definition))
      Object.assign(context, { [outerKeysKey]: this.#outerKeys() });
    if (this.#type.workflow === undefined) return context;
    return Object.assign(context, {
      [runtimeKey]: this.#own.runtime({
        afterCommit: (act) => void this.afterCommit.push(act),
        keys: this.#outerKeys(),
        takenUntil: this.#draft.record.takenUntil ?? 0,
        trace: validTraceContext(this.#request?.trace),
      }),
    });
  }

  #outerKeys(): OuterKeys {
    return {
      read: async (key) => {
        const unstored = this.#draft.outer.get(key);
        if (unstored !== undefined) return unstored;
        try {
          return (await this.#parts.store.get(key))?.value ?? null;
        } catch (error) {
          this.isDisturbed = true;
          throw error;
        }
      },
      write: (key, value) => {
        this.#outer = (this.#outer ?? new Map()).set(key, value);
      },
    };
  }

  static readonly #withLiveFields = accessors<Turn, LiveFields>(
    {
      memory: (turn) => turn.#own.memory(),
      state(turn) {
        // A change would be lost now, so it must throw. Background work may still read the state.
        const isLate = turn.#isOver && turn.#type.workflow === undefined;
        return isLate ? turn.#state.frozenCopy() : turn.#state.get();
      },
      now(turn) {
        // The clock may have jumped back since the alarm was found due. Its handler must not conclude that it runs early.
        const earliest = (turn.#request ? null : turn.#before.alarm) ?? Number.NEGATIVE_INFINITY;
        return Math.max(earliest, Math.floor(turn.#parts.host.clock.wall()));
      },
      signal(turn) {
        turn.#abandoned ??= new AbortController();
        return turn.#abandoned.signal;
      },
      alarm: (turn) => turn.#alarm,
      sequence: (turn) => turn.sequence,
      items: (turn) => (turn.#itemsView ??= turn.#itemsOfContext()),
    },
    {
      state(turn, value) {
        turn.#demandRunning();
        turn.#state.set(value);
      },
    },
  );

  static readonly #withLast = accessors<Turn, Pick<Items, "last">>({ last: (turn) => turn.#lastItem });

  #publicContext(caller: unknown): MethodContext {
    const { types } = this.#parts;
    const call: ObjectContext["call"] = (...args) => this.#call(...args);
    return Turn.#withLiveFields<Omit<MethodContext, keyof LiveFields>>(this, {
      type: this.#draft.keys.type,
      name: this.#draft.keys.name,
      caller,
      objects: this.#parts.objects,
      setAlarm: (when) => this.#setAlarm(this.#timeOf(when)),
      clearAlarm: () => this.#setAlarm(null),
      broadcast: (message) => this.#add(this.#broadcasts, message, "A broadcast"),
      broadcastTo: (audience, message) =>
        this.#add(this.#broadcasts, message, "A broadcast", audienceLine(audience)),
      call,
      get: <Stub>(type: string, name: string, wait?: Wait): Stub => {
        this.#parts.caller.demandObject(type, name);
        return stubOf((method, args) => call(type, name, method, args, wait), types.get(type)!.methods);
      },
      delete: () => {
        this.#setAlarm(null);
        this.isDeleted = true;
        this.#state.reset();
        this.#firstItem = this.#lastItem + 1;
      },
      background: (work) => {
        this.#demandRunning();
        if (typeof work !== "function")
          throw new ObjectOptionError("background takes a function: (signal, objects) => ….");
        this.works.push(work);
      },
    });
  }

  #timeOf(when: { readonly afterMs?: number; readonly at?: number }): number {
    if (!this.#type.definition.onAlarm)
      throw new ObjectOptionError(`The type ${this.#draft.keys.type} needs onAlarm to set an alarm.`);
    const { afterMs, at } = when ?? {};
    const time =
      at === undefined && typeof afterMs === "number"
        ? Math.floor(this.#parts.host.clock.wall()) + afterMs
        : at;
    if (
      typeof time !== "number" ||
      !(Math.abs(time) <= timeMax) ||
      (at !== undefined && afterMs !== undefined)
    )
      throw new ObjectOptionError(
        "setAlarm takes either { afterMs } or { at }, with a finite number of milliseconds.",
      );
    return Math.max(0, Math.ceil(time));
  }

  #setAlarm(at: number | null): void {
    this.#demandRunning();
    this.#alarm = at;
    this.#isAlarmNew = true;
  }

  #add(list: string[], value: unknown, what: string, head = ""): void {
    this.#demandRunning();
    if (value === undefined) throw new ObjectValueError(`${what} must not be undefined. Use null.`);
    const text = head + encode(value, what, valueBytesMax);
    const bytes = this.#bytes + entryBytes(this.#draft.keys, text);
    if (bytes > callBytesMax || this.#items.length + this.#broadcasts.length >= callEntriesMax)
      throw new ObjectLimitError(
        `One call may add ${callEntriesMax} items and broadcasts, with ${callBytesMax} bytes together. Use several calls.`,
      );
    this.#bytes = bytes;
    list.push(text);
  }

  #itemsOfContext(): Items {
    return Turn.#withLast<Omit<Items, "last">>(this, {
      add: (value) => {
        this.#add(this.#items, value, "An item");
        return this.#lastItem;
      },
      get: async (number) =>
        (await this.#page({ after: whole("The number", number) - 1, before: number + 1 }))[0]?.value,
      page: (options) => this.#page(options ?? {}),
      delete: (range) => {
        this.#demandRunning();
        this.#firstItem = Math.max(
          this.#firstItem,
          Math.min(whole("before", range?.before), this.#lastItem + 1),
        );
      },
    });
  }

  /** Items have consecutive numbers, so a page is a range of numbers. Its end may not be stored yet. */
  async #page({
    after = 0,
    before = Number.MAX_SAFE_INTEGER,
    limit = 100,
    newestFirst,
  }: ItemPageOptions): Promise<Item[]> {
    this.#demandRunning();
    demandLimit(limit);
    let first = Math.max(whole("after", after) + 1, this.#firstItem);
    let last = Math.min(whole("before", before) - 1, this.#lastItem);
    if (newestFirst) first = Math.max(first, last - limit + 1);
    else last = Math.min(last, first + limit - 1);
    const { keys, stored, added } = this.#draft;
    const storedLast = stored.i[2];
    const unstored = [...added.i, ...this.#items];
    const page: Item[] = [];
    try {
      if (first <= Math.min(last, storedLast))
        for await (const { key, value } of this.#parts.store.entries(
          keys.entries("i", first, Math.min(last, storedLast)),
        ))
          page.push({ number: numberOf(key), value: decode(value) });
    } catch (error) {
      this.isDisturbed = true;
      throw error;
    }
    for (let number = Math.max(first, storedLast + 1); number <= last; number++)
      page.push({ number, value: decode(unstored[number - storedLast - 1]!) });
    return newestFirst ? page.reverse() : page;
  }
}
