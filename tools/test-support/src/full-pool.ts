import { execFileSync } from "node:child_process";
import { closeSync, constants, open, openSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

/** Occupies all threads of Node's pool without using the processor, until the result is disposed of. Not for Windows. */
export function fillPool(folder: string): AsyncDisposable {
  const pipe = join(folder, "pool-pipe");
  execFileSync("mkfifo", [pipe]);
  const length = Number(process.env.UV_THREADPOOL_SIZE ?? 4);
  const readers = Array.from({ length }, () => promisify(open)(pipe, "r"));
  return {
    async [Symbol.asyncDispose]() {
      const writer = openSync(pipe, constants.O_RDWR);
      for (const fd of [...(await Promise.all(readers)), writer]) closeSync(fd);
    },
  };
}
