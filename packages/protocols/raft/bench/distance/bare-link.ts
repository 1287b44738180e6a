import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { LinkProxy } from "@coterie/bench";
import { latencyMs, mebibyte, mebibytesPerSecond } from "./timing.ts";

/** Measures the proxy itself, with a bare TCP connection. */
export async function describeBareLink(roundTripMs: number, mebibytes: number): Promise<string> {
  using proxy = new LinkProxy();
  await proxy.shape({ roundTripMs });
  // The server answers the last byte of a request, which is the only one that is not 0.
  await using server = createServer({ noDelay: true }, (socket) =>
    socket.on("data", (data: Buffer) => data.at(-1) !== 0 && socket.write("!")),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const port = await proxy.front("a", (server.address() as AddressInfo).port);
  const socket = connect({ host: "127.0.0.1", port, noDelay: true });
  const ping = (): Promise<unknown> => {
    socket.write("?");
    return once(socket, "data", { signal: AbortSignal.timeout(60_000) });
  };
  try {
    const tookMs = await latencyMs(ping);
    const [block, began] = [Buffer.alloc(mebibyte), performance.now()];
    for (let i = 0; i < mebibytes; i++) socket.write(block);
    await ping();
    const rate = mebibytesPerSecond(mebibytes, began);
    return `the proxy at ${roundTripMs} ms: bare TCP has a round trip of ${tookMs.toFixed(1)} ms, and carries ${rate.toFixed(0)} MiB/s`;
  } finally {
    socket.destroy();
  }
}
