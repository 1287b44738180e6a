import { seededRandom } from "@coterie/host";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Processes } from "../support/processes.ts";

const long = "x".repeat(101);
const networks = {
  "a network that loses, repeats and reorders frames": (random) => ({
    isReliable: false,
    route: () => {
      const copies = [0.8, 0.1].filter((chance) => random.float() < chance);
      return copies.map(() => 1 + random.between(0, 1) * random.between(0, 20));
    },
  }),
  "a reliable transport": () => ({ isReliable: true, route: () => [1] }),
};

/** Draws messages, and receives that each name the sender, so that there is one correct result. */
function draw(random) {
  const pick = (below) => random.between(0, below - 1);
  const size = random.between(2, 4);
  const contexts = ["", "other"];
  const sends = Array.from({ length: 25 }, (_, i) => ({
    from: pick(size),
    to: pick(size),
    about: { context: contexts[pick(2)], tag: pick(2), synchronous: random.float() < 0.3 },
    text: random.float() < 0.1 ? "" : `${i}${["", long][pick(2)]}`,
  }));
  const receives = Array.from({ length: 25 }, () => ({
    at: pick(size),
    about: { context: contexts[pick(2)], source: pick(size), tag: random.float() < 0.4 ? null : pick(2) },
  }));
  return { size, sends, receives };
}

/** The message for each receive: the first remaining match, in the order of sending. */
function expected({ sends, receives }) {
  const left = [...sends];
  return receives.map(({ at, about }) => {
    const found = left.findIndex(
      ({ from, to, about: { context, tag } }) =>
        to === at && from === about.source && context === about.context && (about.tag ?? tag) === tag,
    );
    return found < 0 ? undefined : left.splice(found, 1)[0];
  });
}

for (const [name, networkOf] of Object.entries(networks))
  test(`over ${name}, each receive gets the first matching message, complete and once`, async (t) => {
    const situations = new Situations(
      "a long message",
      "an empty message",
      "a message to the sender",
      "a message that waits",
      "a receive that waits",
      "a synchronous message that is never received",
    );
    await forEachSeed(25, ({ seed }) => {
      const random = seededRandom(seed);
      const program = draw(random);
      const { isReliable, route } = networkOf(random);
      const processes = new Processes(program.size, { isReliable });
      processes.route = route;
      const [sends, receives] = [[...program.sends], [...program.receives]];
      const sent = new Map();
      const posted = [];
      while (sends.length + receives.length > 0) {
        if (random.float() < 0.5 && sends.length > 0) {
          const send = sends.shift();
          sent.set(send, processes.send(send.from, send.to, send.text, send.about));
        } else if (receives.length > 0) {
          const { at, about } = receives.shift();
          const next = processes.members[at].core.look(about);
          const number = processes.receive(at, about);
          posted.push({ at, number, next });
        }
        if (random.float() < 0.3) processes.run(random.between(1, 10));
      }
      processes.run(20_000);
      const messages = expected(program);
      for (const [i, { at, number, next }] of posted.entries()) {
        const message = messages[i];
        const received = processes.members[at].received.get(number);
        t.is(processes.textOf(at, number), message?.text, `seed ${seed}, receive ${i}`);
        t.is(
          processes.members[at].core.cancel(number),
          message === undefined,
          "either received or cancelled",
        );
        if (message === undefined) continue;
        const about = {
          source: message.from,
          tag: message.about.tag,
          format: 1,
          length: message.text.length,
        };
        t.like(received, about);
        situations.reach("a long message", message.text.length > 100);
        situations.reach("an empty message", message.text === "");
        situations.reach("a message to the sender", message.from === at);
        situations.reach(next ? "a message that waits" : "a receive that waits");
        if (next) t.deepEqual(next, about, "`look` shows the message that the receive then gets");
      }
      for (const [{ from, to, text, about }, number] of sent) {
        const isReceived = messages.some(
          (message) => message && sent.get(message) === number && message.from === from,
        );
        situations.reach("a synchronous message that is never received", about.synchronous && !isReceived);
        const isAtOnce = !about.synchronous && (text.length <= 100 || from === to);
        t.is(
          processes.members[from].sent.has(number),
          isAtOnce || isReceived,
          `seed ${seed}: ${text.slice(0, 5)}`,
        );
      }
      for (const { core } of processes.members) {
        t.deepEqual(core.unconfirmed, [], "every frame is confirmed");
        t.is(core.deadline, Number.POSITIVE_INFINITY, "no timer is left");
      }
      t.is(processes.frames.length, 0);
    });
    t.deepEqual(situations.missed, []);
  });

test("short messages complete at once while the receiver's buffer has room, and again once they are received", (t) => {
  for (const isReliable of [false, true]) {
    const processes = new Processes(2, { isReliable, waitingBytesMax: 1_100 });
    const [sender] = processes.members;
    const isAtOnce = (text) => sender.sent.has(processes.send(0, 1, text));
    // Thousands of messages leave as much room as none.
    for (let round = 0; round < 100; round++) {
      // Each takes 100 bytes more than its text.
      const atOnce = Array.from({ length: 6 }, () => isAtOnce("x".repeat(100)));
      t.deepEqual(atOnce, [true, true, true, true, true, true], `round ${round}`);
      t.false(isAtOnce("x"), "1,200 bytes are waiting");
      processes.run(10);
      const received = Array.from({ length: 7 }, () => processes.receive(1));
      processes.run(10);
      t.is(sender.sent.size, 7 * (round + 1));
      t.deepEqual(
        received.map((number) => processes.textOf(1, number).length),
        [100, 100, 100, 100, 100, 100, 1],
      );
    }
  }
});

