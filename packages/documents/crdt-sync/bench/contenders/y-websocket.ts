import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Contender, presence } from "./contender.ts";
import { charactersIn, yjsPages } from "./yjs.ts";

export const contender: Contender = {
  async serve(load, directory) {
    // The server reads this variable when it is loaded, and then stores updates in LevelDB.
    process.env.YPERSISTENCE = directory;
    const { setupWSConnection, docs, getPersistence } = await load("@y/websocket-server/utils");
    const { WebSocketServer } = await import("ws");
    const server = createServer().listen(0, "127.0.0.1");
    new WebSocketServer({ server }).on("connection", setupWSConnection);
    await once(server, "listening");
    return {
      port: (server.address() as AddressInfo).port,
      characters: async () => charactersIn(docs.values()),
      // The database runs one operation at a time, so a read ends after all earlier writes.
      flush: () => getPersistence().provider.getMeta("bench", "flush"),
    };
  },

  async client(load) {
    const { WebsocketProvider } = await load("y-websocket");
    // Each provider listens for the end of the process.
    process.setMaxListeners(0);
    return yjsPages(load, (document, url, name, synced) => {
      // A BroadcastChannel would carry edits between pages of one process without the server.
      const provider = new WebsocketProvider(url, name, document, { disableBc: true });
      provider.awareness.setLocalStateField("user", presence);
      provider.once("sync", synced);
    });
  },
};
