import { OptionError, sleep } from "@coterie/host";
import test from "ava";
import { encode, FrameWriter, kinds } from "../../../src/client-protocol/frames.ts";
import { carrierPair, isRefusalOf1x, sentError } from "../../../src/client-protocol/index.ts";
import { echo, gatewaysOf } from "../support/gateways.ts";

/** A client whose addresses are `old…` for a node of 1.x, `down`, `slow` or `new`. Tests may change the list. */
function clientOf(addresses, options) {
  const { client, clock, connect, ...waits } = gatewaysOf({ echo });
  const warnings = [];
  let dials = 0;
  async function dial(signal) {
    const kind = addresses[dials++ % addresses.length];
    if (kind === "down") throw new Error("refused");
    if (kind === "slow") await sleep(clock, 20_000, signal);
    if (!kind.startsWith("old")) return connect().near;
    const [near, far] = carrierPair(clock, () => 1);
    const writer = new FrameWriter((frame) => far.send(frame));
    const text = `Node ${kind} runs an earlier release than this client. Upgrade the nodes first.`;
    writer.add({ kind: kinds.error, number: 0, value: encode(sentError(new OptionError(text))) });
    far.listen({ frame: () => writer.flush(), closed() {} });
    return near;
  }
  const { link } = client({
    dial,
    addresses: addresses.length,
    warn: (text) => warnings.push(text),
    ...options,
  });
  const call = () => link.call("test.echo", 1, { timeoutMs: 60_000, isChange: true });
  return { ...waits, clock, link, call, warnings, dials: () => dials };
}

test("a link that finds only nodes of 1.x stops, and a local one does so at once", async (t) => {
  for (const isLocal of [false, true]) {
    const { call, failure, link, dials } = clientOf(["old"], { isLocal });
    const error = await failure(call());
    t.like(error, { code: "COTERIE_UNSUPPORTED", mayCommit: false });
    t.regex(error.message, /^Node old runs Coterie 1\.x.*From 1\.x/);
    t.deepEqual([isRefusalOf1x(error), link.stopped.aborted, dials()], [true, true, isLocal ? 1 : 6]);
  }
});

test("a link goes on to its one current node, and reports each node of 1.x once", async (t) => {
  const old = Array.from({ length: 8 }, (_, i) => `old${i}`);
  const { call, until, warnings, gateways, clock } = clientOf([...old, "new"]);
  t.is(await until(call()), 1);
  gateways[0].dismiss(new Error("cut"));
  await clock.pass(10);
  t.is(await until(call()), 1);
  t.deepEqual(
    warnings.filter((text) => text.startsWith("Node")).map((text) => text.split(" ")[1]),
    old,
  );
});

test("a link waits for an address that is slow or down, and names the node of 1.x meanwhile", async (t) => {
  const slow = clientOf(["old", "slow"]);
  t.is(await slow.until(slow.call()), 1);

  const addresses = ["old", "down"];
  const { call, failure, until } = clientOf(addresses);
  const error = await failure(call());
  t.is(error.name, "TimeoutError");
  t.regex(error.message, /Node old runs Coterie 1\.x/);
  addresses[1] = "new";
  t.is(await until(call()), 1);
});
