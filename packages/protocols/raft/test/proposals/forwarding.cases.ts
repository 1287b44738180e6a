import test from "ava";
import { body, Cores, commands, type Envelope, isKind } from "../support/cores.ts";

const delayBeats = 10;
const beatMs = 100;

/** A leader a, close to c, and a follower b behind a link with a delay of ten heartbeats. */
class SlowLink {
  readonly cores: Cores = new Cores(["a", "b", "c"], {
    electionTimeoutMs: 5_000,
    heartbeatIntervalMs: beatMs,
  });
  readonly #onTheirWay: { readonly at: number; readonly envelope: Envelope }[] = [];
  readonly wanted: string[] = [];
  /** How many requests of b contained each command. */
  readonly carried: Map<string, number> = new Map();
  requests = 0;
  #beat = 0;

  constructor() {
    this.cores.elect("a");
  }

  propose(text: string): void {
    this.wanted.push(text);
    this.cores.propose("b", text);
  }

  /** Lets heartbeats pass, and delivers all messages except those of b that are to be lost. */
  run(beats: number, isLost: (envelope: Envelope, request: number) => boolean = () => false): void {
    for (let i = 0; i < beats; i++) {
      this.#beat++;
      this.cores.now += beatMs;
      for (const id of ["a", "b", "c"]) {
        this.cores.get(id).core.advance(this.cores.now);
        this.cores.drain(id);
      }
      while (this.#onTheirWay[0] && this.#onTheirWay[0].at <= this.#beat)
        this.cores.receive(this.#onTheirWay.shift()!.envelope);
      this.cores.settle((e) => e.from !== "b" && e.to !== "b");
      for (const envelope of this.cores.network.splice(0)) {
        if (isKind("proposeRequest")(envelope)) this.#count(envelope);
        if (!isLost(envelope, this.requests))
          this.#onTheirWay.push({ at: this.#beat + delayBeats, envelope });
      }
    }
  }

  #count({ message }: Envelope): void {
    this.requests++;
    for (const { data } of body(message, "proposeRequest").proposals) {
      const text = new TextDecoder().decode(data);
      this.carried.set(text, (this.carried.get(text) ?? 0) + 1);
    }
  }

  get copies(): number {
    return [...this.carried.values()].reduce((sum, times) => sum + times - 1, 0);
  }
}

test("on a link with a delay of ten heartbeats, few copies are sent before the round trip time is known, and none afterwards", (t) => {
  const link = new SlowLink();
  link.run(3 * delayBeats);
  for (let i = 0; i < 20; i++) {
    link.propose(`early ${i}`);
    link.run(1);
  }
  link.run(2 * delayBeats);
  t.true(link.copies <= 6, `${link.copies} copies of the first commands`);
  const before = link.copies;
  for (let i = 0; i < 200; i++) {
    link.propose(`late ${i}`);
    link.run(1);
  }
  link.run(5 * delayBeats);
  t.is(link.copies, before);
  t.deepEqual(commands(link.cores.get("a")), link.wanted);
  t.deepEqual(commands(link.cores.get("b")), link.wanted);
});

test("a lost request on such a link is sent again with those after it, and each command is appended once", (t) => {
  const link = new SlowLink();
  link.propose("first");
  link.run(3 * delayBeats);
  for (let i = 0; i < 40; i++) {
    link.propose(`${i}`);
    link.run(1, (envelope, request) => isKind("proposeRequest")(envelope) && request % 7 === 0);
  }
  link.run(60 * delayBeats);
  t.deepEqual(commands(link.cores.get("a")), link.wanted);
  t.true(link.copies <= 2 * link.wanted.length, `${link.copies} copies of ${link.wanted.length} commands`);
});

test("a small request that is lost repeatedly is sent once per round trip", (t) => {
  const link = new SlowLink();
  link.propose("first");
  link.run(3 * delayBeats);
  const known = link.requests;
  link.propose("second");
  // Four are lost. If the wait doubled each time, the last would be sent after a minute.
  link.run(220, (envelope, request) => isKind("proposeRequest")(envelope) && request <= known + 4);
  t.is(link.requests, known + 5);
  link.run(2 * delayBeats);
  t.deepEqual(commands(link.cores.get("b")), link.wanted);
});

test("while the link is down, one request is repeated after longer and longer waits", (t) => {
  const link = new SlowLink();
  link.run(3 * delayBeats);
  for (let i = 0; i < 50; i++) {
    link.propose(`${i}`);
    link.cores.drain("b");
  }
  const before = link.requests;
  link.run(100, isKind("proposeRequest"));
  t.true(link.requests - before <= 50 + 7, `${link.requests - before} requests`);
  link.run(100);
  t.deepEqual(commands(link.cores.get("a")), link.wanted);
});

test("the answer to a repeated request says nothing about commands that were sent later", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.propose("b", "1");
  const copied = cores.network.find(isKind("proposeRequest"))!;
  cores.receive(copied);
  cores.settle();
  cores.receive(copied);
  cores.propose("b", "2");
  const late = cores.network.filter(isKind("proposeResponse"));
  t.is(late.length, 1);
  cores.settle(isKind("proposeResponse"));
  cores.drop(isKind("proposeRequest"));
  cores.propose("b", "3");
  t.is(cores.network.filter(isKind("proposeRequest")).length, 1, "it was not taken for a refusal");
  cores.timeout("b");
  cores.settle();
  t.deepEqual(commands(cores.get("a")).sort(), ["1", "2", "3"]);
});

