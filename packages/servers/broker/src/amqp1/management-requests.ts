import { createHash } from "node:crypto";
import rhea from "rhea";
import { type Table, writeTable } from "../amqp/table.ts";
import { Writer } from "../amqp/writer.ts";
import type { Queue, Vhost } from "../core/model.ts";
import { type Binding, Exchange } from "../core/routing/exchange.ts";
import { nameBytesMax } from "./addresses.ts";
import type { Call, Topology } from "./link.ts";
import { plain, tableValue } from "./translation.ts";

/** An HTTP status with a body. */
export type Response = readonly [status: number, body: unknown];

/** A request to `/management`, translated to AMQP 0-9-1. */
export interface Request {
  readonly call?: Call | undefined;
  /** Called just before the log carries out `call`. */
  before?(topology: Topology): void;
  /** Called if `call` has succeeded. `messages`: the number of messages that were deleted. */
  respond(topology: Topology, messages: number): Response;
}

class BadRequest extends Error {}

const done = (): Response => [204, null];
const counted = (_: Topology, messages: number): Response => [
  200,
  { message_count: rhea.types.wrap_ulong(messages) },
];

/** Translates the HTTP method, path and body of a request. An invalid request gets the status 400. */
export function requestOf(method: unknown, path: unknown, body: unknown, vhost: Vhost | undefined): Request {
  try {
    const [, kind, name, rest = "", query] =
      /^\/(\w+)(?:\/([^/?]*))?(\/[^?]*)?(?:\?(.*))?$/.exec(String(path)) ?? [];
    const fields = new Fields(body);
    const route = `${String(method)} ${kind}${name === undefined ? "" : "/:name"}${rest}`;
    if (route === "POST bindings") return bind(fields);
    if (route === "GET bindings") return listBindings(new URLSearchParams(query));
    if (route === "DELETE bindings/:name")
      return unbind(new URLSearchParams(name!.replaceAll(";", "&").replaceAll("+", "%2B")), vhost);
    return namedRequest(route, checkedName(decodeURIComponent(name ?? "")), fields);
  } catch (error) {
    if (!(error instanceof BadRequest || error instanceof URIError)) throw error;
    return { respond: () => [400, `${String(method)} ${String(path)}: ${error.message}`] };
  }
}

function namedRequest(route: string, name: string, fields: Fields): Request {
  const nowait = false;
  switch (route) {
    case "GET queues/:name":
      return { respond: (topology) => queueResponse(200, name, topology) };
    case "PUT queues/:name": {
      const args = { queue: name, ...fields.declaration(), exclusive: fields.flag("exclusive", false) };
      let status = 201;
      return {
        call: ["queue.declare", args],
        before: ({ vhost }) => {
          if (vhost?.queues.has(name)) status = 200;
        },
        respond: (topology) => queueResponse(status, name, topology),
      };
    }
    case "DELETE queues/:name":
      return {
        call: ["queue.delete", { queue: name, ifUnused: false, ifEmpty: false, nowait }],
        respond: counted,
      };
    case "DELETE queues/:name/messages":
      return { call: ["queue.purge", { queue: name, nowait }], respond: counted };
    case "PUT exchanges/:name": {
      const about = { type: fields.text("type") ?? "direct", internal: fields.flag("internal", false) };
      return {
        call: ["exchange.declare", { exchange: name, ...fields.declaration(), ...about }],
        respond: done,
      };
    }
    case "DELETE exchanges/:name":
      return { call: ["exchange.delete", { exchange: name, ifUnused: false, nowait }], respond: done };
    default:
      throw new BadRequest("this request is not supported");
  }
}

/** In AMQP 0-9-1, an empty name has other meanings, and a longer one would be truncated. */
function checkedName(name: string | null | undefined): string {
  if (name && Buffer.byteLength(name) <= nameBytesMax && !/[\r\n]/.test(name)) return name;
  throw new BadRequest(`a name must have 1 to ${nameBytesMax} bytes, and no line break`);
}

/** The fields of a request's body. */
class Fields {
  readonly #given: Readonly<Record<string, unknown>>;

  constructor(body: unknown) {
    this.#given = (body ?? {}) as Record<string, unknown>;
  }

  flag(name: string, otherwise: boolean): boolean {
    const value = this.#given[name] ?? otherwise;
    if (typeof value !== "boolean") throw new BadRequest(`${name} must be a boolean`);
    return value;
  }

  text(name: string): string | undefined {
    const value = this.#given[name] ?? undefined;
    if (value === undefined || (typeof value === "string" && Buffer.byteLength(value) <= nameBytesMax))
      return value;
    throw new BadRequest(`${name} must be a string of at most ${nameBytesMax} bytes`);
  }

