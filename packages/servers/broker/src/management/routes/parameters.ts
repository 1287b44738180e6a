import { clusterName } from "../../node/access/handshake.ts";
import type { Server } from "../../node/server.ts";
import { badRequest, notFound } from "../http-error.ts";
import { listed, shown } from "../listing.ts";
import { type Caller, done, noContent, ok, type Request, type Route, stored } from "../route.ts";

const global = { vhost: "", component: "" };

export function globalParameters(
  server: Server,
): readonly { readonly name: string; readonly value: unknown }[] {
  const all = server.admin.parameters().filter(({ vhost }) => vhost === "");
  return all.map(({ name, value }) => ({ name, value }));
}

export function putGlobalParameter({ server, wait }: Caller, name: string, value: unknown): Promise<void> {
  return server.admin.putParameter({ ...global, name, value }, wait);
}

function find({ server, params }: Request): object | undefined {
  return globalParameters(server).find(({ name }) => name === params.name);
}

const none: Route[2] = (request) => listed(request, []);
const noLimits: Route[2] = () => badRequest("This broker has no limits for single vhosts or users.");

/** Shovels, federation links and limits are refused, because storing them would let the caller believe that they work. */
export const parameterRoutes: readonly Route[] = [
  ["GET cluster-name", "management", ({ server }) => ok({ name: clusterName(server.machine.state.access) })],
  [
    "PUT cluster-name",
    "administrator",
    (request) => done(putGlobalParameter(request, "cluster_name", request.body.text("name"))),
  ],
  ["GET global-parameters", "policymaker", (request) => listed(request, globalParameters(request.server))],
  ["GET global-parameters/:name", "policymaker", (request) => shown(request, find(request) ?? notFound())],
  [
    "PUT global-parameters/:name",
    "administrator",
    (request) =>
      stored(find(request) !== undefined, () =>
        putGlobalParameter(request, request.params.name, request.body.value("value")),
      ),
  ],
  [
    "DELETE global-parameters/:name",
    "administrator",
    ({ server, params: { name }, wait }) => done(server.admin.deleteParameter({ ...global, name }, wait)),
  ],
  ["GET parameters", "policymaker", none],
  ["GET parameters/:kind", "policymaker", none],
  ["GET parameters/:kind/:vhost", "policymaker", none],
  ["GET parameters/:kind/:vhost/:name", "policymaker", notFound],
  ["DELETE parameters/:kind/:vhost/:name", "policymaker", notFound],
  [
    "PUT parameters/:kind/:vhost/:name",
    "policymaker",
    ({ params }) =>
      badRequest(
        `This broker has no component ${params.kind}. Run shovels and federation links on RabbitMQ's side.`,
      ),
  ],
  ["GET vhost-limits", "management", none],
  ["GET vhost-limits/:vhost", "management", none],
  ["PUT vhost-limits/:vhost/:name", "administrator", noLimits],
  ["DELETE vhost-limits/:vhost/:name", "administrator", () => noContent],
  ["DELETE user-limits/:user/:name", "administrator", () => noContent],
  ["GET user-limits", "administrator", none],
  ["GET user-limits/:user", "administrator", none],
  ["PUT user-limits/:user/:name", "administrator", noLimits],
];
