import { join } from "node:path";

/** The arguments of a worker: `LOADER LIBRARY TASK SIZE CACHE`. */
export interface WorkerArguments {
  /** The module that loads other libraries. */
  readonly loader: string;
  readonly library: string;
  readonly task: string;
  readonly size: number;
  /** The path of a cached file for this library and size. */
  readonly file: (name: string) => string;
}

export function workerArguments(): WorkerArguments {
  const [loader, library, task, size, cache] = process.argv.slice(2) as [
    string,
    string,
    string,
    string,
    string,
  ];
  const file = (name: string): string => join(cache, `${library.replaceAll("/", "_")}-${size}-${name}`);
  return { loader, library, task, size: Number(size), file };
}
