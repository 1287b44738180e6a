// Translates between the requests and responses of the model and those on the wire.
import * as wire from "../../src/gen/etcd.ts";

export const bytes = (text) => Buffer.from(text, "latin1");
export const whole = (codec, part) => ({ ...codec.decode(new Uint8Array(0)), ...part });

export const relations = ["=", ">", "<", "!="];
export const targets = ["version", "createRevision", "modRevision", "value", "lease"];

function compareOf({ key, end, target, relation, operand }) {
  const value = target === "value" ? bytes(operand) : operand;
  const about = { key: bytes(key), rangeEnd: bytes(end), targetUnion: { $case: target, value } };
  return { ...about, result: relations.indexOf(relation), target: targets.indexOf(target) };
}

/** The wire format of a put, range or delete request. */
function requestOf({ type, key, end = "", value = "", ...rest }) {
  const keys = { key: bytes(key), rangeEnd: bytes(end) };
  if (type === "range") return whole(wire.RangeRequest, { ...keys, ...rest });
  if (type === "delete") return whole(wire.DeleteRangeRequest, { ...keys, ...rest });
  return whole(wire.PutRequest, { key: keys.key, value: bytes(value), ...rest });
}

const cases = { range: "requestRange", put: "requestPut", delete: "requestDeleteRange" };
export const operationOf = (one) => ({ request: { $case: cases[one.type], value: requestOf(one) } });
export const txnOf = ({ compare, success, failure }) => ({
  compare: compare.map(compareOf),
  success: success.map(operationOf),
  failure: failure.map(operationOf),
});
const permOf = ({ type, key, end }) => ({ permType: type, key: bytes(key), rangeEnd: bytes(end) });

/** The path and the message of each call that the model knows. */
export const calls = {
  put: (request) => ["KV/Put", requestOf(request)],
  range: (request) => ["KV/Range", requestOf(request)],
  delete: (request) => ["KV/DeleteRange", requestOf(request)],
  txn: (request) => ["KV/Txn", txnOf(request)],
  compact: (request) => ["KV/Compact", request],
  grant: (request) => ["Lease/LeaseGrant", request],
  revoke: (request) => ["Lease/LeaseRevoke", request],
  keepAlive: (request) => ["Lease/LeaseKeepAlive", request],
  timeToLive: (request) => ["Lease/LeaseTimeToLive", request],
  leaseList: () => ["Lease/LeaseLeases", {}],
  get: ({ name }) => ["Auth/UserGet", { name }],
  getRole: ({ role }) => ["Auth/RoleGet", { name: role }],
  names: (which) => [which === "users" ? "Auth/UserList" : "Auth/RoleList", {}],
};
export const changes = {
  enable: () => ["Auth/AuthEnable", {}],
  disable: () => ["Auth/AuthDisable", {}],
  add: ({ name }) => ["Auth/UserAdd", { name, options: { noPassword: true } }],
  delete: ({ name }) => ["Auth/UserDelete", { name }],
  grant: ({ name, role }) => ["Auth/UserGrantRole", { name, role }],
  revoke: ({ name, role }) => ["Auth/UserRevokeRole", { name, role }],
  addRole: ({ role }) => ["Auth/RoleAdd", { name: role }],
  deleteRole: ({ role }) => ["Auth/RoleDelete", { name: role }],
  grantPermission: ({ role, perm }) => ["Auth/RoleGrantPermission", { name: role, perm: permOf(perm) }],
  revokePermission: ({ role, perm }) => [
    "Auth/RoleRevokePermission",
    { role, key: bytes(perm.key), rangeEnd: bytes(perm.end) },
  ],
};

/** The model's ids of two leases whose real ids are the same when they are rounded to a number. */
export const wideIds = new Map([
  [1_000_001, "9223372036854775806"],
  [1_000_002, "9223372036854775807"],
]);
const modelIds = new Map([...wideIds].map(([id, text]) => [text, id]));
const isLease = (name) => name === "ID" || name === "lease";

/** A request with lease ids as on the wire. */
export function withWireIds(value, name) {
  if (typeof value === "number") return isLease(name) ? (wideIds.get(value) ?? String(value)) : value;
  if (Array.isArray(value)) return value.map((one) => withWireIds(one));
  if (typeof value !== "object" || value instanceof Uint8Array) return value;
  const entries = Object.entries(value).map(([field, inner]) => [
    field,
    withWireIds(inner, field === "value" ? value.$case : field),
  ]);
  return Object.fromEntries(entries);
}

/** A response as the model writes it. */
export function plain(value) {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return value;
  if ("$case" in value) return plain(value.value);
  if ("response" in value) return plain(value.response);
  if ("permType" in value) return { type: value.permType, key: plain(value.key), end: plain(value.rangeEnd) };
  const { header: _, ...fields } = value;
  return Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [
      name,
      isLease(name) ? (modelIds.get(field) ?? Number(field)) : plain(field),
    ]),
  );
}
