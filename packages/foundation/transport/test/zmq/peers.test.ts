// Which peers count towards `peersMax`.
import test from "ava";
import { addressOf, HandSockets } from "../support/hand-sockets.ts";

test("peers that have stopped make room, and can still be reached when they return", async (t) => {
  const sockets = new HandSockets();
  const hub = sockets.node("hub", { peersMax: 1 });
  for (const id of "abc") {
    const peer = sockets.node(id);
    hub.transport.connect(id, peer.address);
    hub.control.send(id, "1");
    await sockets.calm();
    hub.transport.connect("surplus", addressOf("surplus"));
    t.deepEqual([peer.heard, hub.transport.link("surplus")], [["hub 1"], undefined]);
    await peer.close();
    await sockets.pass(100);
  }
  const a = sockets.node("a");
  hub.control.send("a", "2");
  await sockets.pass(10_000);
  t.deepEqual(a.heard, ["hub 2"]);
});

test("an unused address of connect counts for some seconds, and one of suggest does not count", async (t) => {
  const sockets = new HandSockets();
  const { transport } = sockets.node("hub", { peersMax: 1 });
  for (const id of "abc") transport.suggest(id, addressOf(id));
  for (const id of "de") transport.connect(id, addressOf(id));
  t.like(transport.metrics(), { peers: 4, refusedPeers: 1 });
  await sockets.pass(11_000);
  transport.connect("e", addressOf("e"));
  t.like(transport.metrics(), { peers: 5, refusedPeers: 1 });
});
