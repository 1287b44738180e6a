import { withoutContext } from "@coterie/node-kit";
import { emitWarning, OptionError, refuseUnknown } from "@coterie/options";
import { systemLink } from "../../client-protocol/sockets/system-link.ts";
import { gatewayUrl, webSocketDialer } from "../../client-protocol/sockets/web-socket.ts";
import type { ClientServer } from "../api.ts";
import { isSecret } from "../protocol.ts";
import { type Client, clientOf } from "./client.ts";

export interface ConnectOptions {
  /** The addresses of several nodes, such as `http://10.0.0.1:7300`, or of their load balancer. */
  readonly urls: readonly string[];
  /** The secret of a token. */
  readonly token: string;
}

/** Returns a client, which connects at its first call. `Server` is the type of what `serveClients` resolves with. Throws `OptionError`. */
export function connect<Server extends ClientServer = ClientServer>(options: ConnectOptions): Client<Server> {
  refuseUnknown("connect", options, ["urls", "token"]);
  const { token } = options;
  const urls = Array.isArray(options.urls) ? options.urls.map((text) => gatewayUrl(String(text))) : [];
  if (urls.length === 0 || !urls.every((url) => url !== undefined))
    throw new OptionError(
      "urls must list addresses such as http://127.0.0.1:7300, without a user or a password.",
    );
  if (!isSecret(token))
    throw new OptionError("token must be a token's secret, which has only visible ASCII characters.");
  const dial = webSocketDialer(urls);
  const warn = (text: string): void => withoutContext(() => emitWarning(text));
  return clientOf(systemLink((signal) => dial(signal, token), { addresses: urls.length, warn }));
}
