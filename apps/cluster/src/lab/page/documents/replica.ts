import { createDocument, documentSource, type SyncSource } from "@coterie/crdt";
import { decodeExchanged, encodeExchanged, limits, type SharedTexts, texts } from "./shared-texts.ts";

const waitMs = 10_000;
const pauseMs = 1_000;

/** This page's replica of the shared texts. It can always be edited, and synchronises with a node whenever one is reachable. */
export class Replica {
  readonly document: SharedTexts = createDocument(texts, limits);
  /** The error message of the last exchange; empty if the exchange succeeded. */
  trouble = "";
  readonly #source: SyncSource = documentSource(this.document);
  readonly #changed: () => void;
  #through: string;
  /** The last known version of the node's replica. */
  #theirs: Uint8Array | undefined;
  #waiting = new AbortController();

  /** `through` is the route's path, such as `documents`. `changed` is called when `isSent` or `trouble` may have changed. */
  constructor(through: string, changed: () => void) {
    this.#through = through;
    this.#changed = changed;
    this.document.onChange(({ origin }) => {
      // Aborts the pending long poll on a local edit, so that the edit is sent at once.
      if (origin === "local") this.#waiting.abort();
    });
    document.addEventListener("visibilitychange", () => this.#waiting.abort());
    void this.#run();
  }

  /** Whether the node has all local edits. */
  get isSent(): boolean {
    return this.#theirs !== undefined && this.#source.since(this.#theirs) === undefined;
  }

  /** Synchronises through another node from now on. */
  set through(path: string) {
    this.#through = path;
    this.#theirs = undefined;
    this.#waiting.abort();
  }

  async #run(): Promise<void> {
    for (;;) {
      const waiting = new AbortController();
      this.#waiting = waiting;
      const { signal } = waiting;
      // The server responds within `waitMs`. If there is no response after twice this time, the connection must be broken.
      const timer = setTimeout(() => waiting.abort(), 2 * waitMs);
      const path = this.#through;
      try {
        await this.#exchange(path, signal);
        this.trouble = "";
      } catch (error) {
        if (!signal.aborted) {
          // `fetch` throws these two classes, with messages that differ between browsers.
          const isSilent = error instanceof TypeError || error instanceof DOMException;
          this.trouble = isSilent ? "The server does not answer." : (error as Error).message;
          await new Promise((resolve) => setTimeout(resolve, pauseMs));
        }
      }
      clearTimeout(timer);
      this.#changed();
    }
  }

  async #exchange(path: string, signal: AbortSignal): Promise<void> {
    const update = this.#theirs && this.#source.since(this.#theirs);
    // A hidden page does not poll, because browsers limit the total number of connections of all pages.
    if (document.hidden && update === undefined) return await becomesVisible();
    // After an error, only a prompt answer shows that the node is back.
    const patient = this.#theirs !== undefined && update === undefined && this.trouble === "";
    const answer = await fetch(`${path}?waitMs=${patient ? waitMs : 0}`, {
      method: "PUT",
      body: encodeExchanged({ version: this.#source.version(), update }),
      // Further edits must not abort a request that contains edits.
      signal: patient ? signal : AbortSignal.timeout(waitMs),
    });
    if (answer.headers.get("content-type")?.startsWith("application/json")) {
      const { away, error } = (await answer.json()) as { away?: string; error?: { message: string } };
      throw new Error(away ?? error?.message);
    }
    const given = decodeExchanged(new Uint8Array(await answer.arrayBuffer()));
    if (path !== this.#through) return;
    this.#theirs = given.version;
    if (given.update !== undefined) this.#source.apply(given.update);
  }
}

function becomesVisible(): Promise<void> {
  return new Promise((resolve) =>
    document.addEventListener("visibilitychange", () => resolve(), { once: true }),
  );
}
