import { reportQueueOf } from "@coterie/objects/internal";
import { onOwnView } from "@coterie/service-kit/internal/node";
import { carrierPair, Link } from "@coterie/service-kit/internal/remote";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { changeTokens, noTokens, tokensMax } from "../../src/core/token-table.ts";
import { checkBackup } from "../../src/index.ts";
import { raiseGroup } from "../../src/node/versions/raise-group.ts";
import { nodeServices, versionOfService } from "../../src/services/list.ts";
import { ReaderTokens } from "../../src/tokens/reader-tokens.ts";
import { consistsOfWords } from "../../src/tokens/token-list.ts";
import { gatewaySettings } from "../../src/tokens/token-options.ts";
import { checkScopes, grantsOf } from "../../src/tokens/token-scopes.ts";
import { hashOf, remoteTokens } from "../../src/tokens/tokens.ts";
import { began, codeOf, founders, Nodes, sleep, together } from "../support/nodes.ts";

const denied = "COTERIE_ACCESS_DENIED";
const declared = "0123456789abcdef0123456789abcdef";
const accessOf = (token?) => (node) => node.tokenKeeper.accessOf(token && hashOf(token));
const create = (options) => (node) => node.tokens.create({ scopes: ["all"], ...options });

/** The tokens as a client of node a with this token sees them. */
async function asClient(nodes, token?) {
  const access = await nodes.ask("a", accessOf(token));
  const tokens = await nodes.ask("a", ({ host: { clock, random }, gateway }) => {
    const dial = async () => {
      const [near, far] = carrierPair(clock);
      gateway.gateway.accept(far, access);
      return near;
    };
    return remoteTokens(new Link({ clock, random: random.fork("link"), dial }));
  });
  const call = (method) => (argument?) => nodes.ask("a", () => tokens[method](argument));
  return { create: call("create"), list: call("list"), revoke: call("revoke") };
}

async function alone(settings = {}) {
  const nodes = new Nodes("tokens", ["a"]);
  await nodes.start("a", { founders: ["a"], ...settings });
  await nodes.up("a");
  return nodes;
}

test("a token works on all nodes until it is revoked or expires, which also ends its connections", async (t) => {
  const nodes = await began("tokens");
  const anonymous = await nodes.ask("c", accessOf());
  const mail = await nodes.ask("a", create({ name: "mail", scopes: ["jobs:write:mail", "store:read"] }));
  const brief = await nodes.ask("a", create({ name: "brief", ttlMs: 30_000 }));
  const [ofMail, ofBrief] = [
    await nodes.ask("c", accessOf(mail.token)),
    await nodes.ask("b", accessOf(brief.token)),
  ];
  t.deepEqual([ofMail.prefixes("queues", "write"), ofMail.prefixes("store", "write")], [["mail"], []]);
  const listed = await nodes.ask("b", (node) => node.tokens.list());
  t.deepEqual(
    listed,
    [mail, brief].map(({ token, ...info }) => info),
  );
  await nodes.ask("b", (node) => node.tokens.revoke("mail"));
  await t.throwsAsync(nodes.ask("a", accessOf(mail.token)), { code: denied });
  await nodes.world.runFor(25_000);
  t.regex(ofMail.ended.reason.message, /mail was revoked/);
  t.regex(anonymous.ended.reason.message, /has tokens/);
  t.false(ofBrief.ended.aborted);
  await nodes.world.runFor(5_100);
  t.regex(ofBrief.ended.reason.message, /brief has expired/);
  for (const token of [brief.token, undefined, "unknown"])
    await t.throwsAsync(nodes.ask("c", accessOf(token)), { code: denied });
  await t.throwsAsync(
    nodes.ask("b", (node) => node.tokens.revoke("mail")),
    { code: "CLUSTER_OPTION" },
  );
});

