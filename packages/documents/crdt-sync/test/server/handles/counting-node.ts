// A process that counts until it gets a message. It reports each acknowledged change, and what it reads.
import { setTimeout as sleep } from "node:timers/promises";
import { schema } from "@coterie/crdt";
import { createHost } from "@coterie/host";
import { serveDocuments } from "../../../src/index.ts";

const { id, directory, addresses } = JSON.parse(process.argv[2]);
const { [id]: listen, ...peers } = addresses;
let isCounting = true;
process.on("message", () => (isCounting = false)).on("disconnect", () => process.exit());

const host = await createHost({ id, listen, directory, peers });
const content = schema.map({ hits: schema.counter(), tags: schema.orSet() });
const documents = await serveDocuments(host, { content, peers: Object.keys(peers) });
const site = await documents.open("site");
while (isCounting) {
  const tag = crypto.randomUUID();
  await site.change((root) => {
    root.hits.add(1);
    root.tags.add(tag);
  });
  process.send({ tag });
  await sleep(5);
}
const report = () => process.send({ state: site.read((root) => [root.hits.value, [...root.tags].sort()]) });
site.onChange(report);
report();