test("a message fits exactly into the rest of the receiver's buffer, and one more byte does not", (t) => {
  for (const [length, fits] of [
    [100, true],
    [101, false],
  ]) {
    const processes = new Processes(2, { waitingBytesMax: 300, shortBytesMax: 200 });
    processes.send(0, 1, "x".repeat(100));
    t.is(processes.members[0].sent.has(processes.send(0, 1, "x".repeat(length))), fits);
    t.deepEqual(processes.members[1].core.unconfirmed, []);
  }
});

test("over a reliable transport, long messages are sent before their receive while there is room", (t) => {
  const processes = new Processes(2, { isReliable: true, waitingBytesMax: 1_000 });
  const envelopes = [];
  processes.route = (_from, _to, { kind }) => {
    if (kind?.$case === "envelope") envelopes.push(kind.value.payload.length);
    return [1];
  };
  for (let round = 0; round < 50; round++) {
    const numbers = [500, 500, 500].map((length) => processes.send(0, 1, "x".repeat(length)));
    processes.run(10);
    t.deepEqual(envelopes.splice(0), [500, 500, 0], `round ${round}: the third waits for a receive`);
    t.false(numbers.some((number) => processes.members[0].sent.has(number)));
    for (let i = 0; i < 3; i++) {
      const number = processes.receive(1);
      processes.run(10);
      t.is(processes.textOf(1, number).length, 500);
      t.true(processes.members[0].sent.has(numbers[i]));
    }
  }
});

test("without a reliable transport, a long message is only announced, and then sent in pieces", (t) => {
  const processes = new Processes(2);
  const lengths = [];
  processes.route = (_from, _to, { kind }) => {
    if (kind?.value?.payload) lengths.push(kind.value.payload.length);
    return [1];
  };
  const text = Array.from({ length: 100_000 }, (_, i) => `${i} `).join("");
  const number = processes.send(0, 1, text);
  processes.run(1_000);
  t.deepEqual(lengths, [0]);
  t.is(processes.members[1].arrived, 1, "a caller that probes is told of it");
  const received = processes.receive(1);
  t.false(processes.members[0].sent.has(number));
  processes.run(1_000);
  t.is(processes.textOf(1, received), text);
  t.deepEqual(lengths, [0, 2 ** 18, 2 ** 18, text.length - 2 ** 19]);
  t.true(processes.members[0].sent.has(number));
});

test("a message that exceeds its receive's limit is not transferred, but completes", (t) => {
  const processes = new Processes(2);
  const [large, fitting] = [long, long].map((text) => processes.send(0, 1, text));
  const [truncated, next] = [100, 101].map((bytesMax) => processes.receive(1, { bytesMax }));
  processes.run(1_000);
  t.deepEqual([processes.textOf(1, truncated), processes.textOf(1, next)], ["", long]);
  t.is(processes.members[1].received.get(truncated).length, 101);
  t.deepEqual([...processes.members[0].sent], [large, fitting]);
});

test("a receive without a source or tag takes the message that arrived first", (t) => {
  const processes = new Processes(3);
  for (const [rank, tag] of [
    [2, 1],
    [0, 2],
    [2, 2],
    [0, 1],
  ]) {
    processes.send(rank, 1, `${rank}:${tag}`, { tag });
    processes.run(5);
  }
  const order = [{ tag: 2 }, { source: 0 }, {}, {}].map((wanted) => processes.receive(1, wanted));
  t.deepEqual(
    order.map((number) => processes.textOf(1, number)),
    ["0:2", "0:1", "2:1", "2:2"],
  );
  // The receive that was posted first gets the message.
  const [any, named, cancelled] = [{}, { source: 0 }, {}].map((wanted) => processes.receive(1, wanted));
  t.true(processes.members[1].core.cancel(cancelled));
  t.false(processes.members[1].core.cancel(cancelled));
  processes.send(0, 1, "first");
  processes.send(0, 1, "second");
  processes.run(5);
  t.deepEqual([processes.textOf(1, any), processes.textOf(1, named)], ["first", "second"]);
});

test("frames from unknown nodes and from the process itself are ignored", (t) => {
  const processes = new Processes(2);
  const { core } = processes.members[1];
  const envelope = { message: 1, context: "", tag: 0, length: 0, payload: new Uint8Array(), format: 1 };
  const kind = { $case: "envelope", value: { ...envelope, comesInPieces: false, synchronous: false } };
  for (const from of ["stranger", "p1"]) core.receive(from, { number: 1, arrived: 0, taken: 0, kind }, 0);
  t.is(core.look({ context: "", source: null, tag: null }), undefined);
  core.receive("p0", { number: 1, arrived: 0, taken: 0, kind }, 0);
  t.truthy(core.look({ context: "", source: null, tag: null }));
});

test("long messages with the same number from two senders are assembled apart", (t) => {
  const processes = new Processes(3);
  const texts = ["a", "b"].map((letter) => letter.repeat(300_000));
  // The second piece of the first sender is late.
  processes.route = (from, _, { kind }) => [from === 0 && kind?.value?.offset > 0 ? 50 : 1];
  for (const [rank, text] of texts.entries()) processes.send(rank, 2, text);
  const numbers = [0, 1].map((source) => processes.receive(2, { source }));
  processes.run(1_000);
  t.deepEqual(
    numbers.map((number, i) => processes.textOf(2, number) === texts[i]),
    [true, true],
  );
});

test("an empty message that finds the receiver's buffer full arrives too", (t) => {
  const processes = new Processes(2, { waitingBytesMax: 150 });
  const sent = ["x".repeat(100), ""].map((text) => processes.send(0, 1, text));
  t.false(processes.members[0].sent.has(sent[1]));
  const [, empty] = sent.map(() => processes.receive(1));
  processes.run(100);
  t.deepEqual([processes.textOf(1, empty), [...processes.members[0].sent]], ["", sent]);
});
