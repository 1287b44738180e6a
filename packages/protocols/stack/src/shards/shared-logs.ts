import type { ServiceLog } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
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

/** A host has one journal for many groups, so all sharded services of a stack share it. */
export class SharedLogs implements AsyncDisposable {
  readonly #host: Host;
  #create: ((host: Host) => Promise<Logs>) | undefined;
  #opened: Promise<Logs> | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Throws `OptionError` if another service has chosen another function. */
  choose(create: (host: Host) => Promise<Logs>): void {
    this.#create ??= create;
    if (create !== this.#create)
      throw new OptionError(
        "All shards of a stack share one journal. Pass the same function as log to each call of part.shards.",
      );
  }

  async open(): Promise<Logs> {
    this.#opened ??= this.#create!(this.#host);
    return this.#opened;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const [logs] = await Promise.allSettled([this.#opened]);
    if (logs.status === "fulfilled") await logs.value?.[Symbol.asyncDispose]();
  }
}
