import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, readFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { networkInterfaces } from "node:os";
import tls from "node:tls";
import { needs } from "@coterie/test-support";
import { generateKeys, keysFromSecret, keysFromSecrets } from "@coterie/transport";
import test from "ava";
import { cutOffReason } from "../../src/link/cut-offs.ts";
import { fromZ85 } from "../../src/security/keys.ts";
import { PreSharedKey } from "../../src/security/pre-shared-key.ts";
import { endpointOf } from "../../src/zmtp/endpoint.ts";
import { handshakesMax } from "../../src/zmtp/pending-handshakes.ts";
import { authority, hasOpenssl } from "../support/certificates.ts";
import { text } from "../support/text.ts";
import { listenOnLoopback, ownLoopback, until } from "../support/zmq.ts";

const [old, next] = [keysFromSecret("3f9a1c7e5b2d4860"), keysFromSecret("0684d2b5e7c1a9f3")];
const both = keysFromSecrets(["0684d2b5e7c1a9f3", "3f9a1c7e5b2d4860"]);
/** The keys without the one for TLS, so the node has only CURVE. */
const withoutTls = ({ shared: _, ...keys }) => keys;
const withOpenssl = needs("openssl", hasOpenssl, test.serial);

async function node(t, id, options) {
  const [heard, refusals] = [[], []];
  const transport = await listenOnLoopback(t, id, {
    sockets: "auto",
    lingerMs: 0,
    reconnectMs: 5,
    onRefused: ({ by, reason }) => refusals.push(`${by}: ${reason}`),
    ...options,
  });
  const channel = transport.open("text", text);
  channel.receive((from) => heard.push(from));
  const send = (to) => {
    transport.connect(to.id, to.address);
    channel.send(to.id, "hello");
  };
  return Object.assign(transport, { heard, refusals, greet: send });
}

async function talk(t, a, b) {
  a.greet(b);
  b.greet(a);
  await until(t, () => a.heard.includes(b.id) && b.heard.includes(a.id), `${a.id} and ${b.id} talk`);
}

/** Each node refuses the other's attempts, and gets no message. */
async function stayApart(t, a, b) {
  const before = [a, b].map((one) => one.metrics().refusedHandshakes);
  a.greet(b);
  b.greet(a);
  await until(
    t,
    () => [a, b].every((one, i) => one.metrics().refusedHandshakes > before[i] + 3),
    "both refuse",
  );
  t.false(a.heard.includes(b.id) || b.heard.includes(a.id));
}

function dial(t, address, options = {}) {
  const socket = connect({ ...endpointOf(address), ...options }).on("error", () => {});
  t.teardown(() => socket.destroy());
  return socket.resume();
}

async function serve(t, server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => void server.close());
  return `tcp://127.0.0.1:${server.address().port}`;
}

/** Resolves with the number of bytes that a TLS client gets before the node closes its connection. */
async function visit(address, options) {
  const socket = tls.connect({ ...endpointOf(address), rejectUnauthorized: false, ...options });
  const chunks = [];
  socket.on("error", () => {}).on("data", (chunk) => socket.destroy(void chunks.push(chunk)));
  await new Promise((resolve) => socket.on("close", resolve));
  return Buffer.concat(chunks).length;
}

test.serial("nodes with a secret use TLS, with an ephemeral key and a new identity each time", async (t) => {
  const [a, b] = [await node(t, "a", { security: old }), await node(t, "b", { security: old })];
  await talk(t, a, b);
  t.like(b.metrics(), { curveFallbacks: 0, refusedHandshakes: 0 });
  const hellos = [];
  const address = await serve(
    t,
    createServer((socket) => socket.once("data", (bytes) => socket.destroy(void hellos.push(bytes)))),
  );
  a.greet({ id: "c", address });
  await until(t, () => hellos.length >= 3, "it tries again");
  t.deepEqual(
    hellos.slice(0, 3).map((bytes) => bytes[0]),
    [0x16, 0xff, 0x16],
  );
  // The extension psk_key_exchange_modes offers only psk_dhe_ke.
  t.true(hellos[0].includes(Buffer.from("002d00020101", "hex")));
  const [first, second] = [0, 2].map((i) => /[\w-]{64}/.exec(hellos[i].toString("latin1"))[0]);
  t.not(first, second);
});

