// Three documents in memory discard their history, on a simulated network that loses a third of all messages.
// To store and share a document, use `open` of @coterie/crdt-sync instead.
import { createAntiEntropy, createDocument, documentSource, schema } from "@coterie/crdt";
import { World } from "@coterie/simulation";
import { bytesCodec } from "@coterie/transport";

const notes = schema.map({ title: schema.text(), votes: schema.counter() });
const ids = ["n1", "n2", "n3"];

const world = new World({
  seed: 1,
  nodes: ids,
  network: { loss: 0.33 },
  start(host) {
    const peers = ids.filter((id) => id !== host.id);
    const document = createDocument(notes, { members: peers });
    const exchange = createAntiEntropy(host, {
      channel: host.transport.open("notes", bytesCodec, { lane: "bulk" }),
      source: documentSource(document, { forget: true }),
      peers,
    });
    document.onChange(({ origin }) => origin === "local" && exchange.changed());
    return document;
  },
});

await world.runFor(1); // let all nodes start
world.on("n1", (document) => document.root.title.insert(0, "hello"));
world.on("n2", (document) => document.root.votes.add(2));
world.on("n3", (document) => document.root.votes.add(3));
await world.runFor(60_000);
for (const id of ids)
  console.log(id, world.node(id)!.value(), `forgot ${world.node(id)!.version().epoch} times`);
