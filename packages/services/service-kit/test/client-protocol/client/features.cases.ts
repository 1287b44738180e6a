import test from "ava";
import { featureNames, features } from "../../../src/client-protocol/features.ts";
import { Link } from "../../../src/client-protocol/index.ts";
import { echo, gatewaysOf } from "../support/gateways.ts";

test.serial("a client compares its calls with the features of each node that it reaches", async (t) => {
  features.color = ["test.echo/items/color"];
  t.teardown(() => delete features.color);
  const { client, clock, gateways, until, failure } = gatewaysOf({ echo }, { count: 2 });
  const state = client();
  const colored = { items: [{}, { color: "red" }] };
  const send = (argument) => state.link.call("test.echo", argument, { isChange: true });
  const sendToLaterNode = async () => {
    featureNames.push("color");
    t.deepEqual(await until(send(colored)).finally(() => featureNames.pop()), colored);
    t.true(Link.supports(state.link, "color"));
  };
  await sendToLaterNode();

  state.wire.loses = "answers";
  const open = send(colored);
  await clock.pass(10);
  state.wire.cut();
  t.like(await failure(open), { code: "COTERIE_UNSUPPORTED", mayCommit: true });
  t.false(Link.supports(state.link, "color"));
  t.like(await failure(send(colored)), {
    message: "Node g1 does not know color in test.echo. Upgrade the nodes first.",
    mayCommit: false,
  });
  t.is(gateways[1].counts.calls, 0);
  await until(send({ items: [{ color: undefined }] }));

  state.wire.cut();
  await clock.pass(10);
  await sendToLaterNode();
});
