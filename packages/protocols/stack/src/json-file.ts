import type { Host } from "@coterie/node-kit";
import { openAtomicFile } from "@coterie/storage";

export interface JsonFile<Value> {
  /** What the file held when it was opened. */
  readonly found: Value | undefined;
  /** Resolves once the value is durable. An unchanged value is not written again. A failed write fails the host. */
  store(value: Value): Promise<void>;
}

export async function openJsonFile<Value>(host: Host, path: string): Promise<JsonFile<Value>> {
  const file = await openAtomicFile(host.disk, path);
  let text = file.value && new TextDecoder().decode(file.value);
  let written = Promise.resolve();
  return {
    found: text ? JSON.parse(text) : undefined,
    store(value) {
      if (JSON.stringify(value) === text) return written;
      text = JSON.stringify(value);
      written = file.replace(new TextEncoder().encode(text));
      written.catch((error: Error) => host.fail(error));
      return written;
    },
  };
}