test("a node that is cut off neither accepts a revoked token nor refuses a new one", async (t) => {
  const nodes = await began("tokens while cut off");
  const old = await nodes.ask("a", create({ name: "old" }));
  const access = await nodes.ask("c", accessOf(old.token));
  const mend = nodes.world.partition(["a", "b"], ["c"]);
  await nodes.ask("a", (node) => node.tokens.revoke("old"));
  const fresh = await nodes.ask("a", create({ name: "fresh", ttlMs: 3_600_000 }));
  const keeper = nodes.world.node("c").tokenKeeper;
  const readers = new ReaderTokens({ keeper, missesVoters: () => true, hasRecord: () => true });
  const read = ({ token }) => nodes.ask("c", () => readers.check(hashOf(token)));
  for (const { token } of [old, fresh])
    await t.throwsAsync(nodes.ask("c", accessOf(token)), { name: "TimeoutError" });
  t.like(await read(old), { isConfirmed: false });
  mend();
  t.is((await nodes.ask("c", accessOf(fresh.token))).name, "fresh");
  t.true(access.ended.aborted);

  // For reads of the node's own state, the tokens from before the latest outage count, until they expire.
  for (const id of "ab") nodes.world.crash(id);
  await t.throwsAsync(read(old), { name: "TimeoutError" });
  t.like(await read(fresh), { isConfirmed: false });
  nodes.world.jump("c", 3_600_000);
  await t.throwsAsync(read(fresh), { name: "TimeoutError" });
});

test("requests with unknown tokens share their reads of the record", async (t) => {
  const nodes = await alone();
  let reads = 0;
  const codes = await nodes.ask("a", async (node) => {
    const { record } = node.tokenKeeper;
    const barrier = record.barrier.bind(record);
    record.barrier = (wait) => {
      reads++;
      return barrier(wait);
    };
    const asked = [];
    for (let i = 0; i < 200; i++, await sleep(node, 1)) asked.push(codeOf(accessOf(`wrong${i}`)(node)));
    return Promise.all(asked);
  });
  t.deepEqual([...new Set(codes)], [denied]);
  t.true(reads >= 2 && reads <= 5, `${reads} reads`);
});

test("a client creates only tokens within its own rights and lifetime", async (t) => {
  const nodes = await alone();
  const anonymous = await asClient(nodes);
  await t.throwsAsync(anonymous.create({ scopes: ["store:read"] }), {
    message: /first create one with the scope all: "npx @coterie\/server tokens/,
  });
  const admin = await asClient(nodes, (await anonymous.create({ name: "admin", scopes: ["all"] })).token);
  const own = await admin.create({
    name: "ci",
    scopes: ["cluster:write:ci-", "store:write:a/", "locks:read"],
    ttlMs: 60_000,
  });
  const ci = await asClient(nodes, own.token);
  const child = await ci.create({ name: "ci-1", scopes: ["store:read:a/b", "coordination:read:x"] });
  t.is(child.expiresAt, own.expiresAt);
  const wider = ["all", "store:write", "store:read:a", "locks:write", "jobs:read", "cluster:write"];
  for (const change of [...wider.map((scope) => ({ scopes: [scope] })), { ttlMs: 60_001 }, { name: "other" }])
    await t.throwsAsync(ci.create({ name: "ci-2", scopes: ["locks:read"], ...change }), { code: denied });
  t.deepEqual(
    (await ci.list()).map(({ name }) => name),
    ["ci-1"],
  );
  await t.throwsAsync(ci.revoke("admin"));
  await t.throwsAsync((await asClient(nodes, child.token)).list(), { code: denied });
  const invalid = [
    { name: "ci" },
    { name: "a.b" },
    { name: "local" },
    { scopes: [] },
    { scopes: ["store"] },
    { scopes: ["store:read:a*"] },
    { ttlMs: 0 },
    { expiresIn: 5 },
  ];
  for (const change of invalid)
    await t.throwsAsync(admin.create({ scopes: ["all"], ...change }), { code: "CLUSTER_OPTION" });
});

