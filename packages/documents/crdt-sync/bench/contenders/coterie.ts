import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Contender, nameOf, presence } from "./contender.ts";

export const contender: Contender = {
  async serve(_load, directory, count, isBoard) {
    const { createHost } = await import("@coterie/host");
    const { serveDocuments } = await import("@coterie/crdt-sync");
    const host = await createHost({ id: "bench", listen: "tcp://127.0.0.1:*", directory });
    // The short `idleMs` only saves the wait until the server closes a board.
    const documents = isBoard
      ? await serveDocuments(host, {
          content: (await import("../boards/coterie.ts")).boardSchema,
          idleMs: 50,
        })
      : await serveDocuments(host, { openMax: count });
    const server = createServer().on("upgrade", documents.upgrade).listen(0, "127.0.0.1");
    await once(server, "listening");
    return {
      port: (server.address() as AddressInfo).port,
      open: () => documents.metrics().documents!,
      async characters(count) {
        let sum = 0;
        for (let i = 0; i < count; i++) sum += await documents.use(nameOf(i), (text) => String(text).length);
        return sum;
      },
    };
  },

  async client() {
    const { createText } = await import("@coterie/crdt");
    const { connectDocuments } = await import("@coterie/crdt-sync/client");
    return () => {
      const text = createText();
      return {
        get length() {
          return text.length;
        },
        insert: (index, inserted) => void text.insert(index, inserted),
        onChange: (listener) => void text.onChange(listener),
        async connect(port, document) {
          const room = connectDocuments(`ws://127.0.0.1:${port}/`).open(document, text);
          room.others.set(presence);
          await room.loaded;
        },
      };
    };
  },
};
