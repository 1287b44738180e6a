import type { IncomingHttpHeaders } from "node:http";
import type { Arguments, MethodName } from "../amqp/methods.ts";
import type { Vhost } from "../core/model.ts";
import { newVhost } from "../core/state.ts";
import type { Login } from "../node/access/logins.ts";
import type { Call } from "../node/internal-client.ts";
import type { Server } from "../node/server.ts";
import type { Fields } from "./fields.ts";
import type { Rates } from "./rates.ts";

/** What a change needs, whether it comes from a request or from a definitions file. */
export interface Caller {
  readonly server: Server;
  /** Undefined for an import, which has all rights. */
  readonly login?: Login;
  readonly wait: { readonly signal?: AbortSignal };
}

/** An authenticated request. */
export interface Request extends Caller {
  readonly login: Login;
  /** The decoded segments of the path, by their names in the route. */
  readonly params: Readonly<Record<Param, string>>;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  readonly body: Fields;
  readonly rates: Rates;
  readonly listeners: readonly Listener[];
  readonly warn: (text: string) => void;
}

type Param = "vhost" | "name" | "user" | "source" | "kind" | "key";

export interface Listener {
  readonly protocol: string;
  readonly address: string;
  readonly isSecure: boolean;
}

export interface Reply {
  readonly status: number;
  readonly json?: unknown;
  /** A body that is not JSON. `headers` must name its type. */
  readonly text?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** RabbitMQ's tags for users. */
export type Role = "management" | "policymaker" | "monitoring" | "administrator";

/**
 * A method and a path below `/api`, the role that the user needs, and the handler. If the path has `:vhost`, the vhost must
 * exist, and the user must be an administrator or have permissions in it.
 */
export type Route = readonly [
  pattern: string,
  role: Role,
  handle: (request: Request) => Reply | Promise<Reply>,
];

export const ok = (json: unknown): Reply => ({ status: 200, json });
export const noContent: Reply = { status: 204 };

/** Makes a change, and replies whether the object is new. */
export async function stored(existed: boolean, change: () => Promise<unknown>): Promise<Reply> {
  await change();
  return { status: existed ? 204 : 201 };
}

export async function done(change: Promise<unknown>): Promise<Reply> {
  await change;
  return noContent;
}

export function hasRole({ tags }: Login, role: Role): boolean {
  if (tags.includes("administrator") || tags.includes(role)) return true;
  return role === "management" && (tags.includes("policymaker") || tags.includes("monitoring"));
}

export function mayUse({ server, login }: Pick<Request, "server" | "login">, vhost: string): boolean {
  return hasRole(login, "administrator") || server.logins.refusal(login, vhost) === undefined;
}

/** The vhost in the path, or else all vhosts that the user may use. */
export function vhostNamesOf(request: Request): readonly string[] {
  if (Object.hasOwn(request.params, "vhost")) return [request.params.vhost];
  const names = request.server.admin.vhosts().map(({ name }) => name);
  return names.filter((name) => mayUse(request, name)).sort();
}

export function vhostsOf(request: Request): readonly Vhost[] {
  return vhostNamesOf(request).map((name) => vhostOf(request.server, name));
}

/** The state gets a vhost when a client first uses it. Until then, this returns an empty one, and leaves the state alone. */
export function vhostOf(server: Server, name: string): Vhost {
  return server.machine.state.vhosts.get(name) ?? newVhost(name);
}

/** Sends an AMQP method with the caller's permissions. */
export function send<Name extends MethodName>(
  { server, login, wait }: Caller,
  vhost: string,
  name: Name,
  args: Arguments<Name>,
): Promise<unknown> {
  return server.request([[name, args] as Call], { vhost, ...(login && { login }), ...wait });
}

/** Tools expect a node's name in Erlang's form. */
export const nodeName = (id: string): string => `rabbit@${id}`;

export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const [, host = address, port = 0] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  return { host, port: Number(port) };
}
