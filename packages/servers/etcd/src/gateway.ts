import type { IncomingMessage, ServerResponse } from "node:http";
import { isFromPage, readBody } from "@coterie/node-kit/web-server";
import { parseExactJson } from "@coterie/options";
import { decodeBody } from "@coterie/service-kit/internal/http-api";
import type { Calls, ServerCall } from "./calls.ts";
import { type StatusName, statusNames } from "./grpc/status.ts";

/** The gRPC call for each HTTP path below `/v3/`, as in etcd's gateway. */
const routes: Readonly<Record<string, string>> = {
  "kv/range": "KV/Range",
  "kv/put": "KV/Put",
  "kv/deleterange": "KV/DeleteRange",
  "kv/txn": "KV/Txn",
  "kv/compaction": "KV/Compact",
  watch: "Watch/Watch",
  "lease/grant": "Lease/LeaseGrant",
  "lease/revoke": "Lease/LeaseRevoke",
  "lease/keepalive": "Lease/LeaseKeepAlive",
  "lease/timetolive": "Lease/LeaseTimeToLive",
  "lease/leases": "Lease/LeaseLeases",
  "kv/lease/revoke": "Lease/LeaseRevoke",
  "kv/lease/timetolive": "Lease/LeaseTimeToLive",
  "kv/lease/leases": "Lease/LeaseLeases",
  "cluster/member/list": "Cluster/MemberList",
  "cluster/member/add": "Cluster/MemberAdd",
  "cluster/member/remove": "Cluster/MemberRemove",
  "cluster/member/update": "Cluster/MemberUpdate",
  "cluster/member/promote": "Cluster/MemberPromote",
  "maintenance/status": "Maintenance/Status",
  "maintenance/alarm": "Maintenance/Alarm",
  "maintenance/defragment": "Maintenance/Defragment",
  "maintenance/hash": "Maintenance/Hash",
  "maintenance/hashkv": "Maintenance/HashKV",
  "maintenance/snapshot": "Maintenance/Snapshot",
  "maintenance/transfer-leadership": "Maintenance/MoveLeader",
  "maintenance/downgrade": "Maintenance/Downgrade",
  "auth/enable": "Auth/AuthEnable",
  "auth/disable": "Auth/AuthDisable",
  "auth/status": "Auth/AuthStatus",
  "auth/user/add": "Auth/UserAdd",
  "auth/user/get": "Auth/UserGet",
  "auth/user/list": "Auth/UserList",
  "auth/user/delete": "Auth/UserDelete",
  "auth/user/changepw": "Auth/UserChangePassword",
  "auth/user/grant": "Auth/UserGrantRole",
  "auth/user/revoke": "Auth/UserRevokeRole",
  "auth/role/add": "Auth/RoleAdd",
  "auth/role/get": "Auth/RoleGet",
  "auth/role/list": "Auth/RoleList",
  "auth/role/delete": "Auth/RoleDelete",
  "auth/role/grant": "Auth/RoleGrantPermission",
  "auth/role/revoke": "Auth/RoleRevokePermission",
  "auth/authenticate": "Auth/Authenticate",
  "lock/lock": "Lock/Lock",
  "lock/unlock": "Lock/Unlock",
  "election/campaign": "Election/Campaign",
  "election/proclaim": "Election/Proclaim",
  "election/resign": "Election/Resign",
  "election/leader": "Election/Leader",
  "election/observe": "Election/Observe",
};

type Renaming = readonly [from: string, to: string];

/** Some calls share a message here, but have their own in etcd. Only JSON shows the different names of their fields. */
const requestNames: Readonly<Record<string, Renaming>> = {
  "Auth/UserGrantRole": ["user", "name"],
  "Auth/RoleGet": ["role", "name"],
  "Auth/RoleDelete": ["role", "name"],
  "Maintenance/MoveLeader": ["targetID", "ID"],
};
const responseNames: Readonly<Record<string, Renaming>> = {
  "Auth/UserGet": ["names", "roles"],
  "Auth/UserList": ["names", "users"],
  "Auth/RoleList": ["names", "roles"],
};

function renamed(message: unknown, renaming: Renaming | undefined): unknown {
  if (renaming === undefined) return message;
  const { [renaming[0]]: value, ...rest } = message as Record<string, unknown>;
  return value === undefined ? rest : { ...rest, [renaming[1]]: value };
}

const httpStatuses: Readonly<Partial<Record<StatusName, number>>> = {
  InvalidArgument: 400,
  OutOfRange: 400,
  Unauthenticated: 401,
  PermissionDenied: 403,
  NotFound: 404,
  FailedPrecondition: 400,
  ResourceExhausted: 429,
  Unimplemented: 501,
  Unavailable: 503,
};

