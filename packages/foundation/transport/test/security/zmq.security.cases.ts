import diagnostics from "node:diagnostics_channel";
import { setTimeout as sleep } from "node:timers/promises";
import {
  createRpc,
  generateKeys,
  type KeyPair,
  type Refusal,
  systemClock,
  type ZmqTransportOptions,
} from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { Dealer } from "zeromq";
import { Proofs } from "../../src/security/proof.ts";
import { createHello } from "../../src/zmq/hello.ts";
import { textFrame } from "../support/frames.ts";
import { reachAfterRestart } from "../support/restart.ts";
import { text, textMethod } from "../support/text.ts";
import { listenOnLoopback, ownLoopback, silentServer, until } from "../support/zmq.ts";

const refusals: Refusal[] = [];
diagnostics.subscribe("coterie:transport:refused", (message) => refusals.push(message as Refusal));

/** Keys for some nodes, each of which knows the public keys of all. */
function keyring(...ids: string[]) {
  const keys = new Map(ids.map((id) => [id, generateKeys()]));
  const peers = new Map([...keys].map(([id, { publicKey }]) => [id, publicKey]));
  const node = (t: ExecutionContext, id: string, options: Partial<ZmqTransportOptions> = {}) =>
    listenOnLoopback(t, id, { security: { ...keys.get(id)!, peers }, ...options });
  return { keys, peers, node };
}

const record = (message: string): Buffer => textFrame("text", message);

/** A plain socket with its own key, which can claim any id. */
function hostile(
  t: ExecutionContext,
  routingId: string,
  address: string,
  key?: KeyPair,
  serverKey?: string,
): Dealer {
  const curve = key && {
    curvePublicKey: key.publicKey,
    curveSecretKey: key.secretKey,
    curveServerKey: serverKey!,
  };
  const dealer = new Dealer({ routingId, linger: 0, ...curve });
  dealer.connect(address);
  t.teardown(() => dealer.close());
  return dealer;
}

/** Connects to b with mallory's key, as a. */
function impostor(t: ExecutionContext, { keys, peers }, address: string, announced: string) {
  const security = { ...keys.get("mallory"), peers };
  const self = { id: "a", incarnation: "false", address: announced };
  const target = { peer: "b", lane: "control" };
  const { routingId, hello, serverKey } = createHello(self, target, 1, { security }, new Proofs(security));
  return { socket: hostile(t, routingId, address, security, serverKey), hello };
}

test.serial("nodes that know each other's keys talk in both directions, on both lanes", async (t) => {
  const { node } = keyring("a", "b");
  const [a, b] = [await node(t, "a"), await node(t, "b")];
  a.connect("b", b.address);
  const clock = systemClock();
  const echo = textMethod("test/Echo");
  createRpc({ transport: b, clock }).serve(echo, (request, call) => `${call.from} says ${request}`);
  const rpc = createRpc({ transport: a, clock });
  t.is(await rpc.call("b", echo, "hello"), "a says hello");
  const heard: string[] = [];
  b.open("bulk", text, { lane: "bulk" }).receive((from, message) => heard.push(`${from} ${message}`));
  a.open("bulk", text, { lane: "bulk" }).send("b", "cargo");
  await until(t, () => heard.length > 0, "the bulk lane works");
  t.deepEqual(heard, ["a cargo"]);
  t.is(b.metrics().unproven, 0);
  rpc[Symbol.dispose]();
});

test.serial("a restarted peer is verified again, and reached", async (t) => {
  await reachAfterRestart(t, keyring("a", "b").node, ownLoopback(4));
});

for (const sockets of ["net", "libzmq"] as const)
  test.serial(
    `${sockets}: an unknown key and a peer without encryption are refused, counted and reported once`,
    async (t) => {
      const { keys, node } = keyring("a");
      const a = await node(t, "a", { sockets });
      a.open("text", text).receive(() => t.fail());
      const unknown = generateKeys();
      const serverKey = keys.get("a")!.publicKey;
      for (const id of ["b", "c"]) {
        const intruder = hostile(t, id, a.address, unknown, serverKey);
        void intruder.send(record("let me in")).catch(() => undefined);
      }
      const plain = hostile(t, "plain", a.address);
      void plain.send(record("in the clear")).catch(() => undefined);
      // An intruder tries repeatedly.
      await until(t, () => a.metrics().refusedKeys! >= 2, "the key is refused each time");
      await until(t, () => a.metrics().refusedHandshakes! > 0, "the plaintext peer is refused");
      t.is(refusals.filter(({ who }) => who === unknown.publicKey).length, 1);
      t.is(a.metrics().framesReceived, 0);
    },
  );

test.serial("an admitted node cannot use another node's id", async (t) => {
  const { node, ...ring } = keyring("a", "b", "mallory");
  const [a, b] = [await node(t, "a"), await node(t, "b")];
  const heard: string[] = [];
  b.open("text", text).receive((from, message) => heard.push(`${from} ${message}`));
  a.connect("b", b.address);
  b.connect("a", a.address);
  const channel = a.open("text", text);
  channel.send("b", "one");
  await until(t, () => heard.length === 1, "a is heard");

  const { socket, hello } = impostor(t, ring, b.address, a.address);
  await socket.send(record("before hello"));
  await socket.send(hello);
  await socket.send(record("after hello"));
  await until(t, () => b.metrics().unproven === 3, "each is counted");
  const reports = refusals.filter(({ reason, who }) => reason === "unproven" && who === `a ${a.address}`);
  t.is(reports.length, 1);
  channel.send("b", "two");
  await until(t, () => heard.length === 2, "the real a is still heard");
  t.deepEqual(heard, ["a one", "a two"]);
});

test.serial("a false claim that comes first does not displace the real node", async (t) => {
  const { node, ...ring } = keyring("a", "b", "mallory");
  const [a, b] = [await node(t, "a"), await node(t, "b")];
  const heard: string[] = [];
  b.open("text", text).receive((from, message) => heard.push(`${from} ${message}`));
  const { socket, hello } = impostor(t, ring, b.address, (await silentServer(t)).address);
  await socket.send(hello);
  await until(t, () => b.metrics().unproven === 1, "the claim is refused");
  a.connect("b", b.address);
  a.open("text", text).send("b", "here I am");
  await until(
    t,
    () => heard.length === 1,
    "the real a is heard, though its address was claimed to be another",
  );
  t.deepEqual(heard, ["a here I am"]);
});

test.serial("messages for a node do not go to another node at its address", async (t) => {
  const { node } = keyring("a", "b", "mallory");
  const a = await node(t, "a", { lingerMs: 0 });
  const mallory = await node(t, "mallory");
  mallory.open("text", text).receive(() => t.fail());
  a.connect("b", mallory.address);
  a.open("text", text).send("b", "for b alone");
  await sleep(300);
  t.is(mallory.metrics().framesReceived, 0);
  t.is(a.metrics().recordsSent, 0);
});

test.serial("keys are checked", async (t) => {
  const { keys, peers, node } = keyring("a");
  const broken = { ...keys.get("a")!, secretKey: "short", peers };
  await t.throwsAsync(listenOnLoopback(t, "a", { security: broken }), { code: "ERR_INVALID_OPTION" });
  const own = keys.get("a")!;
  for (const wrong of [{ publicKey: own.secretKey }, { peers: new Map([["a", own.secretKey]]) }])
    await t.throwsAsync(listenOnLoopback(t, "a", { security: { ...own, peers, ...wrong } }), {
      message: /given as a public key/,
    });
  const a = await node(t, "a");
  t.throws(() => a.connect("stranger", a.address), { code: "ERR_UNKNOWN_KEY" });
});
