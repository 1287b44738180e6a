import { schema } from "@coterie/crdt";
import type { Host } from "@coterie/node-kit";
import { serveDocuments } from "../src/serve.ts";

const content = schema.map({ numbers: schema.orSet<number>(), sum: schema.counter() });

export type Site = Awaited<ReturnType<typeof openSite>>;

/** A program that adds each number to a set and to a counter, so that the set tells what the counter must be. */
export async function openSite(host: Host, peers: readonly string[]) {
  const documents = await serveDocuments(host, { content, peers });
  const handle = await documents.open("site");
  const read = () =>
    handle.read((root) => ({
      numbers: root.numbers.values().toSorted((a, b) => a - b),
      sum: root.sum.value,
    }));
  let heard = read();
  handle.onChange(() => {
    heard = read();
  });
  return {
    read,
    /** What the listener has read last. */
    heard: () => heard,
    add: (number: number) =>
      handle.change((root) => {
        root.numbers.add(number);
        root.sum.add(number);
      }),
  };
}
