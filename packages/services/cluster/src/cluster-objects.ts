import { StoppedError } from "@coterie/node-kit";
import { type Definitions, drainObjects, type Objects } from "@coterie/objects";
import type { Store } from "@coterie/store";
import type { StoreNode } from "@coterie/store/internal";
import type { ClusterObjectsOptions } from "./cluster.ts";
import { ClusterOptionError } from "./errors.ts";

type Start = (store: Store, definitions: Definitions, options: ClusterObjectsOptions) => Promise<Objects>;

export const haveSameTypes = (a: Definitions, b: Definitions): boolean =>
  Object.keys({ ...a, ...b }).every((type) => a?.[type] === b?.[type]);

/** The objects of this node or client, which are started once. */
export class ClusterObjects implements AsyncDisposable {
  /** The option of the objects that are open, if it was given. */
  graceMs: number | undefined;
  readonly #start: Start;
  readonly #closing: AbortController = new AbortController();
  #runs = true;
  #opening: Promise<Objects | undefined> = Promise.resolve(undefined);

  constructor(start: Start) {
    this.#start = start;
  }

  /** Starts the objects, unless they are running. Throws `ClusterOptionError` if they run with other definitions. */
  async open<Types extends Definitions>(
    store: Store,
    definitions: Types,
    options: ClusterObjectsOptions,
  ): Promise<Objects<Types>> {
    const opening = this.#opening.then((open) => {
      if (open?.stopped.aborted === false) return open;
      this.graceMs = options.graceMs;
      this.#runs = options.runs ?? true;
      const signal = AbortSignal.any([this.#closing.signal, ...(options.signal ? [options.signal] : [])]);
      // The objects' watches and leases must outlast the program's disposal of its store.
      return this.#start((store as StoreNode).owner, definitions, { ...options, signal });
    });
    this.#opening = opening.catch(() => undefined);
    const objects = await opening;
    if (!haveSameTypes(objects.definitions, definitions))
      throw new ClusterOptionError(
        "The objects of this node run with other definitions. Pass all definitions in one call: cluster.objects({ room, order }).",
      );
    if (options.runs !== undefined && options.runs !== this.#runs)
      throw new ClusterOptionError(
        `The objects of this process were opened with runs: ${this.#runs}. Pass the same value in every call.`,
      );
    return objects as Objects<Types>;
  }

  /** Waits for running methods and steps, and starts no more. */
  async drain(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    const objects = await this.#stopOpening();
    if (objects)
      await drainObjects(objects, { signal, timeoutMs: Math.min(timeoutMs, this.graceMs ?? timeoutMs) });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await (await this.#stopOpening())?.[Symbol.asyncDispose]();
  }

  #stopOpening(): Promise<Objects | undefined> {
    this.#closing.abort(new StoppedError("The cluster node was closed."));
    return this.#opening;
  }
}
