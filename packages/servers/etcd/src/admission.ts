import { sleep } from "@coterie/host";
import type { Backend } from "./service/backend.ts";

const retryMs = 200;
/** These calls describe the member, and help to repair a cluster without a majority. */
const alwaysServed: ReadonlySet<string> = new Set(["Maintenance/Status", "Cluster/MemberList"]);

/** Keeps clients away from a starting member until it has caught up once. */
export class Admission implements Disposable {
  readonly #backend: Backend;
  readonly #waiting: Set<() => void> = new Set();
  #isOpen = false;
  #isDisposed = false;

  constructor(backend: Backend) {
    this.#backend = backend;
    void this.#keepTrying();
  }

  async #keepTrying(): Promise<void> {
    const { clock, failed } = this.#backend.host;
    while (!this.#isOpen && !this.#isDisposed && !failed.aborted)
      await this.#catchUp().catch(() => (this.#isDisposed ? undefined : sleep(clock, retryMs)));
  }

  async #catchUp(): Promise<void> {
    await this.#backend.catchUp();
    this.#isOpen = true;
    for (const admit of this.#waiting) admit();
    this.#waiting.clear();
  }

  /** Calls `admit` once the member has caught up. Returns a function that ends the wait. */
  whenOpen(admit: () => void): () => void {
    if (this.#isOpen) admit();
    else this.#waiting.add(admit);
    return () => this.#waiting.delete(admit);
  }

  /** Returns a promise if the call must wait. It rejects if the member does not catch up in time. */
  waitOf(path: string): Promise<void> | undefined {
    return this.#isOpen || alwaysServed.has(path) ? undefined : this.#catchUp();
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#waiting.clear();
  }
}
