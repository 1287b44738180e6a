import { join } from "node:path";
import { type Contender, presence } from "./contender.ts";
import { charactersIn, yjsPages } from "./yjs.ts";

interface Payload {
  readonly documentName: string;
  readonly document: { flush(): void };
}

export const contender: Contender = {
  // Its SQLite extension needs an install script, so these two hooks store documents with Node's own SQLite.
  async serve(load, directory) {
    const { DatabaseSync } = await import("node:sqlite");
    const { Server } = await load("@hocuspocus/server");
    const { applyUpdate, encodeStateAsUpdate } = await load("yjs");
    const database = new DatabaseSync(join(directory, "documents.sqlite"));
    // Without these settings, each write would block the server until the disk has synced.
    database.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL");
    database.exec("CREATE TABLE documents (name TEXT PRIMARY KEY, data BLOB)");
    const read = database.prepare("SELECT data FROM documents WHERE name = ?");
    const write = database.prepare("INSERT OR REPLACE INTO documents VALUES (?, ?)");
    const server = new Server({
      port: 0,
      address: "127.0.0.1",
      quiet: true,
      stopOnSignals: false,
      async onLoadDocument({ documentName, document }: Payload) {
        const row = read.get(documentName);
        if (row !== undefined) applyUpdate(document, row.data);
        // Otherwise, the server would broadcast a loaded document of less than 1 MiB to its first page.
        document.flush();
      },
      async onStoreDocument({ documentName, document }: Payload) {
        write.run(documentName, encodeStateAsUpdate(document));
      },
    });
    const { documents } = await server.listen();
    return {
      port: server.address.port,
      open: () => documents.size,
      characters: async () => charactersIn(documents.values()),
    };
  },

  async client(load) {
    const { HocuspocusProvider } = await load("@hocuspocus/provider");
    return yjsPages(load, (document, url, name, onSynced) =>
      new HocuspocusProvider({ url, name, document, onSynced }).setAwarenessField("user", presence),
    );
  },
};
