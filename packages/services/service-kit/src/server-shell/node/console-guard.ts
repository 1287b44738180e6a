// The web pages of the etcd, ZooKeeper and broker servers have no login, and ignore the server's permissions.
import type { IncomingMessage, RequestListener } from "node:http";
import { isLocalRequest } from "@coterie/node-kit/web-server";
import { OptionError } from "@coterie/options";

export interface ConsoleGuard {
  /** The flag that asks for the pages, such as `--console`. */
  readonly flag: string;
  /** Whether the operator has given `--insecure-console`. */
  readonly isInsecure: boolean;
}

const catchUpMs = 3_000;

const refusal = (flag: string): string =>
  `This server restricts its clients, but the pages of ${flag} have no login, and would show all data to every user of this machine. Remove ${flag}, or accept that with --insecure-console.`;

/** Call this if the server's settings have logins. Throws `OptionError`, unless the operator accepts the risk. */
export function refuseConsole({ flag, isInsecure }: ConsoleGuard): void {
  if (!isInsecure) throw new OptionError(refusal(flag));
}

export interface GuardedServer {
  /** Resolves once the server has applied all that its cluster has committed. */
  catchUp(wait: { readonly timeoutMs: number }): Promise<unknown>;
  hasLogins(): boolean;
}

/**
 * Asks for logins at each request, because clients can add them at any time. The server itself keeps running. After a start, it may
 * have applied the data but not yet the logins, so it must have caught up once.
 */
export function guardConsole(
  pages: RequestListener,
  { flag, isInsecure }: ConsoleGuard,
  server: GuardedServer,
): RequestListener {
  if (isInsecure) return pages;
  let hasCaughtUp = false;
  return async (request, response) => {
    const refuse = (status: number, text: string): void =>
      void response.writeHead(status, { "content-type": "text/plain; charset=utf-8" }).end(`${text}\n`);
    try {
      if (!hasCaughtUp) await server.catchUp({ timeoutMs: catchUpMs });
      hasCaughtUp = true;
    } catch {
      return refuse(
        503,
        "This server has not caught up with a majority since its start, so it cannot tell whether it has logins. Start the other servers, or add --insecure-console.",
      );
    }
    return server.hasLogins() ? refuse(403, refusal(flag)) : pages(request, response);
  };
}

/** The option `authorize` for a console on its own loopback port. */
export const authorizeLocal = (request: object): "write" | undefined =>
  isLocalRequest(request as IncomingMessage) ? "write" : undefined;
