import { setTimeout as sleep } from "node:timers/promises";
import { createZmqTransport, generateKeys, type Transport } from "@coterie/transport";
import { type NetworkFactory, transportContract } from "@coterie/transport/contract";
import test from "ava";

const keys = new Map(["a", "b"].map((id) => [id, generateKeys()]));
const peers = new Map([...keys].map(([id, { publicKey }]) => [id, publicKey]));

type Implementation = "net" | "libzmq";

function zmqNetwork(secured: boolean, a: Implementation, others: Implementation): NetworkFactory {
  return async () => {
    const made: Transport[] = [];
    return {
      async transport(id) {
        const security = { ...keys.get(id)!, peers };
        const transport = await createZmqTransport({
          id,
          listen: "tcp://127.0.0.1:*",
          sockets: id === "a" ? a : others,
          ...(secured && { security }),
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
  for (const secured of [false, true])
    test.serial(`zmq${secured ? " with CURVE" : ""}: ${name}`, async (t) => {
      // At the same time, because the cases mostly wait.
      await Promise.all(
        pairs.map(([a, b]) => t.notThrowsAsync(run(zmqNetwork(secured, a, b)), `${a} and ${b}`)),
      );
    });
