import { type Document, schema, type Text } from "@coterie/crdt";
import type { Host } from "@coterie/node-kit";
import {
  type DocumentHandle,
  type DocumentServer,
  type ServeOptions,
  serveDocuments,
} from "../../../src/index.ts";

declare const host: Host;
declare const options: ServeOptions | undefined;
const content = schema.map({ hits: schema.counter() });

const site = await (await serveDocuments(host, { content })).open("site");
site satisfies DocumentHandle<Document<typeof content>>;
site.read((root) => root.hits.value) satisfies number;
// @ts-expect-error The schema has no such field.
await site.change((root) => root.misses.add(1));

(await (await serveDocuments(host)).open("notes")) satisfies DocumentHandle<Text>;

const mixed = await serveDocuments(host, { content: (name) => (name === "site" ? content : "text") });
await (await mixed.open<Document<typeof content>>("site")).change((root) => root.hits.add(1));
(await serveDocuments(host, options)) satisfies DocumentServer;
mixed satisfies Awaited<ReturnType<typeof serveDocuments>>;

// A program's own server needs no `open`, and may have another one.
declare const own: Omit<DocumentServer, "open"> & { open: boolean };
own satisfies DocumentServer;

await serveDocuments(host, {
  content: (name) => (name === "site" ? content : schema.text()),
  authorize: async ({ token }) => (token ? { rights: "write" } : undefined),
  onChange: ({ document }) => void document.length,
});

// A wrapper has the function's type.
export const wrapped: typeof serveDocuments = (host, options) => serveDocuments(host, options);
declare const given: Parameters<typeof serveDocuments>[1];
[await serveDocuments(host)].push(await serveDocuments(host, given), mixed);
(await (await serveDocuments(host, { peers: [] })).open("notes")) satisfies DocumentHandle<Text>;
const chosen = await (await serveDocuments(host, { content: (_name) => content })).open("site");
chosen.read((root) => root.hits.value) satisfies number;
