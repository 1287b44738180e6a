// The versions of clients, over real sockets.
import { once } from "node:events";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { WebSocket } from "ws";
import { serveDocuments } from "../../../src/index.ts";
import { serverMessages } from "../../../src/wire/messages.ts";
import { serve } from "../../support/served.ts";

async function connect(t, url, protocols) {
  const [socket, heard] = [new WebSocket(url, protocols), []];
  t.teardown(() => socket.terminate());
  socket.on("message", (data) => heard.push(data));
  await once(socket, "open");
  return { socket, heard };
}

test("each room of a client of 1.x is refused, and the server reports its address once", async (t) => {
  let asked = 0;
  const { url, host, documents } = await serve(t, temporaryFolder(t), {
    authorize: () => ++asked && "write",
  });
  const warnings = [];
  Object.assign(host, { warn: (text) => warnings.push(text) });
  for (const protocols of [["coterie", "coterie.2", "coterie.2.check", "coterie.3"], []]) {
    const { socket, heard } = await connect(t, url, protocols);
    // A join of room 7, an update, a join of room 8 with a summary, the first part of a join of room 9, and a ping.
    for (const hex of ["0107016401610000", "02070100", "410800016401610000", "ff00100109", "05"])
      socket.send(Buffer.from(hex, "hex"));
    await until(() => heard.at(-1)?.[0] === 6);
    if (protocols.length > 0) t.deepEqual([...heard.shift()], [20, 0]);
    t.deepEqual(
      heard.map((bytes) => bytes.toString("hex", 0, 3)),
      ["050701", "050801", "050901", "06"],
    );
    t.regex(`${heard[0]}`, /upgrade.*Upgrade @coterie\/crdt-sync/s);
  }
  t.deepEqual([asked, (await documents.list()).total, warnings.length], [0, 0, 1]);
  t.regex(warnings[0], /1\.x at 127\.0\.0\.1 was refused/);
});

test("a client of a later version is told the server's", async (t) => {
  const { url } = await serve(t, temporaryFolder(t));
  const { heard } = await connect(t, url, ["coterie.2", "coterie.2.check", "coterie.wire.99"]);
  await until(() => heard.length > 0);
  t.like(serverMessages.decode(heard[0]), { kind: "welcome", version: 1 });
});

test("an async hasRoom, and peers that are no ids, are refused", async (t) => {
  const { host } = await serve(t, temporaryFolder(t));
  for (const options of [{ hasRoom: async () => true }, { peers: [{ id: "a" }] }])
    await t.throwsAsync(serveDocuments(host, options), { name: "OptionError" });
});
