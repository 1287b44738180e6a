import { Worker } from "node:worker_threads";
import { OptionError } from "@coterie/options";
import { isHash } from "../core/headers/hash.ts";
import type { Header } from "../core/headers/header.ts";
import { type PublicOwner, refuseSecret } from "./keys.ts";
import type { Miner } from "./miner.ts";

/** A message to a mining thread. */
export interface Job {
  readonly number: number;
  readonly header: Header;
  readonly from: number;
}

/** A message from a mining thread. */
export interface FoundNonce {
  readonly number: number;
  readonly nonce: number;
}

const threadsMax = 256;
const nonces: number = 2 ** 32;

/** The thread's module in the same folder, with the same extension: `.ts` in the sources and `.js` in the build. */
const code: URL = new URL(import.meta.url.replace(/thread-miner(?=\.\w+$)/, "mining-thread"));

/** Mines on worker threads. Each thread keeps one core busy. Throws `OptionError`. */
export function threadMiner(owner: PublicOwner, { threads = 1 }: { readonly threads?: number } = {}): Miner {
  refuseSecret(owner);
  if (!isHash(owner))
    throw new OptionError("The first argument must be the `owner` of a key, with 64 hexadecimal digits.");
  if (!Number.isSafeInteger(threads) || threads < 1 || threads > threadsMax)
    throw new OptionError(`threads must be an integer from 1 to ${threadsMax}, not ${threads}.`);
  return {
    owner,
    open(host) {
      const random = host.random.fork("blockchain/miner");
      let number = 0;
      let current: { readonly header: Header; readonly found: (header: Header) => void } | undefined;
      const workers = Array.from({ length: threads }, () => {
        const worker = new Worker(code, { execArgv: [] });
        worker.on("message", (find: FoundNonce) => {
          if (find.number !== number || !current) return;
          const { header, found } = current;
          current = undefined;
          found({ ...header, nonce: find.nonce });
        });
        worker.on("error", (error) => host.fail(error as Error));
        // The process may exit while a thread is mining.
        worker.unref();
        return worker;
      });
      return {
        search(header, found) {
          number++;
          current = { header, found };
          // Each thread starts at a different nonce, so that neither threads nor nodes with the same owner repeat work.
          const from = random.uint32();
          for (const [i, worker] of workers.entries()) {
            const start = (from + Math.floor((i * nonces) / threads)) % nonces;
            worker.postMessage({ number, header, from: start } satisfies Job);
          }
        },
        async [Symbol.asyncDispose]() {
          await Promise.all(workers.map((worker) => worker.terminate()));
        },
      };
    },
  };
}
