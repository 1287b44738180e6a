// Draws commands for a machine in memory, and compares its history with plain records of what has happened.
import { deepStrictEqual, equal, ok } from "node:assert/strict";
import { encodePooled, values } from "@coterie/state-machine";
import { historyLimits, lifeStates } from "../../src/core/history/life.ts";
import { Machine } from "../../src/core/machine.ts";

const never = Number.POSITIVE_INFINITY;
const codec = values();
const wallAt = (time) => 1_700_000_000_000 + time;
const defaults = {
  attemptsMax: never,
  backoffMs: 0,
  backoffMsMax: 0,
  holdMsMax: never,
  ttlMs: never,
  bytesMax: 1e9,
  rememberMs: 1,
};

/** With `isTight`, the history has so little room that any of its parts may be missing. */
export class HistoryRun {
  machine = new Machine();
  /** Each command with its position. */
  steps = [];
  #random;
  #isTight;
  #seen;
  #time = 1;
  #lives = new Map();
  #queues = new Map();
  #epoch = 0;
  #session = 0;

  constructor(random, isTight, seen) {
    [this.#random, this.#isTight, this.#seen] = [random, isTight, seen];
    this.#do({ type: "upgrade", version: 7 });
    if (isTight) this.#do({ type: "limit", version: 5, bytesMax: 16_000 });
    for (const [queue, deadLetters] of [
      ["q", "dead"],
      ["r", null],
    ]) {
      const settings = { keepMs: this.#pick([20_000, never]), keepMax: this.#pick([3, 10, never]) };
      this.#queues.set(queue, { ...settings, deadLetters, ended: [], from: 0 });
      this.#do({ type: "open-queue", version: 7, queue, settings, defaults: { ...defaults, deadLetters } });
    }
    this.#restart();
  }

  #pick(items) {
    return items[this.#random.between(0, items.length - 1)];
  }

  #some(items) {
    return items.filter(() => this.#random.float() < 0.4);
  }

  #in(...states) {
    return [...this.#lives.values()].filter(({ state, isGone }) => states.includes(state) && !isGone);
  }

  /** `before` notes the command's own effects, which come before its deliveries. */
  #do(command, before?) {
    const at = { index: this.steps.length + 1, time: this.#time };
    const timed = { ...command, at: wallAt(at.time) };
    this.steps.push({ command: timed, at });
    const result = this.machine.apply(timed, at);
    before?.(result);
    for (const { id } of this.machine.state.delivered) {
      const life = this.#lives.get(id);
      life.state = "held";
      life.attempts.push({
        attempt: life.attempts.length + 1,
        outcome: "running",
        startedAt: wallAt(at.time),
      });
      if (life.written > 0) life.events.push(`restart ${life.attempts.length}`);
      life.written = 0;
    }
    return result;
  }

  #end(life, state) {
    Object.assign(life, { state, isGone: true, endTime: this.#time });
    const queue = this.#queues.get(life.queue);
    if (life.events.length > 0 && (life.keepMs ?? queue.keepMs) < 60_000) life.keepMs = 60_000;
    if (life.keepMs === 0) return;
    queue.ended.push(life);
    queue.from = Math.max(queue.from, queue.ended.length - queue.keepMax);
  }

  #endAttempt(life, outcome, error?) {
    Object.assign(life.attempts.at(-1), { outcome: life.isCancelled ? "cancelled" : outcome, error });
    life.state = "waiting";
    if (life.isCancelled) this.#end(life, "cancelled");
  }

  /** The consumer's process restarts. */
  #restart() {
    const held = [...(this.machine.state.sessions.get(this.#session)?.held ?? [])];
    [this.#session] = this.#do({ type: "open", client: "w", epoch: ++this.#epoch, leaseMs: 1e12 }, () => {
      for (const id of held) this.#endAttempt(this.#lives.get(id), "lost");
    }).values;
    for (const [consumer, queue] of ["q", "r"].entries())
      this.#do({
        type: "consume",
        session: this.#session,
        consumer,
        queue,
        prefetch: 2,
        wants: never,
        mayWait: true,
      });
  }

  #put() {
    const queue = this.#pick(["q", "r"]);
    const messages = Array.from({ length: this.#random.between(1, 4) }, () => {
      const tags = this.#some(["x", "y", `own ${this.steps.length}`]);
      const body = new Uint8Array(this.#pick([1, 1, 300])).fill(this.steps.length);
      const options = { priority: this.#pick([0, 1]), delayMs: this.#pick([0, 0, 0, 0, 1e11]) };
      return {
        body,
        ...options,
        ...(tags.length > 0 && { tags }),
        ...this.#pick([{}, {}, {}, { keepMs: 0 }, { keepMs: 9_000 }]),
      };
    });
    // Other queues use up ids.
    if (this.#random.float() < 0.2) this.#skipIds();
    this.#do({ type: "put", version: 7, queue, messages }, ({ values: ids = [] }) => {
      for (const [i, id] of ids.entries()) {
        const { body, tags = [], keepMs, delayMs } = messages[i];
        const about = { id, queue, body: Buffer.from(body).toString("latin1"), tags, keepMs };
        const state = delayMs ? "delayed" : "waiting";
        this.#lives.set(id, {
          ...about,
          state,
          putAt: wallAt(this.#time),
          attempts: [],
          events: [],
          written: 0,
        });
      }
    });
  }

