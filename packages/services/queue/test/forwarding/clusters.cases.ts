import test from "ava";
import type { Passed } from "../../src/core/commands.ts";
import { Scene, textOf } from "../support/scene.ts";

const passed = (number: number, text: string, more: Partial<Passed> = {}): Passed => ({
  number,
  put: { body: Buffer.from(text) },
  hops: 0,
  ...more,
});

/** A cluster, and what others pass on to it. */
class Cluster extends Scene {
  receive(queue: string, messages: readonly Passed[], forwards?: string) {
    const defaults = { ...this.machine.state.queues.get("q")!.settings, forwards };
    return this.do({ type: "receive", queue, defaults, origin: "paris 1", messages });
  }
}

test("a forwarded message counts once, however late it is repeated", async (t) => {
  const cluster = new Cluster({ bytesMax: 1_000 });
  const [a, b, c, d] = ["a", "b", "c", "d"].map((text, i) => passed(i + 1, text));
  t.deepEqual(cluster.receive("q", [a!, b!]), { values: [2] });
  t.deepEqual(cluster.receive("q", [a!, b!, c!, d!]), { values: [3] }, "there is room for three");
  t.deepEqual(cluster.waiting(), ["a", "b", "c"]);
  const chunks = [...cluster.machine.snapshot()].map((chunk) => chunk.slice());
  await cluster.machine.restore(
    (async function* () {
      yield* chunks;
    })(),
  );
  cluster.do({ type: "purge", queue: "q" });
  t.deepEqual(cluster.receive("q", [a!, b!, c!, d!]), { values: [4] });
  t.deepEqual(cluster.waiting(), ["d"]);
});

test("in a queue of another cluster, messages are ordered by number, and regain their fields when they arrive", (t) => {
  const cluster = new Cluster();
  cluster.open("far@berlin", {});
  const settings = { ...cluster.machine.state.queues.get("q")!.settings, forwards: "here 1" };
  cluster.do({ type: "open-queue", queue: "far@berlin", settings: {}, defaults: settings });
  cluster.put("early", { priority: 5, key: "e" });
  cluster.put("low", {}, "far@berlin");
  cluster.put("high", { priority: 9, key: "k" }, "far@berlin");
  cluster.do({ type: "move", queue: "q", to: "far@berlin" });
  t.deepEqual(cluster.waiting("far@berlin"), ["low", "high", "early"], "as they came here");
  const session = cluster.session("a");
  t.deepEqual(cluster.consume(session, 1, "far@berlin"), { refused: "elsewhere", queue: "far@berlin" });
  cluster.do({ type: "move", queue: "far@berlin", to: "q" });
  const whole = cluster.machine.state.queues.get("q")!.waiting(3);
  t.deepEqual(
    whole.map((message) => [textOf(message), message.priority, message.key]),
    [
      ["high", 9, "k"],
      ["early", 5, "e"],
      ["low", 0, ""],
    ],
  );
});

test("a message in a routing loop becomes a dead letter", (t) => {
  const cluster = new Cluster();
  cluster.receive("far@berlin", [passed(1, "on", { hops: 3 }), passed(2, "round", { hops: 15 })], "here 1");
  t.deepEqual(cluster.waiting("far@berlin"), ["on"]);
  const [dead] = cluster.machine.state.queues.get("q.dead")!.waiting(1);
  t.regex(dead!.death!.reason, /^16 clusters have passed it on/);
});