test("tokens and revocations survive a restart and a backup, which has no token's text", async (t) => {
  const gateway = { tokens: `${declared}, ${declared}2 jobs:write store:read:a` };
  const old = await alone({ gateway });
  await t.throwsAsync(old.ask("a", accessOf()), { code: denied });
  const { name } = await old.ask("a", accessOf(declared));
  const { token } = await old.ask("a", create({ name: "kept" }));
  await old.ask("a", (node) => node.tokens.revoke(name));
  old.world.crash("a");
  await old.start("a");
  await old.up("a");
  const bytes = await old.ask("a", async (node) => Buffer.concat(await Array.fromAsync(node.backup())));
  t.false(bytes.includes(token) || bytes.includes(declared));
  const restore = async function* () {
    yield bytes;
  };
  t.false("tokens" in (await checkBackup(restore())));
  for (const nodes of [old, await alone({ gateway, restore })]) {
    t.is((await nodes.ask("a", accessOf(token))).name, "kept");
    t.deepEqual((await nodes.ask("a", accessOf(`${declared}2`))).token.scopes, [
      "queues:write",
      "store:read:a",
    ]);
    await t.throwsAsync(nodes.ask("a", accessOf(declared)), { code: denied });
  }
});

test("invalid declared tokens are refused, and no message quotes them", (t) => {
  const texts = [
    "short-secret",
    "replace-me-with-a-token",
    `${declared}:jobs:write`,
    `${declared} ${declared}`,
    `${declared} ${declared}:store`,
  ];
  for (const tokens of [
    ...texts,
    [undefined],
    [{ token: declared, scope: ["store:read"] }],
    [{ token: declared, scopes: [] }],
  ]) {
    const { message } = t.throws(() => gatewaySettings({ tokens }), { code: "CLUSTER_OPTION" });
    t.notRegex(message, /0123456789|short-secret/);
  }
  t.throws(() => gatewaySettings({ callsPerSecond: 0 }), { code: "CLUSTER_OPTION" });
});

test("the table of tokens is bounded, drops expired tokens, and applies a repeated command once", (t) => {
  const token = (i, more?) => ({
    name: `t${i}`,
    hash: `${i}`,
    scopes: ["all"],
    createdAt: 1,
    expiresAt: 10,
    ...more,
  });
  const add = (table, one) => changeTokens(table, { type: "addToken", token: one });
  const full = add(
    { ...noTokens, created: Array.from({ length: tokensMax - 1 }, (_, i) => token(i)) },
    token("last"),
  );
  t.is(add(full, token("more")), "full");
  t.is(add(full, token(1, { createdAt: 2 })), full);
  t.is(add(noTokens, token(1, { scopes: ["x".repeat(600_000)] })), "full");
  t.is(add(full, token(1, { createdAt: 10, hash: "new" })).created.length, 1);
  t.is(changeTokens(full, { type: "revokeToken", name: "t1", createdAt: 0 }).created.length, tokensMax);
  for (const same of [{ name: "t1" }, { hash: "1" }]) t.is(add(full, token("rival", same)), "taken");

  const revoke = (table, name, createdAt = null) =>
    changeTokens(table, { type: "revokeToken", name, createdAt });
  let table = noTokens;
  for (const i of [1, 2]) table = add(revoke(table, `declared ${i}`), token(i));
  t.deepEqual(revoke(table, "t1", 1), { created: [token(2)], revoked: ["declared 1", "declared 2"] });
});

test("each scope grants its own service, right and prefix, and only what that needs", (t) => {
  const grants = (scope) =>
    checkScopes([scope])
      .flatMap(grantsOf)
      .map(({ service, right, prefix }) => `${service}:${right}:${prefix}`);
  for (const names of [
    ["store"],
    ["queues", "tasks", "jobs"],
    ["coordination", "locks"],
    ["objects", "workflows"],
    ["cluster"],
  ])
    for (const name of names) {
      const [service] = names;
      const reports = service === "objects" ? [`queues:write:${reportQueueOf("a")}`] : [];
      t.deepEqual(grants(`${name}:read`), [`${service}:read:`]);
      t.deepEqual(grants(`${name}:read:a`), [`${service}:read:a`]);
      t.deepEqual(grants(`${name}:write:a`), [`${service}:write:a`, ...reports]);
      t.is(grants(`${name}:write`).includes("queuesadd:write:"), service === "queues");
      if (service === "queues") t.deepEqual(grants(`${name}:add:a`), ["queuesadd:write:a", "queues:read:a"]);
      else t.throws(() => grants(`${name}:add:a`), { code: "CLUSTER_OPTION" });
    }
});