  arguments(): Table {
    const table = tableValue(this.#given.arguments ?? {});
    if (!(table instanceof Map)) throw new BadRequest("arguments must be a map");
    return table;
  }

  /** The fields that queues and exchanges have in common. */
  declaration(): Record<"passive" | "nowait" | "durable" | "autoDelete", boolean> & {
    readonly arguments: Table;
  } {
    const flags = { durable: this.flag("durable", true), autoDelete: this.flag("auto_delete", false) };
    return { passive: false, nowait: false, ...flags, arguments: this.arguments() };
  }
}

/** The two-byte encoding of a boolean. RabbitMQ's JavaScript client reads the one-byte encoding of true as false. */
function longBoolean(value: boolean): unknown {
  return (rhea.types as unknown as { Boolean(value: number): unknown }).Boolean(Number(value));
}

function queueResponse(status: number, name: string, { vhost, leader, replicas }: Topology): Response {
  const queue: Queue | undefined = vhost?.queues.get(name);
  if (queue === undefined) return [404, `queue '${name}' not found`];
  const { types } = rhea;
  const body = {
    name,
    vhost: queue.vhost.name,
    durable: longBoolean(queue.flags.durable),
    auto_delete: longBoolean(queue.flags.autoDelete),
    exclusive: longBoolean(queue.owner !== undefined),
    type: queue.settings.type,
    arguments: plain(queue.flags.arguments),
    message_count: types.wrap_ulong(queue.size),
    consumer_count: types.wrap_uint(queue.consumers.size),
    replicas: types.wrap_array([...replicas], 0xb1, undefined),
    ...(leader !== null && { leader }),
  };
  return [status, body];
}

// --- Bindings ------------------------------------------------------------------------------------------------------------

function bind(fields: Fields): Request {
  const source = checkedName(fields.text("source"));
  const queue = fields.text("destination_queue");
  const destination = checkedName(queue ?? fields.text("destination_exchange"));
  const key = fields.text("binding_key") ?? "";
  if (key !== "") checkedName(key);
  const about = { key, arguments: fields.arguments(), nowait: false };
  const call: Call =
    queue === undefined
      ? ["exchange.bind", { source, destination, ...about }]
      : ["queue.bind", { exchange: source, queue, ...about }];
  return { call, respond: done };
}

/** The source, destination and key in a binding's path or in a query. */
function placeOf(query: URLSearchParams): {
  readonly source: string;
  readonly destination: string;
  readonly key: string;
  readonly isQueue: boolean;
  bindings(vhost: Vhost | undefined): readonly Binding[];
} {
  const source = checkedName(query.get("src"));
  const isQueue = query.has("dstq");
  const destination = checkedName(query.get(isQueue ? "dstq" : "dste"));
  const key = query.get("key") ?? "";
  if (key !== "") checkedName(key);
  const bindings = (vhost: Vhost | undefined): readonly Binding[] =>
    [...((isQueue ? vhost?.queues : vhost?.exchanges)?.get(destination)?.incoming ?? [])].filter(
      (binding) => binding.source.name === source && binding.key === key,
    );
  return { source, destination, key, isQueue, bindings };
}

function listBindings(query: URLSearchParams): Request {
  const place = placeOf(query);
  return { respond: ({ vhost }) => [200, place.bindings(vhost).map(bindingBody)] };
}

function bindingBody({ source, target, key, arguments: table }: Binding): object {
  const kind = target instanceof Exchange ? "exchange" : "queue";
  const parts = { src: source.name, [`dst${kind[0]}`]: target.name, key, args: hashOf(table) };
  const path = Object.entries(parts).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  const about = { binding_key: key, arguments: plain(table), location: `/bindings/${path.join(";")}` };
  return { source: source.name, [`destination_${kind}`]: target.name, ...about };
}

/** A client gets the hash of a binding's arguments from this node, so this node's copy of the state has the binding. */
function unbind(path: URLSearchParams, vhost: Vhost | undefined): Request {
  const { source, destination, key, isQueue, bindings } = placeOf(path);
  const hash = path.get("args") ?? "";
  const table =
    hash === "" ? new Map() : bindings(vhost).find((one) => hashOf(one.arguments) === hash)?.arguments;
  if (table === undefined) return { respond: done };
  const call: Call = isQueue
    ? ["queue.unbind", { exchange: source, queue: destination, key, arguments: table }]
    : ["exchange.unbind", { source, destination, key, arguments: table, nowait: false }];
  return { call, respond: done };
}

function hashOf(table: Table): string {
  if (table.size === 0) return "";
  const writer = new Writer(64);
  writeTable(writer, table);
  return createHash("sha256").update(writer.finish()).digest("base64url").slice(0, 16);
}
