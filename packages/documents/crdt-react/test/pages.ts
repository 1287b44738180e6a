import "./dom.ts";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createDocument, schema } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import { connectDocuments } from "@coterie/crdt-sync/client";
import { createHost } from "@coterie/host";
import type { ExecutionContext } from "ava";
import { createElement, type ReactNode, StrictMode } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { DocumentsProvider, type DocumentsProviderProps } from "../src/index.ts";

export const board = schema.map({
  title: schema.text(),
  items: schema.record(schema.map({ what: schema.text(), done: schema.enableWinsFlag() })),
  steps: schema.listOf(schema.text()),
});

/** Starts a server. Pages cannot reach it at `url` while `isCut` is set. */
export async function serve(t: ExecutionContext) {
  const directory = await mkdtemp(join(tmpdir(), "crdt-react-"));
  const host = await createHost({ id: "s", listen: "tcp://127.0.0.1:*", directory });
  const joins: string[] = [];
  const documents = await serveDocuments(host, {
    content: board,
    authorize: ({ document, token }) => {
      if (token !== "peer") joins.push(`${document} ${token}`);
      return token === "banned" ? undefined : { rights: "write", user: token };
    },
  });
  const sockets = new Set<Socket>();
  const server = createServer().on("upgrade", (request, socket: Socket, head) => {
    if (request.url === "/cut") {
      if (served.isCut) return void socket.destroy();
      sockets.add(socket);
      socket.on("close", () => sockets.delete(socket));
    }
    documents.upgrade(request, socket, head);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const origin = `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = connectDocuments(origin, { token: "peer" });
  t.teardown(async () => {
    // Signing in with another account closes the connections that wait to send changes.
    const root = createRoot(document.createElement("div"));
    flushSync(() => root.render(app({ url: served.url, account: "next" })));
    root.unmount();
    client[Symbol.dispose]();
    server.close();
    await documents[Symbol.asyncDispose]();
    await host[Symbol.asyncDispose]();
    await rm(directory, { recursive: true, force: true });
  });
  const served = {
    url: `${origin}/cut`,
    isCut: false,
    joins,
    sockets,
    cut() {
      served.isCut = true;
      for (const socket of sockets) socket.destroy();
    },
    /** Opens a document without React. */
    async peer(name: string) {
      const content = createDocument(board, { replica: "peer" });
      const room = client.open(name, content);
      await room.loaded;
      return { root: content.root, room };
    },
  };
  return served;
}

export const app = (props: DocumentsProviderProps, ...children: ReactNode[]) =>
  createElement(StrictMode, null, createElement(DocumentsProvider, props, ...children));

/** Creates a React root that renders synchronously. */
export function page(t: ExecutionContext) {
  const element = document.body.appendChild(document.createElement("div"));
  const root = createRoot(element);
  t.teardown(() => root.unmount());
  return { element, render: (node: ReactNode) => flushSync(() => root.render(node)) };
}
