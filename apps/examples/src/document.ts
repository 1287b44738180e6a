// A document that two nodes edit concurrently. Their edits are merged.
import { createAntiEntropy, createDocument, documentSource, schema } from "@coterie/crdt";
import { createHost, processIdOf } from "@coterie/host";
import { bytesCodec } from "@coterie/transport";

const list = schema.map({ title: schema.text(), guests: schema.orSet<string>() });
await using running = new AsyncDisposableStack();

async function join(id: string, peer: string) {
  const directory = `data/document/${id}`;
  const host = running.use(await createHost({ id, listen: "tcp://127.0.0.1:*", directory }));
  const document = createDocument(list, { replica: `${id} ${host.epoch}.${processIdOf(host)}` });
  const channel = host.transport.open("list", bytesCodec, { lane: "bulk" });
  const exchange = running.use(
    createAntiEntropy(host, { channel, source: documentSource(document), peers: [peer] }),
  );
  document.onChange(({ origin }) => origin === "local" && exchange.changed());
  return { host, document };
}

const [ann, bob] = [await join("ann", "bob"), await join("bob", "ann")];
ann.document.root.title.insert(0, "Dinner");
ann.document.root.guests.add("Cid");
bob.document.root.guests.add("Dora");
ann.host.transport.connect("bob", bob.host.transport.address); // until now, the two nodes were not connected
const isWhole = () => [ann, bob].every(({ document }) => document.value().guests.length === 2);
while (!isWhole()) await new Promise((resolve) => setTimeout(resolve, 10));
console.log(bob.document.value().title, "with", bob.document.value().guests.toSorted().join(" and "));
