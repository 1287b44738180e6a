import { createHash } from "node:crypto";
import type { Table } from "../../amqp/table.ts";
import type { Queue, Vhost } from "../../core/model.ts";
import { type Binding, Exchange } from "../../core/routing/exchange.ts";
import { jsonOf, short } from "../fields.ts";
import { badRequest, notFound } from "../http-error.ts";
import { listed, shown } from "../listing.ts";
import type { Caller, Reply, Request, Route } from "../route.ts";
import { done, send, vhostOf, vhostsOf } from "../route.ts";
import { exchangeName, exchangeOf } from "./exchanges.ts";
import { queueOf } from "./queues.ts";

/** A binding by names. */
export interface NamedBinding {
  readonly vhost: string;
  readonly source: string;
  readonly destination: string;
  readonly type: "queue" | "exchange";
  readonly key: string;
  readonly arguments: Table;
}

function named(vhost: string, { source, target, key, arguments: table }: Binding): NamedBinding {
  const type = target instanceof Exchange ? "exchange" : "queue";
  return { vhost, source: source.name, destination: target.name, type, key, arguments: table };
}

/** The default exchange has an implicit binding to each queue. */
function implicit({ name, vhost }: Queue): NamedBinding {
  return { vhost: vhost.name, source: "", destination: name, type: "queue", key: name, arguments: new Map() };
}

export function declaredBindings({ name, exchanges }: Vhost): NamedBinding[] {
  return [...exchanges.values()].flatMap(({ bindings }) =>
    [...bindings].map((binding) => named(name, binding)),
  );
}

function bindingsTo(vhost: Vhost, type: NamedBinding["type"], name: string): NamedBinding[] {
  const target = (type === "queue" ? vhost.queues : vhost.exchanges).get(name);
  if (target === undefined) return [];
  const declared = [...target.incoming].map((binding) => named(vhost.name, binding));
  return target instanceof Exchange ? declared : [implicit(target), ...declared];
}

/** Encodes a text as RabbitMQ does in a properties key: like a form value, and without `~`, which is the separator. */
function quoted(text: string): string {
  return new URLSearchParams([["", text]]).toString().slice(1).replaceAll("*", "%2A");
}

/** Tells bindings between the same pair apart. Terraform keeps this key in its state, so it must never change. */
function propertiesKey({ key, arguments: table }: NamedBinding): string {
  if (table.size === 0) return quoted(key) || "~";
  const entries = [...table]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => [name, jsonOf(value)]);
  const hash = createHash("sha256").update(JSON.stringify(entries)).digest("base64url");
  return `${quoted(key)}~${hash.slice(0, 12)}`;
}

export function bindingDefinition({
  source,
  vhost,
  destination,
  type,
  key,
  arguments: table,
}: NamedBinding): object {
  return { source, vhost, destination, destination_type: type, routing_key: key, arguments: jsonOf(table) };
}

function bindingJson(binding: NamedBinding): object {
  return { ...bindingDefinition(binding), properties_key: propertiesKey(binding) };
}

export function changeBinding(
  caller: Caller,
  change: "bind" | "unbind",
  binding: NamedBinding,
): Promise<unknown> {
  const { vhost, source, destination, type, key } = binding;
  // In AMQP, an empty name means the queue that was declared last.
  if (type === "queue" && destination === "") badRequest("A binding needs the name of its queue.");
  for (const name of [source, destination]) short("A name", name);
  const shared = { key, arguments: binding.arguments, nowait: false };
  return type === "queue"
    ? send(caller, vhost, `queue.${change}`, { exchange: source, queue: destination, ...shared })
    : send(caller, vhost, `exchange.${change}`, { source, destination, ...shared });
}

/** The source and the destination in the path. */
function endsOf({ params }: Request): Omit<NamedBinding, "key" | "arguments"> {
  const type = params.kind === "q" ? "queue" : params.kind === "e" ? "exchange" : notFound();
  const destination = type === "queue" ? params.name : exchangeName(params.name);
  return { vhost: params.vhost, source: exchangeName(params.source), destination, type };
}

function bindingsBetween(request: Request): NamedBinding[] {
  const { vhost, source, destination, type } = endsOf(request);
  return bindingsTo(vhostOf(request.server, vhost), type, destination).filter((one) => one.source === source);
}

/** Like RabbitMQ, also accepts a routing key in which the client has not encoded every character. */
function bindingOf(request: Request): NamedBinding {
  const { key } = request.params;
  const bindings = bindingsBetween(request);
  const decoded = new URLSearchParams(`=${key.replaceAll("&", "%26")}`).get("");
  return (
    bindings.find((binding) => propertiesKey(binding) === key) ??
    bindings.find((binding) => binding.key === decoded && binding.arguments.size === 0) ??
    notFound()
  );
}

async function bind(request: Request): Promise<Reply> {
  const { body, params } = request;
  const binding = {
    ...endsOf(request),
    key: body.short("routing_key", ""),
    arguments: body.table("arguments"),
  };
  await changeBinding(request, "bind", binding);
  const location = [params.name, propertiesKey(binding)].map(encodeURIComponent).join("/");
  return { status: 201, headers: { location } };
}

function list(find: (request: Request, vhost: Vhost) => readonly NamedBinding[]): Route[2] {
  return (request) =>
    listed(
      request,
      vhostsOf(request).flatMap((vhost) => find(request, vhost).map(bindingJson)),
    );
}

const implicitBindings = ({ queues }: Vhost): NamedBinding[] => [...queues.values()].map(implicit);
const listAll = list((_, vhost) => [...implicitBindings(vhost), ...declaredBindings(vhost)]);

function bindingsFrom(request: Request, vhost: Vhost): NamedBinding[] {
  const { name, bindings } = exchangeOf(request);
  return name === "" ? implicitBindings(vhost) : [...bindings].map((binding) => named(vhost.name, binding));
}

const between = "bindings/:vhost/e/:source/:kind/:name";

export const bindingRoutes: readonly Route[] = [
  ["GET bindings", "management", listAll],
  ["GET bindings/:vhost", "management", listAll],
  [
    "GET queues/:vhost/:name/bindings",
    "management",
    list((request, vhost) => bindingsTo(vhost, "queue", queueOf(request).name)),
  ],
  ["GET exchanges/:vhost/:name/bindings/source", "management", list(bindingsFrom)],
  [
    "GET exchanges/:vhost/:name/bindings/destination",
    "management",
    list((request, vhost) => bindingsTo(vhost, "exchange", exchangeOf(request).name)),
  ],
  [`GET ${between}`, "management", list(bindingsBetween)],
  [`POST ${between}`, "management", bind],
  [`GET ${between}/:key`, "management", (request) => shown(request, bindingJson(bindingOf(request)))],
  [
    `DELETE ${between}/:key`,
    "management",
    (request) => done(changeBinding(request, "unbind", bindingOf(request))),
  ],
];
