import { type Logger, TimeoutError } from "@coterie/node-kit";
import { type Middleware, useMiddleware } from "@coterie/node-kit/internal";
import { plainValue, splitList } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Link } from "@coterie/service-kit/internal/remote";
import { gatewayUrl, webSocketDialer } from "@coterie/service-kit/internal/sockets";
import { ClusterOptionError } from "../errors.ts";
import { defaultWaitMs } from "../handle.ts";
import type { ServicesOptions } from "../services/options.ts";
import { ClientToken } from "../tokens/client-token.ts";
import { tokenSourceOf } from "../tokens/token-source.ts";
import { clientHost, createLink, warn } from "./client-host.ts";
import { ClusterClient } from "./cluster-client.ts";
import { type LocalNode, NodeView } from "./node-view.ts";

/** How long a client tries to connect before it says so. */
const quietMs = 5_000;

/** Where a client finds the cluster. */
export interface ClientOptions {
  /**
   * Makes this process a client, without a folder, a port or a vote. The address of a gateway or of its load balancer, such as
   * `http://coterie:7200`, or several of them. `COTERIE_URL`, separated by commas.
   */
  readonly url?: string | readonly string[] | undefined;
  /**
   * The client's token, or a function that the client calls whenever it needs a new one. Without a token, only `serve` on
   * loopback serves it, until the cluster has one. `COTERIE_TOKEN`, or the file that `COTERIE_TOKEN_FILE` names.
   */
  readonly token?:
    | string
    | ((call: { readonly signal: AbortSignal }) => string | Promise<string>)
    | undefined;
  /**
   * Gets all messages, with levels and fields. A logger of pino fits. Default: none, so problems are process warnings, and other
   * messages go to standard error.
   */
  readonly logger?: Logger | undefined;
  /** Runs around each handler of this handle, such as a job, a step or an object's method. The first is the outermost. Default: none. */
  readonly middleware?: readonly Middleware[] | undefined;
}

/** The gateways of the option or of the variable; none if neither is set. Throws `ClusterOptionError`. */
export function urlsOf({ url = process.env.COTERIE_URL ?? "" }: ClientOptions): readonly URL[] {
  const texts: readonly unknown[] = typeof url === "string" ? splitList(plainValue(url)) : [url].flat();
  return texts.map((text) => {
    const parsed = gatewayUrl(String(text));
    if (parsed) return parsed;
    const shown = JSON.stringify(String(text).replace(/[^/]*@/, ""));
    const advice = String(text).includes("@") ? " Put a token into token (COTERIE_TOKEN)." : "";
    throw new ClusterOptionError(
      `url (COTERIE_URL) must be the address of a gateway, such as http://coterie:7200, not ${shown}.${advice}`,
    );
  });
}

/** Connects to one of these gateways. Throws `ClusterOptionError`, `AccessDeniedError`, `TimeoutError`, or the signal's reason. */
export async function connectTo(
  urls: readonly URL[],
  options: ClientOptions & ServicesOptions & Wait,
): Promise<ClusterClient> {
  const { link } = new ClientToken(tokenSourceOf(options.token), webSocketDialer(urls), (dial, own) =>
    createLink(dial, { ...own, addresses: urls.length, warn }),
  );
  const advice = (): string =>
    `No node answers at url (COTERIE_URL): ${link.problem || "the connection is still pending"}. Is the address right, and does coterie-server serve run there?`;
  const cancel = link.clock.wake(
    link.clock.now() + quietMs,
    () => link.node ?? warn(`${advice()} The client keeps trying.`),
  );
  try {
    return await openClient(link, options);
  } catch (error) {
    if (!(error instanceof TimeoutError) || link.node !== undefined) throw error;
    throw new TimeoutError(advice());
  } finally {
    cancel();
  }
}

/** Resolves once the link has connected. If it throws, the link is closed. */
export async function openClient(
  link: Link,
  options: Pick<ClientOptions, "logger" | "middleware"> & ServicesOptions & Wait,
  local?: LocalNode,
): Promise<ClusterClient> {
  try {
    const view = new NodeView(link, local);
    await view.start({ signal: options.signal, timeoutMs: options.timeoutMs ?? defaultWaitMs });
    const host = clientHost(link, local, options.logger);
    useMiddleware(host, options.middleware);
    return new ClusterClient(host, link, options, view, local);
  } catch (error) {
    link[Symbol.dispose]();
    throw error;
  }
}
