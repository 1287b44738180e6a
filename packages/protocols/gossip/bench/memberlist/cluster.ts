import { randomBytes } from "node:crypto";
import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { LineProcess } from "@coterie/bench";

const waitMsMax = 120_000;

/** Members of either implementation, each in its own process. The members record the times of their events themselves. */
export class Cluster implements AsyncDisposable {
  readonly #command: readonly string[];
  readonly #ports: readonly number[];
  readonly #members: LineProcess[] = [];
  readonly #folder: string = mkdtempSync(join(tmpdir(), "coterie-bench-"));
  readonly #secret: string = randomBytes(32).toString("hex");
  #turn = 0;
  /** How often a member has reported a running member as failed. */
  falseFailures = 0;

  constructor(command: readonly string[], ports: readonly number[]) {
    this.#command = command;
    this.#ports = ports;
  }

  async start(): Promise<void> {
    await this.#start(0, []);
    await Promise.all(this.#ports.slice(1).map((_, i) => this.#start(i + 1, [this.#ports[0]!])));
    await this.#untilComplete();
  }

  /** The bytes per second that a member sends on average. */
  async traffic(durationMs: number): Promise<number> {
    const total = async (): Promise<number> => (await this.#askAll("bytes")).reduce((sum, one) => sum + one);
    const before = await total();
    const began = performance.now();
    await sleep(durationMs);
    return (((await total()) - before) * 1_000) / (performance.now() - began) / this.#members.length;
  }

  /** Changes the next member's metadata. Resolves with the milliseconds until all others have reported it. */
  async spread(): Promise<number> {
    const index = this.#next();
    const news = String(this.#turn);
    const began = await this.#members[index]!.ask<number>({ do: "update", news });
    return (await this.#lastReport(`news ${news}`, index)) - began;
  }

  /** Stops the next member, and restarts it afterwards. Resolves with the milliseconds until all others have reported it. */
  async detect(signal: NodeJS.Signals): Promise<number> {
    const index = this.#next();
    const began = Date.now();
    this.#members[index]!.signal(signal);
    const tookMs = (await this.#lastReport(`failed n${index}`, index)) - began;
    await this.#members[index]![Symbol.asyncDispose]();
    await this.#start(index, [this.#ports.at(index - 1)!]);
    await this.#untilComplete();
    return tookMs;
  }

  #next(): number {
    return ++this.#turn % this.#members.length;
  }

  async #start(index: number, seeds: readonly number[]): Promise<void> {
    const id = `n${index}`;
    const member = new LineProcess(this.#command);
    this.#members[index] = member;
    const directory = join(this.#folder, id);
    await member.ask({ do: "start", id, secret: this.#secret, directory, port: this.#ports[index], seeds });
  }

  #askAll(what: "alive" | "bytes"): Promise<number[]> {
    return Promise.all(this.#members.map((member) => member.ask<number>({ do: what })));
  }

  #untilComplete(): Promise<void> {
    return poll("all members", async () =>
      (await this.#askAll("alive")).every((count) => count === this.#ports.length),
    );
  }

  async #lastReport(event: string, subject: number): Promise<number> {
    const waiting = new Set(this.#members.toSpliced(subject, 1));
    let last = 0;
    await poll(event, async () => {
      for (const member of waiting) {
        const { [event]: at, ...others } = await member.ask<Record<string, number>>({ do: "events" });
        this.falseFailures += Object.keys(others).filter((other) => other.startsWith("failed")).length;
        if (at === undefined) continue;
        last = Math.max(last, at);
        waiting.delete(member);
      }
      return waiting.size === 0;
    });
    return last;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#members.map((member) => member[Symbol.asyncDispose]()));
    await rm(this.#folder, { recursive: true, force: true });
  }
}

async function poll(what: string, isDone: () => Promise<boolean>): Promise<void> {
  for (const began = performance.now(); performance.now() - began < waitMsMax;) {
    await sleep(500);
    if (await isDone()) return;
  }
  throw new Error(`a member has not reported "${what}" after ${waitMsMax} ms`);
}
