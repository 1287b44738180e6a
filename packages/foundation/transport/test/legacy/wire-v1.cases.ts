import { generateKeys } from "@coterie/transport";
import test from "ava";
import { Challenges } from "../../src/legacy/challenges.ts";
import { Counters } from "../../src/metrics.ts";
import { readLinkFrame } from "../../src/wire/link-frame.ts";
import { text } from "../support/text.ts";
import { WireV1Node } from "../support/wire-v1.ts";
import { listenOnLoopback, until } from "../support/zmq.ts";

const keys = new Map(["old", "new"].map((id) => [id, generateKeys()]));
const peers = new Map([...keys].map(([id, { publicKey }]) => [id, publicKey]));

for (const [secured, sockets] of [
  [false, "net"],
  [true, "net"],
  [true, "libzmq"],
] as const) {
  const how = `${sockets} ${secured ? "with" : "without"} CURVE`;
  const today = { sockets, ...(secured && { security: { ...keys.get("new")!, peers } }) };
  const first = secured ? { keys: { ...keys.get("old")!, peers } } : {};

  test.serial(
    `a node of the first release and one of today can talk to each other, whichever connects first, ${how}`,
    async (t) => {
      for (const begins of ["old", "new"]) {
        const old = await WireV1Node.listen(t, { id: "old", ...first });
        const node = await listenOnLoopback(t, "new", today);
        const heard: string[] = [];
        const channel = node.open("text", text);
        channel.receive((from, message) => heard.push(`${from}: ${message}`));
        if (begins === "old") {
          old.connect("new", node.address);
          await until(t, () => old.send("hello") && heard.length > 0, "the old one is heard");
          channel.send("old", "good day");
        } else {
          node.connect("old", old.address);
          channel.send("old", "good day");
          await until(t, () => old.heard.length > 0, "the new one is heard");
          if (!secured) old.connect("new", node.address);
          await until(t, () => old.send("hello") && heard.length > 0, "the old one is heard");
        }
        await until(t, () => old.heard.length > 0, "both are heard");
        t.is(heard[0], "old: hello");
        t.deepEqual(old.heard, ["new: good day"]);
        t.is(node.metrics().malformed, 0);
      }
    },
  );

  test.serial(`far more than a window reaches a node of the first release, ${how}`, async (t) => {
    const old = await WireV1Node.listen(t, { id: "old", ...first });
    const node = await listenOnLoopback(t, "new", { ...today, outboxBytesMax: 100_000 });
    node.connect("old", old.address);
    const channel = node.open("text", text);
    const message = "x".repeat(1_000);
    let sent = 0;
    while (sent < 500) {
      if (channel.send("old", message)) sent++;
      else await channel.drained("old");
    }
    await until(t, () => old.heard.length === sent, "all of it arrives");
  });
}

test("a wrong token is counted, whichever characters it has", (t) => {
  const counters = new Counters();
  let token = "";
  const challenges = new Challenges(counters, (_, frame) => {
    token = readLinkFrame(frame)!.token;
  });
  challenges.hello("route", { lane: "control", from: "old", epoch: 1, to: "new", address: "", nonce: "n" });
  for (const letter of ["", "x", "é"]) t.false(challenges.check("route", letter.repeat(token.length)));
  t.is(counters.unproven, 3);
  t.true(challenges.check("route", token));
  t.false(challenges.check("route", token));
});
