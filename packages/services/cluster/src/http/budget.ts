import { sleep } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import type { GatewayLimits } from "@coterie/service-kit/internal/gateway";
import { type ApiAnswer, json, Problem } from "@coterie/service-kit/internal/http-api";
import type { MemoryShare } from "@coterie/service-kit/internal/remote";
import type { HttpCall } from "./exchange.ts";

const requestsMax = 2_048;
/** A request waits this long for memory. Meanwhile, its body stays with the sender. */
const patienceMs = 2_000;
const recheckMs = 50;
/** The requests may be this far ahead of their rate. */
const burstMs = 1_000;

/** About the memory of a request. In a string, each byte of the body may take two. */
const costOfRequest = (bodyBytes: number): number => 8_192 + 2 * bodyBytes;

const [quote, backslash, comma, brace, bracket] = new TextEncoder().encode('"\\,{[');

/** About the memory that the values of a JSON text take besides their content. For `[{},{}]`, that is many times the text. */
function costOfValues(text: Uint8Array): number {
  let [cost, isQuoted] = [0, false];
  for (let at = 0; at < text.length; at++) {
    const byte = text[at];
    if (byte === backslash) at++;
    else if (byte === quote) isQuoted = !isQuoted;
    else if (!isQuoted && byte === comma) cost += 24;
    else if (!isQuoted && (byte === brace || byte === bracket)) cost += 64;
  }
  return cost;
}

const tooMany = (why: string, seconds = 1): Problem =>
  new Problem(429, "TOO_MANY_REQUESTS", `${why} Retry in ${seconds} s.`);
const lackOfMemory = (): Problem => tooMany("The running requests take too much memory.");
const refusal = (problem: Problem, seconds = 1): ApiAnswer =>
  json(problem, { "retry-after": String(seconds) }, 429);

/** Bounds the HTTP requests of one token. Their connections are short, so a limit per connection would bound nothing. */
export class HttpBudget {
  readonly #clock: Clock;
  readonly #limits: GatewayLimits;
  readonly #memory: MemoryShare;
  #requests = 0;
  /** The time at which the requests will have used no more than their rate. */
  #paidAt = 0;

  constructor(clock: Clock, limits: GatewayLimits, memory: MemoryShare) {
    this.#memory = memory;
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Runs a request, or answers it with status 429. `readBytes` is the size of the stored values that it may decode. */
  async spend(
    call: HttpCall,
    run: (call: HttpCall) => Promise<ApiAnswer>,
    readBytes = 0,
  ): Promise<ApiAnswer> {
    const seconds = Math.ceil((this.#paidAt - this.#clock.now() - burstMs) / 1_000);
    if (seconds > 0) return refusal(tooMany("The token exceeds the gateway's rate.", seconds), seconds);
    if (this.#requests >= requestsMax) return refusal(tooMany("Too many requests are running."));
    this.#requests++;
    this.#charge(1 / this.#limits.callsPerSecond);
    let held = 0;
    const hold = (bytes: number): boolean => {
      this.#memory.add(-held);
      held = bytes <= held || this.#memory.hasRoom(bytes) ? bytes : 0;
      this.#memory.add(held);
      return held === bytes;
    };
    const body = async (): Promise<Uint8Array> => {
      const read = await call.body();
      this.#charge(read.length / this.#limits.bytesPerSecond);
      const values = call.target.startsWith("/kv/") ? 0 : costOfValues(read);
      if (!hold(costOfRequest(read.length) + values)) throw lackOfMemory();
      return read;
    };
    try {
      const giveUpAt = this.#clock.now() + patienceMs;
      while (!hold(costOfRequest(call.bodyBytes + readBytes))) {
        if (this.#clock.now() >= giveUpAt) throw lackOfMemory();
        await sleep(this.#clock, recheckMs, call.signal);
      }
      const answer = await run({ ...call, body });
      this.#charge(((answer.body as { length?: number } | null)?.length ?? 0) / this.#limits.bytesPerSecond);
      return answer;
    } catch (error) {
      if (error instanceof Problem && error.status === 429) return refusal(error);
      throw error;
    } finally {
      this.#requests--;
      hold(0);
    }
  }

  #charge(seconds: number): void {
    this.#paidAt = Math.max(this.#paidAt, this.#clock.now()) + 1_000 * seconds;
  }
}
