import { BusyError } from "@coterie/log-engine";
import {
  costOfCall,
  FairQueue,
  type QueuedCall,
  shedReason,
  type TimeLimit,
} from "@coterie/log-engine/internal";
import type { Wait } from "@coterie/ports";
import type { ErrorClasses } from "../errors.ts";
import { type Kind, kinds, remoteLimits } from "../frames.ts";
import { Queue } from "../queue.ts";
import type { Parcel } from "../wire.ts";

export interface CallOptions extends Wait {
  readonly timeLimit?: TimeLimit | undefined;
  /** Whether the call changes something. Its errors then have `mayCommit` if a gateway may have run it. */
  readonly isChange?: boolean;
  /** Lets the call fail if its connection ends, because sending it again could apply it twice. */
  readonly isOnce?: boolean;
  /** The call and its answer overtake other data. Implies `isPatient`. For renewals and acknowledgements. */
  readonly isUrgent?: boolean;
  /** The time limit starts again with each piece of a large call that leaves. For limits that the program has not chosen. */
  readonly isPatient?: boolean;
  /** Whether later calls need the same connection. The client then stays on its node, even if that is crowded. */
  readonly isPinned?: boolean;
  /** Whether the gateway answers only when it has news. A poll has no default time limit. */
  readonly isPoll?: boolean;
  /** Lets the process exit while the call waits. */
  readonly isBackground?: boolean;
  /** The classes of the errors that the method throws, in addition to those of a log. */
  readonly errors?: ErrorClasses;
}

function kindOf({ isUrgent, isChange, isPoll }: CallOptions): Kind {
  if (isUrgent) return kinds.urgentCall;
  return isChange || isPoll ? kinds.call : kinds.readingCall;
}

/** The services of a client take turns. */
interface Service {
  /** The last change that has succeeded, and when. */
  changed: number;
  changedAt: number;
}

export interface OpenCall extends Parcel, QueuedCall {
  readonly client: Service;
  readonly method: string;
  readonly kind: Kind;
  readonly timeoutMs: number;
  deadline: number;
  limitMs: number;
  readonly options: CallOptions;
  /** Whether the current connection has the call. */
  isSent: boolean;
  /** How often the call was sent. */
  sendings: number;
  sentAt: number;
}

/** The calls that a client may keep open, and their size. */
const countMax = 1_000_000;
const bytesMax = 512 * 1024 * 1024;
const numberMax = 0xffff_fffe;

export const isCommand = ({ method }: OpenCall): boolean => method.endsWith(".propose");

export const refusal = (waitedMs: number): Error => new BusyError(shedReason(waitedMs));

/** The calls that wait for an answer, and the window of those that are sent. Polls and urgent calls are outside the window. */
export class OpenCalls {
  /** In the order in which they were made. */
  readonly #all: Map<number, OpenCall> = new Map();
  #first: Queue<OpenCall> = new Queue();
  readonly #others: FairQueue<OpenCall>;
  readonly #services: Map<string, Service> = new Map();
  #number = 0;
  #bytes = 0;
  /** The calls that are sent, without the polls. */
  #sent = 0;
  sentBytes = 0;
  #onDeleted: ((call: OpenCall) => void) | undefined;

  /** `refuse` gets the calls that are shed, and must delete them. */
  constructor(refuse: (call: OpenCall, error: Error) => void) {
    this.#others = new FairQueue((call, waitedMs) => refuse(call, refusal(waitedMs)));
  }

  /** Whether the gateway should answer a call soon. */
  get awaitsAnswer(): boolean {
    return this.#sent > 0;
  }

  get(number: number): OpenCall | undefined {
    return this.#all.get(number);
  }