test.serial("the key for TLS does not change between versions", (t) => {
  const key = new PreSharedKey(fromZ85(old.shared[0].tlsKey));
  t.is(key.psk.toString("hex"), "e1a68716c87f0cfbf76dd1b95784be1c9a1cd9fc4abe47ea8b46f185f661c950");
  t.true(key.hasIdentity("vQgnOJ9BVG32kfR1xSn3V62YH6Z96c1e7hWQcPQwCq_XKRZln-_5xt-BtZzP6npT"));
});

for (const sockets of ["net", "libzmq"])
  test.serial(
    `a node falls back to CURVE for a peer on ${sockets}, and returns to TLS after its upgrade`,
    async (t) => {
      const a = await node(t, "a", { security: old });
      const b = await node(t, "b", { security: withoutTls(old), sockets, listen: ownLoopback(9) });
      // This node never tries again, so the fallback is part of its first connection.
      const c = await node(t, "c", { security: old, reconnectMs: 600_000 });
      await talk(t, c, b);
      await talk(t, a, b);
      t.like(a.metrics(), { curveFallbacks: 1, reconnects: 0 });
      await b[Symbol.asyncDispose]();
      const upgraded = await node(t, "b", { security: old, listen: b.address });
      await until(t, () => a.metrics().reconnects > 0, "it reconnects");
      await talk(t, a, upgraded);
      t.deepEqual([upgraded.metrics().curveFallbacks, a.refusals, c.refusals], [0, [], []]);
    },
  );

test.serial("without CURVE, a node refuses peers that have no TLS, and says why", async (t) => {
  const a = await node(t, "a", { security: old, curve: false });
  await stayApart(t, a, await node(t, "b", { security: withoutTls(old), sockets: "net" }));
  await stayApart(t, a, await node(t, "c", {}));
  t.regex(a.refusals[0], /^here: .* accepts only TLS$/);
});

for (const sockets of ["net", "libzmq"] as const)
  test.serial(
    `with ${sockets}, a node that connects reports a wrong secret or key once [slow]`,
    async (t) => {
      const [own, right, wrong] = await Promise.all([generateKeys(), generateKeys(), generateKeys()]);
      for (const [mine, theirs] of [
        [old, next],
        [
          {
            ...own,
            peers: new Map([
              ["b", wrong.publicKey],
              ["c", own.publicKey],
            ]),
          },
          { ...right, peers: new Map([["a", own.publicKey]]) },
        ],
      ]) {
        const [a, b] = [
          await node(t, "a", { security: mine, sockets }),
          await node(t, "b", { security: theirs }),
        ];
        a.greet(b);
        await until(t, () => b.metrics().refusedHandshakes > 12 && a.refusals.length > 0, "it reports");
        t.deepEqual(a.refusals, [`there: ${cutOffReason}`]);
        a.discover(b.address, { timeoutMs: 60_000 }).catch(() => {});
        await until(t, () => a.refusals.length === 2, "the discovery reports too");
      }
    },
  );

for (const curve of [true, false])
  test.serial(`both nodes report a wrong secret, ${curve ? "with" : "without"} CURVE`, async (t) => {
    const [a, b] = [
      await node(t, "a", { security: old, curve }),
      await node(t, "b", { security: next, curve }),
    ];
    for (const [one, other] of [
      [a, b],
      [b, a],
    ])
      one.discover(other.address, { timeoutMs: 60_000 }).catch(() => {});
    await until(t, () => a.refusals.length > 0 && b.refusals.length > 0, "both report");
    for (const { refusals } of [a, b]) t.regex(refusals.join(), /^there: .* same secret/);
    await stayApart(t, a, b);
  });

test.serial(
  "during a rotation, a node connects with nodes that have either secret, over TLS or CURVE",
  async (t) => {
    const a = await node(t, "a", { security: both });
    for (const [i, security] of [old, next, both].entries())
      await talk(t, a, await node(t, `b${i}`, { security }));
    t.is(a.metrics().curveFallbacks, 0);
    for (const [i, security] of [old, next].entries())
      await talk(t, a, await node(t, `c${i}`, { security, sockets: "libzmq" }));
    t.deepEqual([a.metrics().curveFallbacks, a.refusals], [2, []]);
  },
);

