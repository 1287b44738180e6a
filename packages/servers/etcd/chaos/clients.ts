import { setTimeout as sleep } from "node:timers/promises";
import { createRecorder, type History } from "@coterie/checker";
import type { Random } from "@coterie/host";
import { NoopPolicy } from "cockatiel";
import { Etcd3, type IKeyValue } from "etcd3";

export type Step = readonly ["r", string, readonly number[]] | readonly ["append", string, number];

/** Number of keys in use, and after how many appends they are replaced, so that lists stay short. */
const keysAtOnce = 4;
const appendsOfKeys = 200;
const prefix = "lists/";

/**
 * etcd3 with its defaults, except that it does not retry calls with an unknown outcome. The deadline applies to watches too, so
 * they break and resume again and again.
 */
export function connect(port: number): Etcd3 {
  const once = { global: new NoopPolicy(), host: () => new NoopPolicy() };
  return new Etcd3({
    hosts: `http://127.0.0.1:${port}`,
    faultHandling: once,
    defaultCallOptions: () => ({ deadline: Date.now() + 5_000 }),
  });
}

const listOf = (found: IKeyValue | undefined): number[] =>
  found ? (JSON.parse(found.value.toString()) as number[]) : [];

/** Clients that read and append to lists, several in one transaction, and record what they saw. */
export class Clients {
  readonly #recorder = createRecorder<readonly Step[], readonly Step[]>();
  readonly #random: Random;
  #appended = 0;
  isOver = false;
  readonly counts: Record<"ok" | "lost" | "unknown", number> = { ok: 0, lost: 0, unknown: 0 };

  constructor(random: Random) {
    this.#random = random;
  }

  history(): History<readonly Step[], readonly Step[]> {
    return this.#recorder.history();
  }

  async run(name: string, etcd: Etcd3): Promise<void> {
    for (let turn = 0; !this.isOver; turn++) {
      const generation = Math.floor(this.#appended / appendsOfKeys);
      const keys = [0, 1].map(() => `${generation}-${this.#random.between(0, keysAtOnce - 1)}`);
      const steps = [...new Set(keys)].flatMap((key): Step[] =>
        this.#random.float() < 0.5
          ? [["r", key, []]]
          : [
              ["r", key, []],
              ["append", key, ++this.#appended],
            ],
      );
      // After a call with an unknown outcome, the history needs a new client name.
      if (!(await this.#transact(`${name}-${turn}`, etcd, steps))) await sleep(100);
    }
  }

  /** Reads the lists, then appends if they have not changed. Returns whether the outcome is known. */
  async #transact(client: string, etcd: Etcd3, steps: readonly Step[]): Promise<boolean> {
    const call = this.#recorder.invoke(client, performance.now(), steps);
    let isSent = false;
    try {
      for (;;) {
        const keys = [...new Set(steps.map(([, key]) => key))];
        const read = await Promise.all(keys.map((key) => etcd.get(prefix + key).exec()));
        const found = new Map(keys.map((key, i) => [key, read[i]!.kvs[0]]));
        const puts = steps.flatMap(([kind, key, value]) =>
          kind === "append"
            ? [etcd.put(prefix + key).value(JSON.stringify([...listOf(found.get(key)), value]))]
            : [],
        );
        const [first, ...others] = keys.map(
          (key) => [prefix + key, "Mod", "==", found.get(key)?.mod_revision ?? 0] as const,
        );
        isSent = true;
        let commit = etcd.if(...first!);
        for (const other of others) commit = commit.and(...other);
        const { succeeded } = await commit.then(...puts).commit();
        isSent = false;
        if (!succeeded) continue;
        const seen = steps.map(
          (step): Step => (step[0] === "r" ? ["r", step[1], listOf(found.get(step[1]))] : step),
        );
        call.ok(performance.now(), seen);
        this.counts.ok++;
        return true;
      }
    } catch {
      if (isSent) call.unknown(performance.now());
      else call.failed(performance.now());
      this.counts[isSent ? "unknown" : "lost"]++;
      return false;
    }
  }
}

/** The events of a watch from the first revision on. */
export async function follow(
  etcd: Etcd3,
): Promise<{ readonly told: readonly string[]; stop(): Promise<void> }> {
  const told: string[] = [];
  const watcher = await etcd.watch().prefix(prefix).startRevision("2").create();
  watcher.on("data", ({ events }) => {
    for (const { kv } of events) told.push(`${kv.mod_revision} ${kv.key} ${kv.value}`);
  });
  return { told, stop: () => watcher.cancel() };
}
