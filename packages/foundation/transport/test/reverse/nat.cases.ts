import { execFile, execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { needs } from "@coterie/test-support";
import {
  bytesCodec,
  createRpc,
  createStreams,
  generateKeys,
  keysFromSecret,
  systemClock,
} from "@coterie/transport";
import test from "ava";
import { makeNetwork } from "../../soak/network.ts";
import { authority, hasOpenssl } from "../support/certificates.ts";
import { text } from "../support/text.ts";
import { listenOnLoopback, silentServer, until } from "../support/zmq.ts";

const clock = systemClock({ keepAlive: false });
const echo = { name: "test/Echo", request: bytesCodec, response: bytesCodec };
const large = randomBytes(400 * 1024);
const kinds = ["net", "libzmq"] as const;
const keys = { server: generateKeys(), caller: generateKeys() };
const peers = new Map(Object.entries(keys).map(([id, { publicKey }]) => [id, publicKey]));
const secret = keysFromSecret("3f9a1c7e5b2d4860");

/** Without `advertise`, the caller advertises the server's own address. */
async function exchange(t, ofServer, ofCaller) {
  const server = await listenOnLoopback(t, "server", { ...ofServer, lingerMs: 20_000 });
  const caller = await listenOnLoopback(t, "caller", { advertise: server.address, ...ofCaller });
  caller.connect("server", server.address);
  createRpc({ transport: server, clock }).serve(echo, (bytes) => bytes);
  t.true(
    large.equals(
      await createRpc({ transport: caller, clock }).call("server", echo, large, { timeoutMs: 30_000 }),
    ),
  );

  const chunks = [];
  createStreams({ transport: server, clock }).offer("file", (offset) => [large.subarray(offset)]);
  for await (const chunk of createStreams({ transport: caller, clock }).fetch("server", "file"))
    chunks.push(Buffer.from(chunk));
  t.true(large.equals(Buffer.concat(chunks)));
  t.like(server.metrics(), { reversedLinks: 2, framesInDoubt: 0 });

  const [sent, heard] = [Array.from({ length: 3_000 }, (_, i) => `${i}`), []];
  caller.open("text", text).receive((_, message) => heard.push(message));
  const channel = server.open("text", text);
  for (const message of sent) channel.send("caller", message);
  await server[Symbol.asyncDispose]();
  await until(t, () => heard.length >= sent.length, "a closing server delivers its last messages");
  t.is(heard.join(), sent.join());
}

const onAllPairs = (t, ofServer, ofCaller) =>
  Promise.all(
    kinds.flatMap((one) =>
      kinds.map((other) => exchange(t, { ...ofServer, sockets: one }, { ...ofCaller, sockets: other })),
    ),
  );

const title = "a caller that cannot be dialed gets answers, streams and messages";
test.serial(`${title}, without security [slow]`, async (t) => {
  await onAllPairs(t, {}, { advertise: (await silentServer(t)).address });
});
test.serial(`${title}, with a secret [slow]`, async (t) => {
  await onAllPairs(t, { security: secret }, { security: secret });
});
test.serial(`${title}, with keys [slow]`, async (t) => {
  await onAllPairs(t, { security: { ...keys.server, peers } }, { security: { ...keys.caller, peers } });
});
needs(
  "openssl",
  hasOpenssl,
  test.serial,
)(`${title}, with certificates`, async (t) => {
  const options = { certificates: authority(t)("node"), sockets: "net" };
  await exchange(t, options, options);
});

const hasNamespaces =
  spawnSync("unshare", ["--net", "--mount", "sh", "-c", "ip link && nft list ruleset"]).status === 0;
const firewall = `table inet test {
  chain input {
    type filter hook input priority 0;
    tcp flags & (syn | ack) == syn tcp dport 8000-8999 drop
    tcp flags & (syn | ack) == syn reject with tcp reset
  }
}
`;

needs(
  "network namespaces",
  hasNamespaces,
  test,
)("a call from a network namespace that refuses or drops incoming connections is answered", async (t) => {
  const network = makeNetwork();
  t.teardown(() => network[Symbol.dispose]());
  const [outside, inside] = network.machines;
  execFileSync("ip", [...inside.enter.slice(1), "nft", firewall]);
  const script = fileURLToPath(new URL("../programs/nat-node.ts", import.meta.url));
  const node = ({ enter, address }, role) => [
    ...enter.slice(1),
    process.execPath,
    "--conditions=@coterie/source",
    script,
    role,
    address,
  ];
  const server = spawn("ip", node(outside, "server"));
  t.teardown(() => server.kill());
  const addresses = `${await once(server.stdout, "data")}`.trim().split(" ");
  const { stdout } = await promisify(execFile)("ip", [...node(inside, "caller"), ...addresses]);
  const callers = ["net-7000", "libzmq-7010", "net-8000", "libzmq-8010"];
  t.deepEqual(
    stdout.trim().split("\n"),
    callers.flatMap((id, i) => kinds.map((kind) => `${kind} answers ${id}: ${i + 1}`)),
  );
});