test.serial("the secret gives no access to the id of a node that has its own key", async (t) => {
  const peers = new Map([...old.peers, ["b", generateKeys().publicKey]]);
  const [a, b] = [
    await node(t, "a", { security: { ...both, peers: new Map([...peers, ...both.peers]) } }),
    await node(t, "b", { security: old }),
  ];
  b.greet(a);
  await until(t, () => b.refusals.length > 0, "it is refused");
  t.deepEqual([a.heard, a.metrics().unproven > 0], [[], true]);
});

test.serial("a client gets nothing without the key, even if it repeats a member's identity", async (t) => {
  const a = await node(t, "a", { security: old });
  const key = new PreSharedKey(fromZ85(old.shared[0].tlsKey));
  const offer = (psk, identity) => ({ pskCallback: () => ({ psk, identity }) });
  t.true((await visit(a.address, offer(key.psk, key.newIdentity()))) > 0);
  for (const options of [
    {},
    offer(Buffer.alloc(32), key.newIdentity()),
    offer(key.psk, "other"),
    { maxVersion: "TLSv1.2" },
  ])
    t.is(await visit(a.address, options), 0);
});

test.serial("a long ClientHello is refused at once, and a short one may arrive in pieces", async (t) => {
  // No time limit ends these connections.
  const a = await node(t, "a", { security: old, connectTimeoutMs: 600_000 });
  for (const header of ["160301400001003ffc", "160301010001010000"]) {
    const socket = dial(t, a.address);
    socket.write(Buffer.from(header, "hex"));
    await until(t, () => socket.closed, "it is closed");
  }
  const proxy = createServer((near) => {
    const far = dial(t, a.address, { noDelay: true });
    far.pipe(near.on("error", () => {}));
    near.once("data", async (bytes) => {
      for (const [start, end] of [[0, 1], [1, 20], [20]]) {
        far.write(bytes.subarray(start, end));
        if (end) await new Promise((resolve) => setTimeout(resolve, 10));
      }
      near.pipe(far);
    });
  });
  const b = await node(t, "b", { security: old, curve: false });
  t.is(await b.discover(await serve(t, proxy), { timeoutMs: 30_000 }), "a");
});

test.serial("silent connections are bounded in number and time, and keep no member out [slow]", async (t) => {
  const a = await node(t, "a", { security: old, connectTimeoutMs: 600_000 });
  const elsewhere =
    process.platform === "linux" ? dial(t, a.address, { localAddress: "127.0.0.2" }) : undefined;
  const silent = Array.from({ length: handshakesMax + 10 }, () => dial(t, a.address));
  const closed = () => silent.filter((socket) => socket.closed).length;
  await until(t, () => closed() >= 10, "the oldest are closed");
  await talk(t, a, await node(t, "b", { security: old }));
  t.true(closed() <= 12 && !elsewhere?.closed);
  const slow = dial(t, (await node(t, "c", { security: old, connectTimeoutMs: 1 })).address);
  slow.write(Buffer.of(0x16));
  await until(t, () => slow.closed, "the time is over");
});

const [loopback] = Object.entries(networkInterfaces()).find(([, all]) =>
  all.some(({ address }) => address === "127.0.0.1"),
);
// An address cannot contain a name with spaces, as Windows has them.
const withPlainName = /^\w+$/.test(loopback) ? test.serial : test.serial.skip;

withPlainName("a node with a secret listens on an interface's name with TLS", async (t) => {
  const a = await node(t, "a", { security: old, listen: `tcp://${loopback}:*`, curve: false });
  await talk(t, a, await node(t, "b", { security: old }));
});

test.serial("settings that cannot work together are refused", async (t) => {
  const certificates = { cert: "a.pem", key: "a.key", ca: "ca.pem" };
  const ownKeys = { ...generateKeys(), peers: new Map() };
  for (const [options, message] of [
    [{ security: both, sockets: "libzmq" }, /only one secret/],
    [{ security: old, sockets: "libzmq", curve: false }, /libzmq lack/],
    [{ security: ownKeys, curve: false }, /Use a secret or certificates/],
    [{ security: old, curve: "off" }, /true or false/],
    [{ certificates, sockets: "libzmq" }, /libzmq lack/],
    [{ certificates, security: ownKeys }, /cannot be combined/],
    [
      { certificates: { ...certificates, key: "-----BEGIN PRIVATE" } },
      /^certificates.key must be the path of a file$/,
    ],
    [{ certificates }, /a.pem cannot be used/],
  ])
    await t.throwsAsync(node(t, "a", options), { code: "ERR_INVALID_OPTION", message });
  for (const secrets of [[], "3f9a1c7e5b2d4860", ["3f9a1c7e5b2d4860", "short"]])
    t.throws(() => keysFromSecrets(secrets), { code: "ERR_INVALID_OPTION" });
});

