import { type SetCall, type Suite, sets } from "@coterie/simulation";
import { calmSuite } from "@coterie/test-support/calm/suite";
import { bytesCodec } from "@coterie/transport";
import { createAntiEntropy, createDocument, documentSource, schema } from "../src/index.ts";

type Host = Parameters<Suite<unknown>["node"]>[0];

interface Node {
  add(word: string): void;
  read(): string[];
  close(): Promise<void>;
}

const notes = schema.map({ title: schema.text() });

function open(host: Host, members: () => readonly string[]): Node {
  const document = createDocument(notes);
  const exchange = createAntiEntropy(host, {
    channel: host.transport.open("notes", bytesCodec, { lane: "bulk" }),
    source: documentSource(document),
    peers: [],
  });
  let before: readonly string[] = [];
  const followMembers = (): void => {
    // A replica ignores strangers. So one that leaves stays a peer a little longer, or its last changes would be lost.
    exchange.peers = [...new Set([...members(), ...before])].filter((id) => id !== host.id);
    before = [...members()];
    host.clock.wake(host.clock.now() + 500, followMembers);
  };
  followMembers();
  document.onChange(({ origin }) => origin === "local" && exchange.changed());
  return {
    add: (word) => void document.root.title.insert(0, `${word} `),
    read: () => document.value().title.split(" ").slice(0, -1),
    async close() {
      // The document is not stored, so the peers need time to exchange what they have.
      await new Promise<void>((resolve) => void host.clock.wake(host.clock.now() + 5_000, resolve));
      exchange[Symbol.dispose]();
    },
  };
}

/** Replicas with anti-entropy join, leave and restart, without faults. At the end, each has each word once. */
export const suite: Suite<Node, SetCall> = calmSuite<Host, Node, SetCall>({
  name: "crdt-calm",
  // A sole replica would lose the document when it restarts.
  permanent: 2,
  open: (host, _, members) => open(host, members),
  close: (node) => node.close(),
  workload: sets<Node>({
    keys: 1,
    staleReads: true,
    add: (node, _, word) => node.add(word),
    read: (node) => node.read(),
  }),
});
