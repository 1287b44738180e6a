// What tests do with the pages and servers of pages.ts.
import { createText, encodeVersion } from "@coterie/crdt";
import { clientMessages, serverMessages } from "../../src/wire/messages.ts";
import { Inbox } from "../../src/wire/outbox.ts";
import { Server } from "./pages.ts";

export const byToken = async (_, user) => (user === "" ? undefined : { mayWrite: true, user });
export const kept = { keep: "app", account: null };

export async function served(world, options = {}, id = "s") {
  return new Server(world, id, options).start();
}

export const write = (page, words) => page.do((text) => text.insert(text.length, words));
export const shows = (world, page, words) => world.until(() => `${page.content}` === words);
export const is = (world, page, name) => world.until(() => page.room.status[name]);

/** A page whose messages are written by the test. */
export function rawPage(world, server) {
  const heard = [];
  const inbox = new Inbox(1 << 26);
  const socket = {
    bufferedBytes: 0,
    closed: undefined,
    send(bytes) {
      const whole = inbox.receive(bytes.slice());
      if (whole !== undefined) heard.push(serverMessages.decode(whole));
    },
    close: (code) => {
      socket.closed ??= code ?? "closed";
    },
  };
  const connection = server.accept(socket);
  return {
    connection,
    socket,
    /** Sends messages; resolves with the replies. */
    async say(...messages) {
      for (const message of messages) connection.receive(clientMessages.encode(message));
      await world.runFor(20);
      return heard.splice(0);
    },
  };
}

export const join = (
  room,
  name = `document ${room}`,
  text = createText({ unsafeReplicaId: `page ${room}` }),
) => ({
  kind: "join",
  room,
  document: name,
  replica: text.replica,
  token: "",
  version: encodeVersion(text.version()),
});
export const kinds = (messages) => messages.map(({ kind, code }) => code ?? kind);
