import { createText, encodeVersion, type Text } from "@coterie/crdt";
import type { Host } from "@coterie/node-kit";
import { Connection } from "../src/server/connections/connection.ts";
import { Documents } from "../src/server/documents/documents.ts";
import { Copier } from "../src/server/replication/copier.ts";
import { DocumentStore } from "../src/server/storage/document-store.ts";
import { clientMessages, serverMessages, type ToClient, type ToServer } from "../src/wire/messages.ts";
import { Inbox, type Later } from "../src/wire/outbox.ts";

/** A document server, with pages that visit it briefly. */
export interface Server {
  readonly id: string;
  /** Opens a page, writes `word`, if given, and leaves once it is stored. Resolves with the words that the page found. */
  visit(word?: string): Promise<readonly string[]>;
}

const wordsOf = (text: Text): string[] => text.toString().split(" ").filter(Boolean);

export async function startServer(host: Host, nodes: readonly string[]): Promise<Server> {
  const later: Later = (ms, run) => host.clock.wake(host.clock.now() + ms, run);
  const documents = new Documents(host, await DocumentStore.open(host, nodes.length > 1), {
    content: "text",
    idleMs: 200,
    openMax: 10,
    forgetAfter: 0,
    peers: nodes,
  });
  if (documents.servers) new Copier(host, documents, documents.servers).startPolling();
  const settings = {
    later,
    documents,
    authorize: async () => ({ mayWrite: true, user: "" }),
    messageBytesMax: 1 << 26,
    outboxBytesMax: 1 << 20,
    presenceBytesMax: 1_000,
    roomsMax: 10,
    timeoutMs: 60_000,
  };
  let pages = 0;

  const visit = (word?: string): Promise<readonly string[]> =>
    new Promise((resolve, reject) => {
      const text = createText({ replica: `page ${host.id} ${host.epoch} ${pages++}` });
      const inbox = new Inbox(1 << 26);
      let found: readonly string[] = [];
      const end = (finish: () => void): void => {
        connection.close();
        finish();
      };
      const hear = (message: ToClient): void => {
        if ("update" in message && message.update.length > 0) text.apply(message.update);
        if (message.kind === "refused") end(() => reject(new Error(message.reason)));
        if (message.kind === "stored") end(() => resolve(found));
        if (message.kind !== "joined") return;
        found = wordsOf(text);
        if (word === undefined) return end(() => resolve(found));
        text.insert(text.length, `${word} `);
        say({ kind: "update", room: 0, number: 1, update: text.takeUpdate()! });
      };
      const connection = new Connection(
        {
          bufferedBytes: 0,
          close() {},
          send(bytes) {
            const whole = inbox.receive(bytes);
            // Messages arrive asynchronously.
            if (whole !== undefined) later(0, () => hear(serverMessages.decode(whole)));
          },
        },
        settings,
      );
      const say = (message: ToServer): void => connection.receive(clientMessages.encode(message));
      const version = encodeVersion(text.version());
      say({ kind: "join", room: 0, document: "words", replica: text.replica, token: "", version });
    });

  return { id: host.id, visit };
}
