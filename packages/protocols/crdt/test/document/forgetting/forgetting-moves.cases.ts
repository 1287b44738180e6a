import test from "ava";
import { createDocument, schema } from "../../../src/index.ts";

/** The client goes offline. The server then drags nodes, and forgets. */
function forgotten(drags: number) {
  const [server, client] = ["server", "client"].map((replica) =>
    createDocument(schema.movableTree(), { replica }),
  );
  for (const node of ["a", "b", "c", "gone"]) server.root.move(node);
  client.apply(server.takeUpdate());
  for (let i = 0; i < drags; i++) server.root.move("c", i % 2 ? "a" : "b", "first");
  server.root.move("a", "b");
  server.root.remove("gone");
  return { server, client, value: server.value(), archive: server.forgetForAll() };
}

test("forgetForAll leaves a tree whose size does not depend on its moves", (t) => {
  const { server, value } = forgotten(300);
  t.deepEqual(server.value(), value);
  t.true(server.encode().length < forgotten(10).server.encode().length + 30);
});

test("moves that arrive after forgetForAll neither lose nodes in a cycle nor revive removed ones", (t) => {
  const { server, client, archive } = forgotten(20);
  client.root.move("b", "a");
  client.root.move("gone", "a");
  client.root.move("new", "c");
  client.apply(archive);
  client.apply(server.updateSince(client.version()));
  server.apply(client.updateSince(server.version()));
  t.deepEqual(client.encode(), server.encode());
  t.deepEqual(["a", "b", "c", "new", "gone"].filter(server.root.has), ["a", "b", "c", "new"]);
});
