// A peer on another ZeroMQ binding, in examples/python, which knows only docs/wire-format.md.
import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { needs } from "@coterie/test-support";
import {
  createPusher,
  createRpc,
  createWorker,
  generateKeys,
  jsonCodec,
  keysFromSecret,
  systemClock,
} from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { listenOnLoopback, ownLoopback, until } from "./support/zmq.ts";

const python = "/usr/bin/python3";
const cwd = join(import.meta.dirname, "../examples/python");
const has = (modules: string): boolean => spawnSync(python, ["-c", `import ${modules}`]).status === 0;
const hasZmq = has("zmq");
const hasKeys = hasZmq && has("cryptography");
if (!hasKeys)
  console.log("python3-zmq or python3-cryptography is missing: tests of the Python peer are skipped.");

const execute = promisify(execFile);
const secret = "9f8a7c6e5d4b3a291807f6e5d4c3b2a1";
const clock = systemClock({ keepAlive: false });
const method = (name: string) => ({ name, request: jsonCodec(), response: jsonCodec() });

/** Runs the lines with `peer` and `rpc`, connected to the node at the address, and resolves with their output. */
async function script(t: ExecutionContext, address: string, keys: string, lines: string): Promise<string> {
  const start = `from peer import *\nfrom patterns import *
peer = Peer("python", keys=${keys}); peer.connect("node", "${address}"); rpc = Rpc(peer)`;
  const running = execute(python, ["-B", "-c", `${start}${lines}\npeer.close()`], { cwd });
  t.teardown(() => void running.child.kill());
  return (await running).stdout;
}

for (const sockets of ["net", "libzmq"] as const) {
  for (const COTERIE_SECRET of ["", secret])
    needs(
      "python3-zmq and python3-cryptography",
      COTERIE_SECRET ? hasKeys : hasZmq,
      test.serial,
    )(
      `Python uses all patterns in both directions with ${sockets} sockets${COTERIE_SECRET && " and a secret"}`,
      async (t) => {
        const env = { ...process.env, PYTHON: python, COTERIE_SOCKETS: sockets, COTERIE_SECRET };
        const args = ["--conditions=@coterie/source", "node.ts"];
        const { stdout, stderr } = await execute(process.execPath, args, { cwd, env });
        t.deepEqual(stdout.trim().split("\n"), [
          "node: the sum is 6",
          "node: task: resize",
          "node: wind/oslo is 4",
          "python: Hello, Ada",
          "python: task: transcode",
          "python: temperature/oslo is -3",
        ]);
        t.notRegex(stderr, /Coterie/);
      },
    );

  needs(
    "python3-zmq and python3-cryptography",
    hasKeys,
    test.serial,
  )(`Python proves its id with its own key to ${sockets} sockets`, async (t) => {
    const [ofNode, ofPython, ofOther] = [generateKeys(), generateKeys(), generateKeys()];
    const peers = new Map(Object.entries({ python: ofPython.publicKey, other: ofOther.publicKey }));
    const transport = await listenOnLoopback(t, "node", { sockets, security: { ...ofNode, peers } });
    createRpc({ transport, clock }).serve(method("Who"), (_, { from }) => from);
    const call = ({ secretKey }) =>
      script(
        t,
        transport.address,
        `Keys(b"${secretKey}", {"node": b"${ofNode.publicKey}"})`,
        `\nprint(rpc.call("node", "Who", 0, timeout=60))`,
      );
    await t.throwsAsync(call(ofOther), { message: /refuses this peer: its key is not the one/ });
    t.is(await call(ofPython), "python\n");
  });
}

needs(
  "python3-zmq and python3-cryptography",
  hasKeys,
  test.serial,
)("Python refuses a Hello with a wrong proof, and admits the right one", async (t) => {
  const transport = await listenOnLoopback(t, "node", { security: keysFromSecret(secret) });
  const said = await script(
    t,
    transport.address,
    `Keys.from_secret("${secret}")`,
    `
hello = encode(HELLO, sender="node", to="python")
for route in b"another connection", b"route":
    print(decode(LINK, peer._answer(b"route", hello, peer.keys.proof("node", route, hello))[1:]).kind, len(peer.senders))`,
  );
  t.is(said, "6 0\n5 1\n");
});

needs(
  "python3-zmq and python3-cryptography",
  hasZmq,
  test.serial,
)("failures of calls and tasks cross the languages in both directions", async (t) => {
  const transport = await listenOnLoopback(t, "node");
  const parts = { transport, clock };
  const rpc = createRpc(parts);
  await using pusher = createPusher(parts, jsonCodec(), { channel: "out" });
  const fail = () => Promise.reject(Object.assign(new Error("zu groß"), { code: "TOO_BIG" }));
  const codeOf = (call: Promise<unknown>) => call.catch(({ remoteCode }) => remoteCode);
  rpc.serve(method("Fail"), fail);
  rpc.serve(method("Try"), () => {
    createWorker(parts, jsonCodec(), ["python"], fail, { channel: "in" });
    const calls = ["Divide", "None"].map((name) =>
      rpc.call("python", method(name), 0, { timeoutMs: 60_000 }),
    );
    return Promise.all([...calls, pusher.push(0)].map(codeOf));
  });
  const said = await script(
    t,
    transport.address,
    "None",
    `
rpc.serve("Divide", lambda n: 1 / n); Worker(peer, "node", lambda n: 1 / n, "out"); pusher = Pusher(peer, "in")
print(*rpc.call("node", "Try", "x" * 100_000, timeout=60))
for attempt in lambda: rpc.call("node", "Fail", 0, timeout=60), lambda: pusher.push(0, timeout=60):
    try: attempt()
    except RemoteError as error: print(error.args == ("TOO_BIG", "zu gro\\xdf"))`,
  );
  t.is(said, "ERR_INTERNAL ERR_UNKNOWN_METHOD ERR_INTERNAL\nTrue\nTrue\n");
});

needs(
  "python3-zmq and python3-cryptography",
  hasZmq,
  test.serial,
)("Python introduces itself again to a node that has restarted", async (t) => {
  const first = await listenOnLoopback(t, "node", { listen: ownLoopback(77) });
  const waiting = `\nstops = []; rpc.serve("Stop", stops.append); peer.run(lambda: stops, 120)`;
  const running = script(t, first.address, "None", waiting);
  await until(t, () => first.metrics().peers === 1, "the first process knows the peer");
  await first[Symbol.asyncDispose]();
  const transport = await listenOnLoopback(t, "node", { listen: first.address });
  await until(t, () => transport.metrics().peers === 1, "the second process knows the peer");
  await createRpc({ transport, clock }).call("python", method("Stop"), 0, { timeoutMs: 60_000 });
  await running;
});

needs(
  "python3-zmq and python3-cryptography",
  hasZmq,
  test.serial,
)("Python accepts a response without a value, and connects again after a long silence", async (t) => {
  const transport = await listenOnLoopback(t, "node");
  createRpc({ transport, clock }).serve(method("Store"), (code) => {
    if (code) throw Object.assign(new Error("failed"), { code });
  });
  const said = await script(
    t,
    transport.address,
    "None",
    `
for silence in 0, 60:
    peer.sent_at["node"] -= silence
    print(rpc.call("node", "Store", "", timeout=60), peer.connections)
try: rpc.call("node", "Store", "nothing", timeout=60)
except RemoteError as error: print(error.args[0])`,
  );
  t.is(said, "None 1\nNone 2\nnothing\n");
});
