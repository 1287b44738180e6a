// Serves the example, and stores its document in a temporary folder: npm run example
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { servePage } from "@coterie/browser/page";
import type { Document } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import { assignContent, textIn } from "@coterie/crdt-tiptap";
import { createHost } from "@coterie/host";
import { article, extensions } from "./schema.ts";

export async function serveExample(): Promise<{ readonly address: string; stop(): Promise<void> }> {
  const directory = await mkdtemp(join(tmpdir(), "coterie-example-"));
  const host = await createHost({ id: "s1", listen: "tcp://127.0.0.1:*", directory });
  const documents = await serveDocuments(host, { content: article });
  await documents.use("article", (content) => {
    const shared = content as Document<typeof article>;
    const heading = { type: "heading", content: [{ type: "text", text: "Write together" }] };
    const first = { type: "doc", content: [heading, { type: "paragraph" }] };
    assignContent(extensions, textIn(shared, shared.root.body), first);
  });
  const { server, address } = await servePage(new URL("./", import.meta.url), 0);
  server.on("upgrade", documents.upgrade);
  const stop = async (): Promise<void> => {
    server.close();
    await documents[Symbol.asyncDispose]();
    await host[Symbol.asyncDispose]();
    await rm(directory, { recursive: true, force: true });
  };
  return { address, stop };
}

if (import.meta.main) {
  const { address, stop } = await serveExample();
  console.log(`Open ${address}#Ann and ${address}#Bob in two windows. Ctrl-C stops the server.`);
  process.once("SIGINT", () => void stop());
}
