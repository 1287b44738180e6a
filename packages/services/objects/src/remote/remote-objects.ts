import { closable, type Host, sleep, withoutContext } from "@coterie/node-kit";
import type { Cancel, Wait } from "@coterie/ports";
import {
  AccessDeniedError,
  type CallOptions,
  keepPolling,
  type Link,
  UnsupportedError,
} from "@coterie/service-kit/internal/remote";
import { LeaseLostError, type Store, StoreLimitError } from "@coterie/store";
import { clientAddress } from "../core/addresses.ts";
import type { Message } from "../core/calls/messages.ts";
import { failed } from "../core/calls/outcome.ts";
import type { KeyRange } from "../core/keys.ts";
import type { Member } from "../core/placement.ts";
import type { Definitions, Objects } from "../definition.ts";
import { ObjectOptionError } from "../errors.ts";
import { ObjectsNode, type Setup } from "../node/objects-node.ts";
import type { DuePage, Endpoint, Listing, Port, Roster, Wiring } from "../node/wiring.ts";
import { type ObjectsOptions, restMs } from "../options.ts";
import type { Letter, Opened, Reply } from "./protocol.ts";

/** A client needs up to 3 s to notice a silent gateway, and must renew its lease through another one after that. */
const leaseMs = 10_000;
/** A message is dropped if no gateway has taken it by then. Its caller repeats it. */
const sendMs = 5_000;
const retryMs = 200;

/** Starts the objects of a client, on the client's store. Throws like `createObjects`, and `AccessDeniedError`. */
export async function remoteObjects<Types extends Definitions>(
  host: Host,
  link: Link,
  store: Store,
  definitions: Types,
  options: ObjectsOptions & Pick<Wait, "signal"> = {},
): Promise<Objects<Types>> {
  const release = link.hold();
  try {
    const wire = clientWiring(link);
    return closable(await ObjectsNode.start(host, store, definitions, options, { wire, leaseMs }));
  } finally {
    release();
  }
}

export const clientWiring =
  (link: Link): Setup["wire"] =>
  async (_host, _store, prefix, wait) =>
    new ClientWiring(link, prefix, await link.call<Opened>("objects.open", { prefix }, wait));

type Ask = <Value>(method: string, argument: object, options: CallOptions) => Promise<Value>;

class ClientWiring implements Wiring, Roster {
  readonly address: string;
  readonly isSharded: boolean;
  readonly roster: Roster = this;
  revision = 0;
  readonly #link: Link;
  readonly #prefix: string;
  readonly #opened: Opened;

  constructor(link: Link, prefix: string, opened: Opened) {
    this.address = clientAddress(link.id);
    this.#link = link;
    this.#prefix = prefix;
    this.#opened = opened;
    this.isSharded = opened.isSharded === true;
  }

  /** These calls let the process exit. A caller that waits for their effect holds the link. */
  readonly #ask: Ask = async (method, argument, options) => {
    const all = { ...options, isBackground: true, errors: { LeaseLostError, StoreLimitError } };
    const reply = await this.#link.call<Reply<never>>(
      `objects.${method}`,
      { prefix: this.#prefix, ...argument },
      all,
    );
    this.revision = Math.max(this.revision, reply.revision);
    return reply.value;
  };

  read(known: number, wait: Wait): Promise<Listing> {
    return this.#ask("members", { known }, wait);
  }

  async *follow(known: number, signal: AbortSignal): AsyncIterable<Listing> {
    for (;;) {
      const listing = await this.#ask<Listing>("nextMembers", { known }, { signal, isPoll: true });
      known = listing.revision;
      yield listing;
    }
  }

  register(
    { session, versions, workflows, methods, yielded, isLeaving, held, seen }: Member,
    lease: number,
    wait: Wait,
  ): Promise<number> {
    const types = [...versions].map(([type, version]) => ({
      type,
      version,
      isWorkflow: workflows.has(type),
      methods: methods?.get(type),
      isYielded: yielded?.has(type),
    }));
    const argument = { session, types, isLeaving, held: [...held], seen, lease };
    return this.#ask("register", argument, { ...wait, isChange: true, isUrgent: true });
  }

  readDue(type: string, range: KeyRange): Promise<DuePage> {
    return this.#ask("due", { type, ...range }, {});
  }

  openPort(endpoint: Endpoint): Port {
    return new ClientPort(this.#link, this.#ask, this.address, endpoint);
  }

  hold(): Cancel {
    return this.#link.hold();
  }

  demand(right: "read" | "write", type: string): void {
    if (!this.#opened[right].some((prefix) => type.startsWith(prefix)))
      throw new AccessDeniedError(
        `The client's token does not allow this call. It needs a scope such as objects:${right}:${type}${right === "read" ? ", or the right write to make changes" : ""}.`,
      );
  }
}

/** Sends each message as a call, and polls for messages. A client that runs no objects polls only while it expects responses. */
class ClientPort implements Port {
  readonly #link: Link;
  readonly #ask: Ask;
  readonly #address: string;
  readonly #endpoint: Endpoint;
  #polling: AbortController | undefined;
  #sentAt = 0;

  constructor(link: Link, ask: Ask, address: string, endpoint: Endpoint) {
    this.#link = link;
    this.#ask = ask;
    this.#address = address;
    this.#endpoint = endpoint;
    if (endpoint.runs) this.#startPolling();
  }

  send(to: string, message: Message): void {
    if (to === this.#address) return this.#endpoint.receive(to, message);
    this.#sentAt = this.#link.clock.now();
    if (this.#polling === undefined) this.#startPolling();
    this.#ask("send", { to, message }, { timeoutMs: sendMs, isPatient: true }).catch((error: unknown) => {
      // The caller would repeat the call until its time is over.
      if (!(error instanceof UnsupportedError) || message.kind !== "call") return;
      const { session, attempt } = message;
      const outcome = failed(new ObjectOptionError(error.message));
      this.#endpoint.receive(to, { kind: "rejected", session, attempt, outcome });
    });
  }

  #startPolling(): void {
    this.#polling = new AbortController();
    const { signal } = this.#polling;
    void keepPolling(this.#link, {
      signal,
      retryMs,
      poll: (options) => this.#ask<Letter[]>("receive", {}, options),
      take: (letters) => {
        for (const [from, message] of letters) this.#endpoint.receive(from, message);
      },
    });
    if (!this.#endpoint.runs) void withoutContext(() => this.#stopWhenIdle(signal));
  }

  /** A call that waits sends probes. */
  async #stopWhenIdle(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && this.#link.clock.now() < this.#sentAt + restMs)
      await sleep(this.#link.clock, restMs, signal).catch(() => {});
    if (!signal.aborted) this[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    this.#polling?.abort();
    this.#polling = undefined;
  }
}
