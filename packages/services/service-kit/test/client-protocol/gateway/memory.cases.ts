import test from "ava";
import { Access } from "../../../src/client-protocol/gateway/index.ts";
import { echo, gatewaysOf, never } from "../support/gateways.ts";

test("the connections of one token take only half of the memory, and free it when they end", async (t) => {
  let started = 0;
  const hang = { run: (...call) => ++started && never(...call) };
  const { client, clock, until, gateways } = gatewaysOf({ echo, hang }, { memoryBytes: 2_000_000 });
  const large = new Uint8Array(100_000);
  for (const round of [1, 2]) {
    const links = Array.from({ length: 20 }, () => client().link);
    for (const link of links) link.call("test.hang", large).catch(() => {});
    await clock.pass(200);
    t.is(started, 10 * round);
    t.is(await until(client().link.call("test.echo", "small")), "small");
    const other = client({ access: new Access("other", "all") }).link;
    for (let i = 0; i < 5; i++)
      t.is((await until(other.call("test.echo", "x".repeat(400_000)))).length, 400_000);
    t.is(started, 10 * round);
    gateways[0].dismiss(new Error("cut"));
    for (const link of links) link[Symbol.dispose]();
  }
});
