import { type Policy, policyTargets } from "../../core/access/records.ts";
import type { Fields } from "../fields.ts";
import { notFound } from "../http-error.ts";
import { listed, shown } from "../listing.ts";
import { type Caller, done, type Request, type Route, stored, vhostNamesOf } from "../route.ts";

export function policyJson({ vhost, name, pattern, applyTo, definition, priority }: Policy): object {
  return { vhost, name, pattern, "apply-to": applyTo, definition, priority };
}

export function putPolicy(
  { server, wait }: Caller,
  place: Pick<Policy, "vhost" | "name" | "isOperator">,
  fields: Fields,
): Promise<void> {
  const policy = {
    pattern: fields.text("pattern"),
    definition: fields.object("definition").json,
    applyTo: fields.oneOf("apply-to", policyTargets, "all"),
    priority: fields.integer("priority", -(2 ** 31), 2 ** 31 - 1, 0),
  };
  return server.admin.putPolicy({ ...place, ...policy }, wait);
}

function routesOf(path: string, isOperator: boolean): readonly Route[] {
  const all = (request: Request): Policy[] => {
    const vhosts = new Set(vhostNamesOf(request));
    return request.server.admin
      .policies()
      .filter((one) => one.isOperator === isOperator && vhosts.has(one.vhost));
  };
  const find = (request: Request): Policy | undefined =>
    all(request).find(({ name }) => name === request.params.name);
  const list: Route[2] = (request) => listed(request, all(request).map(policyJson));
  const put: Route[2] = (request) => {
    const { vhost, name } = request.params;
    return stored(find(request) !== undefined, () =>
      putPolicy(request, { vhost, name, isOperator }, request.body),
    );
  };
  const role = isOperator ? "administrator" : "policymaker";
  return [
    [`GET ${path}`, "management", list],
    [`GET ${path}/:vhost`, "management", list],
    [`GET ${path}/:vhost/:name`, role, (request) => shown(request, policyJson(find(request) ?? notFound()))],
    [`PUT ${path}/:vhost/:name`, role, put],
    [
      `DELETE ${path}/:vhost/:name`,
      role,
      (request) => done(request.server.admin.deletePolicy(find(request) ?? notFound(), request.wait)),
    ],
  ];
}

export const policyRoutes: readonly Route[] = [
  ...routesOf("policies", false),
  ...routesOf("operator-policies", true),
];
