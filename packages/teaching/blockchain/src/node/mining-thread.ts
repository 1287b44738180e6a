import { parentPort, receiveMessageOnPort } from "node:worker_threads";
import { NonceSearch } from "../core/nonce-search.ts";
import type { FoundNonce, Job } from "./thread-miner.ts";

/** Number of hashes between checks for a new job. This number of hashes takes a few milliseconds. */
const hashesPerCheck = 2_000;

const port = parentPort!;

port.on("message", (first: Job) => {
  let job = first;
  let nonces = new NonceSearch(job.header, job.from);
  for (;;) {
    const nonce = nonces.try(hashesPerCheck);
    if (nonce !== undefined) {
      port.postMessage({ number: job.number, nonce } satisfies FoundNonce);
      return;
    }
    const next = receiveMessageOnPort(port)?.message as Job | undefined;
    if (!next) continue;
    job = next;
    nonces = new NonceSearch(job.header, job.from);
  }
});
