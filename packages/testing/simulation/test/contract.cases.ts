import { type Host, jsonCodec } from "@coterie/host";
import { diskContract } from "@coterie/storage/contract";
import { transportContract } from "@coterie/transport/contract";
import test from "ava";
import { World } from "../src/index.ts";

/** A calm world whose nodes are bare hosts; an id that is asked for again gets a new life. */
function calmTransport() {
  const world = new World<Host>({ seed: 1, nodes: ["a", "b"], start: (host) => host });
  const used = new Set<string>();
  return {
    async transport(id: string) {
      if (used.has(id)) {
        world.crash(id, "process");
        world.start(id);
      }
      used.add(id);
      return world.host(id)!.transport;
    },
    pass: (ms: number) => world.runFor(ms),
    close: async () => {},
  };
}

for (const { name, run } of transportContract)
  test(`transport: ${name}`, async (t) => {
    await t.notThrowsAsync(run(async () => calmTransport()));
  });

test("transport: messages of a disconnected peer arrive and can be answered, as over real sockets", async (t) => {
  const network = calmTransport();
  const [a, b] = [await network.transport("a"), await network.transport("b")];
  const heard: unknown[] = [];
  a.open("talk", jsonCodec()).receive((_, message) => void heard.push(message));
  a.disconnect("b");
  b.open("talk", jsonCodec()).send("a", "back");
  await network.pass(100);
  t.deepEqual(heard, ["back"]);
  t.true(a.open("answers", jsonCodec()).send("b", "welcome"));
});

for (const { name, run } of diskContract)
  test(`disk: ${name}`, async (t) => {
    let outcome: "passed" | Error | undefined;
    const world = new World({
      seed: 1,
      nodes: 1,
      start: (host) => {
        run(host.disk).then(
          () => {
            outcome = "passed";
          },
          (error: Error) => {
            outcome = error;
          },
        );
        return {};
      },
    });
    await world.until(() => outcome !== undefined, 60_000);
    if (outcome instanceof Error) throw outcome;
    t.is(outcome, "passed");
  });
