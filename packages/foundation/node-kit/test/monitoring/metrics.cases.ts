import test from "ava";
import { MetricsRegistry } from "../../src/index.ts";

test("metrics of everything on a host have one spelling, and end with their source", (t) => {
  const board = new MetricsRegistry();
  let dropped = 0;
  board.add("transport", () => ({ droppedOutboxFull: ++dropped }));
  const first = board.add("gossip:map", () => ({ keys: 1 }));
  board.add("gossip:map", () => ({ keys: 2, rumors_hot: 3 }));
  // The first source was removed after its successor was added, which stays.
  first();
  t.deepEqual(board.read(), {
    transport_dropped_outbox_full: 1,
    gossip_map_keys: 2,
    gossip_map_rumors_hot: 3,
  });
  t.is(board.read().transport_dropped_outbox_full, 2);
});

test("the latest source of a name can be removed", (t) => {
  const registry = new MetricsRegistry();
  registry.add("a", () => ({ b: 1 }))();
  t.deepEqual(registry.read(), {});
});
