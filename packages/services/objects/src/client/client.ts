import { WebSocketLink } from "@coterie/node-kit/web-client";
import { decode, encodeMessage } from "../core/values/json.ts";
import type { Definitions } from "../definition.ts";
import { Calls } from "./calls.ts";
import { GatewayError } from "./error.ts";
import type { ConnectOptions, ObjectsClient } from "./interface.ts";
import { type AnyOpenOptions, OpenObject, RETRY_MS_MAX, type Session } from "./open-object.ts";
import {
  CHECKED_PROTOCOL,
  type Limits,
  PROTOCOL,
  type Problem,
  type ToClient,
  type ToGateway,
  VERSION,
} from "./wire.ts";

const OUTDATED: Problem = {
  code: "unavailable",
  message: `The server runs Coterie 1.x, and this page needs 2.0. Upgrade the server. See "From 1.x" in the manual's page on upgrades.`,
};

/**
 * Connects to `serveObjects`, and reconnects until it is closed. With several addresses, it tries them in turn. An address may
 * be relative to the page, and may begin with `http` or `ws`.
 */
export function connectObjects<Types extends Definitions = Definitions>(
  url: string | URL | readonly (string | URL)[],
  options: ConnectOptions = {},
): ObjectsClient<Types> {
  const client = new Client([url].flat().map(socketUrl), options);
  const close = (): void => client.close({ code: "closed", message: "The client was closed." });
  return {
    open: (type, name, listeners = {}) => client.open(type, name, listeners as AnyOpenOptions) as never,
    close,
    // Some browsers do not have this symbol yet.
    [Symbol.dispose ?? Symbol.for("Symbol.dispose")]: close,
  } as Pick<ObjectsClient<Types>, "open" | "close"> as ObjectsClient<Types>;
}

function socketUrl(address: string | URL): string {
  try {
    const { href } = new URL(address, (globalThis as { location?: URL }).location?.href);
    if (/^(ws|http)s?:/.test(href)) return href.replace(/^http/, "ws").replace(/#.*/, "");
  } catch {}
  throw new GatewayError({
    code: "invalid",
    message: `${address} is not an address like ws://host:port/path.`,
  });
}

class Client implements Session {
  readonly id = Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) =>
    byte.toString(16).padStart(2, "0"),
  ).join("");
  readonly objects = new Set<OpenObject>();
  readonly channels = new Map<number, OpenObject>();
  readonly calls: Calls;
  readonly token: ConnectOptions["token"];
  limits: Limits | undefined;
  lastChannel = 0;
  readonly #link: WebSocketLink;
  #socket: WebSocket | undefined;
  #problem: Problem | undefined;
  #end: Problem | undefined;

  constructor(urls: readonly string[], { token, timeoutMs = 30_000 }: ConnectOptions) {
    if (urls.length === 0) throw new GatewayError({ code: "invalid", message: "Pass at least one address." });
    this.token = token;
    this.calls = new Calls(this, timeoutMs);
    this.#link = new WebSocketLink({
      urls,
      protocols: [PROTOCOL, CHECKED_PROTOCOL],
      checkedProtocol: CHECKED_PROTOCOL,
      upgradeName: "gateway.upgrade",
      progressBytes: 1_024,
      retryMsMax: RETRY_MS_MAX,
      unsentBytes: () => this.#socket?.bufferedAmount ?? 0,
      sendPing: () => this.send({ kind: "ping" }),
      opened: (socket) => {
        this.#socket = socket;
      },
      received: (data) => this.#receive(String(data)),
      dropped: () => {
        this.#socket = this.limits = undefined;
        for (const object of this.objects) object.disconnected(this.#problem);
      },
      rejected: (message) => this.close({ code: "invalid", message }),
      diagnosed: (problem) => {
        this.#problem = problem;
        if (problem) for (const object of this.objects) object.disconnected(problem);
      },
    });
  }

  open(type: string, name: string, options: AnyOpenOptions): OpenObject {
    if (this.#end) throw new GatewayError(this.#end);
    const object = new OpenObject(this, type, name, options);
    this.objects.add(object);
    if (this.limits) void object.connect();
    return object;
  }

  send(message: ToGateway): Problem | undefined {
    const text = encodeMessage(message);
    // In both cases, the server would close the whole connection.
    if (new TextEncoder().encode(text).length > (this.limits?.messageBytesMax ?? Infinity)) {
      const subject = message.kind === "open" ? "The name, token and argument exceed" : "The call exceeds";
      return { code: "limit", message: `${subject} the server's messageBytesMax.` };
    }
    if (this.#socket?.readyState === WebSocket.OPEN) this.#socket.send(text);
    return undefined;
  }

  reconnect(): void {
    this.#link.reconnect();
  }

  close(problem: Problem): void {
    this.#end ??= problem;
    for (const object of this.objects) object.end(problem);
    this.#link.close();
  }

  #receive(text: string): void {
    let message: ToClient;
    try {
      message = { ...(decode(text) as ToClient) };
    } catch {
      return this.reconnect();
    }
    if (message.kind === "limits") {
      const isCurrent = message.version === VERSION;
      this.#problem = isCurrent ? undefined : OUTDATED;
      // The page has sent nothing yet. Another address may be upgraded, and this one will be.
      if (!isCurrent) return this.reconnect();
      this.limits = message;
      for (const object of this.objects) void object.connect();
    } else if (message.kind !== "pong") {
      if (message.kind === "opened") this.#link.resetBackoff();
      this.channels.get(message.channel)?.receive(message);
    }
  }
}
