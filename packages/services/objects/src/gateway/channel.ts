import { createHash } from "node:crypto";
import { setMaxListeners } from "node:events";
import type { IncomingMessage } from "node:http";
import { callAuthorize, type Later } from "@coterie/node-kit/web-server";
import type { Chosen } from "@coterie/options";
import { historyId } from "@coterie/store";
import { GatewayError } from "../client/error.ts";
import type { Call, ChannelEvent, Invocation, Open, Problem, ToClient } from "../client/wire.ts";
import { isInAudience } from "../core/audience.ts";
import { hasConnectionHooks } from "../core/connections.ts";
import { isNamed } from "../core/error-names.ts";
import { isCurrentKey, type PositionOptions } from "../core/positions.ts";
import type { BrowserMethods, Objects } from "../definition.ts";
import { BroadcastsLostError, ObjectOptionError } from "../errors.ts";
import { type Access, accessOf, checkedArguments, demandValidName, isSameAccess } from "./access.ts";
import type { ConnectionHooks } from "./connection-hooks.ts";
import type { GatewayOptions } from "./options.ts";
import { type PresenceLists, presencePrefix } from "./presence-lists.ts";
import type { PresenceWriter } from "./presence-writer.ts";
import { problemOf, UNAVAILABLE } from "./problems.ts";

/** A user stays present for this long while the client brings a new token. */
const RENEWAL_MS = 1_000;
/** A client learns its position after the broadcasts for others at most this often. */
const SKIPPED_MS = 1_000;

/** What the connections of a gateway share. */
export interface GatewayParts {
  readonly objects: Objects;
  readonly options: Chosen<GatewayOptions>;
  readonly later: Later;
  readonly hooks: ConnectionHooks;
  readonly presenceWriter: PresenceWriter;
  readonly presenceLists: PresenceLists;
  readonly report: (error: unknown, object: { readonly type: string; readonly name: string }) => void;
}

/** A channel's connection. */
export interface Client {
  readonly request: IncomingMessage;
  /** Whether too many bytes wait for the client. */
  readonly isFull: boolean;
  send(message: ToClient): void;
  /** Resolves when the outbox has room again, or when the signal is aborted. */
  whenDrained(signal: AbortSignal): Promise<void>;
}

/** One object that a client has open: its rights, calls, broadcasts and presence. */
export class Channel {
  readonly #client: Client;
  readonly #open: Open;
  readonly #parts: GatewayParts;
  readonly #closed = new AbortController();
  readonly #signal = this.#closed.signal;
  readonly #browser: BrowserMethods | undefined;
  #access: Access | undefined;
  /** No call may run before `onConnect` has accepted the client. */
  #isConnecting = false;
  #leavePresence: (() => void) | undefined;
  /** The last broadcast for other clients, while the client has an earlier position. */
  #skipped: { sequence: number; readonly cancel: () => void } | undefined;
  /** Schemas may be asynchronous. Calls are validated one after another, so that they keep their order. */
  #validated: Promise<unknown> = Promise.resolve();

