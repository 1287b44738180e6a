// Tokens and permissions while the accounts change, and the errors of a log that fails.
import test from "ava";
import { Rights } from "../../src/access/rights.ts";
import { addMaintenance } from "../../src/service/maintenance/maintenance.ts";
import { Members } from "../../src/service/members.ts";
import { Cluster, interject } from "../support/cluster.ts";
import { within } from "../support/model.ts";
import { bytes, calls, changes } from "../support/requests.ts";
import { Stream } from "../support/watch-stream.ts";

const root = { certificate: "root" };
const perm = { type: 2, key: "a", end: "z" };
const put = calls.put({ type: "put", key: "k", value: "x" });
const get = calls.range({ type: "range", key: "k" });

/** Two servers with authentication on. ann may read and change the keys from a to z. */
async function start() {
  const cluster = new Cluster();
  const [a, b] = [await cluster.server("a"), await cluster.server("b")];
  const change = (what, request = {}) => b.call(...changes[what](request), root);
  for (const name of ["root", "ann"]) {
    await change("add", { name });
    await change("addRole", { role: name });
    await change("grant", { name, role: name });
  }
  await change("grantPermission", { role: "ann", perm });
  await change("enable");
  await a.backend.catchUp();
  const ask = (request, caller, server = a) => cluster.outcomeOf(server.call(...request, caller));
  return { cluster, a, b, change, ask };
}

test("a token ends with its user and with the authentication, also at a member that has seen it", async (t) => {
  const ann = { name: "ann", role: "ann" };
  for (const [steps, isValid] of [
    [["enable"], true],
    [["revoke", "grant"], true],
    [["disable", "enable"], false],
    [["delete", "add", "grant"], false],
  ])
    for (const isSeen of [true, false]) {
      const { a, change, ask } = await start();
      const caller = { token: a.backend.tokenFor("ann"), certificate: "root" };
      if (isSeen) t.is(typeof (await ask(get, caller)), "object");
      for (const what of steps) await change(what, ann);
      for (const request of [put, get])
        t.is((await ask(request, caller)) === "invalid auth token", !isValid, `${steps}`);
    }
});

test("a login fails without a password, and if the password changes while it is checked", async (t) => {
  const { a, b, change, ask } = await start();
  const failed = { message: /authentication failed/ };
  const login = (password) => a.call("Auth/Authenticate", { name: "ann", password });
  await t.throwsAsync(login(""), failed);
  t.is(await ask(get, { certificate: "" }), "user name is empty");
  await b.call("Auth/UserChangePassword", { name: "ann", password: "old" }, root);
  const checking = t.throwsAsync(login("old"), failed);
  // These steps need no turn of the event loop, so they end before the hash is ready.
  for (const what of ["delete", "add"]) await change(what, { name: "ann" });
  await a.backend.catchUp();
  await checking;
});

test("a request that is under way when its permission is revoked has no effect, and returns nothing", async (t) => {
  const keeps = calls.put({ type: "put", key: "k", ignoreValue: true });
  const lock = ["Lock/Lock", { name: bytes("l"), lease: "7" }];
  for (const [request, places] of [
    [put, [0]],
    [get, [0]],
    [keeps, [0, 1, 2]],
    [calls.revoke({ ID: "7" }), [0, 1, 2]],
    [lock, [0, 1, 2]],
  ])
    for (const place of places) {
      const { cluster, a, b, change } = await start();
      await b.call(...calls.grant({ ID: "7", TTL: 60 }), root);
      await b.call(...calls.put({ type: "put", key: "k", lease: "7" }), root);
      interject(a, place, () => change("revokePermission", { role: "ann", perm }));
      const outcome = await cluster.outcomeOf(a.call(...request, { certificate: "ann" }, {}));
      await b.backend.catchUp();
      t.deepEqual([outcome, b.backend.api.revision], ["permission denied", 2], `${request[0]} ${place}`);
    }
});

test("a member that has not heard of a revoked role lets its user change and list nothing", async (t) => {
  const member = { ID: "1", peerURLs: ["http://10.0.0.2:2380"] };
  for (const request of [
    changes.add({ name: "eve" }),
    calls.names("users"),
    calls.get({ name: "root" }),
    calls.getRole({ role: "root" }),
    ["Maintenance/Alarm", { action: 1, alarm: 1, memberID: "1" }],
    ["Maintenance/Import", {}],
    ["Maintenance/MoveLeader", member],
    ...["Add", "Remove", "Promote", "Update"].map((name) => [`Cluster/Member${name}`, member]),
  ]) {
    const { a, change, ask } = await start();
    const members = new Members(a.backend, ["a"], {});
    members.addCalls(a.calls);
    addMaintenance(a.calls, a.backend, members);
    await change("grant", { name: "ann", role: "root" });
    await a.backend.catchUp();
    await change("revoke", { name: "ann", role: "root" });
    t.is(await ask(request, { certificate: "ann" }), "permission denied", request[0]);
  }
});

test("a watch needs the permission for its whole range, and a new permission counts at once", async (t) => {
  const { a, change } = await start();
  const stream = new Stream({ open: (path, parts) => a.open(path, parts, { certificate: "ann" }) });
  const keys = { key: bytes("y"), rangeEnd: bytes("\0") };
  await stream.create(keys);
  await change("grantPermission", { role: "ann", perm: { type: 0, key: "z", end: "\0" } });
  await stream.create(keys);
  t.deepEqual(stream.take(), [
    "-1 created canceled rpc error: code = PermissionDenied desc = etcdserver: permission denied",
    "0 created",
  ]);
});

test("any three granted ranges allow exactly the ranges that they cover", (t) => {
  const ranges = [..."abcd"].flatMap((key) =>
    ["", "\0", ...[..."bcde"].filter((end) => end > key)].map((end) => ({ type: 0, key, end })),
  );
  const wrong = [];
  for (const [i, first] of ranges.entries())
    for (const [j, second] of ranges.entries()) {
      const granted = [first, second, ranges[(7 * i + 5 * j) % ranges.length]];
      const users = new Map([["ann", { roles: ["0", "1", "2"] }]]);
      const roles = new Map(granted.map((one, role) => [`${role}`, [one]]));
      const rights = new Rights({ isEnabled: true, users, roles }, "ann");
      const covered = new Set(granted.flatMap(({ key, end }) => within(key, end)));
      // Errors are slow, so each set is asked for a third of the ranges.
      for (const { key, end } of ranges.filter((_, k) => (i + j + k) % 3 === 0)) {
        let isAllowed = true;
        try {
          rights.requireRead({ from: key, to: end === "\0" ? null : end || `${key}\0` });
        } catch {
          isAllowed = false;
        }
        if (isAllowed !== within(key, end).every((place) => covered.has(place)))
          wrong.push([granted, key, end]);
      }
    }
  t.deepEqual(wrong.slice(0, 1), []);
});

test("each error of the log has etcd's text and code, and the command is not sent again", async (t) => {
  for (const [name, code, message] of [
    ["CommandTooLargeError", 3, /too large/],
    ["MembersBehindError", 9, /newer release/],
    ["BusyError", 8, /too many requests/],
    ["StoppedError", 14, /server stopped/],
    ["LeadershipLostError", 14, /timed out/],
  ])
    for (const request of [put, changes.add({ name: "bob" })]) {
      const { a } = await start();
      let proposed = 0;
      a.backend.api.propose = async () => {
        if (proposed++ === 0) throw Object.assign(new Error(), { name });
      };
      await t.throwsAsync(a.call(...request, root), { code, message });
    }
});
