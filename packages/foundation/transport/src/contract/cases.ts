import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import type { Codec, NodeId } from "@coterie/ports";
import { text } from "./codecs.ts";
import type { ContractCase, NetworkFactory, NetworkUnderTest } from "./network.ts";
import { payloadCases } from "./payloads.ts";
import { introduce, listen, numbered, pair, until } from "./steps.ts";

/** The timeout of `discover` calls that must not time out, even on a busy machine. */
const patienceMs = 60_000;

const cases: Record<string, (network: NetworkUnderTest) => Promise<void>> = {
  ...payloadCases,

  async "a message arrives once, with its sender's id"(network) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("greetings", text));
    ok(a.open("greetings", text).send("b", "good day"), "send to a known peer is accepted");
    await until(network, () => heard.length > 0, "the message arrives");
    await network.pass(100);
    deepEqual(heard, [["a", "good day"]]);
  },

  async "messages of one channel arrive in order"(network) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("numbers", text));
    const channel = a.open("numbers", text);
    const sent = numbered(2_000);
    for (const [i, message] of sent.entries()) {
      ok(channel.send("b", message));
      if (i % 100 === 0) await network.pass(1);
    }
    await until(network, () => heard.length >= sent.length, "all arrive");
    deepEqual(
      heard.map(([, message]) => message),
      sent,
    );
  },

  async "both directions work at the same time"(network) {
    const [a, b] = await pair(network);
    const fromA = a.open("both", text);
    const fromB = b.open("both", text);
    const heardA = listen(fromA);
    const heardB = listen(fromB);
    for (const message of numbered(50)) {
      ok(fromA.send("b", message));
      ok(fromB.send("a", message));
    }
    await until(network, () => heardA.length + heardB.length >= 100, "all arrive");
    equal(heardA.length, 50);
    equal(heardB.length, 50);
  },

  async "channels do not hear each other, on either lane"(network) {
    const [a, b] = await pair(network);
    const heardOne = listen(b.open("one", text));
    const heardTwo = listen(b.open("two", text, { lane: "bulk" }));
    a.open("one", text).send("b", "for one");
    a.open("two", text, { lane: "bulk" }).send("b", "for two");
    await until(network, () => heardOne.length > 0 && heardTwo.length > 0, "both arrive");
    await network.pass(100);
    deepEqual(heardOne, [["a", "for one"]]);
    deepEqual(heardTwo, [["a", "for two"]]);
  },

  async "a node can send to itself, and receives the message after the call"(network) {
    const a = await network.transport("a");
    const channel = a.open("self", text);
    const heard = listen(channel);
    ok(channel.send("a", "note"));
    deepEqual(heard, [], "send does not call the receiver");
    await until(network, () => heard.length > 0, "it arrives");
    deepEqual(heard, [["a", "note"]]);
  },

  async "sending to an unknown peer returns false and does not throw"(network) {
    const a = await network.transport("a");
    equal(a.open("void", text).send("unknown", "hello"), false);
    await a.open("void-2", text).drained("unknown");
  },

  async "a disconnected peer is unknown again"(network) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("talk", text));
    const channel = a.open("talk", text);
    channel.send("b", "before");
    await until(network, () => heard.length > 0, "it arrives");
    a.disconnect("b");
    a.disconnect("b");
    equal(channel.send("b", "after"), false);
    a.connect("b", b.address);
    ok(channel.send("b", "again"));
    await until(network, () => heard.length > 1, "it arrives over a new link");
    deepEqual(heard.at(-1), ["a", "again"]);
  },

  async "a peer that has sent a message can be answered without a call of connect"(network) {
    const a = await network.transport("a");
    const b = await network.transport("b");
    a.connect("b", b.address);
    const channel = a.open("echo", text);
    const heard = listen(channel);
    const echo = b.open("echo", text);
    echo.receive((from, message) => void echo.send(from, `${message}?`));
    channel.send("b", "anyone there");
    await until(network, () => heard.length > 0, "the answer arrives");
    deepEqual(heard, [["b", "anyone there?"]]);
  },

  async "discover finds the node at an address, which can then be connected"(network) {
    const a = await network.transport("a");
    const b = await network.transport("b");
    let found: NodeId | undefined;
    const search = a.discover(b.address, { timeoutMs: patienceMs }).then((id) => {
      found = id;
    });
    await until(network, () => found !== undefined, "it answers");
    await search;
    equal(found, "b");
    a.connect("b", b.address);
    const heard = listen(b.open("found", text));
    a.open("found", text).send("b", "there you are");
    await until(network, () => heard.length > 0, "it arrives");
  },

  async "discover ends at its time limit, with its signal, and when the transport closes"(network) {
    const a = await network.transport("a");
    const b = await network.transport("b");
    const { address } = b;
    await b[Symbol.asyncDispose]();
    const ends: string[] = [];
    const end = (error: { readonly code?: string; readonly message: string }): void => {
      ends.push(error.code ?? error.message);
    };
    const controller = new AbortController();
    const searches = [
      a.discover(address, { timeoutMs: 20 }).then(() => {}, end),
      a.discover(address, { signal: controller.signal, timeoutMs: patienceMs }).then(() => {}, end),
      a.discover(address, { timeoutMs: patienceMs }).then(() => {}, end),
    ];
    await until(network, () => ends.length === 1, "the first ends");
    controller.abort(new Error("enough"));
    await until(network, () => ends.length === 2, "the second ends");
    await a[Symbol.asyncDispose]();
    await until(network, () => ends.length === 3, "the third ends");
    await Promise.all(searches);
    deepEqual(ends, ["ERR_NOBODY_ANSWERED", "enough", "ERR_TRANSPORT_CLOSED"]);
  },

  async "a channel's name is taken until the channel is closed"(network) {
    const a = await network.transport("a");
    const first = a.open("name", text);
    throws(() => a.open("name", text), { code: "ERR_CHANNEL_IN_USE" });
    first[Symbol.dispose]();
    equal(first.send("a", "too late"), false);
    const second = a.open("name", text);
    first[Symbol.dispose]();
    throws(() => a.open("name", text), { code: "ERR_CHANNEL_IN_USE" });
    second[Symbol.dispose]();
  },

  async "messages without a receiver are dropped, and others still arrive"(network) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("heard", text));
    b.open("deaf", text);
    a.open("deaf", text).send("b", "1");
    a.open("missing", text).send("b", "2");
    a.open("heard", text).send("b", "3");
    await until(network, () => heard.length > 0, "it arrives");
    deepEqual(heard, [["a", "3"]]);
  },

  async "a malformed message is dropped, and others still arrive"(network) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("mixed", text));
    const broken: Codec<string> = { ...text, encode: (_, writer = new BinaryWriter()) => writer.uint32(77) };
    a.open("mixed", broken).send("b", "garbage");
    const fine = a.open("fine", text);
    const heardFine = listen(b.open("fine", text));
    fine.send("b", "good");
    await until(network, () => heardFine.length > 0, "it arrives");
    deepEqual(heard, []);
  },

  async "an error of a codec is thrown to the sender, and other messages still arrive"(network) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("strict", text));
    const channel = a.open("strict", {
      ...text,
      encode(message, writer = new BinaryWriter()) {
        if (message !== "bad") return text.encode(message, writer);
        writer.uint32(10).fork().string("half of it");
        throw new RangeError("not this one");
      },
    });
    channel.send("b", "1");
    throws(() => channel.send("b", "bad"), RangeError);
    channel.send("b", "2");
    await until(network, () => heard.length >= 2, "both arrive");
    deepEqual(heard, [
      ["a", "1"],
      ["a", "2"],
    ]);
  },

  async "drained resolves when there is room"(network) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("stream", text));
    const channel = a.open("stream", text);
    await channel.drained("b");
    let accepted = 0;
    for (let i = 0; i < 500; i++) if (channel.send("b", "x".repeat(1_000))) accepted++;
    let drained = false;
    const wait = channel.drained("b").then(() => {
      drained = true;
    });
    await until(network, () => drained, "there is room again");
    await wait;
    await until(network, () => heard.length >= accepted, "all accepted messages arrive");
  },

  async "a node that restarts with the same id is accepted, even at another address"(network) {
    const [a, b] = await pair(network);
    const channel = a.open("incarnation", text);
    const first = listen(b.open("incarnation", text));
    channel.send("b", "first incarnation");
    await until(network, () => first.length > 0, "it arrives");
    await b[Symbol.asyncDispose]();
    const again = await network.transport("b");
    introduce(a, again);
    const second = listen(again.open("incarnation", text));
    const heard = listen(channel);
    await until(
      network,
      () => {
        channel.send("b", "second incarnation");
        return second.length > 0;
      },
      "the new incarnation is reached",
    );
    const answer = again.open("answer", text);
    const answers = listen(a.open("answer", text));
    answer.send("a", "here");
    await until(network, () => answers.length > 0, "the new incarnation is heard");
    deepEqual(heard, []);
  },

  async "a closed transport no longer sends, opens channels or delivers"(network) {
    const [a, b] = await pair(network);
    const channel = a.open("end", text);
    const heard = listen(channel);
    const other = b.open("end", text);
    await a[Symbol.asyncDispose]();
    await a[Symbol.asyncDispose]();
    equal(channel.send("b", "late"), false);
    await channel.drained("b");
    throws(() => a.open("late", text), { code: "ERR_TRANSPORT_CLOSED" });
    other.send("a", "late");
    await network.pass(200);
    deepEqual(heard, []);
  },

  async "messages accepted before close are still sent"(network) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("last", text));
    const channel = a.open("last", text);
    channel.send("b", "warm up");
    await until(network, () => heard.length > 0, "the link is up");
    for (const message of numbered(100)) channel.send("b", message);
    const closing = a[Symbol.asyncDispose]();
    await until(network, () => heard.length > 100, "all arrive");
    await closing;
  },

  async "close resolves once accepted messages have arrived or are counted, also for a second caller"(
    network,
  ) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("last", text));
    const channel = a.open("last", text);
    const sent = numbered(50).filter((message) => channel.send("b", message.padEnd(2_000)));
    const isAccountedFor = (): boolean => {
      const { droppedLinkClosed = 0, framesInDoubt = 0 } = a.metrics();
      return heard.length === sent.length || droppedLinkClosed + framesInDoubt > 0;
    };
    const first = a[Symbol.asyncDispose]();
    let wasAccountedFor = false;
    const second = a[Symbol.asyncDispose]().then(() => {
      wasAccountedFor = isAccountedFor();
    });
    await until(network, isAccountedFor, "all arrive");
    await Promise.all([first, second]);
    // Without sockets, the network may deliver the messages after their sender has closed.
    if (a.sockets !== undefined) ok(wasAccountedFor, "close has waited for the peer");
  },

  async "an invalid node id is rejected"(network) {
    const a = await network.transport("a");
    for (const id of ["", "two words", "x".repeat(65), "new\nline"])
      throws(() => a.connect(id, a.address), { code: "ERR_INVALID_NODE_ID" });
  },

  async "metrics are numbers that grow"(network) {
    const [a, b] = await pair(network);
    const heard = listen(b.open("counted", text));
    const before = a.metrics();
    for (const value of Object.values(before)) equal(typeof value, "number");
    a.open("counted", text).send("b", "one");
    await until(network, () => heard.length > 0, "it arrives");
    ok(a.metrics().recordsSent! > before.recordsSent!);
    ok(b.metrics().recordsReceived! > 0);
  },
};

/**
 * The requirements that every implementation of `Transport` must fulfil. Run each case with your test runner:
 *
 *     for (const { name, run } of transportContract) test(name, () => run(createNetwork))
 */
export const transportContract: readonly ContractCase[] = Object.entries(cases).map(([name, body]) => ({
  name,
  async run(factory: NetworkFactory): Promise<void> {
    const network = await factory();
    try {
      await body(network);
    } finally {
      await network.close();
    }
  },
}));
