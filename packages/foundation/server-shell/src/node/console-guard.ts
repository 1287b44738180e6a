// The web pages of the etcd, ZooKeeper and broker servers have no login, and ignore the server's permissions.
import type { IncomingMessage, RequestListener } from "node:http";
import { OptionError } from "@coterie/host";
import { isLocalRequest } from "@coterie/node-kit/web-server";

export interface ConsoleGuard {
  /** The flag that asks for the pages, such as `--console`. */
  readonly flag: string;
  /** Whether the operator has given `--insecure-console`. */
  readonly isInsecure: boolean;
}

const refusal = (flag: string): string =>
  `This server restricts its clients, but the pages of ${flag} have no login, and would show all data to every user of this machine. Remove ${flag}, or accept that with --insecure-console.`;

/** Call this if the server's settings have logins. Throws `OptionError`, unless the operator accepts the risk. */
export function refuseConsole({ flag, isInsecure }: ConsoleGuard): void {
  if (!isInsecure) throw new OptionError(refusal(flag));
}

/** Asks `hasLogins` for each request, because clients can add logins at any time. The server itself keeps running. */
export function guardConsole(
  pages: RequestListener,
  { flag, isInsecure }: ConsoleGuard,
  hasLogins: () => boolean,
): RequestListener {
  if (isInsecure) return pages;
  return (request, response) => {
    if (!hasLogins()) return pages(request, response);
    response.writeHead(403, { "content-type": "text/plain; charset=utf-8" }).end(`${refusal(flag)}\n`);
  };
}

/** The option `authorize` for a console on its own loopback port. */
export const authorizeLocal = (request: object): "write" | undefined =>
  isLocalRequest(request as IncomingMessage) ? "write" : undefined;
