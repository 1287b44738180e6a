// Stores files in a distributed hash table. They survive when processes stop: run `folder.ts 0` to `folder.ts 4`, then stop
// some. `curl -T FILE localhost:7410` writes a file through process 0, `curl localhost:7411/FILE` reads it through 1.
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { buffer } from "node:stream/consumers";
import { createDht } from "@coterie/dht";
import { createMembership } from "@coterie/gossip";
import { bytesCodec, createHost } from "@coterie/host";

const number = Number(process.argv[2] ?? 0);
const port = Number(process.env.PORT ?? 7400);
const seeds = Array.from({ length: 10 }, (_, i) => `tcp://127.0.0.1:${port + i}`);

const directory = `data/folder/${number}`;
const host = await createHost({ id: `n${number}`, listen: seeds[number]!, directory });
const membership = createMembership(host, { seeds, preset: "local" });
await membership.ready(); // resolves once there are two processes
const members = () => membership.alive().map(({ id }) => id);
const files = await createDht(host, { members, codec: bytesCodec });

async function answer(request: IncomingMessage, response: ServerResponse) {
  if (request.headers.origin !== undefined) return response.writeHead(403).end("Web pages may not write.");
  if (request.method === "PUT" && !(Number(request.headers["content-length"]) <= 2 ** 20))
    return response.writeHead(413).end("Send a Content-Length of at most 1 MiB.");
  if (request.method === "PUT") await files.put(request.url!, await buffer(request));
  const { value } = await files.get(request.url!);
  return response.writeHead(value ? 200 : 404).end(request.method === "GET" ? value : undefined);
}
createServer((request, response) =>
  answer(request, response).catch((error) => response.writeHead(503).end(error.message)),
).listen(port + 10 + number, "127.0.0.1");
