// A document that two nodes edit concurrently. Their edits are stored and merged.
import { schema } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import { createHost } from "@coterie/host";

const content = schema.map({ title: schema.lwwRegister<string>(), guests: schema.orSet<string>() });
await using running = new AsyncDisposableStack();

async function start(id: string) {
  const directory = `data/document/${id}`;
  const host = running.use(await createHost({ id, listen: "tcp://127.0.0.1:*", directory }));
  const documents = await serveDocuments(host, { content, peers: ["ann", "bob"] });
  return { host, documents: running.use(documents) };
}

const [a, b] = [await start("ann"), await start("bob")];
a.host.transport.connect("bob", b.host.transport.address);
const [ann, bob] = [await a.documents.open("party"), await b.documents.open("party")];
await Promise.all([
  ann.change((root) => root.title.set("Dinner")),
  ann.change((root) => root.guests.add("Cid")),
  bob.change((root) => root.guests.add("Dora")),
]);
while (!bob.read((root) => root.guests.has("Cid"))) await new Promise((resolve) => setTimeout(resolve, 10));
console.log(bob.read((root) => `${root.title.value} with ${root.guests.values().toSorted().join(" and ")}`));