/** Larger than the limit for gRPC, because JSON encodes bytes as base64. */
const bodyBytesMax = 8 << 20;

async function bodyOf(request: IncomingMessage): Promise<unknown> {
  const body = await readBody(request, bodyBytesMax);
  if (body === undefined) throw new RangeError(`a request can have at most ${bodyBytesMax} bytes`);
  return body.length === 0
    ? {}
    : named(parseExactJson(decodeBody(body, request.headers["content-type"]), exactly));
}

/** Keeps the digits of an integer that is too large for a number, such as the id of a lease or a member. */
function exactly(_: string, value: unknown, { source = "" }: { readonly source?: string } = {}): unknown {
  return typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? source : value;
}

/** Clients may write field names in either JSON form: `range_end` or `rangeEnd`. */
function named(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(named);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).flatMap(([name, inner]) => {
    const plain = name.replace(/(?<=[a-z])[A-Z](?=[a-z])/g, (letter) => `_${letter.toLowerCase()}`);
    // Some fields, such as `isLearner`, have only the second form.
    const converted = named(inner);
    return [[name, converted] as const, [plain, converted] as const];
  });
  return Object.fromEntries(entries);
}

/** The largest 64-bit integer, which means "no limit", is rounded up when it becomes a number, and could not be encoded. */
function clamped(value: unknown): unknown {
  if (typeof value === "number")
    return Math.max(-Number.MAX_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, value));
  if (Array.isArray(value)) return value.map(clamped);
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, clamped(inner)]));
}

/** Encodes a message in the JSON form of protocol buffers, in which 64-bit numbers are strings. */
function written(message: unknown): string {
  return JSON.stringify(message, (name, value: unknown) =>
    typeof value === "number" && name !== "hash" ? String(value) : value,
  );
}

/** Handles a call in JSON over HTTP with the same handler as over gRPC. Returns false if the request is not a call. */
export function handleJson(calls: Calls, request: IncomingMessage, response: ServerResponse): boolean {
  const [, name = ""] = /^\/v3(?:alpha|beta)?\/([^?]+)/.exec(request.url ?? "") ?? [];
  const path = Object.hasOwn(routes, name) ? routes[name]! : "";
  const codecs = calls.codecsOf(path);
  if (codecs === undefined || request.method !== "POST") return false;
  const { requests, responses, isStream } = codecs;
  const fail = (code: number, error: string): void => {
    const status = httpStatuses[statusNames[code]!] ?? 500;
    if (!response.headersSent) response.writeHead(status, { "content-type": "application/json" });
    // Has the fields of etcd 3.4 and of etcd 3.6, because clients read one or the other.
    const inStream = { error: { code, grpc_code: code, http_code: status, message: error } };
    response.end(
      isStream ? `${JSON.stringify(inStream)}\n` : JSON.stringify({ error, message: error, code }),
    );
  };
  const answer = async (): Promise<void> => {
    const message = requests
      .encode(clamped(requests.fromJSON(renamed(await bodyOf(request), requestNames[path]))))
      .finish();
    const call: ServerCall = {
      headers: new Map([
        ...Object.entries(request.headers).map(
          ([header, value]) => [header.replace(/^grpc-metadata-/, ""), String(value)] as const,
        ),
        [":path", `/etcdserverpb.${path}`],
      ]),
      certificate: undefined,
      get isClosed() {
        return response.destroyed || response.writableEnded;
      },
      set onClosed(listener: (() => void) | undefined) {
        if (listener !== undefined) response.once("close", listener);
      },
      listen(onMessage, onEnd = () => {}) {
        onMessage(Buffer.from(message));
        onEnd();
      },
      write(bytes) {
        if (call.isClosed) return undefined;
        const decoded = renamed(responses.toJSON(responses.decode(bytes)), responseNames[path]);
        if (!response.headersSent) response.writeHead(200, { "content-type": "application/json" });
        if (response.write(isStream ? `${written({ result: decoded })}\n` : written(decoded)))
          return undefined;
        return new Promise((resolve) => {
          const done = (): void => {
            response.off("drain", done).off("close", done);
            resolve();
          };
          response.on("drain", done).on("close", done);
        });
      },
      close: (code = 0, reason = "") => (code === 0 ? void response.end() : fail(code, reason)),
    };
    await calls.serve(call);
  };
  // Rejects requests from web pages, which could otherwise access a server on the user's machine.
  if (isFromPage(request))
    fail(statusNames.indexOf("PermissionDenied"), "requests from web pages are rejected");
  else answer().catch((error: Error) => fail(3, error.message));
  return true;
}
