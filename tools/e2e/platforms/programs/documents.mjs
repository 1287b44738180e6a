// Two clients edit a document through a WebSocket server.
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { createText } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import { connectDocuments } from "@coterie/crdt-sync/client";
import { createHost } from "@coterie/host";

const host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory: "data/a" });
const documents = await serveDocuments(host);
const server = createServer().on("upgrade", documents.upgrade);
await once(server.listen(0, "127.0.0.1"), "listening");

const [ann, bob] = ["ann", "bob"].map((replica) => {
  const text = createText({ replica });
  const connection = connectDocuments(`ws://127.0.0.1:${server.address().port}/`);
  return { text, connection, room: connection.open("notes", text) };
});
await Promise.all([ann.room.loaded, bob.room.loaded]);
ann.text.insert(0, "hello");
while (bob.text.toString() !== "hello" || !ann.room.status.isStored) await sleep(10);

for (const { connection } of [ann, bob]) connection[Symbol.dispose]();
await documents[Symbol.asyncDispose]();
await host[Symbol.asyncDispose]();
server.close();
