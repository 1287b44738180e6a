import type { RequestListener } from "node:http";
import { servePage } from "@coterie/browser/page";
import { serveDocuments } from "@coterie/crdt-sync";
import { createHost } from "@coterie/host";
import { isRebound } from "@coterie/node-kit/web-server";
import { list } from "./list.ts";
import { Accounts } from "./server/accounts.ts";
import { Lists, roleIn, type Shares } from "./server/lists.ts";
import { apiOf, secretOf } from "./server/routes.ts";
import { openStored } from "./server/stored.ts";

export interface NotesServer extends AsyncDisposable {
  readonly address: string;
}

/** Serves the page on a loopback port, and stores the lists and accounts in a folder. Port 0 selects a free port. */
export async function serveNotes(directory: string, port: number): Promise<NotesServer> {
  const host = await createHost({ id: "notes", listen: "tcp://127.0.0.1:*", directory });
  const accounts = await Accounts.open(host.disk);
  const shares: Shares = await openStored(host.disk, "notes/shares");
  const documents = await serveDocuments(host, {
    content: list,
    history: true,
    authorize({ document, token, request }) {
      // Guests need no cookie, so the page of another site could be a guest through DNS rebinding.
      if (isRebound(request)) return undefined;
      // The token is the key of a session. Guests have none.
      if (token === "") return roleIn(shares, document, undefined) && "write";
      const session = accounts.sessionOf(secretOf(request, token));
      const role = session && roleIn(shares, document, session.user);
      if (session === undefined || role === undefined) return undefined;
      const expiresInMs = session.endsMs - Date.now();
      // A list is shared with its versions.
      return { rights: role === "reader" ? "read" : "write", user: session.user, history: true, expiresInMs };
    },
  });
  const api = apiOf(accounts, new Lists(documents, shares), documents);
  const { address, server } = await servePage(new URL("./page/", import.meta.url), port);
  const [page] = server.listeners("request") as RequestListener[];
  server.removeAllListeners("request").on("request", (request, response) => {
    const isApi = request.method === "POST" && request.url?.startsWith("/api/");
    (isApi ? api : page!)(request, response);
  });
  server.on("upgrade", documents.upgrade);
  return {
    address,
    async [Symbol.asyncDispose]() {
      server.close();
      await documents[Symbol.asyncDispose]();
      server.closeAllConnections();
      await host[Symbol.asyncDispose]();
    },
  };
}