test("a service that is first used while a node is down gets its latest version", async (t) => {
  const nodes = await began("first use");
  await nodes.world.runFor(1_000);
  nodes.world.crash("c");
  await nodes.ask("a", (node) => node.coordination());
  await nodes.ask("a", async (node) => (await (await node.queues()).open("q")).pause());
  await nodes.world.runFor(3_000);
  await nodes.ask("a", async (node) => {
    const { host } = node;
    for (const name of ["coordination", "queues"])
      t.is(
        (await node[name]()).log.status().requiredVersion,
        versionOfService(host, nodeServices.get(name)),
        name,
      );
  });
});

test("a leader raises the version after its last follower is upgraded, without an election", async (t) => {
  const clock = new ManualClock();
  const raised = Promise.withResolvers();
  let attempts = 0;
  const leader = {
    status: () => ({ role: "leader" }),
    on: () => () => {},
    barrier: async () => {},
    async propose(command) {
      if (++attempts < 3) throw new Error("A member is behind.");
      raised.resolve(command);
    },
  };
  t.teardown(
    raiseGroup(
      clock,
      leader,
      () => 6,
      () => "tick",
    ).stop,
  );
  t.is(await clock.until(raised.promise), "tick");
});

test("a founder that fails before the first election does not hold back the latest versions", async (t) => {
  const nodes = new Nodes("early failure", founders);
  const views = [];
  for (const id of founders) await nodes.start(id, { ...together, [onOwnView]: (view) => views.push(view) });
  await nodes.world.until(
    () => views.some(({ cluster }) => cluster.status().groups.cluster.term > 0),
    10_000,
  );
  nodes.world.crash("c");
  t.true(await nodes.up("a", "b"));
  t.false(nodes.world.isUp("c"));
  await t.notThrowsAsync(nodes.ask("a", create({})));
});

test("a new cluster has the latest versions, so its first token needs no member that is down", async (t) => {
  const nodes = await began("versions");
  const services = ["coordination", "store", "queues"];
  for (const name of services) await nodes.ask("a", (node) => node[name]());
  await nodes.ask("a", async (node) => (await node.queues()).open("q"));
  await nodes.world.runFor(1_000);
  for (const id of founders) nodes.world.crash(id);
  for (const id of ["a", "b"]) await nodes.start(id);
  await nodes.up("a", "b");
  t.like(await nodes.ask("a", create({ name: "first" })), { name: "first" });
  for (const name of ["coordination", "queues"])
    await nodes.ask("a", async (node) =>
      t.is(
        (await node[name]()).log.status().requiredVersion,
        versionOfService(node.host, nodeServices.get(name)),
        name,
      ),
    );
});

test("a declared token that is made of words, or is only a comment, is refused", (t) => {
  const words = ["send-welcome-email", "sendWelcomeEmail2", "token-of-the-admin", "mysupersecretpassword"];
  for (const tokens of [...words, `#${declared}`]) {
    const { message } = t.throws(() => gatewaySettings({ tokens }), { name: "ClusterOptionError" }, tokens);
    t.false(message.includes(tokens));
  }
  // These may be random, although they read like names.
  for (const text of ["wokemabatrulinas", "Kab7TelorUmaqZix", "correct-horse-battery-staple-lamp-river"])
    t.false(consistsOfWords(text), text);
  for (const text of ["token_JBybrsyrvDy7ziohjVQYymnN", "token-63669112-c512-4143-8255-969592724da7"])
    t.false(consistsOfWords(text), "A label does not weaken a random text.");
});
