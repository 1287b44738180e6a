import { sleep } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import type { Backend } from "./service/backend.ts";

const retryMs = 200;
const warnMs = 10_000;
/** These calls describe the member, and help to repair a cluster without a majority. */
const alwaysServed: ReadonlySet<string> = new Set(["Maintenance/Status", "Cluster/MemberList"]);

/** Keeps clients away from a starting member until it has caught up once. */
export class Admission implements Disposable {
  readonly #backend: Backend;
  readonly #waiting: Set<() => void> = new Set();
  readonly #cancelWarning: Cancel;
  #isOpen = false;
  #isDisposed = false;

  constructor(backend: Backend) {
    this.#backend = backend;
    const { host } = backend;
    this.#cancelWarning = host.clock.wake(host.clock.now() + warnMs, () =>
      host.warn(
        "This member answers no gRPC calls, such as those of etcdctl, until it has caught up. Check that it can reach a majority of the members. /readyz and POST /v3/maintenance/status show its state.",
      ),
    );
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
    this.#cancelWarning();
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
    this.#cancelWarning();
    this.#waiting.clear();
  }
}
