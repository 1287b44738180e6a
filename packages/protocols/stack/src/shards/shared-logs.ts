import type { ServiceLog } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { ServiceMachine } from "@coterie/state-machine/internal";

/** What shards need of the result of `createRaftGroups`. */
export interface Logs extends AsyncDisposable {
  readonly stored: readonly string[];
  open(
    group: string,
    options: { readonly voters: readonly NodeId[]; readonly stateMachine: ServiceMachine },
  ): Promise<ServiceLog>;
  destroy(group: string): Promise<void>;
}

/** A host can open a protocol's groups only once, so all sharded services of a stack share them. */
export class SharedLogs implements AsyncDisposable {
  readonly #host: Host;
  readonly #opened: Map<unknown, Promise<Logs>> = new Map();

  constructor(host: Host) {
    this.#host = host;
  }

  open(create: (host: Host) => Promise<Logs>): Promise<Logs> {
    if (!this.#opened.has(create)) this.#opened.set(create, (async () => create(this.#host))());
    return this.#opened.get(create)!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const logs of await Promise.allSettled(this.#opened.values()))
      if (logs.status === "fulfilled") await logs.value[Symbol.asyncDispose]();
  }
}
