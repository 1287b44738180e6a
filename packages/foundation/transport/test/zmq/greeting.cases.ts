import {
  createZmqTransport,
  type Greeting,
  generateKeys,
  memoryNetwork,
  type RefusedPeer,
  type Transport,
} from "@coterie/transport";
import test from "ava";
import { text } from "../support/text.ts";
import { until } from "../support/zmq.ts";

/** Introduces a node with its cluster, and admits nodes of the same cluster. */
function ofCluster(name: string): Greeting & { name: string } {
  return {
    name,
    say() {
      return Buffer.from(this.name);
    },
    judge(_peer, said) {
      const theirs = said === undefined ? "none" : Buffer.from(said).toString();
      return theirs === this.name ? undefined : `this is cluster ${this.name}, not ${theirs}`;
    },
  };
}

interface Options {
  readonly greeting?: Greeting;
  readonly onRefused?: (refused: RefusedPeer) => void;
}

const keys = new Map(["a", "b", "c"].map((id) => [id, generateKeys()]));
const peers = new Map([...keys].map(([id, { publicKey }]) => [id, publicKey]));

const networks: Record<string, () => (id: string, options: Options) => Promise<Transport>> = {
  memory() {
    const network = memoryNetwork();
    return async (id, options) => network.transport(id, options);
  },
  ZeroMQ: () => (id, options) => createZmqTransport({ id, listen: "tcp://127.0.0.1:*", ...options }),
  "ZeroMQ with CURVE": () => (id, options) =>
    createZmqTransport({
      id,
      listen: "tcp://127.0.0.1:*",
      security: { ...keys.get(id)!, peers },
      ...options,
    }),
};

for (const [name, createNetwork] of Object.entries(networks)) {
  test.serial(
    `${name}: a refused peer is reported once at both ends, and its messages arrive once it is admitted`,
    async (t) => {
      const node = createNetwork();
      const refused: [string, RefusedPeer][] = [];
      const note = (id: string) => (one: RefusedPeer) => void refused.push([id, one]);
      const greeting = ofCluster("red");
      const a = await node("a", { greeting, onRefused: note("a") });
      const b = await node("b", { greeting: ofCluster("blue"), onRefused: note("b") });
      t.teardown(async () => {
        for (const one of [a, b]) await one[Symbol.asyncDispose]();
      });
      const heard: string[] = [];
      b.open("text", text).receive((from, message) => heard.push(`${from} ${message}`));
      a.connect("b", b.address);
      const channel = a.open("text", text);
      t.true(channel.send("b", "one"));
      await until(t, () => a.metrics().refusedThere! >= 2, "it is tried again");
      const reason = "this is cluster blue, not red";
      t.deepEqual(refused.sort(), [
        ["a", { peer: "b", address: b.address, reason, by: "there" }],
        ["b", { peer: "a", address: a.address, reason, by: "here" }],
      ]);
      t.deepEqual(heard, []);
      greeting.name = "blue";
      await until(t, () => heard.length > 0, "it is admitted");
      t.deepEqual(heard, ["a one"], "what waited was kept");
    },
  );

  test.serial(`${name}: discover judges the greeting of the node at the address`, async (t) => {
    const node = createNetwork();
    const refused: RefusedPeer[] = [];
    const a = await node("a", { greeting: ofCluster("red"), onRefused: (one) => refused.push(one) });
    const b = await node("b", { greeting: ofCluster("blue") });
    const c = await node("c", { greeting: ofCluster("red") });
    await t.throwsAsync(a.discover(b.address, { timeoutMs: 60_000 }), { code: "ERR_PEER_REFUSED" });
    t.like(refused, [{ peer: "b", address: b.address, by: "here" }]);
    t.is(await a.discover(c.address, { timeoutMs: 60_000 }), "c");
    for (const one of [a, b, c]) await one[Symbol.asyncDispose]();
  });

  test.serial(`${name}: a node without a greeting is judged, too`, async (t) => {
    const node = createNetwork();
    const refused: RefusedPeer[] = [];
    const a = await node("a", { onRefused() {} });
    const b = await node("b", { greeting: ofCluster("blue"), onRefused: (one) => refused.push(one) });
    a.connect("b", b.address);
    a.open("text", text).send("b", "hello");
    await until(t, () => refused.length > 0, "it is refused");
    t.is(refused[0]!.reason, "this is cluster blue, not none");
    for (const one of [a, b]) await one[Symbol.asyncDispose]();
  });
}