withOpenssl("a node sends nothing to a server that ignores the key and shows a certificate", async (t) => {
  const { cert, key } = authority(t)("server");
  let connections = 0;
  const chunks = [];
  const server = tls.createServer({ cert: readFileSync(cert), key: readFileSync(key) }, (socket) =>
    socket.on("error", () => {}).on("data", (chunk) => socket.destroy(void chunks.push(chunk))),
  );
  server.on("connection", () => connections++);
  const a = await node(t, "a", { security: old, curve: false });
  a.greet({ id: "b", address: await serve(t, server) });
  await until(t, () => connections >= 3, "it tries again");
  t.deepEqual(chunks, []);
});

withOpenssl(
  "certificates admit the nodes of one authority, with the right name if one is required [slow]",
  async (t) => {
    const [sign, signElsewhere] = [authority(t), authority(t)];
    const certificates = sign("nodes.example");
    const a = await node(t, "a", { certificates: { ...certificates, name: "nodes.example" } });
    await talk(t, a, await node(t, "b", { certificates }));
    t.true(a.isSecured);
    await stayApart(
      t,
      a,
      await node(t, "c", { certificates: { ...signElsewhere("nodes.example"), ca: certificates.ca } }),
    );
    await stayApart(t, a, await node(t, "d", { certificates: sign("web.example") }));
    await stayApart(t, a, await node(t, "e", {}));
    t.is(await visit(a.address, {}), 0);
    for (const reason of [/not valid here \(\w+\)/, /name nodes.example/, /only TLS/, /no certificate/])
      t.regex(a.refusals.join(), reason);
  },
);

withOpenssl(
  "a node with a secret and certificates connects with nodes that have one of the two",
  async (t) => {
    const certificates = authority(t)("node");
    const a = await node(t, "a", { certificates, security: old });
    await talk(t, a, await node(t, "b", { certificates }));
    await talk(t, a, await node(t, "c", { security: old }));
    t.deepEqual([a.metrics().curveFallbacks, a.refusals], [0, []]);
    await stayApart(t, a, await node(t, "d", { security: next }));
    const key = new PreSharedKey(fromZ85(old.shared[0].tlsKey));
    // The server picks a key for this identity, but the client cannot use it.
    t.is(
      await visit(a.address, { pskCallback: () => ({ psk: Buffer.alloc(32), identity: key.newIdentity() }) }),
      0,
    );
  },
);

withOpenssl("renewed files are used without a restart [slow]", async (t) => {
  const [files, renewed] = [authority(t)("node"), authority(t)("node")];
  const a = await node(t, "a", { certificates: files });
  for (const name of ["cert", "key", "ca"]) copyFileSync(renewed[name], files[name]);
  await talk(t, a, await node(t, "b", { certificates: renewed, reconnectMsMax: 200 }));
});

withOpenssl("a node refuses a key that does not fit, and exports when its certificate expires", async (t) => {
  const sign = authority(t);
  const certificates = sign("a");
  await t.throwsAsync(node(t, "a", { certificates: { ...certificates, key: sign("b").key } }), {
    code: "ERR_INVALID_OPTION",
    message: /b\.key cannot be used/,
  });
  const { validTo } = new X509Certificate(readFileSync(certificates.ca));
  t.like((await node(t, "a", { certificates })).metrics(), {
    certificateExpiryTimestampSeconds: Date.parse(validTo) / 1_000,
    certificateExpiring: 0,
  });
});

withOpenssl("a node warns if its certificate is only for servers", async (t) => {
  const sign = authority(t);
  const texts = [];
  const note = ({ message }) => message.includes("lacks the usage") && texts.push(message);
  process.on("warning", note);
  t.teardown(() => process.off("warning", note));
  for (const files of [sign("any"), sign("both", "serverAuth,clientAuth"), sign("web", "serverAuth")])
    await node(t, "a", { certificates: files });
  await until(t, () => texts.length > 0, "it warns");
  t.is(texts.length, 1);
  t.regex(texts[0], /web\.pem lacks the usage clientAuth,/);
});
