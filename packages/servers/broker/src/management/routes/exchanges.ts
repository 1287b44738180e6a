import type { Exchange } from "../../core/routing/exchange.ts";
import { type Fields, jsonOf, short } from "../fields.ts";
import { notFound } from "../http-error.ts";
import { listed, shown } from "../listing.ts";
import {
  type Caller,
  done,
  type Reply,
  type Request,
  type Route,
  send,
  stored,
  vhostOf,
  vhostsOf,
} from "../route.ts";

/** In a path, the default exchange is called `amq.default`. */
export const exchangeName = (segment: string): string => (segment === "amq.default" ? "" : segment);

export function exchangeOf({ server, params }: Request): Exchange {
  return vhostOf(server, params.vhost).exchanges.get(exchangeName(params.name)) ?? notFound();
}

export function exchangeDefinition(vhost: string, { name, settings }: Exchange): object {
  const { type, durable, autoDelete, internal } = settings;
  return {
    name,
    vhost,
    type,
    durable,
    auto_delete: autoDelete,
    internal,
    arguments: jsonOf(settings.arguments),
  };
}

function exchangeJson({ server }: Request, vhost: string, exchange: Exchange): object {
  const { policy } = server.machine.state.access.policies.of(vhost, exchange.name, "exchange");
  return { ...exchangeDefinition(vhost, exchange), ...(policy !== undefined && { policy }) };
}

export function declareExchange(
  caller: Caller,
  vhost: string,
  name: string,
  fields: Fields,
): Promise<unknown> {
  return send(caller, vhost, "exchange.declare", {
    exchange: short("The name", name),
    type: fields.short("type", "direct"),
    durable: fields.flag("durable"),
    autoDelete: fields.flag("auto_delete"),
    internal: fields.flag("internal"),
    arguments: fields.table("arguments"),
    ...{ passive: false, nowait: false },
  });
}

function listExchanges(request: Request): Reply {
  const all = vhostsOf(request).flatMap(({ name, exchanges }) =>
    [...exchanges.values()].map((exchange) => exchangeJson(request, name, exchange)),
  );
  return listed(request, all);
}

function putExchange(request: Request): Promise<Reply> {
  const { vhost } = request.params;
  const name = exchangeName(request.params.name);
  const existed = vhostOf(request.server, vhost).exchanges.has(name);
  return stored(existed, () => declareExchange(request, vhost, name, request.body));
}

function deleteExchange(request: Request): Promise<Reply> {
  const { name: exchange } = exchangeOf(request);
  const ifUnused = request.query.get("if-unused") === "true";
  return done(send(request, request.params.vhost, "exchange.delete", { exchange, ifUnused, nowait: false }));
}

export const exchangeRoutes: readonly Route[] = [
  ["GET exchanges", "management", listExchanges],
  ["GET exchanges/:vhost", "management", listExchanges],
  [
    "GET exchanges/:vhost/:name",
    "management",
    (request) => shown(request, exchangeJson(request, request.params.vhost, exchangeOf(request))),
  ],
  ["PUT exchanges/:vhost/:name", "management", putExchange],
  ["DELETE exchanges/:vhost/:name", "management", deleteExchange],
];