  constructor(client: Client, open: Open, parts: GatewayParts, onClose: () => void) {
    const { definitions } = parts.objects;
    this.#client = client;
    this.#open = open;
    this.#parts = parts;
    this.#browser = Object.hasOwn(definitions, open.type) ? definitions[open.type]!.browser : undefined;
    // Each running call listens to the signal.
    setMaxListeners(0, this.#signal);
    this.#signal.addEventListener("abort", onClose);
  }

  /** Serves the object until the channel is closed. Never rejects. */
  async run(): Promise<void> {
    const { type, name } = this.#open;
    try {
      demandValidName(name);
      const access = this.#browser && (await this.#authorize());
      this.#signal.throwIfAborted();
      if (access === undefined)
        throw new GatewayError({
          code: "forbidden",
          message: `This page may not open ${type.slice(0, 100)} ${name}.`,
        });
      this.#access = access;
      if (access.expiresInMs !== undefined)
        this.#signal.addEventListener(
          "abort",
          this.#parts.later(access.expiresInMs, () => this.#endGrant()),
        );
      await this.#follow(access, await this.#connect(access));
      this.close(UNAVAILABLE);
    } catch (error) {
      if (this.#signal.aborted) return;
      const problem = this.#problemOf(error);
      this.close(problem.code === "internal" || problem.code === "busy" ? UNAVAILABLE : problem);
    }
  }

  /** Answers a call. Never rejects. */
  async call(call: Call): Promise<void> {
    const { id, method, ageMs } = call;
    const { type, name, session } = this.#open;
    const access = this.#access;
    if (access === undefined || this.#isConnecting)
      return this.#send({ kind: "error", id, problem: UNAVAILABLE });
    try {
      const validated = this.#validated.then(() => checkedArguments(this.#browser!, access, call));
      this.#validated = validated.catch(() => {});
      const args = await validated;
      this.#signal.throwIfAborted();
      const value = await this.#parts.objects.call(type, name, method, args, {
        // Other clients do not know the session, so they cannot ask for this call's result.
        id: `page-${createHash("sha256").update(`${session} ${id} ${method}`).digest("base64url").slice(0, 22)}`,
        ageMs,
        caller: access.caller,
        signal: this.#signal,
      });
      this.#send({ kind: "result", id, value });
    } catch (error) {
      if (!this.#signal.aborted) this.#send({ kind: "error", id, problem: this.#problemOf(error) });
    }
  }

  async reauthorize(select: {
    readonly type?: string;
    readonly name?: string;
    readonly user?: string;
  }): Promise<void> {
    const access = this.#access;
    const { type = this.#open.type, name = this.#open.name, user } = select;
    if (type !== this.#open.type || name !== this.#open.name) return;
    if (access && user !== undefined && String(user) !== access.caller.user) return;
    // A call of `authorize` that is still running may have read the old rights.
    const current = access && (await this.#authorize().catch(() => undefined));
    if (!(current && isSameAccess(current, access))) this.#endGrant();
  }

  close(problem?: Problem): void {
    if (problem) this.#send({ kind: "closed", problem });
    this.#closed.abort();
    this.#skipped?.cancel();
    this.#leavePresence?.();
    this.#leavePresence = undefined;
  }

  #endGrant(): void {
    if (this.#leavePresence) this.#parts.later(RENEWAL_MS, this.#leavePresence);
    this.#leavePresence = undefined;
    this.close({ code: "unavailable", message: "The page's rights must be checked again." });
  }

  async #authorize(): Promise<Access | undefined> {
    const { type, name, token } = this.#open;
    const { later, options } = this.#parts;
    const visit = { type, name, token, request: this.#client.request };
    return accessOf(await callAuthorize(later, async () => options.authorize(visit)));
  }

  /** Runs `onConnect`. Returns the number of the last broadcast before it, or undefined if the type has no hooks. */
  async #connect({ caller }: Access): Promise<number | undefined> {
    const { objects, hooks } = this.#parts;
    if (!hasConnectionHooks(objects.definitions[this.#open.type]!)) return undefined;
    this.#isConnecting = true;
    const sequence = await hooks.connect(this.#open, caller, this.#signal, () => this.close(UNAVAILABLE));
    this.#isConnecting = false;
    return sequence;
  }

  /** Reads broadcasts only as fast as the client does, so those of a slow client stay in the store. */
  async #follow(access: Access, connectedAt: number | undefined): Promise<void> {
    const { type, name, load } = this.#open;
    let { after } = this.#open;
    const history = await this.#history();
    // After a restore, the client may have data that the store has lost, and the same numbers name other broadcasts.
    if (history !== (this.#open.history ?? history)) {
      this.#send({ kind: "gap" });
      after = undefined;
    }
    let isCurrent = after === undefined || this.#open.history !== undefined;
    if (!load) after ??= connectedAt;
    for (let isAfterGap = false; ; isAfterGap = true) {
      if (after === undefined && load) after = await this.#load(access, load, history);
      try {
        const position: PositionOptions = { after, [isCurrentKey]: isCurrent, signal: this.#signal };
        await using broadcasts = this.#parts.objects.subscribe(type, name, position);
        const start = await broadcasts.ready;
        await this.#sendInTurn(() => ({
          kind: "opened",
          sequence: start,
          history,
          user: access.caller.user,
        }));
        this.#signal.throwIfAborted();
        this.#leavePresence ??= this.#joinPresence(access.caller.user);
        for await (const { sequence, message, audience } of broadcasts) {
          if (audience && !isInAudience(audience, access.caller)) this.#skip(sequence);
          else await this.#sendInTurn(() => ({ kind: "message", sequence, message }));
          isAfterGap = false;
        }
        return;
      } catch (error) {
        const lacksHistory = !isCurrent && error instanceof ObjectOptionError;
        if (!(lacksHistory || error instanceof BroadcastsLostError)) throw error;
        this.#send({ kind: "gap" });
        // The object is faster than a load. The client tries again after a pause.
        if (isAfterGap) return;
        isCurrent = true;
        after = undefined;
      }
    }
  }

  /** Without its position, a client that resumes would get a gap for broadcasts that were not meant for it. */
  #skip(sequence: number): void {
    if (this.#signal.aborted) return;
    this.#skipped ??= {
      sequence,
      cancel: this.#parts.later(SKIPPED_MS, () => {
        const { sequence: latest } = this.#skipped!;
        this.#skipped = undefined;
        if (this.#client.isFull) this.#skip(latest);
        else this.#send({ kind: "skipped", sequence: latest });
      }),
    };
    this.#skipped.sequence = sequence;
  }

  /** Undefined if the store is too full to record its history id. Clients must still be able to read and delete data. */
  async #history(): Promise<string | undefined> {
    try {
      return await historyId(this.#parts.objects, { signal: this.#signal });
    } catch (error) {
      if (!isNamed(error, "StoreLimitError")) throw error;
      this.#parts.report(error, this.#open);
      return undefined;
    }
  }

  /** Sends the result of the client's `load`. Returns the number of the last broadcast that the result includes. */
  async #load(access: Access, load: Invocation, history: string | undefined): Promise<number> {
    const { type, name } = this.#open;
    const args = await checkedArguments(this.#browser!, access, load);
    let sequence = 0;
    const value = await this.#parts.objects.call(type, name, load.method, args, {
      caller: access.caller,
      signal: this.#signal,
      onSequence: (latest) => {
        sequence = latest;
      },
    });
    await this.#sendInTurn(() => ({ kind: "loaded", sequence, history, value }));
    return sequence;
  }

  /** Returns a function that removes the user again. A slow client gets only the latest list. */
  #joinPresence(user: string): () => void {
    const { objects, presenceLists, presenceWriter } = this.#parts;
    const prefix = presencePrefix(objects.prefix, this.#open.type, this.#open.name);
    let isWaiting = false;
    const stop = presenceLists.follow(prefix, (latest) => {
      if (isWaiting) return;
      isWaiting = true;
      void this.#sendInTurn(() => {
        isWaiting = false;
        return { kind: "presence", ...latest() };
      });
    });
    this.#signal.addEventListener("abort", stop);
    return user === "" ? () => {} : presenceWriter.add(prefix, user);
  }

  async #sendInTurn(event: () => ChannelEvent): Promise<void> {
    while (this.#client.isFull && !this.#signal.aborted) await this.#client.whenDrained(this.#signal);
    this.#send(event());
  }

  #send(event: ChannelEvent): void {
    if (event.kind === "message" || event.kind === "gap") {
      this.#skipped?.cancel();
      this.#skipped = undefined;
    }
    if (!this.#signal.aborted) this.#client.send({ ...event, channel: this.#open.channel });
  }

  #problemOf(error: unknown): Problem {
    const problem = problemOf(error);
    const isExpected = error instanceof GatewayError || problem.code === "refused" || problem.code === "busy";
    if (!isExpected) this.#parts.report(error, this.#open);
    return problem;
  }
}
