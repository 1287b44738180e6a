// The identities that a client gets from its address, its certificate, a digest or SASL.
import { createHash } from "node:crypto";
import test from "ava";
import { code, op } from "../../src/core/codes.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { creating, setting } from "../support/client.ts";
import { HeldServer } from "../support/held-server.ts";

const users = { ann: "pä", 安: "x", admin: "x" };
const superDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";
const proof = (scheme, text = "") => new JuteWriter().int(0).text(scheme).text(text);
const token = (text) => new JuteWriter().text(text);
const md5 = (...parts) => parts.reduce((hash, part) => hash.update(part), createHash("md5")).digest();

async function connect(options, hello) {
  const held = await HeldServer.start({
    superDigest,
    superUsers: ["sasl:admin", "x509:CN=admin"],
    ...options,
  });
  const client = await held.connect(4_000, { address: "::ffff:10.0.0.1", ...hello });
  client.who = async () => {
    const { record } = await client.call(op.whoAmI);
    return record.vector(() => `${record.text()}:${record.text()}`).join();
  };
  return client;
}

/** Logs in as RFC 2831 describes it. Resolves with the reply, and with the token that the server must send. */
async function logIn(
  client,
  user,
  password,
  { encoding = "latin1", authzid, nc = "00000001", qop = "auth" } = {},
) {
  const [, nonce] = /nonce="(\w+)"/.exec((await client.call(op.sasl, token(""))).record.text());
  const secret = md5(Buffer.from(`${user}:zk-sasl-md5:${password}`, encoding));
  const key = md5(secret, `:${nonce}:c`, authzid ? `:${authzid}` : "").toString("hex");
  const sign = (what) => md5(`${key}:${nonce}:${nc}:c:${qop}:`, md5(what).toString("hex")).toString("hex");
  const fields = `username="${user}",realm="zk-sasl-md5",nonce="${nonce}",nc=${nc},cnonce="c",digest-uri="z/z",qop=${qop}`;
  const more = authzid ? `,authzid="${authzid}"` : "";
  const reply = await client.call(op.sasl, token(`${fields},response=${sign("AUTHENTICATE:z/z")}${more}`));
  return { ...reply, expected: `rspauth=${sign(":z/z")}` };
}

test("SASL gives a client the name that it has proved, in either encoding", async (t) => {
  for (const [user, options, who] of [
    ["ann", {}, "sasl:ann"],
    ["ann", { authzid: "ann" }, "sasl:ann"],
    ["安", { encoding: "utf8" }, "sasl:安"],
    ["admin", {}, "super:,sasl:admin"],
  ]) {
    const client = await connect({ users, requiredSchemes: ["sasl"] });
    const { error, record, expected } = await logIn(client, user, users[user], options);
    t.deepEqual([error, record.text(), await client.who()], [code.ok, expected, `ip:10.0.0.1,${who}`]);
  }
});

test("a failed SASL login ends the connection, with the empty token that Java's client needs", async (t) => {
  for (const [i, login] of [
    ["ann", "wrong"],
    ["unknown", "undefined"],
    ["constructor", `${Object}`],
    ["ann", users.ann, { authzid: "admin" }],
    ["ann", users.ann, { nc: "00000002" }],
    ["ann", users.ann, { qop: "auth-conf" }],
  ].entries()) {
    const client = await connect({ users, requiredSchemes: i % 2 ? ["sasl"] : [] });
    const { error, record } = await logIn(client, ...login);
    t.deepEqual(
      [error, record.buffer(), client.socket.writableEnded],
      [i % 2 ? code.authRequired : code.authFailed, null, true],
    );
  }
  const withoutUsers = await connect();
  const { error, record } = await withoutUsers.call(op.sasl, token(""));
  t.deepEqual([error, record.buffer(), await withoutUsers.who()], [code.ok, null, "ip:10.0.0.1"]);
});

test("each scheme adds only what the client has proved, and adds it once", async (t) => {
  for (const [scheme, text, subject, who] of [
    ["ip", "10.9.9.9", undefined, ""],
    ["digest", "no colon", undefined, ",digest:no colon"],
    ["digest", "super:wrong", undefined, ",digest:super"],
    ["digest", "super:test", undefined, ",super:,digest:super"],
    ["x509", "CN=admin", "CN=ann", ",x509:CN=ann"],
    ["x509", "", "CN=admin", ",super:,x509:CN=admin"],
    ["x509", "CN=admin"],
    ["super", ""],
    ["sasl", "admin"],
  ]) {
    const client = await connect({}, { subject });
    const error = await client.errorOf(op.auth, proof(scheme, text));
    t.deepEqual(
      [error, client.socket.writableEnded],
      who === undefined ? [code.authFailed, true] : [code.ok, false],
    );
    if (who === undefined) continue;
    await client.call(op.auth, proof(scheme, text));
    t.is(await client.who(), `ip:10.0.0.1${who}`);
  }
});

test("a login counts for the writes that follow it, and not for those that were sent before", async (t) => {
  const client = await connect();
  const write = [op.setData, setting("/zookeeper/config", "")];
  for (const request of [write, [op.auth, proof("digest", "super:test")], write]) client.send(...request);
  await client.call(op.create, creating("/a"));
  t.deepEqual(
    client.replies.map(({ error }) => error),
    [code.noAuth, code.ok, code.ok],
  );
});
