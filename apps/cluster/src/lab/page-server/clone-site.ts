import { existsSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { Problem } from "@coterie/service-kit/internal/http-api";

/** The demo cannot import this program: it is not published, and its playground imports the demo's drawings. */
const program = join(import.meta.dirname, "../../../../docs/src/on-request/worker.ts");

/** Whether the demo runs in a clone of the repository. An installation has neither the playground nor the guides. */
export const isClone: boolean = existsSync(program);

type Body = Uint8Array | string | undefined;

interface Answer {
  readonly path: string;
  readonly body?: Body;
  readonly error?: string;
}

/**
 * The manual and the playground of a clone. A thread builds their files, so that this process keeps serving the cluster. The
 * thread starts at the first request.
 */
export class CloneSite implements AsyncDisposable {
  readonly #program: string;
  readonly #waiting = new Map<string, PromiseWithResolvers<Body>>();
  #worker: Worker | undefined;

  constructor(file: string = program) {
    this.#program = file;
  }

  /** The file at a path below `/docs/`, or undefined if there is none. */
  read(path: string): Promise<Body> {
    if (!this.#waiting.has(path)) {
      this.#worker ??= this.#start();
      this.#worker.postMessage(path);
      this.#waiting.set(path, Promise.withResolvers());
    }
    return this.#waiting.get(path)!.promise;
  }

  #start(): Worker {
    let error = "Its thread has stopped.";
    return new Worker(this.#program)
      .on("message", (answer: Answer) => this.#settle(answer))
      .on("error", (cause) => {
        error = String(cause);
      })
      .on("exit", () => {
        this.#worker = undefined;
        for (const path of this.#waiting.keys()) this.#settle({ path, error });
      });
  }

  #settle({ path, body, error }: Answer): void {
    const { resolve, reject } = this.#waiting.get(path)!;
    this.#waiting.delete(path);
    if (error === undefined) resolve(body);
    else
      reject(
        new Problem(500, "INTERNAL", `The page could not be built. Correct this, and reload it: ${error}`),
      );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker?.terminate();
  }
}