test("an abandoned command that waits for the window is never sent", (t) => {
  const cores = new Cores(["a", "b", "c"], { inFlightBytesMax: 2, messageBytesMax: 1 });
  cores.elect("a");
  const { core } = cores.get("b");
  const ids = ["1", "2", "3"].map((text) => core.propose(new TextEncoder().encode(text), cores.now));
  cores.drain("b");
  t.deepEqual([core.forgetProposal(ids[0]), core.forgetProposal(ids[1])], [true, false]);
  cores.settle();
  t.deepEqual(commands(cores.get("a")), ["1", "3"]);
});

/** The leader a. `forward` gives it one command of b, and returns whether it was appended. */
function leaderOfForwarder() {
  const cores = new Cores(["a", "b", "c"], { marksFolder: true });
  for (const id of ["a", "b", "c"]) cores.remember(id, [1]);
  cores.settle();
  const a = cores.elect("a");
  const tell = ($case, value, mark) =>
    cores.receive({ from: "b", to: "a", message: { term: a.is.term, mark, body: { $case, value } } });
  const forward = (sender, sequence, mark) => {
    const before = a.is.log.lastIndex;
    tell("proposeRequest", { ...sender, sequence, proposals: [{ id: 1, data: Uint8Array.of(1) }] }, mark);
    return a.is.log.lastIndex > before;
  };
  return { cores, tell, forward };
}

test("a leader that is elected again expects each follower to number its commands from 1", (t) => {
  const sender = { epoch: 1, process: 5 };
  const { cores, forward } = leaderOfForwarder();
  t.true(forward(sender, 1));
  cores.drop();
  // The leader first steps down, because it has heard no follower for long.
  for (let i = 0; i < 2; i++) cores.elect("a");
  t.true(forward(sender, 1));
});

test("a leader recognizes repeated commands of a follower's latest 64 processes", (t) => {
  const { forward } = leaderOfForwarder();
  const again = (process) => forward({ epoch: 1, process }, 1);
  for (let process = 1; process <= 65; process++) t.true(again(process));
  t.deepEqual([again(65), again(64), again(2), again(1)], [false, false, false, true]);
});

test("the early notice of a commit leaves a crowded follower the entry that it has put off", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  const { core } = cores.get("c");
  core.setIntake({ appends: false, forwards: true }, cores.now);
  cores.propose("c", "x");
  cores.settle();
  t.deepEqual(
    [cores.get("a").core.s.progress.get("c").commitSentAhead, core.inspection.log.lastIndex],
    [2, 1],
  );
  core.setIntake({ appends: true, forwards: true }, cores.now);
  t.is(core.inspection.log.lastIndex, 2);
});
