// Copies the accounts of 1.x into the branches, and then opens the branches. Nothing changes the old stores any more. So every
// first voter sends the same data, and can continue after another one's crash. An open branch refuses further imports.
import type { Participant, TransactionId } from "@coterie/commit";
import { type Host, type NodeId, sleep, type Wait } from "@coterie/host";
import { RefusedError } from "@coterie/state-machine";
import { createRpc, jsonCodec, type Method, type Rpc } from "@coterie/transport";
import type { OpenLog } from "../../../node/consensus.ts";
import type { Branch } from "../branch.ts";
import { hasStore, importsOf, type LegacyStore, openStore } from "./stores.ts";

export interface ImportOptions {
  readonly branches: ReadonlyMap<string, Branch>;
  readonly voters: readonly NodeId[];
  readonly log: OpenLog;
}

/** The coordinators' log. Asked for an id, it counts only that transaction. */
interface Decisions {
  read(id: TransactionId, wait: Wait): Promise<{ readonly commits: number }>;
}

const hasStores: Method<null, boolean> = {
  name: "coterie.Bank/HasStores",
  request: jsonCodec(),
  response: jsonCodec(),
};
const retryMs = 250;
const askMs = 1_000;

/** Confirms the commits that an old coordinator's log still lists for a store. The import carries them out. */
function retired(name: string): Participant {
  const refuse = (): Promise<never> => Promise.reject(new Error(`The store ${name} is retired.`));
  const ignore = async (): Promise<void> => {};
  return {
    name,
    session: refuse,
    recover: async () => [],
    perform: refuse,
    prepare: refuse,
    commit: ignore,
    abort: ignore,
  };
}

export class LegacyImport {
  /** For the coordinator. */
  readonly participants: readonly Participant[];
  readonly #host: Host;
  readonly #options: ImportOptions;
  readonly #stores: Map<string, LegacyStore> = new Map();
  readonly #done: PromiseWithResolvers<void> = Promise.withResolvers();
  #decisions: Decisions | undefined;

  static async find(host: Host, options: ImportOptions): Promise<LegacyImport> {
    const names = [...options.branches.keys()];
    const found = await Promise.all(names.map((name) => hasStore(host, name)));
    return new LegacyImport(host, options, found.includes(true) ? names.map(retired) : []);
  }

  private constructor(host: Host, options: ImportOptions, participants: readonly Participant[]) {
    this.#host = host;
    this.#options = options;
    this.participants = participants;
  }

  /** Resolves once all branches are open. */
  get done(): Promise<void> {
    return this.#done.promise;
  }

  /** Takes note of the log of decisions, which 1.x has used too, and returns it. */
  withDecisions<Log extends object>(log: Log): Log {
    this.#decisions = log as Decisions;
    return log;
  }

  /** Runs until all branches are open, or the result is closed. */
  start(): AsyncDisposable {
    const rpc = createRpc(this.#host, { channel: "bank-import" });
    rpc.serve(hasStores, () => this.participants.length > 0);
    const stopping = new AbortController();
    const running = this.#run(rpc, stopping.signal);
    return {
      async [Symbol.asyncDispose]() {
        stopping.abort();
        await running;
        rpc[Symbol.dispose]();
      },
    };
  }

  async #run(rpc: Rpc, signal: AbortSignal): Promise<void> {
    let reported: string | undefined;
    const report = (error: Error): false => {
      // Other nodes may start much later.
      if (signal.aborted || error.name.endsWith("TimeoutError") || error.message === reported) return false;
      reported = error.message;
      this.#host.warn(`The bank is not open yet: ${reported}`);
      return false;
    };
    while (!signal.aborted && !(await this.#attempt(rpc, { signal }).catch(report)))
      await sleep(this.#host.clock, retryMs, signal).catch(() => {});
    if (!signal.aborted) this.#done.resolve();
    await Promise.allSettled(Array.from(this.#stores.values(), (store) => store[Symbol.asyncDispose]()));
  }

  /** Resolves with whether all branches are open. */
  async #attempt(rpc: Rpc, wait: Wait): Promise<boolean> {
    const { branches, voters, log } = this.#options;
    const closed: [string, Branch][] = [];
    for (const [name, branch] of branches)
      if (!(await branch.read({ account: "", transfers: [] }, wait)).isOpen) closed.push([name, branch]);
    if (closed.length === 0) return true;
    if (!voters.includes(this.#host.id)) return false;
    const exists =
      this.participants.length > 0 || this.#stores.size > 0 || (await this.#askVoters(rpc, wait));
    if (exists === undefined) return false;
    // A voter without the stores opens them too, because they may need it for their majority.
    for (const name of exists ? branches.keys() : [])
      if (!this.#stores.has(name)) this.#stores.set(name, await openStore(this.#host, name, log, voters));
    for (const [name, branch] of closed) {
      if (exists) await this.#copy(this.#stores.get(name)!, branch, wait);
      await branch.propose({ op: "open" }, wait);
    }
    return true;
  }

  /** Whether the old stores exist. A transfer is on a majority of the voters, so a majority can rule that out. */
  async #askVoters(rpc: Rpc, wait: Wait): Promise<boolean | undefined> {
    const { voters } = this.#options;
    const answers = await Promise.all(
      voters.map((id) => rpc.call(id, hasStores, null, { ...wait, timeoutMs: askMs }).catch(() => undefined)),
    );
    if (answers.includes(true)) return true;
    return 2 * answers.filter((answer) => answer === false).length > voters.length ? false : undefined;
  }

  async #copy(store: LegacyStore, branch: Branch, wait: Wait): Promise<void> {
    const { entries, prepared } = await store.read(null, wait);
    const values = new Map(entries);
    // Only a transaction's own process can decide to commit it. So one without that decision is aborted.
    for (const [id, writes] of prepared)
      if ((await this.#decisions!.read(id, wait)).commits > 0)
        for (const [key, text] of writes) values.set(key, text);
    try {
      for (const command of importsOf(values)) await branch.propose(command, wait);
    } catch (error) {
      // Another node has finished this branch.
      if (!(error instanceof RefusedError)) throw error;
    }
  }
}
