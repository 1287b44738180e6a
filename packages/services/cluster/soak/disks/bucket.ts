import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { FolderBucket } from "../../src/backup/buckets/folder-bucket.ts";

type Answer = readonly [status: number, body?: string | Uint8Array];

const delayMs = 50;
const bytesPerMs = 10_000;
const failingShare = 0.03;
const outageEveryMs = 120_000;
const outageMs = 15_000;

const refusal = (status: number, code: string): Answer => [status, `<Error><Code>${code}</Code></Error>`];

async function answer(
  objects: FolderBucket,
  { method, url }: IncomingMessage,
  body: Buffer,
): Promise<Answer> {
  const { signal } = new AbortController();
  const { pathname, searchParams: query } = new URL(url!, "http://127.0.0.1");
  const name = pathname.split("/").slice(2).join("/");
  if (query.has("list-type")) {
    const after = query.get("continuation-token") ?? query.get("start-after") ?? "";
    const names = await objects.list(query.get("prefix") ?? "", after, signal);
    const items = names.map((one) => `<Contents><Key>${one}</Key></Contents>`).join("");
    const more = names.length > 0 ? `<NextContinuationToken>${names.at(-1)}</NextContinuationToken>` : "";
    return [
      200,
      `<ListBucketResult><IsTruncated>${more !== ""}</IsTruncated>${items}${more}</ListBucketResult>`,
    ];
  }
  if (method === "PUT")
    return (await objects.create(name, body, signal)) ? [200] : refusal(412, "PreconditionFailed");
  if (method === "DELETE") return objects.remove(name, signal).then(() => [204]);
  const found = await objects.read(name, signal);
  return found ? [200, found] : refusal(404, "NoSuchKey");
}

/** Serves a folder as a slow bucket that refuses some requests, loses some answers and has outages. Resolves with its address. */
export async function serveBadBucket(folder: string): Promise<string> {
  const objects = new FolderBucket(folder);
  const server = createServer(async (request, response) => {
    try {
      const body = await buffer(request);
      const isDown = performance.now() % outageEveryMs > outageEveryMs - outageMs;
      const [status, content] =
        isDown || Math.random() < failingShare
          ? refusal(503, "SlowDown")
          : await answer(objects, request, body);
      await sleep(delayMs + (body.length + (content?.length ?? 0)) / bytesPerMs);
      if (Math.random() < failingShare) response.destroy();
      else response.writeHead(status).end(content);
    } catch {
      response.destroy();
    }
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
