import { setTimeout as sleep } from "node:timers/promises";
import { createRecorder, type History, type KvInput, type KvOutput } from "@coterie/checker";
import type { Random } from "@coterie/host";
import { RequestRefusedError, StoreClient } from "@coterie/server/internal";

export interface Clients {
  readonly counts: { ok: number; failed: number; unknown: number };
  /** The history of all clients so far. */
  history(): History<KvInput, KvOutput>;
  /** Stops the clients, and resolves with their complete history. */
  stop(): Promise<History<KvInput, KvOutput>>;
}

export interface ClientsOptions {
  /** The prefix of the keys. Default: none. */
  readonly prefix?: string;
  /** Whether a client uses the same node until the node fails. Default: false, which selects a random node for each call. */
  readonly stays?: boolean;
  /** Pause between two calls of a client. Default: 0. */
  readonly pauseMs?: number;
  /** Called for every completed call with its duration. */
  readonly onAnswer?: (tookMs: number) => void;
}

export const keys: readonly string[] = ["a", "b", "c", "d", "e"];

/** The time limit of one call. */
const timeoutMs = 3_000;

/**
 * Starts clients that put and get a few keys, one call at a time each, and record a history. After a call with an unknown
 * outcome, the client gets a new name in the history, because the call may still take effect.
 */
export function startClients(
  urls: readonly string[],
  count: number,
  random: Random,
  options: ClientsOptions = {},
): Clients {
  const { prefix = "", stays = false, pauseMs = 0, onAnswer } = options;
  const recorder = createRecorder<KvInput, KvOutput>();
  const counts = { ok: 0, failed: 0, unknown: 0 };
  let stopped = false;
  let value = 0;

  const perform = async (client: StoreClient, input: KvInput): Promise<KvOutput> => {
    const key = String(input.key);
    if (input.op === "put") await client.put(key, String(input.value));
    if (input.op !== "get") return null;
    const found = await client.get(key);
    return found ? Number(Buffer.from(found.value).toString()) : null;
  };
  // Every written value is unique, so that the checker can use an algorithm with O(n log n).
  const draw = (): KvInput => {
    const key = prefix + keys[random.between(0, keys.length - 1)]!;
    return random.float() < 0.5 ? { op: "get", key } : { op: "put", key, value: ++value };
  };
  const run = async (number: number): Promise<void> => {
    const own = new StoreClient(urls, { first: number, timeoutMs });
    for (let name = 0; !stopped;) {
      const input = draw();
      const client = stays
        ? own
        : new StoreClient([urls[random.between(0, urls.length - 1)]!], { timeoutMs });
      const began = performance.now();
      const call = recorder.invoke(`${number}.${name}`, began, input);
      try {
        const output = await perform(client, input);
        const ended = performance.now();
        call.ok(ended, output);
        counts.ok++;
        onAnswer?.(ended - began);
      } catch (error) {
        if (error instanceof RequestRefusedError) throw error;
        if (input.op === "get") {
          call.failed(performance.now());
          counts.failed++;
        } else {
          call.unknown(performance.now());
          counts.unknown++;
          name++;
        }
      }
      if (pauseMs > 0) await sleep(pauseMs);
    }
  };
  const running = Promise.all(Array.from({ length: count }, (_, i) => run(i)));
  // Prevents an unhandled rejection. `stop` reports the error.
  running.catch(() => {});
  return {
    counts,
    history: () => recorder.history(),
    async stop() {
      stopped = true;
      await running;
      return recorder.history();
    },
  };
}
