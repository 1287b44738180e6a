import { isDeepStrictEqual } from "node:util";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { EtcdError } from "../../src/errors.ts";
import { Cluster } from "../support/cluster.ts";
import { EtcdModel, expired, Refused } from "../support/model.ts";
import {
  calls,
  changes,
  operationOf,
  plain,
  relations,
  targets,
  txnOf,
  wideIds,
  withWireIds,
} from "../support/requests.ts";

/** Draws requests, most of which make sense in the model's state. */
function drawRequest({ pick, isLikely: chance, between, oneOf, uses }, model) {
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
      lease: ignoreLease || chance(uses("keys without leases") ? 0.5 : 0.1) ? 0 : lease(),
      prevKv: chance(0.4),
      ...about,
    };
  };
  const sometimes = (value) => (chance(0.2) ? value : 0);
  const range = () => ({
    type: "range",
    ...keys(),
    limit: between(0, 2),
    revision: 0,
    sortTarget: sometimes(between(1, 4)),
    sortOrder: between(0, 2),
    minModRevision: sometimes(between(1, model.revision)),
    maxModRevision: sometimes(between(1, model.revision)),
    minCreateRevision: sometimes(between(1, model.revision)),
    maxCreateRevision: sometimes(between(1, model.revision)),
    keysOnly: chance(0.1),
    countOnly: chance(0.1),
  });
  const remove = () => ({ type: "delete", ...keys(), prevKv: chance(0.5) });
  const operations = () =>
    Array.from({ length: between(0, 3) }, () => pick([() => put(true), () => put(true), range, remove])());
  const compare = () => {
    const [about, target] = [keys(), pick(targets)];
    const operand =
      target === "value"
        ? pick(["", "x"])
        : target === "lease"
          ? lease()
          : pick([0, 1, 2, model.keys.get(about.key)?.[target] ?? model.revision]);
    return { ...about, target, relation: pick(relations), operand };
  };
  const account = () => ({
    name: pick(["root", "ann", "bob"]),
    role: pick(["root", "one", "two"]),
    perm: { type: between(0, 2), ...keys() },
  });
  const change = (names) => () => ({ call: "change", what: pick(names), request: account() });
  const past = () => between(Math.max(1, model.compacted - 1), model.revision + 1);
  return oneOf({
    put: [3, () => ({ call: "put", request: put(true) })],
    delete: () => ({ call: "delete", request: remove() }),
    range: [2, () => ({ call: "range", request: { ...range(), revision: chance(0.5) ? 0 : past() } })],
    txn: [
      2,
      () => ({
        call: "txn",
        request: {
          compare: Array.from({ length: between(0, 2) }, compare),
          success: operations(),
          failure: operations(),
        },
      }),
    ],
    compact: () => ({ call: "compact", request: { revision: past() } }),
    grant: () => ({
      call: "grant",
      request: { ID: pick([0, 7, ...wideIds.keys()]), TTL: pick([0, 2, 3, 5, 60]) },
    }),
    revoke: [0.4, () => ({ call: "revoke", request: { ID: lease() } })],
    keepAlive: () => ({ call: "keepAlive", request: { ID: lease() } }),
    timeToLive: () => ({ call: "timeToLive", request: { ID: lease(), keys: chance(0.7) } }),
    leaseList: [0.5, () => ({ call: "leaseList" })],
    get: () => ({ call: pick(["get", "getRole"]), request: account() }),
    names: [0.5, () => ({ call: "names", request: pick(["users", "roles"]) })],
    allow: [2, change(["add", "addRole", "grant", "grantPermission", "grantPermission"])],
    forbid: change(["delete", "deleteRole", "revoke", "revokePermission"]),
    switch: [0.5, change(chance(0.8) ? ["enable"] : ["disable"])],
  });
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
const refusals = [
  ...["permission denied", "invalid auth token", "user name is empty", "invalid auth management"],
  ...["user name not found", "role name not found", "user name already exists", "root user does not exist"],
  ...[
    "key not found",
    "requested lease not found",
    "lease already exists",
    "duplicate key given in txn request",
  ],
  ...["has been compacted", "is a future revision"].map((text) => `mvcc: required revision ${text}`),
];

test("drawn requests to two servers get what etcd promises [slow]", async (t) => {
  const situations = new Situations(
    ...refusals,
    "a valid token",
    "a second page",
    "a lease has two keys",
    "a failed comparison",
  );
  await forEachSeed(30, async (draws) => {
    const { pick, isLikely: chance } = draws;
    const cluster = new Cluster();
    cluster.now = pick([0, 1e6, 5e9]);
    const servers = [await cluster.server("a"), await cluster.server("b")];
    const model = Object.assign(new EtcdModel(), { time: cluster.now });
    /** Tokens with the time of their last use at each server. */
    let tokens = [];
    const first = chance(0.4) ? [] : withUsers;
    for (let i = 0; i < 150; i++) {
      const drawn = first[i] ?? drawRequest(draws, model);
      const { call, what, request: fields = {} } = drawn;
      if (chance(0.2)) {
        const ms = pick(draws.uses("long pauses") ? [1, 999, 1_000, 5_000, 150_000] : [1, 999, 1_000]);
        cluster.now += ms;
        model.wait(ms);
        await pick(servers).backend.api.propose({ type: "tick" });
      }
      const server = pick(servers);
      const about = () => `seed ${draws.seed}, request ${i}: ${JSON.stringify(drawn)}`;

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
        situations.reach("a valid token", model.isEnabled && !isExpired);
      }

      const [path, message] = (call === "change" ? changes[what] : calls[call])(fields);
      const response = await outcomeOf(async () =>
        plain(await server.call(path, withWireIds(message), caller)),
      );
      const expected = await outcomeOf(() => {
        if (call === "change") return model.change(user, what, fields);
        return isSingle(call) ? model.single(user, fields) : model[call](user, fields, response.ID);
      });
      if (refusals.includes(expected)) situations.reach(expected);
      situations.reach(
        "a lease has two keys",
        [...model.leases.keys()].some((id) => model.keysOf(id).length > 1),
      );
      situations.reach("a second page", expected.more === true);
      situations.reach("a failed comparison", expected.succeeded === false);
      // AVA's comparison is slow, so it only describes a difference.
      const compare = (own, right) => isDeepStrictEqual(own, right) || t.deepEqual(own, right, about());
      compare(response, expected);
      // Nothing looks at the token of an invalid request.
      if (typeof response === "object" || !response.startsWith("duplicate key")) use();
      if (typeof expected === "object" && call === "change") {
        if (what === "delete") for (const one of tokens) if (one.user === fields.name) one.isRevoked = true;
        if (what === "enable" || what === "disable") tokens = [];
      }
      await server.backend.catchUp();
      compare(server.backend.header().revision, model.revision);
      const { enabled, authRevision } = await server.call("Auth/AuthStatus", {}, {});
      compare([enabled, authRevision], [model.isEnabled, model.authRevision]);
    }
  });
  t.deepEqual(situations.missed, []);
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
