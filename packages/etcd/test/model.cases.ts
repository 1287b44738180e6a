import { seededRandom } from "@coterie/host";
import test from "ava";
import { EtcdError } from "../src/errors.ts";
import * as wire from "../src/gen/etcd.ts";
import { Cluster } from "./cluster.ts";
import { EtcdModel, expired, Refused } from "./model.ts";

const bytes = (text) => Buffer.from(text, "latin1");
const whole = (codec, part) => ({ ...codec.decode(new Uint8Array(0)), ...part });

const relations = ["=", ">", "<", "!="];
const targets = ["version", "createRevision", "modRevision", "value", "lease"];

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
const operationOf = (one) => ({ request: { $case: cases[one.type], value: requestOf(one) } });
const txnOf = ({ compare, success, failure }) => ({
  compare: compare.map(compareOf),
  success: success.map(operationOf),
  failure: failure.map(operationOf),
});
const permOf = ({ type, key, end }) => ({ permType: type, key: bytes(key), rangeEnd: bytes(end) });

/** The path and the message of each call that the model knows. */
const calls = {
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
const changes = {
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
const wideIds = new Map([
  [1_000_001, "9223372036854775806"],
  [1_000_002, "9223372036854775807"],
]);
const modelIds = new Map([...wideIds].map(([id, text]) => [text, id]));
const isLease = (name) => name === "ID" || name === "lease";

/** A request with lease ids as on the wire. */
function withWireIds(value, name) {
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
function plain(value) {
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

/** Draws requests, most of which make sense in the model's state. */
function drawing(random, model) {
  const chance = (part) => random.float() < part;
  const pick = (items) => items[random.between(0, items.length - 1)];
  const keys = () => {
    const key = pick(["a", "b", "c", "d"]);
    return { key, end: pick(["", "", "\0", ...["b", "c", "e"].filter((end) => end > key)]) };
  };
  const lease = () => pick([...model.leases.keys(), 7]);
  const put = (isAlone) => {
    const ignoreValue = isAlone && chance(0.1);
    const ignoreLease = isAlone && chance(0.1);
    const about = { value: ignoreValue ? "" : pick(["", "x", "\xff"]), ignoreValue, ignoreLease };
    return {
      type: "put",
      key: keys().key,
      lease: ignoreLease || chance(0.6) ? 0 : lease(),
      prevKv: chance(0.4),
      ...about,
    };
  };
  const sometimes = (value) => (chance(0.2) ? value : 0);
  const range = () => ({
    type: "range",
    ...keys(),
    limit: random.between(0, 2),
    revision: 0,
    sortTarget: sometimes(random.between(1, 4)),
    sortOrder: random.between(0, 2),
    minModRevision: sometimes(random.between(1, model.revision)),
    maxCreateRevision: sometimes(random.between(1, model.revision)),
    keysOnly: chance(0.1),
    countOnly: chance(0.1),
  });
  const remove = () => ({ type: "delete", ...keys(), prevKv: chance(0.5) });
  const operations = () =>
    Array.from({ length: random.between(0, 3) }, () =>
      pick([() => put(true), () => put(true), range, remove])(),
    );
  const compare = () => {
    const target = pick(targets);
    const operand =
      target === "value" ? pick(["", "x"]) : target === "lease" ? lease() : pick([0, 1, model.revision]);
    return { ...keys(), target, relation: pick(relations), operand };
  };
  const account = () => ({
    name: pick(["root", "ann", "bob"]),
    role: pick(["root", "one", "two"]),
    perm: { type: random.between(0, 2), ...keys() },
  });
  const change = (names) => () => ({ call: "change", what: pick(names), request: account() });
  return {
    chance,
    pick,
    request: pick([
      () => ({ call: "put", request: put(true) }),
      () => ({ call: "put", request: put(true) }),
      () => ({ call: "delete", request: remove() }),
      () => ({
        call: "range",
        request: { ...range(), revision: chance(0.5) ? 0 : random.between(1, model.revision + 1) },
      }),
      () => ({
        call: "txn",
        request: { compare: chance(0.5) ? [] : [compare()], success: operations(), failure: operations() },
      }),
      () => ({
        call: "compact",
        request: { revision: random.between(Math.max(1, model.revision - 20), model.revision + 1) },
      }),
      () => ({ call: "grant", request: { ID: pick([0, 7, ...wideIds.keys()]), TTL: random.between(0, 60) } }),
      () => ({ call: pick(["revoke", "keepAlive", "keepAlive"]), request: { ID: lease() } }),
      () => ({ call: "timeToLive", request: { ID: lease(), keys: chance(0.7) } }),
      () => ({ call: "leaseList" }),
      () => ({ call: pick(["get", "getRole"]), request: account() }),
      () => ({ call: "names", request: pick(["users", "roles"]) }),
      change(["add", "addRole", "grant", "grantPermission", "grantPermission"]),
      change(["delete", "deleteRole", "revoke", "revokePermission"]),
      change(chance(0.9) ? ["enable"] : ["disable"]),
    ])(),
  };
}

/** root may do everything. ann may read a and b, and change a and d. */
const withUsers = [
  ["add", { name: "root" }],
  ["add", { name: "ann" }],
  ["addRole", { role: "one" }],
  ["grantPermission", { role: "one", perm: { type: 0, key: "a", end: "c" } }],
  ["grantPermission", { role: "one", perm: { type: 1, key: "a", end: "" } }],
  ["grantPermission", { role: "one", perm: { type: 1, key: "d", end: "" } }],
  ["grant", { name: "ann", role: "one" }],
  ["grant", { name: "root", role: "root" }],
  ["enable", {}],
].map(([what, request]) => ({ call: "change", what, request }));

const byKey = (a, b) => (a.key + a.end < b.key + b.end ? -1 : 1);
/** The response, or the text of the error. */
async function outcomeOf(act) {
  try {
    const { keys, perm, ...response } = await act();
    return { ...response, keys: keys?.toSorted(), perm: perm?.toSorted(byKey) };
  } catch (error) {
    if (!(error instanceof Refused || error instanceof EtcdError)) throw error;
    return error.message.replace("etcdserver: ", "");
  }
}

const isSingle = (call) => ["put", "range", "delete"].includes(call);
const tokenMs = 300_000;

test("drawn requests to two servers get what etcd promises", async (t) => {
  const seen = { done: 0, denied: 0, tokens: 0 };
  for (let seed = 1; seed <= 6; seed++) {
    const random = seededRandom(seed);
    const cluster = new Cluster();
    const servers = [await cluster.server("a"), await cluster.server("b")];
    const model = new EtcdModel();
    /** Tokens with the time of their last use at each server. */
    let tokens = [];
    const first = seed % 4 === 0 ? [] : withUsers;
    for (let i = 0; i < 250; i++) {
      const { chance, pick, request } = drawing(random, model);
      const drawn = first[i] ?? request;
      const { call, what, request: fields = {} } = drawn;
      if (chance(0.2)) {
        const ms = pick([1, 1_000, 5_000, 5_000, 200_000]);
        cluster.now += ms;
        model.wait(ms);
        await pick(servers).backend.api.propose({ type: "tick" });
      }
      const server = pick(servers);
      const about = () => `seed ${seed}, request ${i}: ${JSON.stringify(drawn)}`;

      let user = pick(
        call === "change" ? ["root", "root", "root", "ann"] : ["root", "ann", "ann", "bob", undefined],
      );
      let caller = { certificate: user };
      if (model.isEnabled && model.users.has(user) && chance(0.1)) {
        await server.backend.catchUp();
        const token = server.backend.tokenFor(user);
        if (!tokens.some((one) => one.token === token))
          tokens.push({ user, token, usedAt: new Map(), issuedAt: cluster.now });
      }
      let use = () => {};
      if (tokens.length > 0 && chance(0.3)) {
        const used = pick(tokens);
        const last = used.usedAt.get(server) ?? used.issuedAt;
        const isExpired = model.isEnabled && (used.isRevoked || cluster.now - last > tokenMs);
        if (model.isEnabled && !isExpired) use = () => used.usedAt.set(server, cluster.now);
        [user, caller] = [isExpired ? expired : used.user, { token: used.token }];
        seen.tokens++;
      }

      const [path, message] = (call === "change" ? changes[what] : calls[call])(fields);
      const response = await outcomeOf(async () =>
        plain(await server.call(path, withWireIds(message), caller)),
      );
      const expected = await outcomeOf(() => {
        if (call === "change") return model.change(user, what, fields);
        return isSingle(call) ? model.single(user, fields) : model[call](user, fields, response.ID);
      });
      if (typeof response === "object") seen.done++;
      if (response === "permission denied") seen.denied++;
      t.deepEqual(response, expected, about());
      // Nothing looks at the token of an invalid request.
      if (typeof response === "object" || !response.startsWith("duplicate key")) use();
      if (typeof expected === "object" && call === "change") {
        if (what === "delete") for (const one of tokens) if (one.user === fields.name) one.isRevoked = true;
        if (what === "enable" || what === "disable") tokens = [];
      }
      await server.backend.catchUp();
      t.is(server.backend.header().revision, model.revision, about());
      const { enabled, authRevision } = await server.call("Auth/AuthStatus", {}, {});
      t.deepEqual([enabled, authRevision], [model.isEnabled, model.authRevision], about());
    }
  }
  t.true(seen.done > 500 && seen.denied > 200 && seen.tokens > 80, JSON.stringify(seen));
});

/** Two servers with authentication on. The second one has seen nothing since. */
async function clusterWithUsers() {
  const cluster = new Cluster();
  const [first, second] = [await cluster.server("a"), await cluster.server("b")];
  const root = { certificate: "root" };
  for (const { what, request } of withUsers) await first.call(...changes[what](request), root);
  return { cluster, first, second, root, ann: { certificate: "ann" } };
}

const put = (key, lease = "0") => ({ type: "put", key, value: "x", lease });

test("a server that is behind lets no user see or delete the keys of others through a lease", async (t) => {
  const inner = txnOf({ compare: [], success: [], failure: [put("a", 7)] });
  const requests = [
    calls.put(put("a", 7)),
    calls.txn({ compare: [], success: [put("a", 7)], failure: [] }),
    ["KV/Txn", { compare: [], success: [{ request: { $case: "requestTxn", value: inner } }], failure: [] }],
    calls.revoke({ ID: "7" }),
    calls.keepAlive({ ID: "7" }),
    calls.timeToLive({ ID: "7", keys: true }),
  ];
  for (const [path, request] of requests) {
    const { first, second, root, ann } = await clusterWithUsers();
    await first.call("Lease/LeaseGrant", { ID: "7", TTL: 60 }, root);
    await second.backend.catchUp();
    await first.call(...calls.put(put("c", 7)), root);
    t.is(await outcomeOf(() => second.call(path, request, ann)), "permission denied", path);
  }
});

test("a server that is behind lets only root compact the history", async (t) => {
  const { second, ann, root } = await clusterWithUsers();
  t.is(await outcomeOf(() => second.call("KV/Compact", { revision: 1 }, ann)), "permission denied");
  t.is(typeof (await outcomeOf(() => second.call("KV/Compact", { revision: 1 }, root))), "object");
});

test("a permission replaces the one that a role had for the same keys", async (t) => {
  const { first, root, ann } = await clusterWithUsers();
  const perm = { type: 1, key: "a", end: "c" };
  await first.call(...changes.grantPermission({ role: "one", perm }), root);
  t.is(
    await outcomeOf(() => first.call(...calls.range({ type: "range", key: "b" }), ann)),
    "permission denied",
  );
  await first.call(...changes.revokePermission({ role: "one", perm }), root);
  t.is(await outcomeOf(() => first.call(...calls.put(put("b")), ann)), "permission denied");
});

test("a password gives a token that every server accepts, and that only a server can make", async (t) => {
  const { first, second, root } = await clusterWithUsers();
  await first.call("Auth/UserChangePassword", { name: "ann", password: "right" }, root);
  const wrong = await outcomeOf(() => second.call("Auth/Authenticate", { name: "ann", password: "wrong" }));
  t.is(wrong, "authentication failed, invalid user ID or password");
  const { token } = await second.call("Auth/Authenticate", { name: "ann", password: "right" });
  const own = (given) => outcomeOf(() => first.call("Auth/UserGet", { name: "ann" }, { token: given }));
  t.like(await own(token), { names: ["one"] });
  const [claim, signature] = token.split(".");
  const forged = Buffer.from(claim, "base64url").toString().replace("ann", "root");
  for (const given of ["", claim, `${claim}.x`, `${Buffer.from(forged).toString("base64url")}.${signature}`])
    t.is(await own(given), "invalid auth token", given);
  await second.call("Auth/AuthDisable", {}, root);
  t.is(
    await outcomeOf(() => first.call("Auth/Authenticate", { name: "ann", password: "right" })),
    "authentication is not enabled",
  );
});

test("transactions inside of others: limits, keys that are changed twice, and the revision of each response", async (t) => {
  const { call } = await new Cluster().server("a");
  const nested = (success, failure = []) => {
    const value = { compare: [], success: success.map(one), failure: failure.map(one) };
    return { request: { $case: "requestTxn", value } };
  };
  const one = (operation) => (operation.request ? operation : operationOf(operation));
  const run = (...operations) => outcomeOf(() => call("KV/Txn", nested(operations).request.value, {}));
  const read = { type: "range", key: "a" };
  const remove = { type: "delete", key: "a" };

  const { responses, header } = await run(
    read,
    nested([read, put("a"), read]),
    { type: "delete", key: "b" },
    read,
  );
  const revisionsOf = ({ response: { value } }) => value.responses?.map(revisionsOf) ?? value.header.revision;
  t.deepEqual([header.revision, responses.map(revisionsOf)], [2, [1, [1, 2, 2], 2, 2]]);

  const twice = "duplicate key given in txn request";
  t.is(await run(put("a"), nested([put("a")])), twice);
  t.is(await run(nested([put("a")]), nested([], [put("a")])), twice);
  t.is(await run(put("a"), nested([], [remove])), twice);
  t.is(typeof (await run(nested([put("a")], [put("a")]), put("b"))), "object");

  const tooMany = "too many operations in txn request";
  const reads = (count) => Array(count).fill(read);
  t.is(typeof (await run(...reads(128))), "object");
  t.is(await run(...reads(129)), tooMany);
  t.is(typeof (await run(...reads(99), nested(reads(28)))), "object");
  t.is(await run(...reads(99), nested(reads(29))), tooMany);

  for (const [more, text] of [
    [{ ignoreValue: true }, "value is provided"],
    [{ ignoreLease: true, lease: "7" }, "lease is provided"],
  ])
    t.is(await run({ ...put("a"), ...more }), text);
});
