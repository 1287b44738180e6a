// Servers with handles in virtual time, and the bytes that they send.
import { schema } from "@coterie/crdt";
import { withHost, withTransport } from "@coterie/node-kit";
import { serveDocuments } from "../../../src/index.ts";
import { startServers, watched } from "../../support/servers.ts";

export const content = schema.map({
  hits: schema.counter(),
  tags: schema.orSet(),
  color: schema.lwwRegister(),
});
export const hit = (root) => root.hits.add(1);
export const hits = (root) => root.hits.value;

export async function startNodes(count, options = {}) {
  const peers = ["n1", "n2", "n3"].slice(0, count);
  const sent = [];
  const servers = await startServers(count, async (plain) => {
    const node = watched(plain);
    const open = (name, codec, more) => {
      const channel = plain.transport.open(name, codec, more);
      const send = channel.send.bind(channel);
      channel.send = (to, message, ...rest) => {
        sent.push({ to, bytes: codec.encode(message).finish().length });
        return send(to, message, ...rest);
      };
      return channel;
    };
    const host = withHost(node.host, { transport: withTransport(plain.transport, { open }) });
    return { ...node, server: await serveDocuments(host, { content, peers, ...options }) };
  });
  const { ask, world } = servers;
  return {
    ...servers,
    peers,
    open: (id) => ask(id, async (node) => Object.assign(node, { site: await node.server.open("site") })),
    change: (id, edit) => ask(id, ({ site }) => site.change(edit)),
    read: (id, select) => world.node(id).site.read(select),
    /** Returns the bytes of all messages that were sent to a node during `act`. */
    async bytesTo(id, act) {
      sent.length = 0;
      await act();
      return sent.reduce((sum, { to, bytes }) => sum + (to === id ? bytes : 0), 0);
    },
  };
}

export async function checkCosts(t, elements) {
  const { world, peers, ask, open, change, read, restart, bytesTo } = await startNodes(3);
  const add = (tag) => (root) => root.tags.add(tag);
  const size = (id) => read(id, (root) => root.tags.size);
  for (const id of peers) await open(id);
  await change("n1", (root) => {
    for (let i = 0; i < elements; i++) root.tags.add(`element ${i}`);
  });
  await world.runFor(5_000);

  const twenty = await bytesTo("n2", async () => {
    for (let i = 1; i <= 20; i++) {
      await change("n1", add(`single ${i}`));
      await world.runFor(50);
      t.is(size("n2"), elements + i);
    }
  });
  t.true(twenty > 0 && twenty / 20 < 200, `${twenty / 20} bytes`);

  world.crash("n3");
  for (let i = 0; i < 100; i++) await change("n1", add(`missed ${i}`));
  await world.runFor(100);
  const missed = await bytesTo("n3", async () => {
    world.start("n3");
    await open("n3");
    await world.runFor(5_000);
  });
  t.is(size("n3"), elements + 120);
  t.true(missed > 500 && missed < 20_000, `${missed} bytes`);

  await restart("n3", true);
  await open("n3");
  const afterCatchUp = await bytesTo("n2", async () => {
    await ask("n3", ({ site }) => Promise.all([site.change(add("a")), site.change(add("b"))]));
    await world.runFor(50);
  });
  t.is(size("n2"), elements + 122);
  t.true(afterCatchUp < 400, `${afterCatchUp} bytes`);
  t.log({ change: twenty / 20, missed, afterCatchUp });
}
