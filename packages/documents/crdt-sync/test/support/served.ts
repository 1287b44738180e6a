// Starts a document server in this process.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createHost, type Host } from "@coterie/host";
import type { ExecutionContext } from "ava";
import { type DocumentServer, type ServeOptions, serveDocuments } from "../../src/index.ts";

export interface Served {
  readonly url: string;
  readonly port: number;
  readonly host: Host;
  readonly documents: DocumentServer;
  stop(): Promise<void>;
}

export async function serve(
  t: ExecutionContext,
  directory: string,
  { port = 0, id = "s", ...options }: ServeOptions & { readonly port?: number; readonly id?: string } = {},
): Promise<Served> {
  const host = await createHost({ id, listen: "tcp://127.0.0.1:*", directory });
  const documents = await serveDocuments(host, options);
  const server = createServer((_, response) => response.end()).on("upgrade", documents.upgrade);
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  const bound = (server.address() as AddressInfo).port;
  let isOver = false;
  const stop = async (): Promise<void> => {
    if (isOver) return;
    isOver = true;
    server.close();
    await documents[Symbol.asyncDispose]();
    await host[Symbol.asyncDispose]();
  };
  t.teardown(stop);
  return { url: `ws://127.0.0.1:${bound}`, port: bound, host, documents, stop };
}