  all(): OpenCall[] {
    return [...this.#all.values()];
  }

  /** Resolves once the commands that are open now have ended. Serves one caller at a time. */
  async commandsEnded(): Promise<void> {
    const left = new Set(this.all().filter((call) => isCommand(call) && !call.options.isBackground));
    if (left.size === 0) return;
    await new Promise<void>((resolve) => {
      this.#onDeleted = (call) => left.delete(call) && left.size === 0 && resolve();
    });
  }

  /** Call `enqueue` next. Throws `BusyError`. */
  add(method: string, value: Uint8Array, now: number, timeoutMs: number, options: CallOptions): OpenCall {
    if (!options.isUrgent && (this.#all.size >= countMax || this.#bytes + value.length > bytesMax))
      throw new BusyError(`${this.#all.size} calls of this client wait for the cluster.`);
    do this.#number = (this.#number % numberMax) + 1;
    while (this.#all.has(this.#number));
    const lane = options.isUrgent ? "urgent" : options.isPoll ? "side" : "main";
    const deadline = now + timeoutMs;
    const { ms = timeoutMs, isRenewed = false } = options.timeLimit ?? {};
    const service = method.slice(0, method.indexOf("."));
    if (!this.#services.has(service)) this.#services.set(service, { changed: 0, changedAt: -Infinity });
    const call: OpenCall = {
      method,
      kind: kindOf(options),
      number: this.#number,
      value,
      lane,
      timeoutMs,
      deadline,
      client: this.#services.get(service)!,
      cost: costOfCall(value.length),
      since: ms > timeoutMs ? deadline - ms : now,
      limitMs: lane === "main" && !options.isPatient && !isRenewed ? ms : Number.POSITIVE_INFINITY,
      options,
      isSent: false,
      sendings: 0,
      sentAt: 0,
    };
    if (this.#others.sheds(call, now)) throw refusal(now - call.since);
    this.#all.set(call.number, call);
    this.#bytes += value.length;
    return call;
  }

  /** Marks the next call that may be sent as sent, and returns it. */
  nextToSend(now: number, isWindowShut: boolean): OpenCall | undefined {
    const hasRoom =
      !isWindowShut && this.#sent < remoteLimits.window && this.sentBytes < remoteLimits.windowBytes;
    for (;;) {
      const call = this.#first.take() ?? (hasRoom ? this.#takeOther(now) : undefined);
      if (call === undefined) return undefined;
      if (this.#all.get(call.number) !== call) continue;
      call.sendings++;
      this.#mark(call, true);
      return call;
    }
  }

  #takeOther(now: number): OpenCall | undefined {
    const call = this.#others.next(now);
    if (call) this.#others.take(call, now);
    return call;
  }

  succeeded({ lane, options, client, number, sentAt }: OpenCall, now: number): void {
    if (lane !== "main") return;
    this.#others.completed(now - sentAt, now);
    if (!options.isChange) return;
    client.changed = number;
    client.changedAt = now;
  }

  missed(call: OpenCall, now: number): boolean {
    return this.#others.missed(call, now);
  }

  /** The deadline, which moves when a piece of a patient call leaves, or when a change before a renewed call succeeds. */
  deadlineOf({ deadline, number, client, options: { timeLimit } }: OpenCall): number {
    const isRenewed = timeLimit?.isRenewed && client.changed < number;
    return isRenewed ? Math.max(deadline, client.changedAt + timeLimit.ms) : deadline;
  }

  /** Keeps a call that a node has refused open, without sending it. `enqueueAll` ends this. */
  setAside(call: OpenCall): void {
    this.#mark(call, false);
  }

  /** Lets a call wait to be sent, for the first time or again. */
  enqueue(call: OpenCall, now: number): void {
    this.#mark(call, false);
    // A refusal promises that the call had no effect.
    if (call.sendings > 0 && call.options.isChange) call.limitMs = Infinity;
    if (call.lane !== "main") this.#first.add(call);
    else this.#others.add(call, now);
  }

  enqueueAll(now: number): void {
    this.#first = new Queue();
    for (const call of this.#all.values()) this.#others.delete(call);
    for (const call of this.#all.values()) this.enqueue(call, now);
  }

  delete(call: OpenCall): void {
    this.#mark(call, false);
    this.#others.delete(call);
    this.#all.delete(call.number);
    this.#bytes -= call.value.length;
    this.#onDeleted?.(call);
  }

  #mark(call: OpenCall, isSent: boolean): void {
    const change = call.options.isPoll ? 0 : Number(isSent) - Number(call.isSent);
    call.isSent = isSent;
    this.#sent += change;
    this.sentBytes += change * call.value.length;
  }
}