  #skipIds() {
    this.#do({
      type: "open-queue",
      queue: "plain",
      settings: {},
      defaults: { ...defaults, deadLetters: null },
    });
    this.#do({ type: "put", queue: "plain", messages: Array(20).fill({ body: Uint8Array.of(0) }) });
    this.#do({ type: "purge", version: 1, queue: "plain" });
  }

  #settle(life) {
    const [how, retryAfterMs] = this.#pick([
      ["acknowledged"],
      ["acknowledged"],
      ["acknowledged"],
      ["released"],
      ["refused", 0],
      ["refused", never],
    ]);
    const error = how === "refused" ? `error ${this.steps.length}` : undefined;
    const ending = {
      id: life.id,
      attempt: life.attempts.length,
      how,
      retryAfterMs,
      error,
      result: Uint8Array.of(life.id),
    };
    this.#do({ type: "settle", session: this.#session, endings: [ending] }, () => {
      const outcome = { acknowledged: "done", released: "requeued", refused: "failed" }[how];
      this.#endAttempt(life, outcome, life.isCancelled ? undefined : error);
      if (life.isCancelled) return;
      if (how === "acknowledged")
        this.#end(Object.assign(life, { result: String.fromCharCode(life.id % 256) }), "done");
      else if (retryAfterMs === never && life.queue === "r") this.#end(life, "failed");
      else if (retryAfterMs === never) life.state = "failed";
    });
  }

  #report(life) {
    const isAfterLoss = this.#random.float() < 0.1;
    const chunks = Array.from(
      { length: this.#random.between(1, 4) },
      (_, i) => `chunk ${this.steps.length}.${i}`,
    );
    const from = life.written + Number(isAfterLoss);
    const progress = this.#pick([undefined, encodePooled(this.steps.length)]);
    const report = {
      type: "report",
      version: 7,
      session: this.#session,
      id: life.id,
      attempt: life.attempts.length,
    };
    const command = { ...report, from, progress, chunks: chunks.map((chunk) => codec.encode(chunk)) };
    for (let i = this.#pick([1, 2]); i > 0; i--) deepStrictEqual(this.#do(command).values, [1]);
    deepStrictEqual(this.#do({ ...command, attempt: 0, from: 99 }).values, []);
    life.events.push(...(isAfterLoss ? ["gap"] : []), ...chunks);
    life.written = from + chunks.length;
    if (progress) life.progress = codec.decode(progress);
  }

  #cancel(life) {
    const queue = life.state === "failed" ? "dead" : life.queue;
    this.#do({ type: "cancel-message", version: 7, queue, id: life.id }, () => {
      if (life.state === "held") life.isCancelled = true;
      else this.#end(life, life.state === "failed" ? "failed" : "cancelled");
    });
  }

  #retry(life) {
    this.#do({ type: "move-messages", version: 2, queue: "dead", to: "q", ids: [life.id] }, () => {
      life.state = "waiting";
      this.#seen.add("retry");
    });
  }

  #lower() {
    const name = this.#pick(["q", "r"]);
    const queue = this.#queues.get(name);
    const settings = { keepMax: this.#pick([2, 10]), keepMs: Math.min(queue.keepMs, 20_000) };
    Object.assign(queue, settings);
    queue.from = Math.max(queue.from, queue.ended.length - queue.keepMax);
    this.#do({ type: "open-queue", version: 7, queue: name, settings, defaults });
  }

  step() {
    this.#time += this.#pick([0, 1, 1, 300, 3_000]);
    const drawn = this.#random.float();
    const [held, dead] = [this.#pick(this.#in("held")), this.#pick(this.#in("failed"))];
    const any = this.#pick(this.#in("held", "waiting", "delayed", "failed"));
    if (drawn < 0.45 && held) this.#settle(held);
    else if (drawn < 0.65 && held) this.#report(held);
    else if (drawn < 0.7 && dead) this.#retry(dead);
    else if (drawn < 0.78 && any) this.#cancel(any);
    else if (drawn > 0.99) this.#lower();
    else if (drawn > 0.97) this.#restart();
    else this.#put();
  }

  #isKept(life) {
    const { ended, from, keepMs } = this.#queues.get(life.queue);
    return (
      !life.isGone || (ended.indexOf(life) >= from && life.endTime + (life.keepMs ?? keepMs) > this.#time)
    );
  }

  check() {
    const kept = [];
    for (const life of this.#lives.values()) {
      const found = this.machine.query({ type: "life", id: life.id });
      if (found) kept.unshift(life);
      if (found === null && life.isGone && this.#isTight && this.#isKept(life)) this.#seen.add("no room");
      else equal(found !== null, this.#isKept(life), `whether ${life.id} is kept`);
      if (found) this.#checkLife(life, found);
    }
    for (let i = 0; i < 4; i++) this.#checkSearch(kept);
    const { archive } = this.machine.state.history;
    ok(archive.blobs.bytes <= archive.bytesMax || this.machine.state.nextDue <= this.#time);
  }

  #checkLife(life, found) {
    for (const field of ["queue", "state", "body", "putAt"])
      equal(found[field], life[field], `${field} of ${life.id}`);
    deepStrictEqual([found.tags ?? [], found.result], [life.tags, life.result ?? ""]);
    const from = this.#random.between(0, life.events.length);
    let number = from;
    for (const { type, value, next } of this.machine.query({ type: "events", id: life.id, from }).events) {
      const text = type === "gap" ? type : `${type === "restart" ? "restart " : ""}${codec.decode(value)}`;
      if (type === "gap" && life.events[number] !== "gap") this.#seen.add("dropped chunks");
      else if (type !== "gap") deepStrictEqual([text, next], [life.events[number], number + 1]);
      // Only long streams lose their beginning.
      ok(this.#isTight || text === life.events[number] || life.events.length - next > 2);
      number = next;
    }
    equal(number, life.events.length);
    if (this.#isTight) return;
    const shown = ({ attempt, outcome, startedAt, error }) => [attempt, outcome, startedAt, error];
    if (life.attempts.length > historyLimits.attemptsMax) this.#seen.add("many attempts");
    deepStrictEqual(found.attempts.map(shown), life.attempts.slice(-historyLimits.attemptsMax).map(shown));
    equal(found.progress && codec.decode(found.progress), life.progress);
  }

  #checkSearch(kept) {
    const time = () => this.#pick([undefined, undefined, this.#pick(kept)?.putAt]);
    const [queue, states] = [
      this.#pick([undefined, "q", "r"]),
      this.#pick([undefined, this.#some(lifeStates)]),
    ];
    const [tags, since, until, limit] = [this.#some(["x", "y"]), time(), time(), this.#pick([1, 3, 100])];
    const ids = [];
    let below: number | undefined;
    do {
      const page = this.machine.query({ type: "search", queue, states, tags, since, until, limit, below });
      ids.push(...page.messages.map(({ id }) => id));
      below = page.next;
    } while (below !== undefined);
    const wanted = kept
      .filter((life) => (queue ?? life.queue) === life.queue && (states?.includes(life.state) ?? true))
      .filter((life) => tags.every((tag) => life.tags.includes(tag)))
      .filter(({ putAt }) => putAt >= (since ?? 0) && putAt < (until ?? never));
    deepStrictEqual(
      ids,
      wanted.map(({ id }) => id),
    );
  }

  /** Ends all messages, and lets their time pass. Nothing may be left. */
  finish() {
    this.#do({ type: "close", session: this.#session });
    for (const queue of ["q", "r", "dead"]) this.#do({ type: "purge", version: 1, queue });
    this.#do({ type: "remove-queue", queue: "q" });
    this.#do({ type: "open-queue", version: 7, queue: "r", settings: { keepMs: 5 }, defaults });
    const { state } = this.machine;
    for (let ticks = 0; state.nextDue < 1e11; ticks++) {
      ok(ticks < 50);
      this.#time = Math.max(this.#time, state.nextDue);
      this.#do({ type: "tick" });
    }
    const { blobs, head } = state.history.archive;
    deepStrictEqual([blobs.bytes, blobs.all.size, head.lanes], [0, 0, []]);
    equal(state.history.archive.postings.size, 0);
  }
}
