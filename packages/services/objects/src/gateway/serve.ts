import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { errorText } from "@coterie/node-kit";
import { type Later, WebSocketAcceptor } from "@coterie/node-kit/web-server";
import { chooseOptions, refuseUnknown } from "@coterie/options";
import { CHECKED_PROTOCOL, PROTOCOL } from "../client/wire.ts";
import type { Definitions, Objects } from "../definition.ts";
import { ObjectOptionError } from "../errors.ts";
import type { GatewayParts } from "./channel.ts";
import { Connection } from "./connection.ts";
import { ConnectionHooks } from "./connection-hooks.ts";
import { type GatewayOptions, gatewayTable } from "./options.ts";
import { refuseOutdated } from "./outdated-pages.ts";
import { PresenceLists } from "./presence-lists.ts";
import { PresenceWriter } from "./presence-writer.ts";

/** WebSocket close code: try again later. */
const OVERLOADED = 1013;
const WARN_EVERY_MS = 1_000;

/** Serves objects to clients. */
export interface Gateway extends AsyncDisposable {
  /** Handles the event `upgrade` of an HTTP server. It needs no `this`. */
  readonly upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
  /**
   * Calls `authorize` again for this gateway's clients that match all given fields. If a client's grant has changed, the client must
   * open the object again, with a new token.
   */
  reauthorize(select?: {
    readonly type?: string;
    readonly name?: string;
    readonly user?: string;
  }): Promise<void>;
  metrics(): { readonly connections: number; readonly openObjects: number; readonly bufferedBytes: number };
}

/**
 * Lets clients call the methods that definitions list in `browser`, and follow broadcasts. Other types stay hidden. Throws
 * `ObjectOptionError` without `authorize`.
 */
export function serveObjects<Types extends Definitions>(
  objects: Objects<Types>,
  options: GatewayOptions,
): Gateway {
  if (options?.authorize === undefined) {
    refuseUnknown("serveObjects", options ?? {}, gatewayTable, ObjectOptionError);
    throw new ObjectOptionError(
      'serveObjects needs authorize, because any client that reaches it could otherwise use all objects. Pass a function that checks the token or a cookie. To admit everyone, pass authorize: () => "write".',
    );
  }
  const chosen = chooseOptions("serveObjects", options, gatewayTable);
  const { host, store } = objects;
  const { clock } = host;
  const later: Later = (ms, run) => clock.wake(clock.now() + ms, run);
  let warnedAt = Number.NEGATIVE_INFINITY;
  const warn: GatewayParts["report"] = (error, { type, name }) => {
    if (clock.now() < warnedAt + WARN_EVERY_MS) return;
    warnedAt = clock.now();
    host.warn(`A page could not use ${type} ${JSON.stringify(name)}: ${errorText(error, "stack")}`);
  };
  const parts: GatewayParts = {
    objects: objects as unknown as Objects,
    options: chosen,
    later,
    hooks: new ConnectionHooks(objects as unknown as Objects, chosen.presenceTtlMs, (error, object) =>
      parts.report(error, object),
    ),
    presenceWriter: new PresenceWriter(store, later, chosen.presenceTtlMs),
    presenceLists: new PresenceLists(store, later, chosen.presenceMax),
    report(error, { type, name }) {
      // An `onError` that fails, also asynchronously, must not end the process.
      (async () => (options.onError ?? warn)(error, { type, name }))().catch((thrown) =>
        warn(thrown, { type, name }),
      );
    },
  };
  const connections = new Set<Connection>();
  const refuse = refuseOutdated(host);
  const acceptor = new WebSocketAcceptor(host, {
    origins: chosen.origins,
    protocol: PROTOCOL,
    checkedProtocol: CHECKED_PROTOCOL,
    messageBytesMax: chosen.messageBytesMax,
    upgradeName: "gateway.upgrade",
    open(socket, request) {
      if (refuse(socket, request)) return;
      if (connections.size >= chosen.connectionsMax) return socket.close(OVERLOADED, "Too many connections.");
      const connection = new Connection(socket, request, parts);
      connections.add(connection);
      socket.once("close", () => connections.delete(connection));
    },
  });
  const channels = () => [...connections].flatMap((connection) => [...connection.channels.values()]);
  const stop = async (): Promise<void> => {
    host.failed.removeEventListener("abort", stop);
    acceptor.close();
    const revoked = Promise.all([parts.presenceWriter.close(), parts.hooks.close()]);
    for (const connection of connections) connection.restart();
    await revoked;
  };
  host.failed.addEventListener("abort", stop);
  return {
    upgrade: (request, socket, head) => acceptor.upgrade(request, socket, head),
    async reauthorize(select = {}) {
      await Promise.all(channels().map((channel) => channel.reauthorize(select)));
    },
    metrics: () => ({
      connections: connections.size,
      openObjects: channels().length,
      bufferedBytes: [...connections].reduce((sum, { bufferedBytes }) => sum + bufferedBytes, 0),
    }),
    [Symbol.asyncDispose]: stop,
  };
}
