import { type Host, StoppedError } from "@coterie/host";
import { createObjects, type Definitions, drainObjects, type Objects } from "@coterie/objects";
import type { Store } from "@coterie/store";
import type { ClusterObjectsOptions } from "../cluster.ts";
import { ClusterOptionError } from "../errors.ts";

/** The objects of this node, which are started once. */
export class ClusterObjects implements AsyncDisposable {
  /** The option of the objects that are open, if it was given. */
  graceMs: number | undefined;
  readonly #host: Host;
  readonly #closing: AbortController = new AbortController();
  #opening: Promise<Objects | undefined> = Promise.resolve(undefined);

  constructor(host: Host) {
    this.#host = host;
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
      const signal = AbortSignal.any([this.#closing.signal, ...(options.signal ? [options.signal] : [])]);
      return createObjects<Definitions>(this.#host, store, definitions, { ...options, signal });
    });
    this.#opening = opening.catch(() => undefined);
    const objects = await opening;
    const types = Object.keys({ ...objects.definitions, ...definitions });
    if (types.some((type) => objects.definitions[type] !== definitions?.[type]))
      throw new ClusterOptionError(
        "The objects of this node run with other definitions. Pass all definitions in one call: cluster.objects({ room, order }).",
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
