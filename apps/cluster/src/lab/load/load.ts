import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  checkLinearizable,
  drawLinearizability,
  type History,
  type KvInput,
  type KvOutput,
  kv,
} from "@coterie/checker";
import { seededRandom } from "@coterie/host";
import { StoreClient } from "@coterie/server/internal";
import { type LoadView, loadPrefix } from "../view/view.ts";
import { type Clients, keys, startClients } from "./clients.ts";
import { Samples } from "./samples.ts";

const clientsCount = 8;
/** The pause between two calls of a client, which leaves processor time for the other processes on the machine. */
const pauseMs = 10;
/** The length of a round. Each round has its own keys, and its history is discarded after the last check. */
const roundMs = 10_000;
const checkEveryMs = 1_000;

type Verdict = NonNullable<LoadView["verdict"]>;

interface Round {
  readonly prefix: string;
  readonly clients: Clients;
  checked: number;
}

/** Runs clients that write and read until they are switched off. Checks their history for linearizability in the meantime. */
export class Load implements AsyncDisposable {
  readonly #urls: () => readonly string[];
  readonly #directory: string;
  readonly #rounds = new Set<Round>();
  #samples: Samples | undefined;
  #running: Promise<void> | undefined;
  #switch = new AbortController();
  #calls = 0;
  #unknown = 0;
  #verdict: Verdict | undefined;
  #proof: string | undefined;

  /** `urls` returns the addresses of the present members. The diagram of a violation is written to `directory`. */
  constructor(urls: () => readonly string[], directory: string) {
    this.#urls = urls;
    this.#directory = directory;
  }

  get view(): LoadView {
    let [calls, unknown] = [this.#calls, this.#unknown];
    for (const { checked, clients } of this.#rounds) {
      calls += checked;
      unknown += clients.counts.unknown;
    }
    return {
      isOn: this.#running !== undefined,
      calls,
      unknown,
      verdict: this.#verdict,
      proof: this.#proof,
      samples: this.#samples?.all ?? [],
    };
  }

  on(): void {
    if (this.#running) return;
    [this.#calls, this.#unknown, this.#verdict, this.#proof] = [0, 0, undefined, undefined];
    this.#samples = new Samples();
    this.#switch = new AbortController();
    this.#running = this.#run(this.#switch.signal);
  }

  /** Resolves once the last calls have completed and have been checked. */
  async off(): Promise<void> {
    this.#switch.abort();
    await this.#running;
    this.#running = undefined;
    // The samples stay, so that the page still shows its charts next to the verdict.
    this.#samples?.[Symbol.dispose]();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const name = Date.now().toString(36);
    const closing: Promise<void>[] = [];
    for (let number = 1; !signal.aborted; number++) {
      const round = this.#open(`${loadPrefix}${name}-${number}/`);
      for (let left = roundMs; left > 0 && !signal.aborted; left -= checkEveryMs) {
        await sleep(checkEveryMs, undefined, { signal }).catch(() => {});
        for (const open of this.#rounds) await this.#check(open, open.clients.history());
      }
      closing.push(this.#close(round));
    }
    await Promise.all(closing);
  }

  #open(prefix: string): Round {
    const onAnswer = (tookMs: number): void => this.#samples?.add(tookMs);
    const options = { prefix, stays: true, pauseMs, onAnswer };
    const round = {
      prefix,
      clients: startClients(this.#urls(), clientsCount, seededRandom(prefix), options),
      checked: 0,
    };
    this.#rounds.add(round);
    return round;
  }

  async #close(round: Round): Promise<void> {
    await this.#check(round, await round.clients.stop());
    this.#rounds.delete(round);
    this.#calls += round.checked;
    this.#unknown += round.clients.counts.unknown;
    const client = new StoreClient(this.#urls(), { repeatWrites: true });
    // If a key cannot be removed, it stays in the store. It has only a few bytes.
    await Promise.all(keys.map((key) => client.remove(round.prefix + key).catch(() => {})));
  }

  async #check(round: Round, history: History<KvInput, KvOutput>): Promise<void> {
    const answered = history.filter(({ outcome }) => outcome === "ok");
    // A history without reads is always linearizable.
    if (!answered.some(({ input }) => input.op === "get")) return;
    const report = checkLinearizable(history, kv);
    round.checked = answered.length;
    if (this.#verdict !== "illegal") this.#verdict = report.verdict;
    if (report.verdict !== "illegal" || this.#proof !== undefined) return;
    this.#proof = join(this.#directory, "violation.html");
    await writeFile(this.#proof, drawLinearizability(history, kv, report));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.off();
  }
}
