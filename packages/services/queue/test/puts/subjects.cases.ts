import test from "ava";
import { Scene } from "../support/scene.ts";

const publish = (scene: Scene, subject: string) =>
  scene.do({ type: "publish", message: { subject, body: Buffer.from(subject) } });

test("a published message reaches every queue that subscribes to its subject, also after a restart", async (t) => {
  const scene = new Scene();
  scene.open("paid", { subjects: ["orders.*.paid"], deadLetters: "paid.dead" });
  scene.open("all", { subjects: ["orders.#", "orders.*.paid"] });
  t.deepEqual(publish(scene, "orders.7.paid"), { values: [1, 2] });
  t.deepEqual(publish(scene, "orders"), { values: [3] });
  t.deepEqual(publish(scene, "orders.7.8.paid"), { values: [4] });
  t.deepEqual(publish(scene, "mails"), { values: [] });
  const x = scene.session("x");
  scene.consume(x, 1, "paid");
  scene.end("orders.7.paid", "refused", { retryAfterMs: Number.POSITIVE_INFINITY });
  const chunks = [...scene.machine.snapshot()].map((chunk) => chunk.slice());
  await scene.machine.restore(
    (async function* () {
      yield* chunks;
    })(),
  );
  scene.open("all", { subjects: [] });
  publish(scene, "orders.8.paid");
  t.deepEqual(scene.waiting("all"), ["orders.7.paid", "orders", "orders.7.8.paid"]);
  t.deepEqual(scene.waiting("paid.dead"), ["orders.7.paid"], "dead letters want no subjects");
  t.is(scene.held.length, 1);
});
