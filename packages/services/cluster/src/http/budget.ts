import type { Clock } from "@coterie/host";
import type { GatewayLimits } from "@coterie/service-kit/gateway";
import { type ApiAnswer, json, Problem } from "@coterie/service-kit/http-api";

interface WithBody {
  readonly bodyBytes: number;
  readonly body: () => Promise<Uint8Array>;
}

const requestsMax = 2_048;
const bodiesBytesMax: number = 256 * 1024 * 1024;
/** The requests may be this far ahead of their rate. */
const burstMs = 1_000;

/** Bounds the HTTP requests of one token. Their connections are short, so a limit per connection would bound nothing. */
export class HttpBudget {
  readonly #clock: Clock;
  readonly #limits: GatewayLimits;
  #requests = 0;
  #bodiesBytes = 0;
  /** The time at which the requests will have used no more than their rate. */
  #paidAt = 0;

  constructor(clock: Clock, limits: GatewayLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Runs a request, or answers it with status 429. */
  async spend<Call extends WithBody>(
    call: Call,
    run: (call: Call) => Promise<ApiAnswer>,
  ): Promise<ApiAnswer> {
    const aheadMs = this.#paidAt - this.#clock.now() - burstMs;
    let bytes = call.bodyBytes;
    if (aheadMs > 0 || this.#requests >= requestsMax || this.#bodiesBytes + bytes > bodiesBytesMax) {
      const why = aheadMs > 0 ? "The token exceeds the gateway's rate." : "Too many requests are running.";
      const seconds = String(Math.max(1, Math.ceil(aheadMs / 1_000)));
      return json(
        new Problem(429, "TOO_MANY_REQUESTS", `${why} Retry in ${seconds} s.`),
        { "retry-after": seconds },
        429,
      );
    }
    this.#requests++;
    this.#bodiesBytes += bytes;
    this.#charge(1 / this.#limits.callsPerSecond);
    const body = async (): Promise<Uint8Array> => {
      const read = await call.body();
      this.#bodiesBytes += read.length - bytes;
      bytes = read.length;
      this.#charge(bytes / this.#limits.bytesPerSecond);
      return read;
    };
    try {
      const answer = await run({ ...call, body });
      this.#charge(((answer.body as { length?: number } | null)?.length ?? 0) / this.#limits.bytesPerSecond);
      return answer;
    } finally {
      this.#requests--;
      this.#bodiesBytes -= bytes;
    }
  }

  #charge(seconds: number): void {
    this.#paidAt = Math.max(this.#paidAt, this.#clock.now()) + 1_000 * seconds;
  }
}
