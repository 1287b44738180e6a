import { setTimeout as sleep } from "node:timers/promises";
import { createZmqTransport, generateKeys, keysFromSecret, type Transport } from "@coterie/transport";
import { type NetworkFactory, transportContract } from "@coterie/transport/contract";
import test from "ava";

const keys = new Map(["a", "b"].map((id) => [id, generateKeys()]));
const peers = new Map([...keys].map(([id, { publicKey }]) => [id, publicKey]));

const ofSecret = keysFromSecret("3f9a1c7e5b2d4860");
/** With a secret, two nodes on `net` use TLS, and all other pairs use CURVE. */
const securities = {
  "": () => undefined,
  " with CURVE": (id: string) => ({ ...keys.get(id)!, peers }),
  " with a secret": () => ofSecret,
};

type Implementation = "net" | "libzmq";

function zmqNetwork(kind: string, a: Implementation, others: Implementation): NetworkFactory {
  return async () => {
    const made: Transport[] = [];
    return {
      async transport(id) {
        const security = securities[kind](id);
        const transport = await createZmqTransport({
          id,
          listen: "tcp://127.0.0.1:*",
          sockets: id === "a" ? a : others,
          ...(security && { security }),
          ...(security === ofSecret && a === "net" && others === "net" && { curve: false }),
        });
        made.push(transport);
        return transport;
      },
      pass: (ms) => sleep(ms).then(() => undefined),
      async close() {
        await Promise.all(made.map((transport) => transport[Symbol.asyncDispose]()));
      },
    };
  };
}

const pairs = [
  ["net", "net"],
  ["libzmq", "libzmq"],
  ["net", "libzmq"],
  ["libzmq", "net"],
] as const;

for (const { name, run } of transportContract)
  for (const kind of Object.keys(securities))
    test.serial(`zmq${kind}: ${name}`, async (t) => {
      // At the same time, because the cases mostly wait.
      await Promise.all(
        pairs.map(([a, b]) => t.notThrowsAsync(run(zmqNetwork(kind, a, b)), `${a} and ${b}`)),
      );
    });
