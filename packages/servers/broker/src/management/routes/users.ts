import type { UserReport } from "../../node/access/admin-types.ts";
import type { Fields } from "../fields.ts";
import { badRequest, notFound } from "../http-error.ts";
import { listed, shown } from "../listing.ts";
import { type Caller, done, noContent, ok, type Reply, type Request, type Route, stored } from "../route.ts";

const hashPrefix = "rabbit_password_hashing_";
const algorithms = ["sha256", "sha512", "md5"] as const;

export function userJson({ name, passwordHash, hashingAlgorithm, tags }: UserReport): object {
  return {
    name,
    password_hash: passwordHash,
    hashing_algorithm: hashPrefix + hashingAlgorithm,
    tags,
    limits: {},
  };
}

/** As in RabbitMQ, a user without `password` and `password_hash` loses its password. */
export function putUser({ server, wait }: Caller, name: string, fields: Fields): Promise<void> {
  const algorithm = fields.text("hashing_algorithm", "") || `${hashPrefix}sha256`;
  const hashingAlgorithm =
    algorithms.find((known) => hashPrefix + known === algorithm) ??
    badRequest(`hashing_algorithm must be ${hashPrefix} and one of ${algorithms.join(", ")}.`);
  const password = fields.text("password", "");
  const passwordHash = fields.text("password_hash", "");
  if (password !== "" && passwordHash !== "") badRequest("Give password or password_hash, not both.");
  const secret = password === "" ? { passwordHash } : { password };
  // RabbitMQ still accepts the field that preceded the tags.
  const implied = fields.has("administrator")
    ? fields.flag("administrator")
      ? "administrator"
      : ""
    : undefined;
  return server.admin.putUser(
    { name, tags: fields.names("tags", implied), hashingAlgorithm, ...secret },
    wait,
  );
}

export function putPermission(
  { server, wait }: Caller,
  vhost: string,
  user: string,
  fields: Fields,
): Promise<void> {
  const patterns = {
    configure: fields.text("configure"),
    write: fields.text("write"),
    read: fields.text("read"),
  };
  return server.admin.putPermission({ vhost, user, ...patterns }, wait);
}

export function putTopicPermission(
  { server, wait }: Caller,
  vhost: string,
  user: string,
  fields: Fields,
): Promise<void> {
  const patterns = {
    exchange: fields.text("exchange"),
    write: fields.text("write"),
    read: fields.text("read"),
  };
  return server.admin.putTopicPermission({ vhost, user, ...patterns }, wait);
}

function findUser({ server, params }: Request): UserReport | undefined {
  return server.admin.users().find(({ name }) => name === params.user);
}

/** The permissions of the user and the vhost in the path. */
function matching<Item extends { readonly user: string; readonly vhost: string }>(
  request: Request,
  all: readonly Item[],
): Item[] {
  const { user, vhost } = request.params as Partial<Request["params"]>;
  if (user !== undefined && findUser(request) === undefined) notFound();
  return all.filter((item) => item.user === (user ?? item.user) && item.vhost === (vhost ?? item.vhost));
}

const permissionsOf = (request: Request): readonly object[] =>
  matching(request, request.server.admin.permissions());
const topicsOf = (request: Request): readonly { readonly exchange: string }[] =>
  matching(request, request.server.admin.topicPermissions());

/** RabbitMQ answers 400, not 404, if the path of a new permission names an unknown vhost or user. */
function storePermission(find: typeof permissionsOf, put: typeof putPermission): Route[2] {
  return (request) => {
    const { server, body } = request;
    const { name: vhost, user } = request.params;
    if (findUser(request) === undefined || !server.admin.vhosts().some(({ name }) => name === vhost))
      badRequest("vhost_or_user_not_found");
    const existed = find({ ...request, params: { ...request.params, vhost } }).length > 0;
    return stored(existed, () => put(request, vhost, user, body));
  };
}

function showTopics(request: Request): Reply {
  const topics = topicsOf(request);
  return topics.length === 0 ? notFound() : listed(request, topics);
}

function deleteTopics(request: Request): Promise<Reply> | Reply {
  const { vhost, user, name: exchange } = request.params;
  const topics = topicsOf(request);
  if (topics.length === 0) notFound();
  if (exchange !== undefined && !topics.some((topic) => topic.exchange === exchange)) return noContent;
  return done(request.server.admin.deleteTopicPermission({ vhost, user, exchange }, request.wait));
}

function deleteUsers({ server: { admin }, body, wait }: Request): Promise<Reply> {
  const wanted = new Set(body.names("users"));
  const users = admin.users().filter(({ name }) => wanted.has(name));
  return done(Promise.all(users.map(({ name }) => admin.deleteUser(name, wait))));
}

function listUsersWithoutPermissions(request: Request): Reply {
  const { admin } = request.server;
  const permitted = new Set(admin.permissions().map(({ user }) => user));
  const users = admin.users().filter(({ name }) => !permitted.has(name));
  return listed(request, users.map(userJson));
}

const listPermissions = (request: Request): Reply => listed(request, permissionsOf(request));
const listTopics = (request: Request): Reply => listed(request, topicsOf(request));

const forAdministrators: Readonly<Record<string, Route[2]>> = {
  "GET users": (request) => listed(request, request.server.admin.users().map(userJson)),
  "GET users/without-permissions": listUsersWithoutPermissions,
  "POST users/bulk-delete": deleteUsers,
  "GET users/:user": (request) => shown(request, userJson(findUser(request) ?? notFound())),
  "PUT users/:user": (request) =>
    stored(findUser(request) !== undefined, () => putUser(request, request.params.user, request.body)),
  "DELETE users/:user": (request) =>
    done(request.server.admin.deleteUser((findUser(request) ?? notFound()).name, request.wait)),
  "GET permissions": listPermissions,
  "GET users/:user/permissions": listPermissions,
  "GET vhosts/:vhost/permissions": listPermissions,
  "GET permissions/:vhost/:user": (request) => shown(request, permissionsOf(request)[0] ?? notFound()),
  "PUT permissions/:name/:user": storePermission(permissionsOf, putPermission),
  "DELETE permissions/:vhost/:user": (request) =>
    permissionsOf(request).length === 0
      ? notFound()
      : done(request.server.admin.deletePermission(request.params, request.wait)),
  "GET topic-permissions": listTopics,
  "GET users/:user/topic-permissions": listTopics,
  "GET vhosts/:vhost/topic-permissions": listTopics,
  "GET topic-permissions/:vhost/:user": showTopics,
  "GET topic-permissions/:vhost/:user/:name": showTopics,
  "PUT topic-permissions/:name/:user": storePermission(topicsOf, putTopicPermission),
  "DELETE topic-permissions/:vhost/:user": deleteTopics,
  "DELETE topic-permissions/:vhost/:user/:name": deleteTopics,
};

export const userRoutes: readonly Route[] = [
  [
    "GET whoami",
    "management",
    ({ login }) => ok({ name: login.user, tags: login.tags, is_internal_user: true }),
  ],
  ...Object.entries(forAdministrators).map(([pattern, handle]): Route => [pattern, "administrator", handle]),
];
