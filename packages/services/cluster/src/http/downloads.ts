import type { Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { type ApiAnswer, isStream, Problem } from "@coterie/service-kit/internal/http-api";
import { type HttpHead, nextPartHeader } from "./exchange.ts";

interface Download {
  readonly chunks: AsyncIterator<Uint8Array>;
  /** Names the client and the token that have begun it. */
  readonly owner: string;
  cancelTimer?: Cancel;
}

const mark = "download ";
const downloadsMax = 16;
/** The node does not learn that a reader has gone. */
const idleMs = 60_000;

/** A client that passes on requests cannot receive a stream, such as a backup. So it fetches one chunk after another. */
export class Downloads {
  readonly #host: Host;
  readonly #open: Map<string, Download> = new Map();

  constructor(host: Host, closed: AbortSignal) {
    this.#host = host;
    closed.addEventListener("abort", () => {
      for (const id of this.#open.keys()) this.#end(id);
    });
  }

  /** Continues a download, or else calls `answer`. Throws `Problem`, and the stream's errors. */
  async serve({ headers }: HttpHead, owner: string, answer: () => Promise<ApiAnswer>): Promise<ApiAnswer> {
    const known = headers[nextPartHeader];
    if (known?.startsWith(mark)) return this.#next(known, owner);
    const whole = await answer();
    if (!isStream(whole.body)) return whole;
    const id = this.#newId();
    this.#open.set(id, { chunks: whole.body[Symbol.asyncIterator](), owner });
    if (this.#open.size > downloadsMax) {
      this.#end(id);
      throw new Problem(429, "TOO_MANY_REQUESTS", "Too many downloads are running. Try again later.");
    }
    const first = await this.#next(id, owner);
    return { ...first, headers: { ...whole.headers, ...first.headers } };
  }

  async #next(asked: string, owner: string): Promise<ApiAnswer> {
    const download = this.#open.get(asked);
    if (download === undefined || download.owner !== owner)
      throw new Problem(503, "STORE_UNAVAILABLE", "The download has broken off. Begin it again.");
    // Each chunk has its own id, so that a repeated request fails instead of skipping a chunk.
    const id = this.#newId();
    this.#open.delete(asked);
    this.#open.set(id, download);
    const { clock } = this.#host;
    download.cancelTimer?.();
    download.cancelTimer = clock.wake(clock.now() + idleMs, () => this.#end(id));
    const { done, value } = await download.chunks.next();
    if (!done) return { status: 200, headers: { [nextPartHeader]: id }, body: value };
    this.#end(id);
    return { status: 200, headers: {}, body: "" };
  }

  #newId(): string {
    const { random } = this.#host;
    return `${mark}${random.uint32()}-${random.uint32()}`;
  }

  #end(id: string): void {
    const download = this.#open.get(id);
    this.#open.delete(id);
    download?.cancelTimer?.();
    download?.chunks.return?.().catch(() => {});
  }
}
