import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { ClusterHandle } from "@coterie/cluster";

/** Serves a node's clients and HTTP routes on loopback until the process ends. Resolves with the URL. */
export async function serve(node: ClusterHandle, port = 0): Promise<string> {
  const server = createServer(node.handle).on("upgrade", node.upgrade);
  await once(server.listen(port, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
