import { createDocument, createText, decode, encode, orSet, schema, text } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import type { Fixture } from "../fixture.ts";
import type { Call } from "../measure.ts";
import { growing, LIVE, type Row, row, two } from "../row.ts";

const history = "a document keeps its latest changes, and the row ends before that limit";

export const rows: Readonly<Record<string, Row>> = {
  "crdt.orSet": row(60_000, () => {
    const type = orSet(text);
    const [a, b] = [type.bottom(), type.bottom()];
    return (at) => {
      type.merge(b, decode(type, encode(type, type.add(a, "a", `key ${at}`))));
      type.merge(b, type.remove(a, `key ${at - LIVE}`));
    };
  }),
  "crdt.text": growing("a text keeps its history", 60_000, () => {
    const [a, b] = two.map((replica) => createText({ replica }));
    return (at) => {
      a!.insert((at * 7) % (Math.min(at, LIVE) + 1), "x");
      if (at >= LIVE) a!.remove((at * 13) % LIVE, 1);
      b!.apply(a!.takeUpdate()!);
    };
  }),
  "crdt.document.counter": row(60_000, () => edits((root) => root.hits.add(1))),
  "crdt.document.register": row(60_000, () => edits((root, at) => root.last.set(at))),
  "crdt.document.orSet": row(30_000, () =>
    edits((root, at) => {
      root.tags.add(`key ${at}`);
      root.tags.delete(`key ${at - LIVE}`);
    }),
  ),
  "crdt.document.record": row(30_000, () => edits(replaceLogin)),
  "crdt.document.list": growing("a list keeps its history", 30_000, () =>
    edits((root, at) => {
      root.queue.insert(Math.min(at, LIVE), at);
      if (at >= LIVE) root.queue.remove(0, 1);
    }),
  ),

  "documents.change": growing(history, 12_000, async (fixture) => {
    const site = await (await documents(fixture)).open("site");
    return () => site.change((root) => root.hits.add(1));
  }),
  "documents.change.record": growing(history, 9_000, async (fixture) => {
    const site = await (await documents(fixture)).open("site");
    return (at) => site.change((root) => replaceLogin(root, at));
  }),
  "documents.open": growing(history, 9_000, async (fixture) => {
    const server = await documents(fixture);
    return async (at) => {
      await using cart = await server.open(`cart ${at % LIVE}`);
      await cart.change((root) => root.last.set(at));
    };
  }),
};

const content = schema.map({
  hits: schema.counter(),
  last: schema.lwwRegister<number>(),
  tags: schema.orSet<string>(),
  logins: schema.record(schema.lwwRegister<number>()),
  queue: schema.list<number>(),
});
type Root = ReturnType<typeof createDocument<typeof content>>["root"];

function replaceLogin(root: Root, at: number): void {
  root.logins.at(`key ${at}`).set(at);
  root.logins.delete(`key ${at - LIVE}`);
}

/** Each call is a transaction on one replica, whose update a second replica applies. */
function edits(edit: (root: Root, at: number) => void): Call {
  const [a, b] = two.map((replica) => createDocument(content, { replica, historyBytesMax: 100_000 }));
  return (at) => {
    a!.transact((root) => edit(root, at));
    b!.apply(a!.takeUpdate()!);
  };
}

async function documents(fixture: Fixture) {
  const hosts = await fixture.hosts(two);
  return (await Promise.all(hosts.map((host) => serveDocuments(host, { content, peers: two }))))[0]!;
}
