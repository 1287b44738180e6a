import { exportCluster, exportVhost } from "./definitions/export.ts";
import { importDefinitions } from "./definitions/import.ts";
import { badRequest, HttpError, notAuthorised, notFound } from "./http-error.ts";
import { hasRole, mayUse, noContent, ok, type Reply, type Request, type Role, type Route } from "./route.ts";
import { bindingRoutes } from "./routes/bindings.ts";
import { clientRoutes } from "./routes/clients.ts";
import { clusterRoutes } from "./routes/cluster.ts";
import { exchangeRoutes } from "./routes/exchanges.ts";
import { healthRoutes } from "./routes/health.ts";
import { messageRoutes } from "./routes/messages.ts";
import { parameterRoutes } from "./routes/parameters.ts";
import { policyRoutes } from "./routes/policies.ts";
import { queueRoutes } from "./routes/queues.ts";
import { userRoutes } from "./routes/users.ts";
import { vhostRoutes } from "./routes/vhosts.ts";

/** Most tools discard the body of a successful reply, so the node reports the warnings too. */
async function runImport(request: Request): Promise<Reply> {
  const warnings = await importDefinitions(request, request.body.json, request.params.vhost);
  for (const text of warnings) request.warn(text);
  return warnings.length === 0 ? noContent : ok({ warnings });
}

const definitionRoutes: readonly Route[] = [
  ["GET definitions", "administrator", ({ server }) => ok(exportCluster(server))],
  ["GET definitions/:vhost", "administrator", ({ server, params }) => ok(exportVhost(server, params.vhost))],
  ["POST definitions", "administrator", runImport],
  ["POST definitions/:vhost", "administrator", runImport],
];

const routes = [
  ...[...clusterRoutes, ...healthRoutes, ...definitionRoutes, ...clientRoutes],
  ...[...queueRoutes, ...exchangeRoutes, ...bindingRoutes, ...messageRoutes],
  ...[...userRoutes, ...vhostRoutes, ...policyRoutes, ...parameterRoutes],
].map(([pattern, role, handle]) => {
  const [method, path] = pattern.split(" ");
  return { method, parts: path!.split("/"), role, handle };
});

export interface Match {
  readonly role: Role;
  readonly handle: Route[2];
  readonly params: Request["params"];
}

/** Splits the path before it decodes it, because names may contain `/` and may be `..`. */
function segmentsOf(path: string): readonly string[] {
  try {
    return path.replace(/\/$/, "").split("/").map(decodeURIComponent);
  } catch {
    return badRequest("The path is not percent-encoded UTF-8.");
  }
}

/** Finds the route for a path below `/api/`. Throws `HttpError`. */
export function matchRoute(method: string, path: string): Match {
  const segments = segmentsOf(path);
  const matching = routes.filter(
    ({ parts }) =>
      parts.length === segments.length &&
      parts.every((part, i) => part.startsWith(":") || part === segments[i]),
  );
  if (matching.length === 0) notFound();
  const route = matching.find((one) => one.method === (method === "HEAD" ? "GET" : method));
  if (route === undefined)
    throw new HttpError(405, "method_not_allowed", `Use ${matching.map((one) => one.method).join(" or ")}.`);
  const params = route.parts.flatMap((part, i) =>
    part.startsWith(":") ? [[part.slice(1), segments[i]]] : [],
  );
  return { role: route.role, handle: route.handle, params: Object.fromEntries(params) };
}

const roleRefusals: Readonly<Record<Role, string>> = {
  management: "Not management user",
  policymaker: "User not authorised to access object",
  monitoring: "Not monitor user",
  administrator: "Not administrator user",
};

/** Throws `HttpError` unless the user may use the route and the vhost in its path. */
export function authorize(
  caller: Pick<Request, "server" | "login">,
  { role, params }: Pick<Match, "role" | "params">,
): void {
  for (const needed of ["management", role] as const)
    if (!hasRole(caller.login, needed)) notAuthorised(roleRefusals[needed]);
  if (!Object.hasOwn(params, "vhost")) return;
  if (!caller.server.admin.vhosts().some(({ name }) => name === params.vhost)) notFound();
  if (!mayUse(caller, params.vhost)) notAuthorised("User not authorised to access virtual host");
}
