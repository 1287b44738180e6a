import { describeError, messagesOf, type StoppedError, withoutContext } from "@coterie/node-kit";
import { type HandlerCall, runHandler } from "@coterie/node-kit/internal";
import type { ObjectKeys } from "../../core/keys.ts";
import type { ObjectContext } from "../../definition.ts";
import type { Parts } from "../parts.ts";

export type Work = Parameters<ObjectContext["background"]>[0];

/** The background work of one object on this node. */
export class BackgroundWork {
  readonly #parts: Parts;
  readonly #keys: ObjectKeys;
  readonly #onEnd: () => void;
  readonly #running: Set<AbortController> = new Set();

  constructor(parts: Parts, keys: ObjectKeys, onEnd: () => void) {
    this.#parts = parts;
    this.#keys = keys;
    this.#onEnd = onEnd;
  }

  get size(): number {
    return this.#running.size;
  }

  async start(work: Work): Promise<void> {
    const { host, types, objects, counters, warn } = this.#parts;
    const { type, name } = this.#keys;
    const controller = new AbortController();
    this.#running.add(controller);
    counters.works++;
    // A run's background work is Coterie's own, except for its steps.
    const describe = (): HandlerCall | undefined =>
      types.get(type)?.workflow ? undefined : { kind: "background", name: type, id: name };
    try {
      await runHandler(host, { describe }, () => work(controller.signal, objects));
    } catch (error) {
      if (!controller.signal.aborted) {
        counters.work_failures++;
        warn(
          `work of ${type}`,
          `Background work of ${type}/${name} failed: ${messagesOf(describeError(error))}`,
        );
      }
    }
    if (this.#running.delete(controller)) this.#onEnd();
  }

  abort(reason: StoppedError): void {
    const running = [...this.#running];
    this.#running.clear();
    for (const work of running) withoutContext(() => work.abort(reason));
    if (running.length > 0) this.#onEnd();
  }
}
