import { later, reportListenerError } from "@coterie/node-kit/web-client";
import { copy } from "../core/values/json.ts";
import type { AnyDefinition } from "../definition.ts";
import type { Calls, Sender } from "./calls.ts";
import { GatewayError } from "./error.ts";
import type { ClientCallOptions, ConnectOptions, OpenOptions, Status } from "./interface.ts";
import type { ChannelEvent, Invocation, Problem } from "./wire.ts";

const RETRY_MS = 250;
export const RETRY_MS_MAX = 3_000;
const TOKEN_TIMEOUT_MS = 15_000;
/** After this many failed attempts to open an object, the client tries its next address. */
const TRIES_PER_CONNECTION = 3;

export type AnyOpenOptions = OpenOptions<AnyDefinition, string>;

/** What the objects of one client share. */
export interface Session extends Sender {
  readonly id: string;
  readonly token: ConnectOptions["token"];
  readonly calls: Calls;
  readonly objects: Set<OpenObject>;
  readonly channels: Map<number, OpenObject>;
  lastChannel: number;
  reconnect(): void;
}

/** An object that a client has open. It opens a new channel after each reconnect, and continues after its last broadcast. */
export class OpenObject {
  status: Status = "connecting";
  error: GatewayError | undefined;
  user = "";
  presence: readonly string[] = [];
  sequence: number | undefined;
  history: string | undefined;
  readonly #session: Session;
  readonly #object: { readonly type: string; readonly name: string };
  readonly #options: AnyOpenOptions;
  readonly #load: Invocation | undefined;
  #channel: number | undefined;
  #tries = 0;
  /** Cancels the next attempt, or the deadline of the token function. */
  #cancelTimer: (() => void) | undefined;

  constructor(session: Session, type: string, name: string, options: AnyOpenOptions) {
    const { after, history, load, argument } = options;
    if (typeof type !== "string" || typeof name !== "string")
      throw new GatewayError({ code: "invalid", message: "The type and the name must be strings." });
    if (after !== undefined && !(Number.isSafeInteger(after) && after >= 0))
      throw new GatewayError({ code: "invalid", message: "after must be the number of a broadcast, or 0." });
    if (typeof (history ?? "") !== "string")
      throw new GatewayError({ code: "invalid", message: "history must be a string." });
    this.#session = session;
    this.#object = { type, name };
    this.#options = options;
    this.#load = load === undefined ? undefined : invocation(load, argument);
    this.sequence = after;
    this.history = history ?? undefined;
  }

  get callChannel(): number | undefined {
    return this.status === "online" ? this.#channel : undefined;
  }

  async call(method: string, argument?: unknown, options: ClientCallOptions = {}): Promise<unknown> {
    if (this.status === "closed") throw this.error;
    return this.#session.calls.add(this, invocation(method, argument), options);
  }

  close(): void {
    this.end({ code: "closed", message: "The page has closed the object." });
  }

  async connect(): Promise<void> {
    const session = this.#session;
    this.#leave();
    const channel = ++session.lastChannel;
    this.#channel = channel;
    session.channels.set(channel, this);
    const failed = (cause?: unknown): void => {
      if (this.#channel === channel)
        this.#retry({ code: "unavailable", message: "The token function has failed or hangs." }, cause);
    };
    this.#cancelTimer = later(TOKEN_TIMEOUT_MS, failed);
    let token: string;
    try {
      const source = await session.token;
      token = String((typeof source === "function" ? await source({ ...this.#object }) : source) ?? "");
    } catch (cause) {
      return failed(cause);
    }
    if (this.#channel !== channel) return;
    this.#cancelTimer();
    const start = { after: this.sequence, history: this.history, load: this.#load };
    const problem = session.send({
      kind: "open",
      channel,
      token,
      session: session.id,
      ...this.#object,
      ...start,
    });
    if (problem) this.end(problem);
  }

  receive(event: ChannelEvent): void {
    const { calls } = this.#session;
    const options = this.#options;
    if ("sequence" in event) this.sequence = event.sequence;
    if ("history" in event) this.history = event.history;
    switch (event.kind) {
      case "loaded":
        return tell(() => options.onLoad?.(event.value as never));
      case "opened":
        this.#tries = 0;
        this.user = event.user;
        this.#setStatus("online");
        return calls.flush();
      case "message":
        return tell(() => options.onMessage?.(event.message, event.sequence));
      case "gap":
        this.sequence = this.history = undefined;
        return tell(() => options.onGap?.());
      case "presence":
        this.presence = event.users;
        return tell(() => options.onPresence?.(event.users, event.count));
      case "result":
        return calls.resolve(event.id, event.value);
      case "error":
        return calls.reject(event.id, event.problem);
      case "closed":
        if (event.problem.code !== "unavailable") return this.end(event.problem);
        this.#retry(event.problem);
        // This server may be cut off from the others.
        if (this.#tries % TRIES_PER_CONNECTION === 0 && this.#areAllOffline()) this.#session.reconnect();
    }
  }

  disconnected(problem: Problem | undefined): void {
    this.#leave();
    this.#setStatus("connecting", problem && new GatewayError(problem));
  }

  end(problem: Problem): void {
    if (!this.#session.objects.delete(this)) return;
    this.#leave();
    this.#session.calls.rejectAll(this, problem);
    this.#setStatus("closed", new GatewayError(problem));
  }

  #areAllOffline(): boolean {
    return [...this.#session.objects].every(({ status }) => status !== "online");
  }

  #retry(problem: Problem, cause?: unknown): void {
    this.#leave();
    const delayMax = Math.min(RETRY_MS_MAX, RETRY_MS * 2 ** this.#tries++);
    this.#cancelTimer = later(Math.random() * delayMax, () => void this.connect());
    this.#session.calls.flush();
    this.#setStatus("connecting", new GatewayError(problem, { cause }));
  }

  #leave(): void {
    const channel = this.#channel;
    this.#cancelTimer?.();
    if (channel === undefined) return;
    this.#channel = undefined;
    this.#session.channels.delete(channel);
    this.#session.send({ kind: "close", channel });
    this.#session.calls.interrupt(this);
  }

  #setStatus(status: Status, error?: GatewayError): void {
    if (this.status === "closed" || (status === this.status && error?.code === this.error?.code)) return;
    this.status = status;
    this.error = error;
    tell(() => this.#options.onStatus?.(status, error));
  }
}

/** Copies the argument, because the caller may change it before the call is sent again. */
function invocation(method: string, argument: unknown): Invocation {
  try {
    return { method: String(method), argument: copy(argument, "The argument") };
  } catch (cause) {
    throw new GatewayError({ code: "invalid", message: (cause as Error).message }, { cause });
  }
}

function tell(listener: () => void): void {
  try {
    listener();
  } catch (error) {
    reportListenerError(error);
  }
}
