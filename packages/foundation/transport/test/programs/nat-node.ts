// One end of the test with network namespaces: `server HOST` prints its addresses, and `caller HOST ADDRESS...` calls them.
import { createRpc, createZmqTransport, jsonCodec, systemClock } from "@coterie/transport";

const [role, host, ...addresses] = process.argv.slice(2);
const clock = systemClock();
const method = { name: "test/Reversed", request: jsonCodec(), response: jsonCodec() };
const kinds = ["net", "libzmq"] as const;

async function serve(sockets: "net" | "libzmq"): Promise<string> {
  const transport = await createZmqTransport({
    id: "server",
    listen: `tcp://${host}:*`,
    sockets,
    insecure: true,
  });
  createRpc({ transport, clock }).serve(
    method,
    (_, { from }) => `${sockets} answers ${from}: ${transport.metrics().reversedLinks}`,
  );
  return transport.address;
}

/** Returns the second answer of each server, which counts the link of the first. */
async function call(sockets: "net" | "libzmq", port: number): Promise<unknown[]> {
  return Promise.all(
    addresses.map(async (address, i) => {
      const listen = `tcp://${host}:${port + i}`;
      const transport = await createZmqTransport({
        id: `${sockets}-${port}`,
        listen,
        sockets,
        insecure: true,
      });
      transport.connect("server", address);
      const rpc = createRpc({ transport, clock });
      await rpc.call("server", method, 0);
      return rpc.call("server", method, 0);
    }),
  );
}

if (role === "server") {
  console.log((await Promise.all(kinds.map(serve))).join(" "));
  process.stdin.resume().on("end", () => process.exit());
} else {
  for (const port of [7000, 8000])
    for (const [i, sockets] of kinds.entries()) console.log((await call(sockets, port + 10 * i)).join("\n"));
  process.exit();
}
